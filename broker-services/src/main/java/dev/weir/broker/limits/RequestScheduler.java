// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.limits;

import dev.weir.common.ResourceOwner;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Divides the time of an event loop between client requests and the traffic between nodes, and
/// among the owners of the requests (ADR 0042).
///
/// An event loop serves both clients and other nodes. If it started every request that had arrived,
/// a burst of requests would delay replication and heartbeats by the length of the burst. Client
/// requests therefore run in time slices:
///
/// 1. Once requests have used [#SLICE_NS], no further one starts until the loop has served its
///    other connections and timers. A request that has started is not interrupted.
/// 2. Waiting requests are queued by owner, and the owners get one slice each in turn. The client
///    ids of one address share its slice, and alternate within it.
/// 3. While the node's partition events wait for longer than [#MAX_QUEUE_AGE_MS], each slice is
///    followed by a pause, which leaves the processors to the work that was already admitted. The
///    pause is finite, so a node with a hung disk still tells its clients where the leaders are.
/// 4. On a node with very little CPU, a single request can take seconds, and its replication takes
///    as long again. An owner whose requests repeatedly exceed [#LONG_REQUEST_NS] is therefore
///    paused for a multiple of their time, while the other owners continue.
///
/// Each event loop has one instance, which only its thread uses. The static methods use the
/// instance of the calling thread, and limit nothing on other threads. A connection has at most one
/// entry in the queues, and a call two.
public final class RequestScheduler {
    /// The time for which client requests may use an event loop without interruption.
    static final long SLICE_NS = 5_000_000;

    /// The age of the node's queued partition events above which less client work is admitted.
    static final long MAX_QUEUE_AGE_MS = 100;

    /// The ratio of a pause to the work before it.
    static final int PAUSE_FACTOR = 3;

    static final long MAX_PAUSE_NS = 100_000_000;

    /// The duration from which a request counts as long.
    static final long LONG_REQUEST_NS = 250_000_000;

    /// How long a long request is remembered. An isolated one may have been caused by a pause of
    /// the process.
    static final long LONG_REQUEST_WINDOW_NS = 60_000_000_000L;

    static final long MAX_OWNER_PAUSE_NS = 20_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(RequestScheduler.class);
    private static final ThreadLocal<@Nullable RequestScheduler> CURRENT = new ThreadLocal<>();

    private final Timer timer;
    private final LongSupplier queueAgeMs;
    private final LongSupplier nanoTime;

    /// The waiting requests of each user or address, by client id.
    private final SequencedMap<ResourceOwner, SequencedMap<String, Queue<Runnable>>> waiting =
            new LinkedHashMap<>();

    /// The waiting requests of the owners that are paused.
    private final Map<ResourceOwner, Queue<Runnable>> paused = new HashMap<>();

    /// Each owner's latest long request. The window holds only a few hundred.
    private final Map<ResourceOwner, LongRequest> longRequests = new HashMap<>();

    /// The owner of the work in progress.
    private @Nullable Supplier<ResourceOwner> running;

    /// The time that finished work has used of the current slice.
    private long usedNs;

    /// When the work in progress began; valid while `isTiming`.
    private long startNs;

    private boolean isTiming;
    private boolean isResuming;
    private boolean isSliceScheduled;
    private @Nullable ResourceOwner lastServed;

    private record LongRequest(long durationNs, long endNs) {}

    /// Runs a task on the event loop after a delay, and after the loop has polled its connections.
    interface Timer {
        void schedule(Runnable task, long delayNs);
    }

    RequestScheduler(Timer timer, LongSupplier queueAgeMs, LongSupplier nanoTime) {
        this.timer = timer;
        this.queueAgeMs = queueAgeMs;
        this.nanoTime = nanoTime;
    }

    /// Gives an event loop its scheduler. Call it before the loop serves a client.
    ///
    /// @param queueAgeMs how long the node's queued partition events have been waiting; must be
    ///   thread-safe and must not block
    public static void install(ScheduledExecutorService loop, LongSupplier queueAgeMs) {
        // A task that is submitted with execute() could run before the loop polls its connections.
        Timer timer =
                (task, delayNs) -> {
                    try {
                        var _ = loop.schedule(task, delayNs, TimeUnit.NANOSECONDS);
                    } catch (RejectedExecutionException e) {
                        LOG.debug("Not resuming requests because the node is shutting down", e);
                    }
                };
        loop.execute(() -> CURRENT.set(new RequestScheduler(timer, queueAgeMs, System::nanoTime)));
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
        if (hasTime() && (isResuming || waiting.isEmpty())) {
            return true;
        }
        queueOf(owner.get()).add(resume);
        return false;
    }

