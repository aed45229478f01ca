// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.replica.core.status.FlushActivity;
import dev.weir.time.Clock;

import java.util.ArrayDeque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;

/// Measures the duration of log flushes and the age of the oldest running flush. The broker's
/// heartbeat uses that age to report a stalled disk.
///
/// Thread-safe.
public final class FlushLatencyTracker {

    private static final long WINDOW_NS = FlushActivity.WINDOW_MS * 1_000_000;

    private final Set<Flush> inFlight = ConcurrentHashMap.newKeySet();
    private volatile LongConsumer observer = _ -> {};

    /// The slow flushes that ended within the window, in the order of their ends. Each flush thread
    /// adds at most 500.
    @GuardedBy("itself")
    private final ArrayDeque<SlowFlush> recent = new ArrayDeque<>();

    private final Clock clock;

    private record SlowFlush(long endNs, long durationNs) {}

    FlushLatencyTracker(Clock clock) {
        this.clock = clock;
    }

    private record Flush(long startedNs, Object identity) {}

    /// Sets the observer that receives the duration of every flush, in nanoseconds, replacing the
    /// previous one. It must not block.
    public void observe(LongConsumer newObserver) {
        observer = newObserver;
    }

    /// Returns the age of the oldest running flush in milliseconds, or 0 if there is none.
    public long oldestRunningMs() {
        long now = clock.monotonicNs();
        long oldestNs = 0;
        for (var flush : inFlight) {
            oldestNs = Math.max(oldestNs, now - flush.startedNs);
        }
        return oldestNs / 1_000_000;
    }

    /// Returns the running and the recent flushes.
    public FlushActivity activity() {
        synchronized (recent) {
            long nowNs = clock.monotonicNs();
            expire(nowNs);
            long totalNs = recent.stream().mapToLong(SlowFlush::durationNs).sum();
            return new FlushActivity(
                    oldestRunningMs(),
                    recent.size(),
                    totalNs / Math.max(1, recent.size()) / 1_000_000,
                    busyNs(nowNs) / 1_000_000);
        }
    }

    /// Returns for how long within the window at least one slow flush was running.
    @GuardedBy("recent")
    private long busyNs(long nowNs) {
        long busyNs = 0;
        long countedAgeNs = 0;
        for (var flush : recent.reversed()) {
            long endAgeNs = nowNs - flush.endNs;
            long startAgeNs = Math.min(endAgeNs + flush.durationNs, WINDOW_NS);
            busyNs += Math.max(0, startAgeNs - Math.max(endAgeNs, countedAgeNs));
            countedAgeNs = Math.max(countedAgeNs, startAgeNs);
        }
        return busyNs;
    }

    private void record(long durationNs) {
        if (durationNs >= FlushActivity.SLOW_MS * 1_000_000) {
            recordSlow(durationNs);
        }
        observer.accept(durationNs);
    }

    private void recordSlow(long durationNs) {
        synchronized (recent) {
            long nowNs = clock.monotonicNs();
            expire(nowNs);
            recent.add(new SlowFlush(nowNs, durationNs));
        }
    }

    @GuardedBy("recent")
    private void expire(long nowNs) {
        while (!recent.isEmpty() && nowNs - recent.getFirst().endNs >= WINDOW_NS) {
            recent.removeFirst();
        }
    }

    /// Runs other work that waits for the disk. It counts as a running flush, so that a hung disk
    /// is reported, but its duration is not recorded.
    void runUnmeasured(Runnable task) {
        var flush = new Flush(clock.monotonicNs(), new Object());
        inFlight.add(flush);
        try {
            task.run();
        } finally {
            inFlight.remove(flush);
        }
    }

    /// Runs a flush and measures it.
    void run(Runnable task) {
        var flush = new Flush(clock.monotonicNs(), new Object());
        inFlight.add(flush);
        try {
            task.run();
        } finally {
            inFlight.remove(flush);
            record(clock.monotonicNs() - flush.startedNs);
        }
    }
}
