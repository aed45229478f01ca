// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Schedules client requests on an event loop, so that they starve neither the traffic between
/// nodes nor the requests of other clients (ADR 0042). The user or client that sends a request is
/// called the request's *owner*.
///
/// An event loop serves both clients and other nodes. If it started every request that had arrived,
/// a burst of requests would delay replication and heartbeats by the length of the burst. Client
/// requests therefore run in time slices:
///
/// 1. Once requests have run for [#SLICE_NS], no further request starts until the loop has served
///    its other connections and timers. A running request is not interrupted.
/// 2. Owners with waiting requests get equal CPU time ([FairRequestQueue]). For example, after one
///    large request of owner A, owner B can run many small requests before A's next turn.
/// 3. If work for the node's partitions has been queued for longer than [#MAX_QUEUE_AGE_MS], client
///    requests pause after each slice to leave CPU time for that work. They never stop entirely, so
///    a node with a hung disk still answers metadata requests.
/// 4. If an owner's requests repeatedly take longer than [#LONG_REQUEST_NS], that owner alone is
///    paused for a multiple of the time that they took. This protects nodes with very little CPU,
///    where a request can take seconds to handle and just as long to replicate. Without the pause,
///    that owner's batches would fill the replication streams, in which the batches of all owners
///    wait in order.
/// 5. A request that has waited keeps its turn for [#MIN_TURN_CPU_NS] of CPU time, even if the
///    slice ends. On a busy machine, most slices end because the operating system has suspended the
///    thread. The request would otherwise return to the end of the queue, any number of times.
///
/// Each event loop has one instance, which only its thread uses. The static methods use the
/// instance of the calling thread, and limit nothing if that thread is not an event loop.
public final class RequestScheduler {
    /// The time for which client requests may use an event loop without interruption.
    static final long SLICE_NS = 5_000_000;

    /// The CPU time for which a turn lasts at least. It suffices to read and start a small request.
    static final long MIN_TURN_CPU_NS = 1_000_000;

    /// The age of the node's queued partition events above which less client work is admitted.
    static final long MAX_QUEUE_AGE_MS = 100;

    /// The ratio of a pause to the work before it.
    static final int PAUSE_FACTOR = 3;

    static final long MAX_PAUSE_NS = 100_000_000;

    /// The duration from which a request counts as long.
    static final long LONG_REQUEST_NS = 250_000_000;

    /// The CPU time below which a request is not long, however long the process was paused in it.
    static final long MIN_LONG_REQUEST_CPU_NS = 2_000_000;

    /// How long a long request is remembered. An isolated one may have been caused by a pause of
    /// the process.
    static final long LONG_REQUEST_WINDOW_NS = 60_000_000_000L;

    static final long MAX_OWNER_PAUSE_NS = 20_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(RequestScheduler.class);
    private static final ThreadLocal<@Nullable RequestScheduler> CURRENT = new ThreadLocal<>();

    private final Scheduler timer;
    private final LongSupplier queueAgeMs;
    private final Clock clock;
    private final LongSupplier cpuTimeNs;
    private final FairRequestQueue waiting = new FairRequestQueue(SLICE_NS);

    /// The waiting requests of the owners that are paused.
    private final Map<ResourceOwner, Queue<Runnable>> paused = new HashMap<>();

    /// Each owner's latest long request. The window holds only a few hundred.
    private final Map<ResourceOwner, LongRequest> longRequests = new HashMap<>();

    /// The time that finished work has used of the current slice.
    private long usedNs;

    /// When the work in progress began; valid while `isTiming`.
    private long startNs;

    /// The thread's CPU time at `startNs`.
    private long startCpuNs;

    private boolean isTiming;
    private boolean isResuming;
    private boolean isSliceScheduled;

    private record LongRequest(long durationNs, long endNs) {}

    /// @param timer runs a task on the event loop, after the loop has polled its connections
    /// @param cpuTimeNs returns the CPU time of the calling thread
    RequestScheduler(
            Scheduler timer, LongSupplier queueAgeMs, Clock clock, LongSupplier cpuTimeNs) {
        this.cpuTimeNs = cpuTimeNs;
        this.timer = timer;
        this.queueAgeMs = queueAgeMs;
        this.clock = clock;
    }

    /// Gives an event loop its scheduler. Call it before the loop serves a client.
    ///
    /// @param queueAgeMs how long the node's queued partition events have been waiting; must be
    ///   thread-safe and must not block
    public static void install(ScheduledExecutorService loop, LongSupplier queueAgeMs) {
        // A task that is submitted with execute() could run before the loop polls its connections.
        Scheduler timer =
                (delay, unit, task) -> {
                    try {
                        return loop.schedule(task, delay, unit);
                    } catch (RejectedExecutionException e) {
                        LOG.debug("Not resuming requests because the node is shutting down", e);
                        return CompletableFuture.failedFuture(e);
                    }
                };
        loop.execute(
                () -> {
                    LongSupplier cpuTimeNs =
                            ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime;
                    CURRENT.set(new RequestScheduler(timer, queueAgeMs, Clock.SYSTEM, cpuTimeNs));
                });
    }

