// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.remote.upload.ReplicaFacts;
import dev.weir.common.RemoteLogState;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogLimits;
import dev.weir.remote.core.RemoteLogSettings;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.format.AbortedRange;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.log.LocalLog;
import dev.weir.remote.log.RemoteLogWriter;
import dev.weir.remote.store.ObjectStore;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.TierStatus;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.shell.LocalPartition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Runs the real [RemoteLogWriter] of one leader epoch on a real replica, as `LedPartition` does.
/// Its commits can be lost, delayed and repeated. Once it is deposed, it may continue for a while
/// with its last facts, like a node that is cut off from the cluster.
final class TieringLeader implements LocalLog {

    private static final int COMMIT_RETRY_MS = 100;
    private static final long CLOCK_JUMP_MS = 3_600_000;

    private final MistakeCluster cluster;
    private final TieringCounters counters;
    private final TieringChecker checker;
    private final MistakeProcess process;
    private final LocalPartition replica;
    private final RemoteLogWriter writer;
    private final int lingerMs;
    private TierStatus status;
    private RemoteLogSettings settings;
    private long deposedMs = Long.MAX_VALUE;
    private long settingsOffset;
    private long nextCheckMs;
    private long nextCommitMs;
    private long skippedMs;
    private long clockJumpEndMs;
    private boolean isBusy;
    private boolean isStopped;

    /// The replica must lead, and its topic must be tiered.
    TieringLeader(
            MistakeCluster cluster,
            TieringCounters counters,
            TieringChecker checker,
            MistakeProcess process,
            PartitionKeys keys,
            RemoteLogLimits limits) {
        this.cluster = cluster;
        this.counters = counters;
        this.checker = checker;
        this.process = process;
        replica = process.local(keys.partition()).orElseThrow();
        status = replica.tierStatus().orElseThrow();
        settings = readSettings().orElseThrow();
        lingerMs = cluster.engine().pick(0, 600);
        writer =
                new RemoteLogWriter(
                        keys,
                        status.leaderEpoch(),
                        limits,
                        cluster.engine().random.split(),
                        facts());
        process.remoteReader().setWriter(status.leaderEpoch(), writer);
    }

    boolean isDeposed() {
        return deposedMs != Long.MAX_VALUE;
    }

    boolean hasEnded() {
        return isStopped || cluster.engine().nowMs() - lingerMs >= deposedMs;
    }

    RemoteLogStatus status() {
        return writer.status();
    }

    /// Also discards the commits that are on their way.
    void stop() {
        isStopped = true;
    }

    /// Advances only the writer's monotonic clock, so that its periodic collection becomes due.
    void skip(long ms) {
        skippedMs += ms;
    }

    /// Sets the writer's wall clock ahead for a while, which its node notices.
    void jumpClock(int durationMs) {
        clockJumpEndMs = cluster.engine().nowMs() + durationMs;
    }

    /// Runs the job that is due, and offers the commit. An idle writer is visited only at the time
    /// that it has asked for.
    void check(ObjectStore store, boolean hasFaults) {
        observe();
        if (hasEnded() || nowMs() < nextCheckMs) {
            return;
        }
        var facts = facts();
        boolean hasJob = !isBusy && writer.hasJob(facts);
        if (hasJob) {
            counters.deposedJobs += isDeposed() ? 1 : 0;
            isBusy = true;
            var _ = writer.runNextJob(facts, store, this);
            isBusy = false;
            observe();
            facts = facts();
        }
        var proposal = writer.proposal(facts);
        proposal.ifPresent(next -> propose(next, hasFaults));
        nextCheckMs =
                hasJob || isBusy || proposal.isPresent() || !writer.status().isVerified()
                        ? 0
                        : writer.nextCheckMs(facts);
    }

    private void observe() {
        if (isDeposed()) {
            return;
        }
        var current = replica.tierStatus().filter(_ -> isLeading()).orElse(null);
        var currentSettings =
                process.applied().offset() == settingsOffset
                        ? settings
                        : readSettings().orElse(null);
        settingsOffset = process.applied().offset();
        if (current == null || currentSettings == null) {
            deposedMs = cluster.engine().nowMs();
        } else if (!current.equals(status) || !currentSettings.equals(settings)) {
            nextCheckMs = 0;
            nextCommitMs = current.remote().equals(status.remote()) ? nextCommitMs : 0;
            status = current;
            settings = currentSettings;
        }
    }

    private boolean isLeading() {
        return process.runId() > 0 && replica.isLeaderInEpoch(status.leaderEpoch());
    }

    private Optional<RemoteLogSettings> readSettings() {
        return ReplicaFacts.settings(
                new ConfigResolver(process.applied(), process.machine().id(), Map.of()),
                replica.id().topicId());
    }

    private RemoteLogFacts facts() {
        boolean hasJumped = cluster.engine().nowMs() < clockJumpEndMs;
        return new RemoteLogFacts(
                status.remote(),
                ReplicaFacts.localLog(status),
                settings,
                false,
                !hasJumped,
                cluster.wallMs() + (hasJumped ? CLOCK_JUMP_MS : 0),
                nowMs());
    }

    private long nowMs() {
        return cluster.engine().nowMs() + skippedMs;
    }

    private void propose(RemoteLogState next, boolean hasFaults) {
        var engine = cluster.engine();
        if (engine.nowMs() < nextCommitMs) {
            return;
        }
        nextCommitMs = engine.nowMs() + COMMIT_RETRY_MS;
        var commit =
                new RemoteLogCommit(
                        replica.id(), status.leaderEpoch(), status.remote().version(), next);
        checker.onProposed(commit);
        var command =
                new ControllerCommand.RemoteLogCommand.CommitRemoteLog(
                        process.machine().id(), List.of(commit));
        var quorum = cluster.quorum();
        engine.schedule(
                hasFaults && engine.chance(200) ? engine.pick(40, 200, 600) : 0,
                "remote commit",
                () ->
                        quorum.leader()
                                .filter(_ -> !isStopped)
                                .ifPresent(
                                        controller -> quorum.submit(controller, command, _ -> {})));
    }

    @Override
    public LocalLog.Read read(long offset, int maxBytes) {
        if (!isLeading()) {
            return new LocalLog.Read.Unavailable("this node is no longer the leader");
        }
        var outcome = new CompletableFuture<FetchOutcome>();
        var params =
                new FetchParams(
                        offset,
                        maxBytes,
                        OptionalInt.empty(),
                        false,
                        false,
                        IsolationLevel.READ_COMMITTED,
                        true);
        process.threads().runNow(() -> replica.fetch(params, outcome::complete));
        if (!(outcome.getNow(new FetchOutcome.Failed()) instanceof FetchOutcome.Data data)) {
            return new LocalLog.Read.Unavailable("cannot read offset " + offset);
        }
        var bytes = MistakeLinks.copyOf(data.slice().buffer());
        data.slice().release();
        return new LocalLog.Read.Batches(
                bytes,
                data.aborted().stream()
                        .map(
                                each ->
                                        new AbortedRange(
                                                each.producerId(),
                                                each.firstOffset(),
                                                each.markerOffset()))
                        .toList());
    }

    @Override
    public OptionalInt epochAt(long offset) {
        return status.epochs().epochAt(offset);
    }
}
