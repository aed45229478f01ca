// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Measures how long this node's oldest unfinished flush or queued task has been waiting, which
/// reveals a hung disk or an overloaded machine. Heartbeats carry the value, so the controller can
/// detect a broker that is alive but makes no progress.
///
/// Each thread pool is measured by submitting a probe task to it.
///
/// Thread-safe.
public final class StallMonitor implements LongSupplier {

    private static final long NONE = Long.MIN_VALUE;

    /// The minimum interval between probes, so that frequent callers do not wake the pools each
    /// time.
    private static final long PROBE_INTERVAL_NS = 200_000_000;

    /// An event loop that has been blocked for longer is stalled, not just busy.
    private static final long STALL_THRESHOLD_MS = 5_000;

    private final List<Probe> eventLoops;
    private final Probe workers;
    private final LongSupplier oldestFlushMs;
    private final LongSupplier nanoTime;

    /// @param pendingSinceNs when the pending probe was submitted; [#NONE] once it has run
    /// @param lastSentNs when the last probe was submitted
    private record Probe(Executor pool, AtomicLong pendingSinceNs, AtomicLong lastSentNs) {

        Probe(Executor pool, long nowNs) {
            this(pool, new AtomicLong(NONE), new AtomicLong(nowNs - PROBE_INTERVAL_NS));
        }
    }

    /// @param eventLoops the network threads, which serve connections and also run partition events
    /// @param workers the pool that runs the remaining partition events
    /// @param oldestFlushMs the age of the oldest flush in progress, or 0 if there is none
    /// @param nanoTime monotonic time in nanoseconds, excluding pauses of this process
    public StallMonitor(
            List<? extends Executor> eventLoops,
            Executor workers,
            LongSupplier oldestFlushMs,
            LongSupplier nanoTime) {
        long nowNs = nanoTime.getAsLong();
        this.eventLoops = eventLoops.stream().map(loop -> new Probe(loop, nowNs)).toList();
        this.workers = new Probe(workers, nowNs);
        this.oldestFlushMs = oldestFlushMs;
        this.nanoTime = nanoTime;
    }

    /// Returns the age of the oldest unfinished work in milliseconds, and submits new probes if
    /// they are due.
    @Override
    public long getAsLong() {
        return Math.max(Math.max(oldestFlushMs.getAsLong(), ageMs(workers)), eventLoopStallMs());
    }

    /// Returns how long the most delayed event loop has been blocked, in milliseconds, and submits
    /// new probes if they are due.
    public long eventLoopStallMs() {
        long oldestMs = 0;
        for (var probe : eventLoops) {
            oldestMs = Math.max(oldestMs, ageMs(probe));
        }
        return oldestMs;
    }

    /// Returns whether an event loop has been blocked for so long that the node should get no
    /// traffic.
    public boolean areEventLoopsStalled() {
        return eventLoopStallMs() > STALL_THRESHOLD_MS;
    }

    private long ageMs(Probe probe) {
        long now = nanoTime.getAsLong();
        var pendingSinceNs = probe.pendingSinceNs;
        long sentAt = pendingSinceNs.get();
        if (sentAt != NONE) {
            return (now - sentAt) / 1_000_000;
        }
        if (now - probe.lastSentNs.get() < PROBE_INTERVAL_NS
                || !pendingSinceNs.compareAndSet(NONE, now)) {
            return 0;
        }
        probe.lastSentNs.set(now);
        try {
            probe.pool.execute(() -> pendingSinceNs.set(NONE));
        } catch (RejectedExecutionException e) {
            pendingSinceNs.set(NONE);
        }
        return 0;
    }
}
