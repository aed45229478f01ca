// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/// Polls another quorum voter for its status, which this voter needs before it exchanges Raft
/// messages with it. Polling starts on request and is repeated with backoff until the two voters
/// agree.
///
/// A starting voter waits for every running voter before its first vote, because any of them may
/// know that its disk is stale. A voter whose disk hangs can therefore delay that vote by 9 s, the
/// time in which [#MAX_EXPIRED_CALLS] calls time out.
///
/// Thread-safe. The calls run one at a time on a dedicated thread.
final class VoterStatusClient implements AutoCloseable {

    static final long CALL_TIMEOUT_MS = 3_000;

    /// The number of consecutive timed-out calls after which a running voter is considered
    /// unreachable.
    private static final int MAX_EXPIRED_CALLS = 3;

    private static final long MIN_RETRY_MS = 50;
    private static final long MAX_RETRY_MS = 1_000;

    /// The outcome of one status exchange.
    enum Outcome {
        SETTLED,
        UNSETTLED,
        FAILED
    }

    private final VoterConnections connections;
    private final Supplier<String> address;
    private final Function<VoterStatusClient, Outcome> exchange;
    private final Semaphore wakeUp = new Semaphore(0);
    private final AtomicLong peerVersion = new AtomicLong();
    private volatile boolean isClosed;

    /// Whether the polling thread waits for a request, rather than for its next retry.
    private volatile boolean isSettled;

    /// The address of the last call. Accessed only by the polling thread.
    private String calledAddress = "";

    /// The outcome of the next exchange to begin. Replaced only by the polling thread.
    private volatile CompletableFuture<Outcome> next = new CompletableFuture<>();

    /// Accessed only by the polling thread.
    private @Nullable ManagedChannel channel;

    /// The number of consecutive calls that timed out on an established connection. Accessed only
    /// by the polling thread.
    private long expiredCalls;

    /// Creates a client.
    ///
    /// @param address the voter's quorum address, `host:port`
    /// @param exchange performs one exchange through [#call]; must not throw
    VoterStatusClient(
            VoterConnections connections,
            String address,
            Function<VoterStatusClient, Outcome> exchange) {
        this(connections, () -> address, exchange);
    }

    /// Creates a client for a voter whose address may change between calls.
    VoterStatusClient(
            VoterConnections connections,
            Supplier<String> address,
            Function<VoterStatusClient, Outcome> exchange) {
        this.connections = connections;
        this.address = address;
        this.exchange = exchange;
    }

    void start() {
        var _ = Thread.ofVirtual().name("weir-voter-check").start(this::run);
    }

    /// Requests an exchange, and returns the outcome of one that begins after this call.
    CompletableFuture<Outcome> exchangeSoon() {
        var outcome = next;
        requestExchange();
        return outcome;
    }

    void requestExchange() {
        wakeUp.release();
    }

    /// Requests an exchange, unless exchanges are being retried anyway.
    void requestExchangeIfSettled() {
        if (isSettled) {
            wakeUp.release();
        }
    }

    /// Requests an exchange if the voter has restarted or changed its state since its last call.
    void onCalled(long version) {
        if (peerVersion.getAndSet(version) != version) {
            wakeUp.release();
        }
    }

    /// Makes one call. Only for the exchange function.
    ///
    /// @throws StatusRuntimeException if the call fails
    VoterStatusResponse call(VoterStatusRequest request) {
        var current = address.get();
        if (channel == null || !current.equals(calledAddress)) {
            Optional.ofNullable(channel).ifPresent(ManagedChannel::shutdownNow);
            calledAddress = current;
            channel = connections.open(current);
        }
        boolean hasFailed = true;
        try {
            var response = call(connections, channel, request);
            hasFailed = false;
            expiredCalls = 0;
            return response;
        } catch (StatusRuntimeException e) {
            // READY needs the HTTP/2 handshake, which only a running process completes.
            boolean isRunning =
                    e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
                            && channel.getState(false) == ConnectivityState.READY;
            expiredCalls = isRunning ? expiredCalls + 1 : 0;
            throw e;
        } finally {
            if (hasFailed) {
                // The next call connects again, without gRPC's backoff or a dead connection.
                channel.enterIdle();
            }
        }
    }

    /// Makes one call on a connection of its own.
    ///
    /// @throws StatusRuntimeException if the call fails
    static VoterStatusResponse callOnce(
            VoterConnections connections, String address, VoterStatusRequest request) {
        var channel = connections.open(address);
        try {
            return call(connections, channel, request);
        } catch (StatusRuntimeException e) {
            if (!connections.usesTls()
                    || e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED) {
                throw e;
            }
            // The first handshake of a process takes seconds on a busy machine, and a quorum
            // recovery must not take a running voter for lost. The handshake continues meanwhile.
            return call(connections, channel, request);
        } finally {
            channel.shutdownNow();
        }
    }

    private static VoterStatusResponse call(
            VoterConnections connections, ManagedChannel channel, VoterStatusRequest request) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(CALL_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        return connections.getStatus(channel, options, request);
    }

    /// Returns the address of the last call. Only for the exchange function.
    String calledAddress() {
        return calledAddress;
    }

    /// Returns whether the last call timed out although the voter is running, and the retry limit
    /// has not been reached. Only for the exchange function.
    boolean isSlow() {
        return expiredCalls > 0 && expiredCalls < MAX_EXPIRED_CALLS;
    }

    private void run() {
        long retryMs = MIN_RETRY_MS;
        try {
            while (!isClosed) {
                var waiting = next;
                next = new CompletableFuture<>();
                var outcome = exchange.apply(this);
                waiting.complete(outcome);
                isSettled = outcome == Outcome.SETTLED;
                long waitMs = isSettled ? Long.MAX_VALUE : retryMs;
                boolean isRequested = wakeUp.tryAcquire(waitMs, TimeUnit.MILLISECONDS);
                isSettled = false;
                wakeUp.drainPermits();
                retryMs = isRequested ? MIN_RETRY_MS : Math.min(2 * retryMs, MAX_RETRY_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            next.complete(Outcome.FAILED);
            if (channel != null) {
                channel.shutdownNow();
            }
        }
    }

    /// Stops polling. Does not wait for a call that is in flight.
    @Override
    public void close() {
        isClosed = true;
        wakeUp.release();
    }
}
