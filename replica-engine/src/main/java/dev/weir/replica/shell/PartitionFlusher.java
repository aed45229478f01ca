// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushTicket;
import dev.weir.replica.FlushScheduler;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs one partition's log flushes, at most one at a time. Tracks whether a flush is needed,
/// obtains a slot from the [FlushScheduler] unless the flush goes to the journal, and starts it.
///
/// Not thread-safe: confined to the partition's mailbox.
final class PartitionFlusher implements FlushScheduler.Client {

    private enum State {
        NONE,
        QUEUED,
        RUNNING
    }

    private final FlushScheduler scheduler;
    private final Consumer<PartitionMailboxMessage> mailbox;
    private final Consumer<PartitionMailboxMessage> onFlushEnded;
    private State state = State.NONE;
    private boolean isRequested;

    /// @param mailbox submits tasks to the partition's mailbox
    /// @param onFlushEnded submits the result of a flush, and may drain the mailbox on the calling
    ///   thread
    PartitionFlusher(
            FlushScheduler scheduler,
            Consumer<PartitionMailboxMessage> mailbox,
            Consumer<PartitionMailboxMessage> onFlushEnded) {
        this.scheduler = scheduler;
        this.mailbox = mailbox;
        this.onFlushEnded = onFlushEnded;
    }

    /// Requests a flush of everything that is appended now.
    void markNeeded() {
        isRequested = true;
    }

    /// Returns whether no flush is queued or running.
    boolean isIdle() {
        return state == State.NONE;
    }

    /// Returns whether a flush is needed and none is queued or running.
    boolean isDue() {
        return isRequested && state == State.NONE;
    }

    /// Starts a flush that [is due][#isDue] and can go to the journal.
    void beginInJournal(Optional<FlushTicket> ticket) {
        isRequested = false;
        ticket.ifPresent(
                flush -> {
                    state = State.RUNNING;
                    scheduler.runInJournal(flush, completionOf(flush));
                });
    }

    /// Requests a slot for a flush that [is due][#isDue].
    ///
    /// @return whether the slot was granted immediately, in which case the caller must call
    ///   [#begin]
    boolean tryAcquireSlot() {
        isRequested = false;
        state = State.QUEUED;
        return scheduler.request(this);
    }

    @Override
    public void onFlushSlot() {
        mailbox.accept(new PartitionMailboxMessage.FlushSlot());
    }

    /// Starts a flush with the granted slot, or releases the slot if there is nothing to flush.
    ///
    /// @param begin prepares the log's flush, or returns empty if there is none
    void begin(Supplier<Optional<FlushTicket>> begin) {
        var started = false;
        isRequested = false;
        try {
            var ticket = begin.get();
            if (ticket.isPresent()) {
                started = true;
                state = State.RUNNING;
                var flush = ticket.get();
                var onComplete = completionOf(flush);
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

    private Runnable completionOf(FlushTicket flush) {
        return () -> onFlushEnded.accept(new PartitionMailboxMessage.FlushCompleted(flush));
    }

    /// Records that the flush has finished. It does not cover requests made while it ran.
    void onCompleted() {
        state = State.NONE;
    }
}
