// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.FlushTicket;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Who may flush next, in one directory: a fixed number of flushes at a time, the logs that want
/// one taking turns.
///
/// Group commit is what falls out of it. A log has at most one flush under way; what is appended
/// meanwhile, and while the log waits for its turn, is covered by its next flush, however much it
/// is. The busier the directory, the longer the wait and the larger the groups.
///
/// **Threading:** any thread. **Bound:** each log is in line at most once.
public final class FlushScheduler {

    /// A log that wants to flush.
    public interface Client {

        /// It is this log's turn: it begins its flush, or gives the slot back. Must only enqueue.
        void onFlushSlot();
    }

    /// So many waiting logs make it worth while to flush new ones together.
    static final int GROUP_FLUSH_THRESHOLD = 16;

    /// Most that are flushed together: their acknowledgements wait for each other.
    private static final int MAX_GROUP_SIZE = 1_000;

    private final Executor executor;
    private final Consumer<Runnable> timer;
    private final Consumer<List<FlushTicket>> groupFlusher;
    private final int maxSlots;
    private final Object lock = new Object();
    private final ArrayDeque<Client> waiting = new ArrayDeque<>();
    private int usedSlots;

    /// Begun, and to be run by the next flush of many, which needs no slot: there is one at a time.
    private final ArrayDeque<GroupedFlush> groupQueue = new ArrayDeque<>(); // guarded by lock

    private boolean isGroupFlushRunning; // guarded by lock

    private record GroupedFlush(FlushTicket flush, Runnable onComplete) {}

    /// @param executor run flushes, and the turns that follow them; never interrupted
    /// @param maxSlots flushes at a time
    public FlushScheduler(Executor executor, int maxSlots) {
        this(executor, maxSlots, Runnable::run, flushes -> flushes.forEach(Runnable::run));
    }

    /// @param executor run flushes, and the turns that follow them; more than `slotsMax`, so that
    ///   no flush waits for a turn; never interrupted
    /// @param maxSlots flushes at a time
    /// @param timer runs each flush, and sees how long it takes
    /// @param groupFlusher flushes many logs that gain by it at once
    public FlushScheduler(
            Executor executor,
            int maxSlots,
            Consumer<Runnable> timer,
            Consumer<List<FlushTicket>> groupFlusher) {
        if (maxSlots < 1) {
            throw new IllegalArgumentException("slotsMax " + maxSlots + " < 1");
        }
        this.executor = executor;
        this.timer = timer;
        this.groupFlusher = groupFlusher;
        this.maxSlots = maxSlots;
    }

    /// Asks for a slot.
    ///
    /// @return `true` if the client has one now; `false` if it stands in line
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

    /// Runs the flush for which the caller has a slot.
    ///
    /// @param onComplete runs on the same thread, however the flush ended, with the slot free again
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

    /// The same for a flush that gains by others. Where many logs wait, theirs are gathered: each
    /// gives its slot to the next in line at once, and one flush makes all of them durable.
    public void runInGroup(FlushTicket flush, Runnable onComplete) {
        var joinsGroup = false;
        var startsGroup = false;
        synchronized (lock) {
            if (isGroupFlushRunning || waiting.size() >= GROUP_FLUSH_THRESHOLD) {
                joinsGroup = true;
                startsGroup = !isGroupFlushRunning;
                isGroupFlushRunning = true;
                groupQueue.add(new GroupedFlush(flush, onComplete));
            }
        }
        if (startsGroup) {
            executor.execute(this::runGroupFlush);
        }
        if (joinsGroup) {
            release();
        } else {
            run(flush, onComplete);
        }
    }

    private void runGroupFlush() {
        var next = takeGroup();
        try {
            timer.accept(
                    () -> groupFlusher.accept(next.stream().map(GroupedFlush::flush).toList()));
        } finally {
            if (hasMoreGrouped()) {
                executor.execute(this::runGroupFlush);
            }
            next.forEach(one -> one.onComplete().run());
        }
    }

    private List<GroupedFlush> takeGroup() {
        synchronized (lock) {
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

    /// Gives a slot back, to the next in line.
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
