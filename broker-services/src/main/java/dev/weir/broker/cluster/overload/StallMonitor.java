// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.time.Clock;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/// Measures how long this node's work has been waiting, and distinguishes a node that is stalled
/// from one that is only busy (ADR 0042).
///
/// - The **age** of a queue is how long a probe task has been waiting in it. Health and metrics
///   report it, and the node admits less client work while it is high.
/// - The **stall time** is the part of the age in which the queue's thread has hardly run, as on a
///   hung disk. Heartbeats carry it, and the controller moves leaders away from a stalled node.
///   Moving them away from a busy node would move the load too, and add to it.
///
/// A thread that runs and never gets to the probe may be in an endless loop. The stall time is
/// therefore at least the age divided by [#BUSY_FACTOR].
///
/// A node that only lacks CPU time thus keeps its leaderships [#BUSY_FACTOR] times as long as a
/// stalled one, even if it is much slower than the other nodes.
///
/// Thread-safe. All results are in milliseconds. Each call submits new probes if they are due.
public final class StallMonitor {
    /// How many times longer than a blocked thread a running one may delay its queue.
    static final int BUSY_FACTOR = 10;

    /// The CPU time that counts as progress. A thread on a slow disk uses less between its waits.
    static final long MIN_PROGRESS_NS = 1_000_000;

    /// The minimum interval between probes, so that frequent callers do not wake the pools each
    /// time.
    private static final long PROBE_INTERVAL_MS = 200;

    /// The stall time of an event loop above which the node's probes fail.
    private static final long STALL_THRESHOLD_MS = 5_000;

    private final List<Probe> eventLoops;
    private final List<Probe> workers;
    private final LongSupplier oldestFlushMs;
    private final Clock clock;
    private final LongUnaryOperator cpuTime;

    private record Delay(long ageMs, long stallMs) {
        static final Delay NONE = new Delay(0, 0);

        Delay max(Delay other) {
            return new Delay(Math.max(ageMs, other.ageMs), Math.max(stallMs, other.stallMs));
        }
    }

    /// @param eventLoops the network threads, which serve connections and also run partition events
    /// @param workers the pools that run the remaining partition events
    /// @param oldestFlushMs the age of the oldest flush in progress, or 0 if there is none
    /// @param clock its monotonic time must exclude pauses of this process
    public StallMonitor(
            List<? extends Executor> eventLoops,
            List<? extends Executor> workers,
            LongSupplier oldestFlushMs,
            Clock clock) {
        this(
                eventLoops,
                workers,
                oldestFlushMs,
                clock,
                ManagementFactory.getThreadMXBean()::getThreadCpuTime);
    }

    /// @param cpuTime returns the CPU time of the thread with a given id, in nanoseconds
    StallMonitor(
            List<? extends Executor> eventLoops,
            List<? extends Executor> workers,
            LongSupplier oldestFlushMs,
            Clock clock,
            LongUnaryOperator cpuTime) {
        this.oldestFlushMs = oldestFlushMs;
        this.clock = clock;
        this.cpuTime = cpuTime;
        this.eventLoops = eventLoops.stream().map(loop -> new Probe(loop)).toList();
        this.workers = workers.stream().map(pool -> new Probe(pool)).toList();
    }

    /// Returns the age of the oldest unfinished flush or queued task.
    public long oldestWorkMs() {
        return allDelays().ageMs();
    }

    /// Returns the longest stall time of any thread. A flush counts with its whole age.
    public long stallMs() {
        return allDelays().stallMs();
    }

    /// Returns the age of the oldest queue of a worker pool.
    public long workerQueueAgeMs() {
        return longest(workers).ageMs();
    }

    /// Returns the longest time for which an event loop has not served its connections.
    public long eventLoopAgeMs() {
        return longest(eventLoops).ageMs();
    }

    /// Returns the longest stall time of an event loop.
    public long eventLoopStallMs() {
        return longest(eventLoops).stallMs();
    }

    /// Returns whether an event loop has been stalled for so long that the node should get no
    /// traffic.
    public boolean areEventLoopsStalled() {
        return eventLoopStallMs() > STALL_THRESHOLD_MS;
    }

    private Delay allDelays() {
        long flushMs = oldestFlushMs.getAsLong();
        return new Delay(flushMs, flushMs).max(longest(workers)).max(longest(eventLoops));
    }

    private static Delay longest(List<Probe> probes) {
        var longest = Delay.NONE;
        for (var probe : probes) {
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
        private long sentMs = clock.monotonicMs() - PROBE_INTERVAL_MS;

        @GuardedBy("this")
        private long threadId = NO_THREAD;

        @GuardedBy("this")
        private long progressCpuNs;

        /// When the thread was last found to have run, or when the probe was sent.
        @GuardedBy("this")
        private long progressMs;

        Probe(Executor pool) {
            this.pool = pool;
        }

        Delay measure() {
            synchronized (this) {
                long atMs = clock.monotonicMs();
                if (isPending) {
                    long cpuNs = threadCpuNs();
                    if (cpuNs - progressCpuNs >= MIN_PROGRESS_NS) {
                        progressCpuNs = cpuNs;
                        progressMs = atMs;
                    }
                    long ageMs = atMs - sentMs;
                    return new Delay(ageMs, Math.max(atMs - progressMs, ageMs / BUSY_FACTOR));
                }
                if (atMs - sentMs < PROBE_INTERVAL_MS || (threadId != NO_THREAD && isIdlePool())) {
                    return Delay.NONE;
                }
                progressCpuNs = threadCpuNs();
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

        /// A probe would only wake up a thread of such a pool.
        private boolean isIdlePool() {
            return pool instanceof ThreadPoolExecutor threads
                    && threads.getQueue().isEmpty()
                    && threads.getActiveCount() == 0;
        }

        @GuardedBy("this")
        private long threadCpuNs() {
            return threadId == NO_THREAD ? 0 : cpuTime.applyAsLong(threadId);
        }

        @Override
        public synchronized void run() {
            isPending = false;
            threadId = Thread.currentThread().threadId();
        }
    }
}
