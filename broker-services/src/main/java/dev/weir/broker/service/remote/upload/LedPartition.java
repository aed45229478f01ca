// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.service.remote.UploadLane;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.remote.core.RemoteLogFacts;
import dev.weir.remote.core.RemoteLogStatus;
import dev.weir.remote.core.RemoteLogVerification;
import dev.weir.remote.format.PartitionKeys;
import dev.weir.remote.log.RemoteLogWriter;
import dev.weir.replica.Partition;
import dev.weir.replica.TierStatus;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.security.SecureRandom;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;

/// Connects the [RemoteLogWriter] of one leader epoch to its replica and to the upload threads.
///
/// Confined to the thread of the [RemoteLogManager], apart from the jobs that it starts.
final class LedPartition {

    private static final Logger LOG = LoggerFactory.getLogger(LedPartition.class);
    private static final RandomGenerator RANDOM = new SecureRandom();

    /// A job starts no further object after this time, so that other partitions get a turn.
    private static final long TURN_MS = 5_000;

    /// Limits the rate of requests that fail at once, however many partitions retry.
    private static final long PAUSE_AFTER_FAILURE_MS = 50;

    private static final long POLL_MS = 1_000;

    /// The replica applies a commit shortly after the image has it.
    private static final long APPLY_POLL_MS = 50;

    /// A replica may take this long to open its log and to become the leader.
    private static final long MAX_OPENING_MS = 2 * 60_000;

    /// `unclean.local.retention.enable` waits this long, so that a working store can show a
    /// conflict or accept a repair first.
    private static final long UNCLEAN_RETENTION_DELAY_MS = 30_000;

    /// The result of [#check].
    ///
    /// @param nextCheckMs the monotonic time by which the partition must be checked again
    record Check(
            PartitionReport report,
            TierSizes sizes,
            Optional<RemoteLogCommit> commit,
            long nextCheckMs) {}

    private record Observation(
            Partition replica, TierStatus status, RemoteLogFacts facts, boolean isCurrent) {}

    private final TopicIdPartition id;
    private final int leaderEpoch;
    private final HeartbeatPoller heartbeat;
    private final UploadDependencies node;
    private final CopyRateLimiter rate;
    private final JobSlot jobs;
    private final UploadProgress progress = new UploadProgress();

    private volatile @Nullable RemoteLogWriter writer;
    private boolean hasRequestedOpen;
    private OptionalLong unobservedSinceMs = OptionalLong.empty();
    private volatile OptionalLong unconfirmedSinceMs = OptionalLong.empty();
    private volatile boolean isStartOffsetKnown;
    private volatile boolean isClosed;
    private volatile OptionalLong jobStartMs = OptionalLong.empty();
    private volatile long lastTurnMs = Long.MIN_VALUE;

