// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.FlushTicket;
import dev.weir.mailbox.OutputCork;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/// Implements group commit for the partition logs of a data directory. Instead of flushing its own
/// segment file, a log with a small append queues a flush request here. One write to the *journal*,
/// a write-ahead file that the directory's logs share, then makes all queued appends durable.
/// Requests that arrive during a write wait for the next write.
///
/// While several logs are flushing, the queue also pauses between writes to collect more requests,
/// because even a fast volume allows only a limited number of I/O operations per second. There is
/// no pause if only one log is flushing.
///
/// Thread-safe. The queue is bounded because each log is in it at most once.
public final class JournalQueue {
    /// The shortest time between the starts of two writes while logs compete.
    static final long MIN_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(2);

    /// Measures the time between writes, and blocks the writing thread to space them.
    ///
    /// @param sleeper implements [#sleep]
    public record Timer(Clock clock, LongConsumer sleeper) {
        /// Uses the system's clock.
        public static final Timer SYSTEM = new Timer(Clock.SYSTEM, LockSupport::parkNanos);

        /// Never waits, for tests that run all tasks on one thread.
        public static final Timer NONE = new Timer(Clock.of(() -> 0, () -> 0), _ -> {});

        /// Blocks for about this long; returns at once unless the duration is positive.
        void sleep(long durationNs) {
            sleeper.accept(durationNs);
        }
    }

    private record QueuedFlush(FlushTicket ticket, Runnable onComplete, Runnable onRefused) {}

    private final Executor executor;
    private final UnaryOperator<List<FlushTicket>> journal;
    private final Timer timer;
    private final Runnable startTask = this::startIfIdle;

    @GuardedBy("this")
    private List<QueuedFlush> queue = new ArrayList<>();

    @GuardedBy("this")
    private boolean isWriting;

    // Used only by the thread that is writing.
    private long lastStartNs;
    private boolean isContended;

    /// @param executor runs the writes; its threads must never be interrupted
    /// @param journal runs flushes together, and returns those that it has refused
    public JournalQueue(Executor executor, UnaryOperator<List<FlushTicket>> journal, Timer timer) {
        this.executor = executor;
        this.journal = journal;
        this.timer = timer;
    }

    /// Adds a flush to the next write. One of the callbacks then runs on a thread of the executor.
    ///
    /// @param onComplete runs once the flush is durable
    /// @param onRefused runs if the flush has not run
    void add(FlushTicket ticket, Runnable onComplete, Runnable onRefused) {
        synchronized (this) {
            queue.add(new QueuedFlush(ticket, onComplete, onRefused));
        }
        OutputCork.runOrDefer(startTask);
    }

    Timer timer() {
        return timer;
    }

    private void startIfIdle() {
        synchronized (this) {
            if (isWriting || queue.isEmpty()) {
                return;
            }
            isWriting = true;
        }
        executor.execute(this::write);
    }

    private void write() {
        if (isContended) {
            timer.sleep(lastStartNs + MIN_INTERVAL_NS - timer.clock().monotonicNs());
        }
        lastStartNs = timer.clock().monotonicNs();
        var group = takeGroup();
        List<FlushTicket> tickets = new ArrayList<>(group.size());
        for (var flush : group) {
            tickets.add(flush.ticket());
        }
        var refused = tickets;
        try {
            refused = journal.apply(tickets);
        } finally {
            // The callbacks process the logs' next events, so another thread continues.
            if (continuesAfter(group.size())) {
                executor.execute(this::write);
            }
            var notRun = Set.copyOf(refused);
            OutputCork.forEach(
                    group,
                    each ->
                            (notRun.contains(each.ticket()) ? each.onRefused() : each.onComplete())
                                    .run());
        }
    }

    private synchronized List<QueuedFlush> takeGroup() {
        var group = queue;
        queue = new ArrayList<>();
        return group;
    }

    private synchronized boolean continuesAfter(int groupSize) {
        isWriting = !queue.isEmpty();
        isContended = groupSize > 1 || isWriting;
        return isWriting;
    }
}