    private Queue<Runnable> queueOf(ResourceOwner owner) {
        return waiting.computeIfAbsent(owner.withoutClientId(), _ -> new LinkedHashMap<>())
                .computeIfAbsent(owner.clientId(), _ -> new ArrayDeque<>());
    }

    /// Takes an owner's requests out of the rotation. The queue is empty if none was waiting.
    private Queue<Runnable> removeQueueOf(ResourceOwner owner) {
        var clients = waiting.get(owner.withoutClientId());
        if (clients == null) {
            return new ArrayDeque<>();
        }
        var requests = clients.remove(owner.clientId());
        if (clients.isEmpty()) {
            waiting.remove(owner.withoutClientId());
        }
        return requests == null ? new ArrayDeque<>() : requests;
    }

    void time(@Nullable Supplier<ResourceOwner> owner, Runnable work) {
        if (isTiming) {
            work.run();
            return;
        }
        isTiming = true;
        running = owner;
        startNs = nanoTime.getAsLong();
        try {
            work.run();
        } finally {
            isTiming = false;
            long endNs = nanoTime.getAsLong();
            usedNs += endNs - startNs;
            if (endNs - startNs >= LONG_REQUEST_NS && running != null) {
                onLongRequest(running.get(), new LongRequest(endNs - startNs, endNs));
            }
            running = null;
            scheduleSlice();
        }
    }

    private void scheduleSlice() {
        if (!isSliceScheduled && (usedNs >= SLICE_NS || !waiting.isEmpty())) {
            isSliceScheduled = true;
            timer.schedule(this::startSlice, pauseNs());
        }
    }

    private void onLongRequest(ResourceOwner owner, LongRequest request) {
        longRequests.values().removeIf(old -> request.endNs - old.endNs > LONG_REQUEST_WINDOW_NS);
        var previous = longRequests.put(owner, request);
        if (previous == null || paused.containsKey(owner)) {
            return;
        }
        var requests = removeQueueOf(owner);
        paused.put(owner, requests);
        long durationNs = Math.min(previous.durationNs, request.durationNs);
        timer.schedule(
                () -> endPause(owner, requests),
                Math.min(MAX_OWNER_PAUSE_NS, PAUSE_FACTOR * durationNs));
    }

    private void endPause(ResourceOwner owner, Queue<Runnable> requests) {
        paused.remove(owner);
        if (!requests.isEmpty()) {
            queueOf(owner).addAll(requests);
            scheduleSlice();
        }
    }

    private boolean hasTime() {
        return usedNs + (isTiming ? nanoTime.getAsLong() - startNs : 0) < SLICE_NS;
    }

    private long pauseNs() {
        return queueAgeMs.getAsLong() > MAX_QUEUE_AGE_MS
                ? Math.min(MAX_PAUSE_NS, PAUSE_FACTOR * usedNs)
                : 0;
    }

    private void startSlice() {
        isSliceScheduled = false;
        usedNs = 0;
        // The owner moves only now, so that it is behind those that have arrived since its slice.
        var served = lastServed == null ? null : waiting.get(lastServed);
        if (served != null) {
            waiting.putLast(lastServed, served);
        }
        lastServed = null;
        isResuming = true;
        try {
            time(null, this::resumeWaiting);
        } finally {
            isResuming = false;
        }
    }

    private void resumeWaiting() {
        while (!waiting.isEmpty()) {
            var first = waiting.firstEntry();
            lastServed = first.getKey();
            var clients = first.getValue();
            var client = clients.pollFirstEntry();
            var resume = client.getValue().remove();
            if (!client.getValue().isEmpty()) {
                clients.putLast(client.getKey(), client.getValue());
            } else if (clients.isEmpty()) {
                waiting.remove(first.getKey());
            }
            var party = first.getKey();
            running = () -> new ResourceOwner(party.kind(), party.name(), client.getKey());
            resume.run();
            if (!hasTime()) {
                return;
            }
        }
    }
}
