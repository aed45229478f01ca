// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.replica.JournalQueue;
import dev.weir.replica.storage.StorageExecutors;

import java.util.ArrayDeque;

/// Replaces the thread pools of a data directory, so that the real storage code can run in a
/// single-threaded simulation.
///
/// Some storage tasks block until another task has finished. For example, applying metadata waits
/// for logs to open. To avoid a deadlock on the single thread, there are two kinds of executor:
///
/// - Tasks that may block are scheduled as simulation events.
/// - Tasks that never block run immediately and take no simulated time, so they have finished
///   before anything waits for them. If one such task submits another, the second runs right after
///   the first.
final class SimStorageThreads {
    private static final int RETRY_DELAY_MS = 500;

    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    private final SimExecutor events;
    private final StorageExecutors executors;
    private boolean isRunning;

    SimStorageThreads(SimulationEngine engine, SimulationEngine.Process process) {
        events =
                new SimExecutor(
                        engine,
                        process,
                        task -> engine.scheduleOn(process, engine.nextInt(5), "background", task));
        var instant = new SimExecutor(engine, process, this::runNow);
        executors =
                new StorageExecutors(
                        instant,
                        instant,
                        instant,
                        instant,
                        instant,
                        instant,
                        instant,
                        events,
                        events,
                        events,
                        events,
                        events,
                        events,
                        task -> engine.scheduleOn(process, RETRY_DELAY_MS, "retry", task),
                        JournalQueue.Timer.NONE);
    }

    StorageExecutors executors() {
        return executors;
    }

    /// Runs each periodic task once, regardless of its period.
    void runPeriodicTasks() {
        events.runPeriodicTasks();
    }

    /// Runs a task that does not wait, and then those that it submits. If such a task is running,
    /// the new one runs after it.
    void runNow(Runnable task) {
        queue.add(task);
        if (isRunning) {
            return;
        }
        isRunning = true;
        try {
            while (!queue.isEmpty()) {
                queue.remove().run();
            }
        } finally {
            isRunning = false;
        }
    }
}
