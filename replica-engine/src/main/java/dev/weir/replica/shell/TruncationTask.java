// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.RemoteLogState;
import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.quarantine.RecordDisposer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Truncates or resets a partition's log on a background thread, because the operation blocks on
/// the disk. It has exclusive use of the log meanwhile: the partition does not append to, flush or
/// reconfigure it.
///
/// A restarted leader and its follower may both have lost the same committed record. If a third
/// replica returns later with that record, the record looks uncommitted, and an ordinary truncation
/// would destroy its last copy. The controller therefore notes when it elects a leader that may
/// have restarted since it was last in sync. The latest such leader epoch is the *reopened epoch*.
/// `RecordDisposer` keeps truncated records from before that epoch in the quarantine for 7 days, as
/// *presumed uncommitted*.
///
/// Not thread-safe: confined to the partition's mailbox. Only the operation itself runs on another
/// thread.
final class TruncationTask {

    private static final Logger LOG = LoggerFactory.getLogger(TruncationTask.class);

    /// The delay before retrying an operation that failed for lack of disk space or other
    /// resources.
    private static final long RETRY_MS = 1_000;

    private final PartitionLog log;
    private final ReplacedLogMonitor replacedLogs;
    private final Executor executor;
    private final Consumer<PartitionMailboxMessage> mailbox;

    /// The operation that is running or waiting to be retried.
    private @Nullable Supplier<ReplicaEvent> operation;

    private boolean isAwaitingRetry;
    private long retryAtMs;

    TruncationTask(
            PartitionLog log,
            ReplacedLogMonitor replacedLogs,
            Executor executor,
            Consumer<PartitionMailboxMessage> mailbox) {
        this.log = log;
        this.replacedLogs = replacedLogs;
        this.executor = executor;
        this.mailbox = mailbox;
    }

    /// Returns whether an operation has exclusive use of the log.
    boolean isInProgress() {
        return operation != null;
    }

    /// Returns whether the operation is waiting to be retried, and so is not accessing the log now.
    boolean isAwaitingRetry() {
        return isAwaitingRetry;
    }

    /// Starts truncating the log to `offset`; see [RecordDisposer#truncate].
    void truncate(
            long offset, long highWatermark, int uncleanEpoch, int reopenedEpoch, long nowMs) {
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Truncating the log from end offset {} to {}", log.logEndOffset(), offset);
        begin(
                () -> {
                    long endOffset =
                            RecordDisposer.truncate(
                                    log, offset, highWatermark, uncleanEpoch, reopenedEpoch, nowMs);
                    log.requireVerifiedProducerState();
                    return new ReplicaEvent.Truncated(endOffset);
                });
    }

    /// Starts resetting the log to the leader's log start offset and state; see
    /// [RecordDisposer#reset].
    void reset(
            ReplicaMessage.Reset reset,
            long highWatermark,
            int uncleanEpoch,
            boolean isElectable,
            long nowMs) {
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log(
                        "Discarding the log and restarting it at the leader's log start offset"
                                + " {}{}",
                        reset.logStart(),
                        reset.isRecopy()
                                ? ", because compaction may have left the two logs with different"
                                        + " records"
                                : "");
        begin(
                () -> {
                    var history = LeaderEpochHistory.decode(reset.epochHistory().duplicate());
                    var states = producers(reset).orElseThrow();
                    // A leader with other committed records counts as elected uncleanly.
                    int firstCompleteEpoch =
                            highWatermark <= reset.logStart()
                                            && differsAt(highWatermark - 1, history)
                                    ? reset.leaderEpoch()
                                    : uncleanEpoch;
                    RecordDisposer.reset(
                            log, reset, history, states, firstCompleteEpoch, isElectable, nowMs);
                    replacedLogs.reload();
                    return new ReplicaEvent.ResetDone(reset.logStart());
                });
    }

    /// Returns whether the leader has written an offset in another epoch than this log has.
    private boolean differsAt(long offset, LeaderEpochHistory leader) {
        var own = log.epochs().epochAt(offset);
        var other = leader.epochAt(offset);
        return own.isPresent() && other.isPresent() && !own.equals(other);
    }

    /// Starts resetting an elected replica's log; see [RecordDisposer#resetToRemoteEnd].
    void resetToRemoteEnd(RemoteLogState remote, long nowMs) {
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log(
                        "Restarting the log at offset {}, because it lacks the last record in"
                                + " remote storage",
                        remote.endOffset());
        begin(
                () -> {
                    RecordDisposer.resetToRemoteEnd(log, remote, nowMs);
                    return new ReplicaEvent.ResetDone(remote.endOffset());
                });
    }

    /// Returns whether the state in a reset message can be decoded and matches its log start
    /// offset.
    static boolean isValid(ReplicaMessage.Reset reset) {
        try {
            var history = LeaderEpochHistory.decode(reset.epochHistory().duplicate());
            return producers(reset).filter(s -> s.mapEndOffset() == reset.logStart()).isPresent()
                    && history.truncateFromEnd(reset.logStart() + 1).equals(history);
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    private static Optional<ProducerStates> producers(ReplicaMessage.Reset reset) {
        var bytes = new byte[reset.producerStates().remaining()];
        reset.producerStates().duplicate().get(bytes);
        return ProducerStates.decodeSnapshot(bytes, ProducerStates.DEFAULT_MAX_PRODUCERS);
    }

    private void begin(Supplier<ReplicaEvent> work) {
        if (operation != null) {
            throw new IllegalStateException("a truncation of this log is already in progress");
        }
        operation = work;
        run(work);
    }

    private void run(Supplier<ReplicaEvent> work) {
        executor.execute(
                () -> {
                    PartitionMailboxMessage completion;
                    try {
                        completion = new PartitionMailboxMessage.TruncationDone(work.get());
                    } catch (RuntimeException e) {
                        completion = new PartitionMailboxMessage.TruncationFailed(e);
                    }
                    mailbox.accept(completion);
                });
    }

    /// Records that the operation has completed, which ends its exclusive use of the log.
    void onCompleted() {
        operation = null;
    }

    /// Returns whether a failure is a temporary lack of disk space or other resources.
    static boolean isShortage(RuntimeException failure) {
        return failure instanceof LogException.DiskFullException
                || failure instanceof LogException.ResourcesExhaustedException;
    }

    /// Records that the operation failed. After a shortage, it is retried only if it has begun to
    /// change the log. An unchanged log must stay usable, because its replica may be elected.
    ///
    /// @return `true` if it is abandoned; `false` if it will be retried
    boolean onFailed(RuntimeException failure, long nowMs) {
        if (isShortage(failure) && log.isTruncationIncomplete()) {
            LOG.atWarn()
                    .addKeyValue("partition", log.partition())
                    .log("Failed to truncate the log; retrying: {}", failure.getMessage());
            isAwaitingRetry = true;
            retryAtMs = nowMs + RETRY_MS;
            return false;
        }
        operation = null;
        return true;
    }

    /// Retries the operation if its delay has elapsed.
    void tick(long nowMs) {
        var work = operation;
        if (isAwaitingRetry && nowMs >= retryAtMs && work != null) {
            isAwaitingRetry = false;
            run(work);
        }
    }
}
