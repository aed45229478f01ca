// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.remote.core.LostOffsets;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Injects the faults and operator actions of a [TieringSimulation], one after the other. Each is
/// split into steps, between which records are written and uploaded.
final class TieringFaults {

    enum Kind {
        CRASH_LEADER,
        CUT_POWER,
        REPLACE_DISK,
        ELECT_UNCLEANLY,
        OUTAGE,
        JUMP_CLOCK,
        DELETE_RECORDS,
        TOGGLE_TIERING,
        CHANGE_RETENTION,
        LOWER_REMOTE_END,
        RECOVER_QUORUM,
        RESTORE_ALL_DISKS
    }

    private static final Pattern LOST_DELETION =
            Pattern.compile("has deleted the records below offset (\\d+)");

    private final MistakeCluster cluster;
    private final SimulationEngine engine;
    private final TieringCounters counters;
    private final TieringLedger ledger;
    private final TieringChecker checker;
    private final TieringStore store;
    private final List<TieringLeader> leaders;
    private final TopicIdPartition id;
    private final ArrayDeque<Runnable> steps = new ArrayDeque<>();
    private List<MistakeMachine.Copy> copies = List.of();
    private long nextStepMs;
    private int laggingId;
    private boolean mayConflict;

    /// @param leaders a live view of all leaders so far
    TieringFaults(
            MistakeCluster cluster,
            TieringCounters counters,
            TieringLedger ledger,
            TieringChecker checker,
            TieringStore store,
            List<TieringLeader> leaders,
            TopicIdPartition id) {
        this.cluster = cluster;
        this.engine = cluster.engine();
        this.counters = counters;
        this.ledger = ledger;
        this.checker = checker;
        this.store = store;
        this.leaders = leaders;
        this.id = id;
        nextStepMs = engine.nowMs() + engine.nextInt(400);
    }

    /// Queues faults. The first rollback returns to a snapshot from before any earlier step, and
    /// further ones are ignored.
    void add(List<Kind> kinds) {
        var all = new ArrayList<Runnable>();
        boolean hasRollback = false;
        for (var kind : kinds) {
            if (kind == Kind.RECOVER_QUORUM || kind == Kind.RESTORE_ALL_DISKS) {
                if (hasRollback) {
                    continue;
                }
                hasRollback = true;
                all.add(
                        engine.chance(500) ? all.size() : engine.nextInt(all.size()),
                        this::takeSnapshots);
            }
            for (var step : stepsOf(kind)) {
                all.add(
                        () -> {
                            engine.trace("== " + kind);
                            step.run();
                        });
            }
        }
        steps.addAll(all);
        // A leader adopts no manifest that was written with a longer retention.
        mayConflict =
                hasRollback
                        && (kinds.contains(Kind.CHANGE_RETENTION)
                                || kinds.contains(Kind.DELETE_RECORDS));
    }

    boolean isDone() {
        return steps.isEmpty() && engine.nowMs() >= nextStepMs;
    }

    /// Returns whether the bucket may have a history that no leader can continue.
    boolean mayConflict() {
        return mayConflict;
    }

    void runDueStep() {
        if (!steps.isEmpty() && engine.nowMs() >= nextStepMs) {
            steps.remove().run();
            nextStepMs = engine.nowMs() + engine.pick(50, 150, 300, 500);
        }
    }

    private List<Runnable> stepsOf(Kind kind) {
        return switch (kind) {
            case CRASH_LEADER ->
                    List.of(
                            () -> cluster.leaderOf(id).ifPresent(it -> it.machine().crash()),
                            this::startAll);
            case CUT_POWER ->
                    List.of(
                            () -> cluster.machines().forEach(this::maybeCutPowerSoon),
                            this::startAll);
            case REPLACE_DISK -> List.of(this::replaceDisk);
            case ELECT_UNCLEANLY ->
                    List.of(this::beginLag, () -> {}, this::electLaggingReplica, this::startAll);
            case OUTAGE ->
                    List.of(() -> store.beginOutage(engine.pick(300, 1_000, 2_000)), () -> {});
            case JUMP_CLOCK -> List.of(() -> leaders.forEach(it -> it.jumpClock(300)));
            case DELETE_RECORDS -> List.of(this::deleteRecords);
            case TOGGLE_TIERING -> List.of(() -> setTiered(false), () -> setTiered(true));
            case CHANGE_RETENTION ->
                    List.of(
                            () ->
                                    alter(
                                            engine.chance(500) ? "retention.ms" : "retention.bytes",
                                            Integer.toString(engine.pick(-1, -1, 400))));
            case LOWER_REMOTE_END -> List.of(this::lowerRemoteEnd);
            case RECOVER_QUORUM -> List.of(this::recoverQuorum);
            case RESTORE_ALL_DISKS -> List.of(this::restoreAllDisks);
        };
    }

