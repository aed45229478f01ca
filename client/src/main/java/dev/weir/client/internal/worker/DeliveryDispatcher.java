// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.client.DeliveryHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/// Runs a worker's handler for each delivery, in the order of arrival, on a limited number of
/// virtual threads. Thread-safe.
final class DeliveryDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDispatcher.class);

    private final DeliveryHandler handler;
    private final int concurrency;
    private final Runnable onThreadEnded;
    private final Queue<DefaultDelivery> waiting = new ArrayDeque<>();
    private final Set<Thread> threads = new HashSet<>();
    private final Map<Thread, DefaultDelivery> running = new HashMap<>();
    private boolean isPaused;

    /// @param onThreadEnded called when [#isIdle] may have become true
    DeliveryDispatcher(DeliveryHandler handler, int concurrency, Runnable onThreadEnded) {
        this.handler = handler;
        this.concurrency = concurrency;
        this.onThreadEnded = onThreadEnded;
    }

    synchronized void add(List<DefaultDelivery> deliveries) {
        waiting.addAll(deliveries);
        startThreads(deliveries.size());
    }

    private void startThreads(int maxCount) {
        for (int i = 0; i < maxCount && !isPaused && threads.size() < concurrency; i++) {
            threads.add(Thread.ofVirtual().name("weir-worker-handler").start(this::run));
        }
    }

    /// Returns whether no handler runs, and none will start unless the dispatcher is resumed.
    synchronized boolean isIdle() {
        return threads.isEmpty();
    }

    synchronized boolean isHandlerThread() {
        return threads.contains(Thread.currentThread());
    }

    /// Starts no further handler until [#resume], and returns the deliveries of the running ones.
    synchronized List<DefaultDelivery> pause() {
        isPaused = true;
        return List.copyOf(running.values());
    }

    synchronized void resume() {
        isPaused = false;
        startThreads(waiting.size());
    }

    /// Discards the deliveries whose handlers have not started, and interrupts the running ones.
    synchronized void abort() {
        waiting.clear();
        threads.forEach(Thread::interrupt);
    }

    private void run() {
        for (var delivery = next(); delivery != null; delivery = next()) {
            if (delivery.hasLostLock()) {
                // Another worker may have the record. The release only frees its place in the
                // stream.
                delivery.onHandled(false);
                continue;
            }
            try {
                handler.handle(delivery);
                delivery.onHandled(true);
            } catch (Exception | Error e) {
                delivery.onHandled(false);
                LOG.warn("The handler failed for {}", delivery, e);
            }
        }
        onThreadEnded.run();
    }

    private synchronized @Nullable DefaultDelivery next() {
        // An interrupt that one call of the handler has left must not fail the next one.
        var unused = Thread.interrupted();
        var thread = Thread.currentThread();
        var delivery = isPaused ? null : waiting.poll();
        if (delivery == null) {
            threads.remove(thread);
            running.remove(thread);
        } else {
            running.put(thread, delivery);
        }
        return delivery;
    }
}
