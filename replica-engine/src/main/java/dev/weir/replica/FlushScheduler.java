// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.FlushTicket;
import dev.weir.mailbox.OutputCork;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Limits the number of concurrent log flushes in one data directory. A log needs a slot to flush,
/// and waiting logs get slots in FIFO order.
///
/// This results in group commit. A log has at most one flush in progress, and its next flush covers
/// everything that is appended during that flush or while it waits for a slot. The busier the
/// directory, the longer the wait and the more each flush covers.
///
/// Small flushes need no slot: those of all logs share the writes of a [JournalQueue].
///
/// Thread-safe. The queue is bounded because each log is in it at most once.
public final class FlushScheduler {

    /// A log that is waiting for a flush slot.
    public interface Client {

        /// Called when the client is granted a slot, which it must use for a flush or release. The
        /// implementation must only enqueue that work.
        void onFlushSlot();
    }

    /// The number of waiting logs at which flushing logs as a group pays off.
    static final int GROUP_FLUSH_THRESHOLD = 4;

    /// The same for a flush that the journal has refused, which syncs only one file on its own.
    static final int REFUSED_GROUP_FLUSH_THRESHOLD = 64;

    /// How long a group waits for further logs during a burst. The logs of one request or failover
    /// arrive one by one, as fast as their files are created.
    private static final long GROUP_LINGER_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /// The maximum number of logs in a group flush. Their acknowledgements all wait for the whole
    /// group.
    private static final int MAX_GROUP_SIZE = 256;

    private final Executor executor;
    private final Consumer<Runnable> timer;
    private final Consumer<List<FlushTicket>> groupFlusher;
    private final JournalQueue journal;
    private final int maxSlots;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final ArrayDeque<Client> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private int usedSlots;

    /// The flushes waiting for the next group flush. A group flush needs no slot, because only one
    /// runs at a time.
    @GuardedBy("lock")
    private final ArrayDeque<GroupedFlush> groupQueue = new ArrayDeque<>();

    @GuardedBy("lock")
    private boolean isGroupFlushRunning;

    private record GroupedFlush(FlushTicket flush, Runnable onComplete) {}

    /// Creates a scheduler that does not time flushes, runs the flushes of a group one by one, and
    /// has no journal.
    ///
    /// @param executor runs flushes and the mailbox turns that follow them; its threads must never
    ///   be interrupted
    /// @param maxSlots the maximum number of concurrent flushes
    public FlushScheduler(Executor executor, int maxSlots) {
        this(
                executor,
                maxSlots,
                new JournalQueue(executor, refused -> refused, JournalQueue.Timer.NONE));
    }

    /// Like [#FlushScheduler(Executor, int)], with a journal.
    public FlushScheduler(Executor executor, int maxSlots, JournalQueue journal) {
        this(executor, maxSlots, Runnable::run, flushes -> flushes.forEach(Runnable::run), journal);
    }

    /// @param executor runs flushes and the mailbox turns that follow them; needs more than
    ///   `maxSlots` threads, so that no flush waits for a turn, and they must never be interrupted
    /// @param maxSlots the maximum number of concurrent flushes, at least 1
    /// @param timer runs each flush and measures its duration
    /// @param groupFlusher flushes a group of logs at once
    public FlushScheduler(
            Executor executor,
            int maxSlots,
            Consumer<Runnable> timer,
            Consumer<List<FlushTicket>> groupFlusher,
            JournalQueue journal) {
        if (maxSlots < 1) {
            throw new IllegalArgumentException("maxSlots must be at least 1, but is " + maxSlots);
        }
        this.executor = executor;
        this.timer = timer;
        this.groupFlusher = groupFlusher;
        this.journal = journal;
        this.maxSlots = maxSlots;
    }

    /// Requests a flush slot.
    ///
    /// @return `true` if the client now holds a slot; `false` if it was queued
    public boolean request(Client client) {
        synchronized (lock) {
            if (usedSlots < maxSlots) {
                usedSlots++;
                return true;
            }
            waiting.add(client);
            return false;
        }
    }

    /// Runs a flush on the executor and then releases the slot, which the caller must hold.
    ///
    /// @param onComplete runs on the flush thread after the slot is released, whether or not the
    ///   flush succeeded
    public void run(Runnable flush, Runnable onComplete) {
        executor.execute(
                () -> {
                    try {
                        timer.accept(flush);
                    } finally {
                        release();
                        onComplete.run();
                    }
                });
    }

    /// Like [#run], for a flush that can go to the journal. The caller holds no slot. If the
    /// journal is full, the flush waits for one or for a group, which slows its producers down.
    public void runInJournal(FlushTicket flush, Runnable onComplete) {
        Client direct = () -> run(flush, onComplete);
        journal.add(
                flush,
                onComplete,
                () -> {
                    boolean isGrouped =
                            flush.canGroupFlush()
                                    && waitingCount() >= REFUSED_GROUP_FLUSH_THRESHOLD
                                    && tryJoinGroup(flush, onComplete);
                    if (!isGrouped && request(direct)) {
                        direct.onFlushSlot();
                    }
                });
    }

    /// Like [#run], for a flush that is cheaper as part of a group. If many logs are waiting or a
    /// group flush is running, the flush joins the next group and its slot is released immediately.
    /// One group flush then makes all those logs durable.
    public void runInGroup(FlushTicket flush, Runnable onComplete) {
        if (tryJoinGroup(flush, onComplete)) {
            release();
        } else {
            run(flush, onComplete);
        }
    }

    private boolean tryJoinGroup(FlushTicket flush, Runnable onComplete) {
        boolean startsGroup;
        synchronized (lock) {
            if (!isGroupFlushRunning && waiting.size() < GROUP_FLUSH_THRESHOLD) {
                return false;
            }
            startsGroup = !isGroupFlushRunning;
            isGroupFlushRunning = true;
            groupQueue.add(new GroupedFlush(flush, onComplete));
        }
        if (startsGroup) {
            executor.execute(() -> runGroupFlush(true));
        }
        return true;
    }

    private int waitingCount() {
        synchronized (lock) {
            return waiting.size();
        }
    }

    private void runGroupFlush(boolean lingers) {
        if (lingers) {
            journal.timer().sleep(GROUP_LINGER_NS);
        }
        var next = takeGroup();
        if (next.isEmpty()) {
            return;
        }
        try {
            timer.accept(
                    () -> groupFlusher.accept(next.stream().map(GroupedFlush::flush).toList()));
        } finally {
            boolean isBurst = next.size() >= GROUP_FLUSH_THRESHOLD;
            if (isBurst || hasMoreGrouped()) {
                executor.execute(() -> runGroupFlush(isBurst));
            }
            OutputCork.forEach(next, one -> one.onComplete().run());
        }
    }

    /// Takes the next group. An empty one ends the series of group flushes.
    private List<GroupedFlush> takeGroup() {
        synchronized (lock) {
            isGroupFlushRunning = !groupQueue.isEmpty();
            var taken = new ArrayList<GroupedFlush>();
            while (taken.size() < MAX_GROUP_SIZE && !groupQueue.isEmpty()) {
                taken.add(groupQueue.remove());
            }
            return taken;
        }
    }

    private boolean hasMoreGrouped() {
        synchronized (lock) {
            isGroupFlushRunning = !groupQueue.isEmpty();
            return isGroupFlushRunning;
        }
    }

    /// Releases a slot and grants it to the next waiting client.
    public void release() {
        Client next;
        synchronized (lock) {
            next = waiting.poll();
            if (next == null) {
                usedSlots--;
            }
        }
        if (next != null) {
            next.onFlushSlot();
        }
    }
}
