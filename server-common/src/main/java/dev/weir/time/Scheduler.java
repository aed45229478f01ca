// SPDX-License-Identifier: Apache-2.0
package dev.weir.time;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// Runs tasks after a delay in monotonic time.
///
/// The implementation determines which thread runs a task. It never runs the task inside the call
/// that schedules it, so callers may hold locks. Implementations must not block, and must be safe
/// for all threads that use them.
@FunctionalInterface
public interface Scheduler {

    /// Runs `task` once after `delay`, or as soon as possible if `delay` is not positive.
    ///
    /// @return a future whose `cancel` method prevents the task from starting
    /// @throws java.util.concurrent.RejectedExecutionException if the scheduler has been shut down
    Future<?> schedule(long delay, TimeUnit unit, Runnable task);

    /// Like [#schedule(long, TimeUnit, Runnable)], with a delay in milliseconds.
    default Future<?> schedule(long delayMs, Runnable task) {
        return schedule(delayMs, TimeUnit.MILLISECONDS, task);
    }

    /// Returns a scheduler that runs its tasks on `executor`.
    static Scheduler of(ScheduledExecutorService executor) {
        return (delay, unit, task) -> executor.schedule(task, delay, unit);
    }
}
