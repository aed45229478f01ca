// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import java.util.Comparator;
import java.util.PriorityQueue;

/// A router's clock and timers, which advance only when a test tells them to.
public final class ManualScheduler implements LeaderRouter.Scheduler {

    private record Timer(long atMs, Runnable task) {}

    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(Comparator.comparingLong(Timer::atMs));
    private long nowMs;

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        timers.add(new Timer(nowMs + delayMs, task));
    }

    /// Advances the clock and runs the timers that become due.
    public void advance(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!timers.isEmpty() && timers.peek().atMs <= endMs) {
            var timer = timers.remove();
            nowMs = timer.atMs;
            timer.task.run();
        }
        nowMs = endMs;
    }

    public int pendingTimers() {
        return timers.size();
    }
}
