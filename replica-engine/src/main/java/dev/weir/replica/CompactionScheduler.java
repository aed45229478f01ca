// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/// Compacts the logs of one data directory, one after the other: a pass takes memory for keys, and
/// the disk is others' too.
///
/// **Threading:** any thread. **Bound:** each partition waits once.
public final class CompactionScheduler {

    private final Executor executor;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private boolean isBusy;

    /// @param executor runs passes; never refuses
    public CompactionScheduler(Executor executor) {
        this.executor = executor;
    }

    /// Takes the turn, if nobody has it.
    ///
    /// @param onAcquired told otherwise, once, when the turn is the caller's: it gives it back,
    ///   with or without use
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

    /// Gives the turn back, to whoever has waited longest.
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
