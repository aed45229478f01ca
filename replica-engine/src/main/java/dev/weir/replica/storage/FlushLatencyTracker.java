// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.replica.core.FlushActivity;

import java.util.ArrayDeque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Measures the duration of log flushes and the age of the oldest running flush. The broker's
/// heartbeat uses that age to report a stalled disk.
///
/// Thread-safe.
public final class FlushLatencyTracker {

    private final Set<Flush> inFlight = ConcurrentHashMap.newKeySet();
    private volatile LongConsumer observer = _ -> {};

    /// The slow flushes that ended in each recent second, oldest first. Guarded by itself.
    private final ArrayDeque<Second> recent = new ArrayDeque<>();

    private final LongSupplier clockNs;

    /// The end of the last slow flush. Guarded by `recent`.
    private long lastSlowEndNs;

    private record Second(long startNs, long count, long totalNs, long busyNs) {}

    FlushLatencyTracker(LongSupplier clockNs) {
        this.clockNs = clockNs;
        this.lastSlowEndNs = clockNs.getAsLong();
    }

    private record Flush(long startedNs, Object identity) {}

    /// Sets the observer that receives the duration of every flush, in nanoseconds, replacing the
    /// previous one. It must not block.
    public void observe(LongConsumer newObserver) {
        observer = newObserver;
    }

    /// Returns the age of the oldest running flush in milliseconds, or 0 if there is none.
    public long oldestRunningMs() {
        long now = clockNs.getAsLong();
        long oldestNs = 0;
        for (var flush : inFlight) {
            oldestNs = Math.max(oldestNs, now - flush.startedNs);
        }
        return oldestNs / 1_000_000;
    }

    /// Returns the running and the recent flushes.
    public FlushActivity activity() {
        synchronized (recent) {
            expire(clockNs.getAsLong());
            long count = recent.stream().mapToLong(Second::count).sum();
            return new FlushActivity(
                    oldestRunningMs(),
                    count,
                    recent.stream().mapToLong(Second::totalNs).sum()
                            / Math.max(1, count)
                            / 1_000_000,
                    recent.stream().mapToLong(Second::busyNs).sum() / 1_000_000);
        }
    }

    private void record(long durationNs) {
        if (durationNs >= FlushActivity.SLOW_MS * 1_000_000) {
            recordSlow(durationNs);
        }
        observer.accept(durationNs);
    }

    private void recordSlow(long durationNs) {
        synchronized (recent) {
            long nowNs = clockNs.getAsLong();
            expire(nowNs);
            // Time that overlaps with the previous slow flush has been counted already.
            long busyNs = Math.min(durationNs, nowNs - lastSlowEndNs);
            lastSlowEndNs = nowNs;
            var last =
                    recent.isEmpty() || nowNs - recent.getLast().startNs >= 1_000_000_000
                            ? new Second(nowNs, 0, 0, 0)
                            : recent.removeLast();
            recent.add(
                    new Second(
                            last.startNs,
                            last.count + 1,
                            last.totalNs + durationNs,
                            last.busyNs + busyNs));
        }
    }

    private void expire(long nowNs) {
        while (!recent.isEmpty()
                && nowNs - recent.getFirst().startNs > FlushActivity.WINDOW_MS * 1_000_000) {
            recent.removeFirst();
        }
    }

    /// Runs a flush and measures it.
    void run(Runnable task) {
        var flush = new Flush(clockNs.getAsLong(), new Object());
        inFlight.add(flush);
        try {
            task.run();
        } finally {
            inFlight.remove(flush);
            record(clockNs.getAsLong() - flush.startedNs);
        }
    }
}
