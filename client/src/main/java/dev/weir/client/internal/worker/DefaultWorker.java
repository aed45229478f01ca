// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.DeliveryHandler;
import dev.weir.client.RetryPolicy;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.RetryBackoff;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Implements [Worker]. One thread keeps a [WorkerStream] open, and passes its deliveries to a
/// [DeliveryDispatcher]. It is a platform thread, because handlers that occupy all carriers of
/// virtual threads must not delay renewals and heartbeats.
///
/// While no stream is open, the running handlers continue, but no further one starts: its lock may
/// have ended, which only the next stream can tell.
///
/// Thread-safe.
public final class DefaultWorker implements Worker {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultWorker.class);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    /// How long acknowledgements that were sent may take after the timeout of [#close].
    private static final long CONFIRMATION_TIMEOUT_MS = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final WorkerConfig config;
    private final NodeConnections nodes;
    private final Semaphore signal = new Semaphore(0);
    private final HeldDeliveries held = new HeldDeliveries(signal::release);
    private final DeliveryDispatcher dispatcher;
    private final Thread thread;
    private final long originNs = System.nanoTime();
    private final AtomicLong closeDeadlineMs = new AtomicLong(NEVER);
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private final RetryBackoff backoff =
            RetryBackoff.forStreams(ThreadLocalRandom.current().nextLong());

    /// False after an attempt has failed, because the coordinator may be the only node that refuses
    /// the stream. Confined to the worker's thread.
    private boolean prefersCoordinator = true;

    private DefaultWorker(WorkerConfig config, DeliveryHandler handler, NodeConnections nodes) {
        this.config = config;
        this.nodes = nodes;
        this.dispatcher =
                new DeliveryDispatcher(handler, config.concurrency(), this::wakeIfClosing);
        this.thread =
                Thread.ofPlatform()
                        .name("weir-worker-" + config.group())
                        .daemon()
                        .unstarted(this::run);
    }

    /// Starts a worker, which stops at the latest when `nodes` is closed.
    public static Worker start(
            WorkerConfig config, DeliveryHandler handler, NodeConnections nodes) {
        var worker = new DefaultWorker(config, handler, nodes);
        var removeListener = nodes.addCloseListener(() -> worker.requestClose(Duration.ZERO));
        var unused = worker.terminated.whenComplete((result, failure) -> removeListener.run());
        worker.thread.start();
        return worker;
    }

    @Override
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    @Override
    public void close(Duration timeout) {
        requestClose(timeout);
        if (thread.equals(Thread.currentThread()) || dispatcher.isHandlerThread()) {
            return;
        }
        try {
            thread.join();
        } catch (InterruptedException ignored) {
            requestClose(Duration.ZERO);
            Thread.currentThread().interrupt();
        }
    }

    private void requestClose(Duration timeout) {
        long timeoutMs = Math.clamp(TimeUnit.MILLISECONDS.convert(timeout), 0, NEVER / 2);
        closeDeadlineMs.accumulateAndGet(nowMs() + timeoutMs, Math::min);
        signal.release();
    }

    private void wakeIfClosing() {
        if (isClosing()) {
            signal.release();
        }
    }

    private boolean isClosing() {
        return closeDeadlineMs.get() != NEVER;
    }

    /// Returns whether a stream is needed. A worker that is closing still finishes its deliveries.
    private boolean needsStream() {
        return !isClosing() || (!held.isEmpty() && nowMs() < closeDeadlineMs.get());
    }

    private void run() {
        try {
            runUntilClosed();
            terminated.complete(null);
        } catch (InterruptedException | RuntimeException | Error e) {
            LOG.warn("The worker of share group {} has stopped: {}", config.group(), e.toString());
            terminated.completeExceptionally(e);
        }
    }

    private void runUntilClosed() throws InterruptedException {
        try {
            while (needsStream()) {
                var address = selectNode();
                if (needsStream()) {
                    connectAndServe(address);
                }
            }
            while (!dispatcher.isIdle() && nowMs() < closeDeadlineMs.get()) {
                awaitSignal(closeDeadlineMs.get());
            }
        } finally {
            held.close();
            dispatcher.abort();
            nodes.pendingAttempts().end(this);
        }
    }

    private String selectNode() throws InterruptedException {
        if (!prefersCoordinator || !nodes.isDirect()) {
            return nodes.anyAddress();
        }
        prefersCoordinator = false;
        nodes.pendingAttempts().begin(this, nodes.anyAddress());
        var lookup = CoordinatorLookup.start(nodes, config.group());
        var unused = lookup.thenRun(signal::release);
        while (!lookup.isDone() && needsStream()) {
            awaitSignal(closeDeadlineMs.get());
        }
        return lookup.getNow(nodes.anyAddress());
    }

    private void connectAndServe(String address) throws InterruptedException {
        var channel = nodes.channel(address);
        channel.resetConnectBackoff();
        nodes.pendingAttempts().begin(this, address);
        var stream = new WorkerStream(channel, config, held, signal::release);
        try {
            serve(stream, channel);
        } finally {
            var unused = dispatcher.pause();
            stream.close();
        }
        var failure = stream.endCause();
        if (failure != null && needsStream()) {
            backOff(address, failure);
        }
    }

    /// Returns when the call has ended, or the time for closing the worker is up.
    private void serve(WorkerStream stream, Channel channel) throws InterruptedException {
        while (true) {
            // Read first, so that the responses that preceded the end are handled below.
            boolean hasEnded = stream.endCause() != null;
            boolean hadStarted = stream.hasStarted();
            long nowMs = nowMs();
            long deadlineMs = closeDeadlineMs.get();
            // Paused first, so that no handler starts whose record the worker is about to return.
            boolean isStopping = hasEnded || nowMs >= deadlineMs;
            var interrupted = isStopping ? dispatcher.pause() : List.<DefaultDelivery>of();
            dispatcher.add(stream.receive(nowMs));
            if (hasEnded || nowMs - CONFIRMATION_TIMEOUT_MS >= deadlineMs) {
                return;
            }
            if (!hadStarted && stream.hasStarted()) {
                if (!isStopping) {
                    dispatcher.resume();
                }
                backoff.reset();
                prefersCoordinator = true;
                nodes.pendingAttempts().end(this);
                var unused = Thread.startVirtualThread(() -> discoverNodes(channel));
            }
            boolean isFinished =
                    stream.isDrained()
                            && dispatcher.isIdle()
                            && (stream.hasStarted() || held.isEmpty());
            stream.send(nowMs, this::isClosing);
            if (nowMs >= deadlineMs) {
                // In this order, so that an interrupted handler cannot accept its record.
                stream.halfClose(interrupted);
                dispatcher.abort();
                deadlineMs += CONFIRMATION_TIMEOUT_MS;
            } else if (isFinished) {
                stream.halfClose(List.of());
            }
            awaitSignal(Math.min(stream.deadlineMs(), deadlineMs));
        }
    }

    /// Learns the other nodes, so that the worker survives the loss of its only bootstrap server.
    private void discoverNodes(Channel channel) {
        var request = RetryingRpcClient.describeTopicRequest(nodes, config.topics().get(0));
        var stub =
                MetadataServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(10, TimeUnit.SECONDS);
        try {
            nodes.onBrokersDiscovered(stub.describeTopic(request).getBrokerAddressesList());
        } catch (StatusRuntimeException e) {
            LOG.debug("Failed to look up the cluster's nodes", e);
        }
    }

    /// Waits before the next call, or throws `failure` if that cannot succeed either.
    private void backOff(String address, ClientException failure) throws InterruptedException {
        if (!RetryPolicy.isRetriable(failure)) {
            throw failure;
        }
        nodes.pendingAttempts().onFailure(this, failure);
        nodes.onFailure(address, failure);
        // The node may be the only one that is overloaded or cannot reach the coordinator.
        nodes.rotateFrom(address);
        long endMs =
                nowMs() + Math.max(backoff.nextDelayMs(), GrpcErrorMapper.retryDelayMs(failure));
        while (needsStream() && nowMs() < endMs) {
            awaitSignal(Math.min(endMs, closeDeadlineMs.get()));
        }
    }

    private void awaitSignal(long deadlineMs) throws InterruptedException {
        var unused = signal.tryAcquire(deadlineMs - nowMs(), TimeUnit.MILLISECONDS);
        signal.drainPermits();
    }

    /// Returns a monotonic time that is never negative.
    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNs);
    }
}