    /// @param onJobEnded called on an upload thread
    LedPartition(
            TopicIdPartition id,
            int leaderEpoch,
            ResourceOwner owner,
            UploadDependencies node,
            CopyRateLimiter rate,
            HeartbeatPoller heartbeat,
            Runnable onJobEnded) {
        this.id = id;
        this.leaderEpoch = leaderEpoch;
        this.heartbeat = heartbeat;
        this.node = node;
        this.rate = rate;
        jobs = new JobSlot(lane -> node.storage().uploadExecutor(owner, lane), onJobEnded);
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    /// Returns when a job last started within the rate limit.
    long lastTurnMs() {
        return lastTurnMs;
    }

    void close() {
        isClosed = true;
    }

    /// Returns whether the store is known to have no records below the log start offset that the
    /// metadata has lost. Only a verification shows that: a rollback can restore a shorter
    /// retention, so records that expire meanwhile may still be in a newer manifest. Thread-safe.
    boolean isStartOffsetKnown() {
        return isStartOffsetKnown;
    }

    /// Returns whether the replica may remove uploaded records from its disk. That needs
    /// [RemoteLogStatus#areLocalRecordsStored], or the operator's consent and no known conflict.
    /// Thread-safe.
    boolean allowsLocalRetention() {
        var current = writer;
        if (current == null) {
            return false;
        }
        var status = current.status();
        return status.areLocalRecordsStored()
                || (status.verification() != RemoteLogVerification.CONFLICT
                        && unconfirmedMs() >= UNCLEAN_RETENTION_DELAY_MS
                        && TopicTieringConfig.allowsUncleanLocalRetention(
                                node.metadata().image().configs(), id.topicId()));
    }

    /// Returns how long the store has not been known to have the uploaded local records.
    private long unconfirmedMs() {
        long nowMs = node.clock().monotonicMs();
        return nowMs - unconfirmedSinceMs.orElse(nowMs);
    }

    /// See [RemoteLogWriter#onObjectUnreadable]. Thread-safe.
    void onObjectUnreadable(long offset) {
        var current = writer;
        if (current != null) {
            current.onObjectUnreadable(offset, node.clock().monotonicMs());
        }
    }

    /// Starts the job that is due, if none is running. A failure affects only this partition.
    Check check() {
        try {
            return observe().map(this::check).orElseGet(this::awaitReplica);
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log("Failed to check the remote log because of an internal error");
            return withoutFacts(Optional.of("an internal error occurred; see the node's log"));
        }
    }

    private Check awaitReplica() {
        long nowMs = node.clock().monotonicMs();
        long sinceMs = unobservedSinceMs.orElse(nowMs);
        unobservedSinceMs = OptionalLong.of(sinceMs);
        openLog();
        return withoutFacts(
                nowMs - sinceMs < MAX_OPENING_MS
                        ? Optional.empty()
                        : Optional.of(
                                "the leader's log is not open, or lacks the disk space to restart"
                                        + " at the end of the remote log"));
    }

    private Check withoutFacts(Optional<String> stuck) {
        var topics = node.metadata().image().topics();
        var name =
                topics.topic(id.topicId())
                        .map(topic -> topic.name() + "-" + id.partition())
                        .orElseGet(id::toString);
        long remoteBytes =
                topics.partition(id).map(state -> state.remoteLog().sizeBytes()).orElse(0L);
        return new Check(
                new PartitionReport(
                        name, stuck, Optional.empty(), Optional.empty(), Optional.empty(), false),
                new TierSizes(0, remoteBytes, 0),
                Optional.empty(),
                node.clock().monotonicMs() + POLL_MS);
    }

    private UploadLane lane(RemoteLogFacts facts) {
        if (!isStartOffsetKnown && !facts.explainsLocalStart()) {
            return UploadLane.START_OFFSET;
        }
        return facts.backlogBytes() >= node.limits().objectBytes()
                ? UploadLane.BACKLOG
                : UploadLane.ROUTINE;
    }

    private Check check(Observation seen) {
        unobservedSinceMs = OptionalLong.empty();
        var facts = seen.facts();
        if (writer == null) {
            writer =
                    new RemoteLogWriter(
                            new PartitionKeys(node.storage().formationId(), id),
                            leaderEpoch,
                            node.limits(),
                            RANDOM,
                            facts);
        }
        var current = writer;
        if (current.status().isVerified()) {
            isStartOffsetKnown = true;
        }
        if (!jobs.isBusy() && seen.isCurrent() && current.hasJob(facts)) {
            jobs.set(() -> runJob(current));
        }
        jobs.join(lane(facts));
        long nowMs = facts.nowMs();
        long version = facts.remote().version();
        var commit =
                current.proposal(facts)
                        .filter(_ -> seen.isCurrent())
                        .map(next -> new RemoteLogCommit(id, leaderEpoch, version, next));
        var status = current.status();
        boolean isWaiting = !status.isVerified() || current.isUploadDue(facts);
        var stall =
                progress.update(
                        version,
                        facts.backlogBytes(),
                        isWaiting,
                        commit.isPresent(),
                        nowMs - jobStartMs.orElse(nowMs),
                        nowMs);
        long nextMs = current.nextCheckMs(facts);
        if (!seen.isCurrent()) {
            nextMs = nowMs + APPLY_POLL_MS;
        } else if (jobs.isBusy() || isWaiting || commit.isPresent()) {
            // Partitions that wait for the rate limit are checked together, so that they take
            // turns.
            nextMs = Math.min(nextMs, (Math.floorDiv(nowMs, POLL_MS) + 1) * POLL_MS);
        }
        return new Check(
                report(facts, status, stall),
                new TierSizes(
                        seen.replica().openLogBytes(),
                        facts.remote().sizeBytes(),
                        facts.backlogBytes()),
                commit,
                nextMs);
    }

    private PartitionReport report(
            RemoteLogFacts facts, RemoteLogStatus status, Optional<String> stall) {
        boolean isUnconfirmed = !facts.remote().isEmpty() && !status.areLocalRecordsStored();
        unconfirmedSinceMs =
                isUnconfirmed
                        ? OptionalLong.of(unconfirmedSinceMs.orElse(facts.nowMs()))
                        : OptionalLong.empty();
        return PartitionReport.of(
                facts.settings().topic().name() + "-" + id.partition(),
                status,
                stall,
                isUnconfirmed && !allowsLocalRetention()
                        ? OptionalLong.of(unconfirmedMs())
                        : OptionalLong.empty(),
                facts.nowMs());
    }

    /// A sole replica opens its log on first use, but its records must be uploaded and expire
    /// anyway.
    private void openLog() {
        if (!hasRequestedOpen) {
            hasRequestedOpen = node.partitions().find(id).map(Partition::segments).isPresent();
        }
    }

    /// Returns empty unless the replica leads in this epoch, and the topic is tiered.
    private Optional<Observation> observe() {
        var replica = node.partitions().find(id).orElse(null);
        var status = replica == null ? null : replica.tierStatus().orElse(null);
        var configs = node.configs();
        var state = configs.image().topics().partition(id).orElse(null);
        if (isClosed
                || replica == null
                || status == null
                || state == null
                || status.leaderEpoch() != leaderEpoch
                || state.leaderEpoch() != leaderEpoch) {
            return Optional.empty();
        }
        var clock = node.clock();
        return ReplicaFacts.settings(configs, id.topicId())
                .map(
                        settings ->
                                new RemoteLogFacts(
                                        status.remote(),
                                        ReplicaFacts.localLog(status),
                                        settings,
                                        rate.delayMs() > 0,
                                        clock.mayExpire().getAsBoolean(),
                                        clock.wallMs(),
                                        clock.monotonicMs()))
                .map(
                        facts ->
                                new Observation(
                                        replica,
                                        status,
                                        facts,
                                        state.remoteLog().equals(status.remote())));
    }

    private void runJob(RemoteLogWriter current) {
        try {
            observe()
                    .filter(Observation::isCurrent)
                    .flatMap(seen -> runJob(current, seen))
                    .filter(_ -> !isClosed)
                    .ifPresent(
                            error -> {
                                LOG.atWarn()
                                        .addKeyValue("partition", id)
                                        .log(
                                                "Failed to update the remote log, and will retry:"
                                                        + " {}",
                                                error);
                                LockSupport.parkNanos(
                                        TimeUnit.MILLISECONDS.toNanos(PAUSE_AFTER_FAILURE_MS));
                            });
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("partition", id)
                    .setCause(e)
                    .log("Failed to update the remote log because of an internal error");
        } finally {
            jobStartMs = OptionalLong.empty();
        }
    }

    private Optional<String> runJob(RemoteLogWriter current, Observation seen) {
        long startMs = seen.facts().nowMs();
        jobStartMs = OptionalLong.of(startMs);
        if (!seen.facts().isThrottled()) {
            lastTurnMs = startMs;
        }
        try (var log =
                new ReplicaLocalLog(
                        seen.replica(),
                        seen.status(),
                        node.memory(),
                        node.heap(),
                        rate,
                        () -> isClosed || node.clock().monotonicMs() - startMs >= TURN_MS)) {
            return current.runNextJob(
                    seen.facts(),
                    node.storage().store(),
                    log,
                    heartbeat::findOtherCluster,
                    heartbeat::findConflictMarker);
        }
    }
}
