// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/// Measures how long this node's work has been waiting, and distinguishes a node that is stalled
/// from one that is only busy (ADR 0042).
///
/// - The **age** of a queue is how long a probe task has been waiting in it. Health and metrics
///   report it, and the node admits less client work while it is high.
/// - The **stall time** is the part of the age in which the queue's thread has not run at all, as
///   on a hung disk. Heartbeats carry it, and the controller moves leaders away from a stalled
///   node. Moving them away from a busy node would move the load too, and add to it.
///
/// A thread that runs and never gets to the probe may be in an endless loop. The stall time is
/// therefore at least the age divided by [#BUSY_FACTOR].
///
/// Thread-safe. All results are in milliseconds. Each call submits new probes if they are due.
public final class StallMonitor {
    /// How many times longer than a blocked thread a running one may delay its queue.
    static final int BUSY_FACTOR = 10;

    /// The minimum interval between probes, so that frequent callers do not wake the pools each
    /// time.
    private static final long PROBE_INTERVAL_MS = 200;

    /// The stall time of an event loop above which the node's probes fail.
    private static final long STALL_THRESHOLD_MS = 5_000;

    private final List<Probe> eventLoops;
    private final Probe workers;
    private final LongSupplier oldestFlushMs;
    private final LongSupplier nowMs;
    private final LongUnaryOperator cpuTime;

    private record Delay(long ageMs, long stallMs) {
        static final Delay NONE = new Delay(0, 0);

        Delay max(Delay other) {
            return new Delay(Math.max(ageMs, other.ageMs), Math.max(stallMs, other.stallMs));
        }
    }

    /// @param eventLoops the network threads, which serve connections and also run partition events
    /// @param workers the pool that runs the remaining partition events
    /// @param oldestFlushMs the age of the oldest flush in progress, or 0 if there is none
    /// @param nowMs monotonic time, excluding pauses of this process
    public StallMonitor(
            List<? extends Executor> eventLoops,
            Executor workers,
            LongSupplier oldestFlushMs,
            LongSupplier nowMs) {
        this(
                eventLoops,
                workers,
                oldestFlushMs,
                nowMs,
                threadId -> ManagementFactory.getThreadMXBean().getThreadCpuTime(threadId));
    }

    /// @param cpuTime returns, for a thread id, a value that changes whenever that thread runs
    StallMonitor(
            List<? extends Executor> eventLoops,
            Executor workers,
            LongSupplier oldestFlushMs,
            LongSupplier nowMs,
            LongUnaryOperator cpuTime) {
        this.oldestFlushMs = oldestFlushMs;
        this.nowMs = nowMs;
        this.cpuTime = cpuTime;
        this.eventLoops = eventLoops.stream().map(loop -> new Probe(loop)).toList();
        this.workers = new Probe(workers);
    }

    /// Returns the age of the oldest unfinished flush or queued task.
    public long oldestWorkMs() {
        return allDelays().ageMs();
    }

    /// Returns the longest stall time of any thread. A flush counts with its whole age.
    public long stallMs() {
        return allDelays().stallMs();
    }

    /// Returns the age of the workers' queue.
    public long workerQueueAgeMs() {
        return workers.measure().ageMs();
    }

    /// Returns the longest time for which an event loop has not served its connections.
    public long eventLoopAgeMs() {
        return eventLoopDelays().ageMs();
    }

    /// Returns the longest stall time of an event loop.
    public long eventLoopStallMs() {
        return eventLoopDelays().stallMs();
    }

    /// Returns whether an event loop has been stalled for so long that the node should get no
    /// traffic.
    public boolean areEventLoopsStalled() {
        return eventLoopStallMs() > STALL_THRESHOLD_MS;
    }

    private Delay allDelays() {
        long flushMs = oldestFlushMs.getAsLong();
        return new Delay(flushMs, flushMs).max(workers.measure()).max(eventLoopDelays());
    }

    private Delay eventLoopDelays() {
        var longest = Delay.NONE;
        for (var probe : eventLoops) {
            longest = longest.max(probe.measure());
        }
        return longest;
    }

    /// Measures one event loop or pool. While a probe waits in a pool, all threads of the pool are
    /// occupied, so the one that ran the previous probe stands for them.
    private final class Probe implements Runnable {
        private static final long NO_THREAD = 0;

        private final Executor pool;

        @GuardedBy("this")
        private boolean isPending;

        @GuardedBy("this")
        private long sentMs = nowMs.getAsLong() - PROBE_INTERVAL_MS;

        @GuardedBy("this")
        private long threadId = NO_THREAD;

        @GuardedBy("this")
        private long lastCpuTime;

        /// When the thread was last found to have run, or when the probe was sent.
        @GuardedBy("this")
        private long progressMs;

        Probe(Executor pool) {
            this.pool = pool;
        }

        Delay measure() {
            synchronized (this) {
                long atMs = nowMs.getAsLong();
                if (isPending) {
                    if (hasThreadRun()) {
                        progressMs = atMs;
                    }
                    long ageMs = atMs - sentMs;
                    return new Delay(ageMs, Math.max(atMs - progressMs, ageMs / BUSY_FACTOR));
                }
                if (atMs - sentMs < PROBE_INTERVAL_MS) {
                    return Delay.NONE;
                }
                var _ = hasThreadRun();
                isPending = true;
                sentMs = atMs;
                progressMs = atMs;
            }
            try {
                pool.execute(this);
            } catch (RejectedExecutionException _) {
                run();
            }
            return Delay.NONE;
        }

        /// Returns whether the thread has used a processor since the previous call.
        @GuardedBy("this")
        private boolean hasThreadRun() {
            long previous = lastCpuTime;
            lastCpuTime = threadId == NO_THREAD ? previous : cpuTime.applyAsLong(threadId);
            return lastCpuTime != previous;
        }

        @Override
        public synchronized void run() {
            isPending = false;
            threadId = Thread.currentThread().threadId();
        }
    }
}
