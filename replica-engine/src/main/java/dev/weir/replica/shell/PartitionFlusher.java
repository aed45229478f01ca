// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushTicket;
import dev.weir.replica.FlushScheduler;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A partition's one flush, from the wish to its end.
///
/// **Threading:** the partition's turn.
final class PartitionFlusher implements FlushScheduler.Client {

    private enum State {
        NONE,
        QUEUED,
        RUNNING
    }

    private final FlushScheduler scheduler;
    private final Consumer<PartitionTask> mailbox;
    private final Consumer<PartitionTask> onFlushEnded;
    private State state = State.NONE;
    private boolean isRequested;

    /// @param mailbox takes what comes back to the partition
    /// @param onFlushEnded takes the end of a flush, and may take the turn on the thread that
    ///   brings it
    PartitionFlusher(
            FlushScheduler scheduler,
            Consumer<PartitionTask> mailbox,
            Consumer<PartitionTask> onFlushEnded) {
        this.scheduler = scheduler;
        this.mailbox = mailbox;
        this.onFlushEnded = onFlushEnded;
    }

    /// A flush is wanted that covers what is appended now.
    void markNeeded() {
        isRequested = true;
    }

    /// Whether none is wanted in line or running.
    boolean isIdle() {
        return state == State.NONE;
    }

    /// Stands in line, if a flush is wanted and none is under way.
    ///
    /// @return whether it is this partition's turn to begin at once
    boolean tryAcquireSlot() {
        if (!isRequested || state != State.NONE) {
            return false;
        }
        isRequested = false;
        state = State.QUEUED;
        return scheduler.request(this);
    }

    @Override
    public void onFlushSlot() {
        mailbox.accept(new PartitionTask.FlushSlot());
    }

    /// Uses the slot, or gives it back.
    ///
    /// @param begin the log's
    void begin(Supplier<Optional<FlushTicket>> begin) {
        var started = false;
        isRequested = false;
        try {
            var ticket = begin.get();
            if (ticket.isPresent()) {
                started = true;
                state = State.RUNNING;
                var flush = ticket.get();
                Runnable onComplete =
                        () -> onFlushEnded.accept(new PartitionTask.FlushCompleted(flush));
                if (flush.canGroupFlush()) {
                    scheduler.runInGroup(flush, onComplete);
                } else {
                    scheduler.run(flush, onComplete);
                }
            }
        } finally {
            if (!started) {
                state = State.NONE;
                scheduler.release();
            }
        }
    }

    /// It has run. What was asked for meanwhile it did not cover.
    void onCompleted() {
        state = State.NONE;
    }
}
