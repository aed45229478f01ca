// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.replica.CompactionScheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/// Compacts a partition's log, a piece at a time, beside everything else that happens to it: the
/// [CompactionScheduler]'s thread reads and writes, and the turn only swaps segments.
///
/// ```
///   idle ──▶ queued at the cleaner ──▶ a piece works ⇄ the turn takes it ──▶ idle
/// ```
///
/// **Threading:** the partition's turn.
final class LogCompactor {

    private static final Logger LOG = LoggerFactory.getLogger(LogCompactor.class);

    private final PartitionLog log;
    private final CompactionScheduler scheduler;
    private final Consumer<PartitionTask> mailbox;

    private enum State {
        IDLE,
        QUEUED,
        /// A piece of a pass is at work.
        RUNNING,
        /// A piece is done, and the turn has not taken it.
        DONE
    }

    private State state = State.IDLE;
    private boolean hasSlot;
    private @Nullable CompactionTask task;
    private boolean isCancelled;

    LogCompactor(PartitionLog log, CompactionScheduler scheduler, Consumer<PartitionTask> mailbox) {
        this.log = log;
        this.scheduler = scheduler;
        this.mailbox = mailbox;
    }

    /// Whether a thread works on the log's files.
    boolean isRunning() {
        return state == State.RUNNING;
    }

    /// Begins a pass, if one is due.
    ///
    /// @param committedEnd exclusive end of what may be compacted
    /// @param mayRemoveTombstones whether every replica has the deletions that are in the log
    void begin(long committedEnd, long wallMs, boolean mayRemoveTombstones) {
        if (state != State.IDLE || isCancelled) {
            return;
        }
        log.beginCompaction(
                        committedEnd,
                        wallMs,
                        mayRemoveTombstones,
                        this::acquireSlot,
                        new Throttle())
                .ifPresent(this::runStep);
        releaseUnusedSlot();
    }

    private boolean acquireSlot() {
        hasSlot =
                hasSlot
                        || scheduler.tryAcquire(
                                () -> mailbox.accept(new PartitionTask.CompactionSlot()));
        state = hasSlot ? State.IDLE : State.QUEUED;
        return hasSlot;
    }

    /// It was queued, and has the cleaner's turn now.
    void onCompactionSlot() {
        state = State.IDLE;
        hasSlot = true;
    }

    /// Does not keep a turn that it has no use for.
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
                        mailbox.accept(new PartitionTask.CompactionStepDone());
                    }
                });
    }

    /// A piece is done.
    void onStepDone() {
        state = State.DONE;
        if (isCancelled) {
            finish();
        }
    }

    /// Takes the piece that is done, if there is one. Not while the log is being cut.
    ///
    /// @throws LogException the log failed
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
                                        .log("Compaction ended early: {}", failure.getMessage()));
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Compaction: {} records went", done.removedRecords());
    }

    /// The pass is over, or is given up with a segment that was ready: another piece lets go of
    /// what it holds.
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

    /// Begins nothing any more, and ends soon.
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

    /// Holds a pass back to [#BYTES_PER_SECOND], in pauses that are worth a thread's sleep.
    private static final class Throttle implements IntConsumer {

        /// What a pass reads in a second at most, once for keys and once for records.
        private static final long BYTES_PER_SECOND = 128L << 20;

        private static final long MIN_PAUSE_NS = 5_000_000;

        private long owedNs;

        @Override
        public void accept(int bytes) {
            owedNs += bytes * 1_000_000_000L / BYTES_PER_SECOND;
            if (owedNs >= MIN_PAUSE_NS) {
                LockSupport.parkNanos(owedNs);
                owedNs = 0;
            }
        }
    }
}