    void startAll() {
        cluster.endLag();
        cluster.machines()
                .forEach(
                        machine -> {
                            machine.disk().observe(_ -> {});
                            machine.start();
                        });
    }

    void setTiered(boolean isTiered) {
        alter("remote.storage.enable", Boolean.toString(isTiered));
    }

    private void alter(String key, String value) {
        engine.trace(key + "=" + value);
        var target =
                new ControllerCommand.ConfigTarget.OfScope(new ConfigScope.Topic(id.topicId()));
        var _ =
                cluster.run(
                        new ControllerCommand.AlterConfigs(
                                target, new TreeMap<>(Map.of(key, Optional.of(value))), false));
    }

    private void maybeCutPowerSoon(MistakeMachine machine) {
        if (machine.isRunning() && engine.chance(700)) {
            machine.cutPowerAfter(1 + engine.nextInt(30));
        }
    }

    private void replaceDisk() {
        var machine = cluster.machines().getLast();
        if (machine.id() > 1 && cluster.isInSync() && !checker.wasRolledBack()) {
            counters.replacedDisks++;
            ledger.weaken(TieringLedger.Guarantee.KEPT, TieringLedger.Guarantee.NONE);
            machine.crash();
            machine.wipe();
            machine.start();
        }
    }

    /// The voter must survive, so it is the one that lags if it has a replica.
    private void beginLag() {
        var replicas = checker.state().replicas();
        laggingId = replicas.contains(1) ? 1 : replicas.get(engine.nextInt(replicas.size()));
        var machine = cluster.machines().get(laggingId - 1);
        cluster.beginLag(laggingId);
        machine.cutPower();
        machine.start();
    }

    private void electLaggingReplica() {
        cluster.machines(checker.state().replicas()).stream()
                .filter(it -> it.id() != laggingId)
                .forEach(MistakeMachine::crash);
        cluster.await(100, () -> checker.state().leader().isEmpty());
        if (engine.chance(200)) {
            maybeCutPowerSoon(cluster.machines().get(laggingId - 1));
        }
        electUncleanly();
    }

    void electUncleanly() {
        var _ =
                cluster.run(
                        new ControllerCommand.ElectLeaders(
                                new TreeSet<>(List.of(id)),
                                ControllerCommand.ElectionKind.UNCLEAN,
                                OptionalInt.empty()));
    }

    private void deleteRecords() {
        var status = checker.leaderStatus().orElse(null);
        if (status == null) {
            return;
        }
        deleteBelow(status.lastStableOffset() - engine.pick(0, 1, 3, 8), status.leaderEpoch());
    }

    private void deleteBelow(long offset, int leaderEpoch) {
        if (offset <= checker.leader().orElseThrow().status().logStartOffset()) {
            return;
        }
        var served = checker.checkServed(false);
        engine.trace("deleting records below " + offset);
        ledger.entries().forEach(entry -> entry.isRemovable |= entry.offset < offset);
        var boundary = new DeletionBoundary(offset, leaderEpoch);
        var _ =
                cluster.run(
                        new ControllerCommand.DeleteRecords(new TreeMap<>(Map.of(id, boundary))));
        if (checker.state().deleted().equals(boundary)) {
            counters.recordDeletions++;
            served.headMap(offset).values().forEach(value -> ledger.entry(value).isDeleted = true);
        }
    }

