// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;

import dev.weir.client.net.KeepaliveHeaders;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/// Detects gRPC streams whose node is frozen or unreachable behind a proxy. The proxy answers the
/// client's HTTP/2 pings, so the connection appears healthy, and the stream would wait forever.
///
/// This interceptor requests keepalive messages ([KeepaliveHeaders]) on every stream to one
/// address, and hides them from the caller. If the node has announced them and a stream receives
/// nothing for two intervals, the stream fails with `UNAVAILABLE`, as it does when its connection
/// breaks. Time does not count while the caller is not reading, or while a large message occupies a
/// slow connection.
///
/// Thread-safe.
final class StreamKeepaliveMonitor implements ClientInterceptor {

    /// A stream is checked twice per interval, and fails after this many checks without progress.
    /// Counting checks instead of time keeps a pause of this process from failing its streams.
    private static final int MAX_MISSED_CHECKS = 4;

    /// Tolerates a brief pause of a node whose interval is very short.
    private static final long MIN_CHECK_INTERVAL_MS = 1_000;

    /// More than the pings and window updates that a proxy sends between two checks.
    private static final long MIN_TRANSFER_BYTES = 8 << 10;

    private final String address;
    private final LongSupplier connectionBytes;
    private final LongFunction<CompletableFuture<?>> timers;
    private final AtomicLong connectionResponses = new AtomicLong();

    /// The interval in the latest response headers of any stream, or 0. It applies to a new stream
    /// until its own headers arrive, because the proxy may have passed it to the same frozen node.
    private volatile int lastAnnouncedMs;

    /// @param connectionBytes returns the number of bytes that the connection has received
    StreamKeepaliveMonitor(String address, LongSupplier connectionBytes) {
        this(
                address,
                connectionBytes,
                delayMs ->
                        new CompletableFuture<>()
                                .completeOnTimeout(true, delayMs, TimeUnit.MILLISECONDS));
    }

    /// @param timers returns a future that completes after the given number of milliseconds
    StreamKeepaliveMonitor(
            String address,
            LongSupplier connectionBytes,
            LongFunction<CompletableFuture<?>> timers) {
        this.address = address;
        this.connectionBytes = connectionBytes;
        this.timers = timers;
    }

    /// Records that any call on the connection has received a complete response.
    void onResponse() {
        connectionResponses.incrementAndGet();
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
            MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        if (method.getType().serverSendsOneMessage()) {
            return next.newCall(method, options);
        }
        var progress = new StreamProgress();
        return new MonitoredCall<>(
                next.newCall(method, options.withStreamTracerFactory(progress)), progress);
    }

    /// Decides whether a stream has waited for its node during the whole time between two checks.
    private final class StreamProgress extends ClientStreamTracer.Factory {

        /// The responses that the caller has requested and not received.
        private final AtomicLong demand = new AtomicLong();

        private volatile boolean hasReceived;

        // The connection's counters at the previous check.
        private long checkedBytes = connectionBytes.getAsLong();
        private long checkedResponses = connectionResponses.get();

        @Override
        public ClientStreamTracer newClientStreamTracer(
                ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                // gRPC also reports the parts of an incomplete message.
                @Override
                public void inboundWireSize(long bytes) {
                    if (bytes > 0) {
                        hasReceived = true;
                    }
                }
            };
        }

        /// Must not be called concurrently.
        boolean checkStalled() {
            long bytes = connectionBytes.getAsLong();
            long responses = connectionResponses.get();
            // Bytes alone prove nothing, because a proxy can pass other calls to other nodes.
            boolean isBehindLargeMessage =
                    bytes - checkedBytes >= MIN_TRANSFER_BYTES && responses == checkedResponses;
            checkedBytes = bytes;
            checkedResponses = responses;
            if (hasReceived) {
                hasReceived = false;
                return false;
            }
            return demand.get() > 0 && !isBehindLargeMessage;
        }
    }

    private final class MonitoredCall<Q, A> extends SimpleForwardingClientCall<Q, A> {

        private final StreamProgress progress;

        /// Set before this class cancels the call.
        private volatile @Nullable Status failure;

        /// 0 while the stream is not monitored.
        @GuardedBy("this")
        private long checkIntervalMs;

        @GuardedBy("this")
        private int missedChecks;

        @GuardedBy("this")
        private @Nullable CompletableFuture<?> timer;

        MonitoredCall(ClientCall<Q, A> call, StreamProgress progress) {
            super(call);
            this.progress = progress;
        }

        @Override
        public void start(Listener<A> listener, Metadata headers) {
            KeepaliveHeaders.request(headers);
            expectKeepalives(lastAnnouncedMs);
            super.start(new FilteringListener(listener), headers);
        }

        @Override
        public void request(int messages) {
            progress.demand.addAndGet(messages);
            super.request(messages);
        }

        @Override
        public void sendMessage(Q message) {
            try {
                super.sendMessage(message);
            } catch (IllegalStateException e) {
                rethrowUnlessFailed(e);
            }
        }

        @Override
        public void halfClose() {
            try {
                super.halfClose();
            } catch (IllegalStateException e) {
                rethrowUnlessFailed(e);
            }
        }

        /// gRPC forbids sending on a cancelled call, but the caller did not cancel this one.
        private void rethrowUnlessFailed(IllegalStateException e) {
            if (failure == null) {
                throw e;
            }
        }

        /// Restarts the checks, or stops them if `intervalMs` is 0.
        private synchronized void expectKeepalives(int intervalMs) {
            checkIntervalMs = intervalMs == 0 ? 0 : Math.max(MIN_CHECK_INTERVAL_MS, intervalMs / 2);
            missedChecks = 0;
            replaceTimer();
        }

        @GuardedBy("this")
        private void replaceTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
            if (checkIntervalMs > 0) {
                timer = timers.apply(checkIntervalMs);
                var unused = timer.thenRun(this::check);
            }
        }

        private void check() {
            long waitedMs;
            synchronized (this) {
                missedChecks = progress.checkStalled() ? missedChecks + 1 : 0;
                if (missedChecks < MAX_MISSED_CHECKS) {
                    replaceTimer();
                    return;
                }
                waitedMs = missedChecks * checkIntervalMs;
            }
            var description =
                    "a stream received no response or keepalive message from %s for %d ms; check the node and any proxy in front of it"
                            .formatted(address, waitedMs);
            failure = Status.UNAVAILABLE.withDescription(description);
            cancel(description, null);
        }

        private final class FilteringListener extends SimpleForwardingClientCallListener<A> {

            FilteringListener(Listener<A> listener) {
                super(listener);
            }

            @Override
            public void onHeaders(Metadata headers) {
                int intervalMs = KeepaliveHeaders.announcedIntervalMs(headers);
                lastAnnouncedMs = intervalMs;
                expectKeepalives(intervalMs);
                super.onHeaders(headers);
            }

            @Override
            public void onMessage(A response) {
                progress.hasReceived = true;
                progress.demand.decrementAndGet();
                if (response instanceof MessageLite message
                        && message.equals(message.getDefaultInstanceForType())) {
                    request(1);
                } else {
                    super.onMessage(response);
                }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                expectKeepalives(0);
                var own = failure;
                boolean isCancelled = status.getCode() == Status.Code.CANCELLED;
                super.onClose(own != null && isCancelled ? own : status, trailers);
            }
        }
    }
}
