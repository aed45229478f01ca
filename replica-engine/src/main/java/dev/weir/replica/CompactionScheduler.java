// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/// Ensures that only one log per data directory is compacted at a time. A compaction pass needs
/// memory for its keys and competes with other I/O on the disk.
///
/// Thread-safe. The queue is bounded because each partition waits at most once.
public final class CompactionScheduler {

    private final Executor executor;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private boolean isBusy;

    /// @param executor runs the compaction passes; must never reject a task
    public CompactionScheduler(Executor executor) {
        this.executor = executor;
    }

    /// Acquires the directory's compaction permit and returns `true`, or queues the caller and
    /// returns `false` if the permit is in use.
    ///
    /// @param onAcquired runs once when a queued caller is granted the permit; the caller must
    ///   [#release] it even if it no longer needs it
    public boolean tryAcquire(Runnable onAcquired) {
        synchronized (waiting) {
            if (isBusy) {
                waiting.add(onAcquired);
                return false;
            }
            isBusy = true;
            return true;
        }
    }

    /// Releases the permit and grants it to the longest-waiting caller, whose callback runs on this
    /// thread.
    public void release() {
        Runnable next;
        synchronized (waiting) {
            next = waiting.poll();
            isBusy = next != null;
        }
        if (next != null) {
            next.run();
        }
    }

    public void execute(Runnable task) {
        executor.execute(task);
    }
}