    /// Sends the commit of a faulty leader, which the controller must reject.
    private void lowerRemoteEnd() {
        var state = checker.state();
        var remote = state.remoteLog();
        if (state.leader().isPresent() && remote.endOffset() > remote.startOffset() + 1) {
            var next =
                    new RemoteLogState(
                            remote.version() + 1,
                            state.leaderEpoch(),
                            0,
                            remote.startOffset(),
                            remote.endOffset() - 1,
                            remote.lastLeaderEpoch(),
                            0,
                            -1);
            var commit = new RemoteLogCommit(id, state.leaderEpoch(), remote.version(), next);
            var _ =
                    cluster.run(
                            new ControllerCommand.RemoteLogCommand.CommitRemoteLog(
                                    state.leader().getAsInt(), List.of(commit)));
        }
    }

    /// Takes the next step of the runbook's remedy for `WeirRemoteLogConflict`.
    void followRunbook(String conflict) {
        engine.trace("== remedy for: " + conflict);
        var deletion = LOST_DELETION.matcher(conflict);
        if (deletion.find()) {
            checker.leaderStatus()
                    .ifPresent(
                            status ->
                                    deleteBelow(
                                            Long.parseLong(deletion.group(1)),
                                            status.leaderEpoch()));
        } else if (conflict.contains("retention.ms")) {
            alter("retention.ms", "-1");
            alter("retention.bytes", "-1");
        } else if (!checker.discardNewerManifests()) {
            checker.leaderStatus()
                    .ifPresent(
                            status ->
                                    deleteBelow(
                                            Math.max(
                                                    status.remote().endOffset(),
                                                    status.localStartOffset()),
                                            status.leaderEpoch()));
        }
    }

    /// Gives up the first range of offsets that health reports as lost.
    void deleteLostRecords(LostOffsets lost) {
        engine.trace("== remedy for: " + lost.reason());
        checker.leaderStatus()
                .ifPresent(status -> deleteBelow(lost.endOffset(), status.leaderEpoch()));
    }

    private void takeSnapshots() {
        engine.trace("== snapshots");
        copies = cluster.machines().stream().map(MistakeMachine::copy).toList();
    }

    /// Recovers the quorum from old metadata, while the logs stay as they are.
    private void recoverQuorum() {
        counters.quorumRecoveries++;
        var old = stopForRollback(false);
        cluster.machines()
                .getFirst()
                .storeMetadata(
                        engine.chance(500)
                                ? RecoveredImage.afterRollback(old, cluster.uuid())
                                : RecoveredImage.of(old, cluster.uuid()));
        startAll();
    }

    /// Does nothing unless a quorum recovery is unacknowledged.
    void acknowledgeRecovery() {
        var epoch = RecoveryAcknowledgement.pendingEpoch(cluster.image());
        if (epoch.isPresent() && cluster.quorum().leader().isPresent()) {
            engine.trace("== acknowledging the recovery");
            var _ =
                    cluster.run(
                            new ControllerCommand.AcknowledgeLoss(List.of(), epoch.getAsLong()));
        }
    }

    /// No node can tell this rollback from a restart.
    private void restoreAllDisks() {
        counters.restoredClusters++;
        var _ = stopForRollback(true);
        cluster.machines().forEach(machine -> machine.restore(copies.get(machine.id() - 1)));
        startAll();
    }

    /// Returns the metadata of the snapshot. An operator takes longer than any late request.
    private ClusterImage stopForRollback(boolean losesDisks) {
        var old = Objects.requireNonNull(copies.getFirst().metadata());
        var oldState = old.topics().partition(id).orElseThrow();
        mayConflict |=
                losesDisks
                        || checker.state().remoteLog().isEmpty()
                        || !cluster.isInSync()
                        || !old.configs().equals(cluster.image().configs())
                        || !steps.isEmpty()
                        || oldState.remoteLog().endOffset()
                                > checker.state().remoteLog().endOffset()
                        || oldState.leaderEpoch() != checker.state().leaderEpoch();
        cluster.machines().forEach(MistakeMachine::crash);
        leaders.forEach(TieringLeader::stop);
        store.abortSlowRequest();
        cluster.runFor(TieringStore.MAX_LATE_MS);
        // After a recovery, nothing shows that an unclean election had given up its records.
        mayConflict |= checker.hasUncommittedManifestBeforeUncleanElection();
        checker.onRollback(old, losesDisks);
        return old;
    }
}
