// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.remote.RecoveryHold;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.log.TopicPurge;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.replica.Partition;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Simulates a tiered partition while nodes, the metadata and the object store fail.
/// [TieringChecker] lists the invariants.
///
/// It runs on a [MistakeCluster], so the data directories, replicas and controller are real. So are
/// the planning and execution of uploads, retention, orphan collection, adoption and purges. The
/// threads that schedule them and the read cache are not part of it.
final class TieringSimulation {

    private static final int TICK_MS = 25;
    private static final int MAX_FINISH_MS = 10_000;
    private static final long DAY_MS = 24 * 3_600_000L;

    /// Longer than a deposed leader and its requests last.
    private static final int DELETE_DELAY_MS = 2_500;

    private final SimulationEngine engine;
    private final TieringPlan plan;
    private final TieringCounters counters;
    private final MistakeCluster cluster;
    private final PartitionKeys keys;
    private final TieringChecker checker;
    private final TieringStore store;
    private final TieringWorkload workload;
    private final TieringFaults faults;
    private final List<TieringLeader> leaders = new ArrayList<>();
    private boolean hasFaults = true;
    private boolean isPurging;

    private TieringSimulation(SimulationEngine engine, TieringPlan plan, TieringCounters counters) {
        this.engine = engine;
        this.plan = plan;
        this.counters = counters;
        cluster = MistakeCluster.withOneVoter(engine, plan.nodeCount(), plan.replicationFactor());
        var id = createTopic();
        keys = new PartitionKeys(MistakeCluster.CLUSTER_ID, id);
        var ledger = new TieringLedger();
        var bucket = new TieringBucket();
        checker = new TieringChecker(cluster, counters, ledger, bucket, keys, plan.deleteDelayMs());
        cluster.quorum().onCommit(checker::onImage);
        store = new TieringStore(engine, counters, bucket, checker, this::runFor);
        workload = new TieringWorkload(cluster, counters, ledger, id);
        faults = new TieringFaults(cluster, counters, ledger, checker, store, leaders, id);
    }

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        var engine = SimulationEngine.withScrambledSeed(seed, isTracing);
        var plan = TieringPlan.random(engine);
        var counters = new TieringCounters();
        InvariantViolation violation = null;
        try {
            new TieringSimulation(engine, plan, counters).run();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | AssertionError e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan.toString(),
                trace);
    }

    private void run() {
        faults.add(plan.faults());
        while (!faults.isDone()) {
            runFor(TICK_MS);
            if (!checker.config().isEnabled() && engine.chance(50)) {
                faults.setTiered(true);
            }
        }
        engine.trace("== end");
        hasFaults = false;
        store.endFaults();
        faults.startAll();
        workload.endTransaction();
        // A conflict that a corrupt response has caused ends with the next attempt.
        runFor(150);
        if (checker.config().retentionMs() >= 0 && !checker.wasRolledBack() && engine.chance(300)) {
            expireDuringOutage();
        }
        awaitNone("STUCK", this::findUnfinishedWork);
        checker.checkKept(checker.checkServed(!hasExpectedConflict()).values());
        if (hasExpectedConflict()) {
            counters.lastingConflicts++;
            awaitNone(
                    "STUCK",
                    () -> {
                        conflict().ifPresent(faults::followRunbook);
                        runFor(200);
                        return conflict().or(this::findUnfinishedWork);
                    });
            checker.checkKept(checker.checkServed(true).values());
        }
        if (engine.chance(50)) {
            execute(
                    new ControllerCommand.DeleteTopic(
                            new ControllerCommand.TopicRef.ById(keys.partition().topicId())));
        }
        awaitNone(
                "ORPHAN",
                () -> {
                    faults.acknowledgeRecovery();
                    currentLeader().ifPresent(leader -> leader.skip(DAY_MS));
                    if (checker.isPageMissing()) {
                        currentLeader()
                                .flatMap(leader -> leader.status().lost())
                                .ifPresent(faults::deleteLostRecords);
                    }
                    return checker.findOrphan();
                });
    }

    /// Expired records must leave the disks without the store.
    private void expireDuringOutage() {
        // The next attempt can also wait for the ISR, and a conflict rightly stops the expiry.
        if (conflict().isPresent()) {
            awaitNone("STUCK", this::conflict);
        }
        engine.trace("== final outage");
        store.beginOutage(Integer.MAX_VALUE);
        workload.write();
        workload.endTransaction();
        awaitNone(
                "STUCK",
                () ->
                        checker.leaderStatus()
                                .filter(status -> status.localStartOffset() < status.logEndOffset())
                                .map(status -> "expired records stay on the disk: " + status));
        store.endFaults();
    }

    private TopicIdPartition createTopic() {
        cluster.machines().forEach(MistakeMachine::start);
        cluster.settle();
        var settings =
                Map.of(
                        "remote.storage.url",
                        Optional.of("s3://bucket"),
                        "remote.log.upload.interval.ms",
                        Optional.of("200"),
                        "remote.log.delete.delay.ms",
                        Optional.of(Integer.toString(plan.deleteDelayMs())));
        execute(
                new ControllerCommand.AlterConfigs(
                        new ControllerCommand.ConfigTarget.OfScope(new ConfigScope.Cluster()),
                        new TreeMap<>(settings),
                        false));
        execute(
                new ControllerCommand.CreateTopic(
                        cluster.uuid(),
                        "tiered",
                        OptionalInt.of(1),
                        OptionalInt.of(plan.replicationFactor()),
                        plan.configs(),
                        false,
                        false));
        return cluster.partitions().firstKey();
    }

    private void execute(ControllerCommand command) {
        var outcome = cluster.run(command);
        if (!(outcome instanceof CommandOutcome.Committed)) {
            throw new InvariantViolation("BROKEN", command + " ended with " + outcome);
        }
    }

    /// A slow request to the store calls this method again from within a job.
    private void runFor(int durationMs) {
        for (int passedMs = 0; passedMs < durationMs; passedMs += TICK_MS) {
            if (hasFaults && engine.chance(500)) {
                workload.write();
            }
            cluster.runFor(TICK_MS);
            cluster.leaderOf(keys.partition())
                    .ifPresent(process -> process.remoteReader().setImage(process.applied()));
            maybeAddLeader();
            for (var leader : List.copyOf(leaders)) {
                leader.check(store, hasFaults);
                store.onJobEnded();
            }
            purge();
            if (engine.chance(150) && checker.leaderStatus().isPresent()) {
                var _ = checker.checkServed(false);
            }
            if (checker.isRecoveryUnacknowledged()) {
                checker.checkReadsAreHeld();
                if (engine.chance(15)) {
                    faults.acknowledgeRecovery();
                }
            }
            faults.runDueStep();
        }
    }

    private Optional<TieringLeader> currentLeader() {
        return leaders.stream().filter(leader -> !leader.isDeposed()).findFirst();
    }

    private void maybeAddLeader() {
        if (currentLeader().isPresent() || !checker.config().isEnabled()) {
            return;
        }
        cluster.leaderOf(keys.partition())
                .ifPresent(
                        process -> {
                            // A sole replica opens its log on first use.
                            var _ =
                                    process.data()
                                            .partitions()
                                            .find(keys.partition())
                                            .map(Partition::segments);
                            if (checker.leaderStatus().isPresent()) {
                                leaders.add(
                                        new TieringLeader(
                                                cluster,
                                                counters,
                                                checker,
                                                process,
                                                keys,
                                                plan.limits()));
                            }
                        });
    }

    /// Models `TombstonePurger`.
    private void purge() {
        var tombstone = cluster.image().topics().tombstones().get(keys.partition().topicId());
        if (tombstone == null || isPurging || cluster.quorum().leader().isEmpty()) {
            return;
        }
        if (!tombstone.isStarted()) {
            var _ =
                    cluster.run(
                            new ControllerCommand.RemoteLogCommand.StartDeleteDelay(
                                    List.of(tombstone), cluster.wallMs()));
        } else if (RecoveryHold.deleteDelayMs(cluster.image()) >= 0
                && cluster.wallMs() - tombstone.delayStartMs() >= DELETE_DELAY_MS) {
            checker.onPurgeDue(tombstone.maxVersion());
            isPurging = true;
            try {
                var purge =
                        new TopicPurge(
                                store,
                                keys.formationId(),
                                tombstone.topicId(),
                                tombstone.maxVersion(),
                                tombstone.delayStartMs());
                if (checker.config().isEnabled()
                        || purge.run(() -> true) instanceof TopicPurge.Outcome.Done) {
                    counters.purges++;
                    var _ =
                            cluster.run(
                                    new ControllerCommand.RemoteLogCommand.RemoveTombstones(
                                            List.of(tombstone)));
                }
            } catch (ObjectStoreException e) {
                engine.trace("the purge has failed");
            }
            isPurging = false;
            store.onJobEnded();
        }
    }

    private void awaitNone(String invariant, Supplier<Optional<String>> problem) {
        long endMs = engine.nowMs() + MAX_FINISH_MS;
        Optional<String> found;
        do {
            runFor(4 * TICK_MS);
            found = problem.get();
        } while (found.isPresent() && engine.nowMs() < endMs);
        if (found.isPresent()) {
            throw new InvariantViolation(invariant, found.get());
        }
    }

    private boolean hasExpectedConflict() {
        return faults.mayConflict() && conflict().isPresent();
    }

    private Optional<String> conflict() {
        return currentLeader().flatMap(leader -> leader.status().conflict());
    }

    private Optional<String> findUnfinishedWork() {
        if (!checker.config().isEnabled()) {
            faults.setTiered(true);
        }
        var status = checker.leaderStatus().orElse(null);
        var leader = currentLeader().orElse(null);
        if (status == null || leader == null || !cluster.isInSync()) {
            if (checker.wasRolledBack()
                    && engine.nowMs() - cluster.quorum().lastChangeMs() > 1_000) {
                faults.electUncleanly();
            }
            return Optional.of("the partition is not in sync: " + checker.state());
        }
        if (hasExpectedConflict()) {
            return Optional.empty();
        }
        var config = checker.config();
        var remote = status.remote();
        long retainedStart = Math.max(status.localStartOffset(), status.deletedEndOffset());
        if (!leader.status().isVerified()
                || (remote.isEmpty() ? retainedStart : remote.endOffset())
                        < status.logEndOffset()) {
            return Optional.of("records wait for their upload: " + leader.status() + ", " + status);
        }
        if (config.localRetentionMs() >= 0
                && status.localStartOffset() < status.logEndOffset()
                && !remote.isEmpty()) {
            return Optional.of("uploaded records stay on the disk: " + status);
        }
        // Whole objects and whole segments expire.
        long maxBytes =
                Math.max(config.retentionBytes(), checker.leader().orElseThrow().openLogBytes())
                        + 2L * plan.limits().objectBytes();
        if (!remote.isEmpty()
                && (config.retentionMs() >= 0
                        || (config.retentionBytes() >= 0 && remote.sizeBytes() > maxBytes)
                        || remote.startOffset() < status.deletedEndOffset())) {
            return Optional.of("expired records stay in the bucket: " + status);
        }
        return Optional.empty();
    }
}
