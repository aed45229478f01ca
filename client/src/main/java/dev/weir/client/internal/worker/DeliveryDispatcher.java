// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.client.DeliveryHandler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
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

    /// @param onThreadEnded called when [#isIdle] may have become true
    DeliveryDispatcher(DeliveryHandler handler, int concurrency, Runnable onThreadEnded) {
        this.handler = handler;
        this.concurrency = concurrency;
        this.onThreadEnded = onThreadEnded;
    }

    synchronized void add(List<DefaultDelivery> deliveries) {
        waiting.addAll(deliveries);
        for (int i = 0; i < deliveries.size() && threads.size() < concurrency; i++) {
            threads.add(Thread.ofVirtual().name("weir-worker-handler").start(this::run));
        }
    }

    synchronized boolean isIdle() {
        return threads.isEmpty();
    }

    synchronized boolean isHandlerThread() {
        return threads.contains(Thread.currentThread());
    }

    /// Discards the deliveries whose handlers have not started.
    synchronized void dropWaiting() {
        waiting.clear();
    }

    /// Like [#dropWaiting], and interrupts the running handlers.
    synchronized void abort() {
        dropWaiting();
        threads.forEach(Thread::interrupt);
    }

    private void run() {
        for (var delivery = next(); delivery != null; delivery = next()) {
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
        if (waiting.isEmpty()) {
            threads.remove(Thread.currentThread());
        }
        return waiting.poll();
    }
}