    /// Returns whether a client's request may be read on this thread now.
    ///
    /// @param owner called only while the event loop is busy
    /// @param resume if the request must wait, run once on this thread when it is its turn
    public static boolean tryAdmit(Supplier<ResourceOwner> owner, Runnable resume) {
        var current = CURRENT.get();
        return current == null || current.admitOrQueue(owner, resume);
    }

    /// Runs work for a client on this thread, and counts its time towards the current slice. Nested
    /// work is counted once.
    public static void runTimed(Supplier<ResourceOwner> owner, Runnable work) {
        var current = CURRENT.get();
        if (current == null) {
            work.run();
        } else {
            current.time(owner, work);
        }
    }

    boolean admitOrQueue(Supplier<ResourceOwner> owner, Runnable resume) {
        var pausedRequests = paused.isEmpty() ? null : paused.get(owner.get());
        if (pausedRequests != null) {
            pausedRequests.add(resume);
            return false;
        }
        if (isResuming ? canContinueTurn() : (hasTime() && waiting.isEmpty())) {
            return true;
        }
        waiting.add(owner.get(), resume);
        return false;
    }

    void time(Supplier<ResourceOwner> owner, Runnable work) {
        if (isTiming) {
            work.run();
            return;
        }
        isTiming = true;
        startNs = clock.monotonicNs();
        startCpuNs = cpuTimeNs.getAsLong();
        try {
            work.run();
        } finally {
            isTiming = false;
            charge(owner);
            if (!isResuming) {
                scheduleSlice();
            }
        }
    }

    /// Accounts for the work that has just ended. The slice counts elapsed time, for which other
    /// connections have waited. The owner is judged by CPU time, because a pause of the whole
    /// process can interrupt anybody's request.
    private void charge(Supplier<ResourceOwner> owner) {
        long endNs = clock.monotonicNs();
        long durationNs = endNs - startNs;
        usedNs += durationNs;
        if (!isResuming && durationNs < SLICE_NS) {
            // Its CPU time is below every threshold, and reading it takes a system call.
            return;
        }
        long cpuNs = cpuTimeNs.getAsLong() - startCpuNs;
        if (isResuming || cpuNs >= SLICE_NS) {
            waiting.charge(owner.get(), cpuNs);
        }
        if (durationNs >= LONG_REQUEST_NS && cpuNs >= MIN_LONG_REQUEST_CPU_NS) {
            onLongRequest(owner.get(), new LongRequest(durationNs, endNs));
        }
    }

    private void scheduleSlice() {
        if (!isSliceScheduled && (usedNs >= SLICE_NS || !waiting.isEmpty())) {
            isSliceScheduled = true;
            var _ = timer.schedule(pauseNs(), TimeUnit.NANOSECONDS, this::startSlice);
        }
    }

    private void onLongRequest(ResourceOwner owner, LongRequest request) {
        longRequests.values().removeIf(old -> request.endNs - old.endNs > LONG_REQUEST_WINDOW_NS);
        var previous = longRequests.put(owner, request);
        if (previous == null || paused.containsKey(owner)) {
            return;
        }
        var requests = new ArrayDeque<>(waiting.removeAll(owner));
        paused.put(owner, requests);
        long durationNs = Math.min(previous.durationNs, request.durationNs);
        long pauseNs = Math.min(MAX_OWNER_PAUSE_NS, PAUSE_FACTOR * durationNs);
        var _ = timer.schedule(pauseNs, TimeUnit.NANOSECONDS, () -> endPause(owner, requests));
    }

    private void endPause(ResourceOwner owner, Queue<Runnable> requests) {
        paused.remove(owner);
        requests.forEach(resume -> waiting.add(owner, resume));
        scheduleSlice();
    }

    private boolean hasTime() {
        return usedNs + (isTiming ? clock.monotonicNs() - startNs : 0) < SLICE_NS;
    }

    private boolean canContinueTurn() {
        return hasTime() || cpuTimeNs.getAsLong() - startCpuNs < MIN_TURN_CPU_NS;
    }

    private long pauseNs() {
        return queueAgeMs.getAsLong() > MAX_QUEUE_AGE_MS
                ? Math.min(MAX_PAUSE_NS, PAUSE_FACTOR * usedNs)
                : 0;
    }

    private void startSlice() {
        isSliceScheduled = false;
        usedNs = 0;
        waiting.resetIfEmpty();
        isResuming = true;
        try {
            while (!waiting.isEmpty() && hasTime()) {
                var request = waiting.removeNext();
                time(request::owner, request.resume());
            }
        } finally {
            isResuming = false;
            scheduleSlice();
        }
    }
}
