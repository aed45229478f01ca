// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// How long this node's oldest work has been waiting: a flush that does not end, or turns that do
/// not get a thread, because a disk holds up what the threads write or the machine is too busy.
/// Heartbeats carry it, so that a broker that lives but does not work is seen.
///
/// Each pool is measured by a task of ours that is sent through it.
///
/// **Threading:** any; the tasks run on the pools.
public final class StallMonitor implements LongSupplier {

    private static final long NONE = Long.MIN_VALUE;

    /// Whoever asks more often does not wake the pools each time.
    private static final long PROBE_INTERVAL_NS = 200_000_000;

    /// An event loop that has been blocked for longer is stalled, not just busy.
    private static final long STALL_THRESHOLD_MS = 5_000;

    private final List<Probe> eventLoops;
    private final Probe workers;
    private final LongSupplier oldestFlushMs;
    private final LongSupplier nanoTime;

    /// @param pendingSinceNs when the task was handed to the pool; [#NONE] when it came through
    /// @param lastSentNs when the last one was
    private record Probe(Executor pool, AtomicLong pendingSinceNs, AtomicLong lastSentNs) {

        Probe(Executor pool, long nowNs) {
            this(pool, new AtomicLong(NONE), new AtomicLong(nowNs - PROBE_INTERVAL_NS));
        }
    }

    /// @param eventLoops each serves some connections, and runs partitions' turns too
    /// @param workers run the other turns
    /// @param oldestFlushMs age of the oldest flush under way, 0 if there is none
    /// @param nanoTime monotonic time in nanoseconds, without the pauses of this process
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

    /// The age now, in milliseconds; sends the next tasks.
    @Override
    public long getAsLong() {
        return Math.max(Math.max(oldestFlushMs.getAsLong(), ageMs(workers)), eventLoopStallMs());
    }

    /// For how long some connections have been standing still now, in milliseconds; sends the next
    /// tasks.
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
