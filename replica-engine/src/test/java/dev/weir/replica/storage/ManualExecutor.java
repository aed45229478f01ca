// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs tasks on the test's thread, in virtual time. Not thread-safe.
final class ManualExecutor extends ScheduledThreadPoolExecutor {
    private record Task(long atMs, long sequence, Runnable action) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(
                    Comparator.comparingLong(Task::atMs).thenComparingLong(Task::sequence));
    private final ScheduledFuture<?> placeholder;
    private long nowMs;
    private long submitted;
    private long executed;

    ManualExecutor() {
        super(0, _ -> null);
        placeholder = super.schedule(() -> {}, 1, TimeUnit.DAYS);
        placeholder.cancel(false);
    }

    long nowMs() {
        return nowMs;
    }

    /// Returns the number of tasks so far that were run without a delay.
    long executedCount() {
        return executed;
    }

    /// Returns the number of timers so far.
    long timerCount() {
        return submitted;
    }

    void advance(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!tasks.isEmpty() && tasks.peek().atMs() <= endMs) {
            var task = tasks.remove();
            nowMs = task.atMs();
            task.action().run();
        }
        nowMs = endMs;
    }

    @Override
    public void execute(Runnable action) {
        executed++;
        action.run();
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
        tasks.add(new Task(nowMs + unit.toMillis(delay), submitted++, action));
        return placeholder;
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
            Runnable action, long initialDelay, long delay, TimeUnit unit) {
        return schedule(
                () -> {
                    action.run();
                    var _ = scheduleWithFixedDelay(action, delay, delay, unit);
                },
                initialDelay,
                unit);
    }
}
