// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaMessage;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A truncation or reset of a partition's log, off the turn, because it waits for the disk. While
/// one is under way the log is its alone: no turn appends, flushes or configures.
///
/// **Threading:** the partition's turn; the cut itself on a thread of the directory's.
final class TruncationTask {

    private static final Logger LOG = LoggerFactory.getLogger(TruncationTask.class);

    /// Between two attempts of what found no room.
    private static final long RETRY_MS = 1_000;

    private final PartitionLog log;
    private final Executor executor;
    private final Consumer<PartitionTask> mailbox;

    /// What is under way, or waits for room to be tried again.
    private @Nullable Supplier<ReplicaEvent> operation;

    private boolean isAwaitingRetry;
    private long retryAtMs;

    TruncationTask(PartitionLog log, Executor executor, Consumer<PartitionTask> mailbox) {
        this.log = log;
        this.executor = executor;
        this.mailbox = mailbox;
    }

    /// Whether the log is not the turn's.
    boolean isInProgress() {
        return operation != null;
    }

    /// Whether nothing touches the log now, although the cut is not done.
    boolean isAwaitingRetry() {
        return isAwaitingRetry;
    }

    /// Cuts at an offset.
    void truncate(long offset) {
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Truncating from {} to {}", log.logEndOffset(), offset);
        begin(() -> new ReplicaEvent.Truncated(log.truncateTo(offset)));
    }

    /// Begins anew with a leader's state.
    void reset(ReplicaMessage.Reset reset) {
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Beginning anew at the leader's log start {}", reset.logStart());
        begin(
                () -> {
                    var history = LeaderEpochHistory.decode(reset.epochHistory().duplicate());
                    var states = producers(reset).orElseThrow();
                    log.resetTo(reset.logStart(), history, states);
                    return new ReplicaEvent.ResetDone(reset.logStart());
                });
    }

    /// Whether a reset's state can be read and belongs to its log start.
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
            throw new IllegalStateException("two cuts of one log at a time");
        }
        operation = work;
        run(work);
    }

    private void run(Supplier<ReplicaEvent> work) {
        executor.execute(
                () -> {
                    PartitionTask completion;
                    try {
                        completion = new PartitionTask.TruncationDone(work.get());
                    } catch (RuntimeException e) {
                        completion = new PartitionTask.TruncationFailed(e);
                    }
                    mailbox.accept(completion);
                });
    }

    /// It is done: the log is the turn's again.
    void onCompleted() {
        operation = null;
    }

    /// It ended early.
    ///
    /// @return whether it is given up; otherwise it is tried again
    boolean onFailed(RuntimeException failure, long nowMs) {
        if (failure instanceof LogException.DiskFullException
                || failure instanceof LogException.ResourcesExhaustedException) {
            LOG.atWarn()
                    .addKeyValue("partition", log.partition())
                    .log("A truncation is tried again: {}", failure.getMessage());
            isAwaitingRetry = true;
            retryAtMs = nowMs + RETRY_MS;
            return false;
        }
        operation = null;
        return true;
    }

    /// Time passed: what found no room is tried again.
    void tick(long nowMs) {
        var work = operation;
        if (isAwaitingRetry && nowMs >= retryAtMs && work != null) {
            isAwaitingRetry = false;
            run(work);
        }
    }
}
