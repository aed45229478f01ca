// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.replica.JournalQueue;
import dev.weir.replica.storage.StorageExecutors;

import java.util.ArrayDeque;

/// Replaces the threads of a real data directory in a simulation.
///
/// Some of the directory's threads wait for others: applying metadata waits for logs to open, and a
/// repair waits for a partition to close. Tasks that may wait run as simulation events. Any other
/// task runs at once and takes no simulated time. If it submits more such tasks, they run directly
/// after it.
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
