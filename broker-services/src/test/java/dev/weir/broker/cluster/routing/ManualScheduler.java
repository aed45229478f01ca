// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// A clock and scheduler whose time advances only in [#advance]. Not thread-safe.
public final class ManualScheduler implements Clock, Scheduler {

    private static final long START_WALL_MS = 1_700_000_000_000L;

    private record Timer(long atMs, Runnable task, CompletableFuture<Void> started) {}

    private final PriorityQueue<Timer> timers =
            new PriorityQueue<>(Comparator.comparingLong(Timer::atMs));
    private long nowMs;

    @Override
    public long monotonicNs() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    @Override
    public long wallMs() {
        return START_WALL_MS + nowMs;
    }

    @Override
    public Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
        var started = new CompletableFuture<Void>();
        timers.add(new Timer(nowMs + unit.toMillis(delay), task, started));
        return started;
    }

    /// Advances the clock and runs the timers that become due.
    public void advance(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!timers.isEmpty() && timers.peek().atMs <= endMs) {
            var timer = timers.remove();
            nowMs = timer.atMs;
            if (timer.started.complete(null)) {
                timer.task.run();
            }
        }
        nowMs = endMs;
    }

    public int pendingTimers() {
        return timers.size();
    }
}
