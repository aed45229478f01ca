// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.PartitionLog;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.error.LogException;
import dev.weir.replica.CompactionScheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Compacts one partition's log in the background, one step at a time. The [CompactionScheduler]'s
/// thread reads and rewrites segments, and the partition's mailbox thread only swaps them in.
///
/// ```
///   IDLE ──▶ QUEUED (for the permit) ──▶ RUNNING ⇄ DONE ──▶ IDLE
/// ```
///
/// A restart forgets that a pass had no space for all keys. The rest of the log is then compacted
/// only when the log is next due.
///
/// Not thread-safe: confined to the partition's mailbox.
final class LogCompactor {

    private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

    private final PartitionLog log;
    private final CompactionScheduler scheduler;
    private final Consumer<PartitionMailboxMessage> mailbox;
    private final Consumer<LogException> onCorruption;

    private enum State {
        IDLE,
        QUEUED,
        /// A compaction step is running.
        RUNNING,
        /// A step has finished, but its result has not been applied yet.
        DONE
    }

    private State state = State.IDLE;
    private boolean hasSlot;
    private @Nullable CompactionTask task;
    private boolean isCancelled;

    /// Whether the next pass is not throttled; see [PartitionLog#isCompactionCatchingUp].
    private boolean isCatchingUp;

    private long lastBlockingOffset = -1;

    /// @param onCorruption starts the repair of corruption that a pass has found
    LogCompactor(
            PartitionLog log,
            CompactionScheduler scheduler,
            Consumer<PartitionMailboxMessage> mailbox,
            Consumer<LogException> onCorruption) {
        this.log = log;
        this.scheduler = scheduler;
        this.mailbox = mailbox;
        this.onCorruption = onCorruption;
    }

    /// Returns whether a background thread is working on the log's files.
    boolean isRunning() {
        return state == State.RUNNING;
    }

    /// Starts a compaction pass if one is due.
    ///
    /// @param committedEnd the limit for compaction, exclusive
    /// @param mayRemoveTombstones whether every replica has the tombstones that are in the log
    /// @param firstCompleteEpoch see [dev.weir.log.compaction.UncertainAborts]
    /// @param reopenedEpoch see [dev.weir.log.compaction.UncertainAborts]
    void begin(
            long committedEnd,
            long wallMs,
            boolean mayRemoveTombstones,
            int firstCompleteEpoch,
            int reopenedEpoch) {
        if (state != State.IDLE || isCancelled) {
            return;
        }
        log.beginCompaction(
                        committedEnd,
                        wallMs,
                        mayRemoveTombstones,
                        firstCompleteEpoch,
                        reopenedEpoch,
                        () -> acquireSlot(wallMs),
                        isCatchingUp ? _ -> {} : new Throttle())
                .ifPresent(this::runStep);
        releaseUnusedSlot();
    }

    private boolean acquireSlot(long wallMs) {
        hasSlot =
                hasSlot
                        || scheduler.tryAcquire(
                                log.compactionBacklog(wallMs).bytes(),
                                log::isDiskReserveLow,
                                () -> mailbox.accept(new PartitionMailboxMessage.CompactionSlot()));
        state = hasSlot ? State.IDLE : State.QUEUED;
        return hasSlot;
    }

    /// Records that this log was granted the compaction permit that it was waiting for.
    void onCompactionSlot() {
        state = State.IDLE;
        hasSlot = true;
    }

    /// Releases the compaction permit if no pass is using it.
    void releaseUnusedSlot() {
        if (hasSlot && state == State.IDLE) {
            hasSlot = false;
            scheduler.release();
        }
    }

    private void runStep(CompactionTask next) {
        task = next;
        state = State.RUNNING;
        scheduler.execute(
                () -> {
                    try {
                        next.run();
                    } finally {
                        mailbox.accept(new PartitionMailboxMessage.CompactionStepDone());
                    }
                });
    }

    /// Records that a step has finished.
    void onStepDone() {
        state = State.DONE;
        if (isCancelled) {
            finish();
        }
    }

    /// Applies the result of the finished step, if any, and starts the next one. Must not be called
    /// during a truncation.
    ///
    /// @throws LogException if the log fails
    void resume() {
        var done = task;
        if (done == null || state != State.DONE) {
            return;
        }
        var hasMoreSteps = false;
        try {
            hasMoreSteps = log.complete(done);
        } finally {
            if (!hasMoreSteps) {
                finish();
            }
        }
        if (hasMoreSteps) {
            runStep(done);
            return;
        }
        done.failure()
                .ifPresent(
                        failure ->
                                LOG.atWarn()
                                        .addKeyValue("partition", log.partition())
                                        .log(
                                                "Compaction stopped before it was complete: {}",
                                                failure.getMessage()));
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Compaction removed {} records", done.removedRecords());
        done.blockingBatchOffset().ifPresent(this::warnOfBlockingBatch);
        // The other replicas have the original bytes only until they compact the same range.
        done.failure()
                .filter(LogException.CorruptLogException.class::isInstance)
                .ifPresent(onCorruption);
        isCatchingUp = done.madeProgress() && log.isCompactionCatchingUp(done.startedMs());
        if (isCatchingUp) {
            mailbox.accept(new PartitionMailboxMessage.Clean());
        }
    }

    /// Warns once for each batch, because every pass finds it again.
    private void warnOfBlockingBatch(long offset) {
        if (offset == lastBlockingOffset) {
            return;
        }
        lastBlockingOffset = offset;
        LOG.atWarn()
                .addKeyValue("partition", log.partition())
                .log(
                        "Compaction keeps all tombstones from offset {} on, because the batch there"
                                + " is unreadable or would grow too much. If it is readable,"
                                + " write its keys again.",
                        offset);
    }

    /// Ends the pass. If it is abandoned with a segment ready to be swapped in, one more step runs
    /// to release that segment.
    private void finish() {
        var last = task;
        task = null;
        if (last == null || last.pendingSwap() == null) {
            state = State.IDLE;
            releaseUnusedSlot();
            return;
        }
        last.cancel();
        runStep(last);
    }

    /// Cancels the running pass and prevents new ones.
    void cancel() {
        isCancelled = true;
        var current = task;
        if (current != null) {
            current.cancel();
        }
        if (state == State.DONE) {
            finish();
        }
    }

    /// Limits a pass to [#BYTES_PER_SECOND] unless the scheduler is congested.
    private final class Throttle implements IntConsumer {

        /// The maximum read rate of a pass, which reads parts of the log more than once.
        private static final long BYTES_PER_SECOND = 128L << 20;

        private static final long INTERVAL_BYTES = 1 << 20;

        private long intervalStartNs = System.nanoTime();
        private long readBytes;

        @Override
        public void accept(int bytes) {
            readBytes += bytes;
            if (readBytes < INTERVAL_BYTES) {
                return;
            }
            if (!scheduler.isCongested()) {
                long elapsedNs = System.nanoTime() - intervalStartNs;
                LockSupport.parkNanos(readBytes * 1_000_000_000L / BYTES_PER_SECOND - elapsedNs);
            }
            intervalStartNs = System.nanoTime();
            readBytes = 0;
        }
    }
}
