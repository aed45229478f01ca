// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.net.KeepaliveHeaders;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.Future;

/// Keeps proxies from closing the idle gRPC streams of clients. A proxy typically closes a stream
/// after about a minute without a response, and HTTP/2 pings do not count. This interceptor
/// therefore sends an empty response, called a keepalive message, on a stream that has sent nothing
/// for `intervalMs`.
///
/// A client could mistake an empty response for a real one, so it must request keepalive messages
/// with a header ([KeepaliveHeaders]). Only [DeliveryStreams] always get them, because there the
/// message is a response without records. The stream's handler does not see them, so they affect
/// none of its timeouts and limits.
///
/// A proxy can still close an idle `Watch` of the health service, which gets no keepalive messages,
/// and a stream whose client has stopped reading, once its flow-control window is full.
///
/// Thread-safe. It works only on the client listener, which starts each call on its event loop.
///
/// @param intervalMs 0 disables keepalive messages
public record StreamKeepaliveInterceptor(int intervalMs) implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        var method = call.getMethodDescriptor();
        if (intervalMs == 0 || method.getType().serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        boolean isRequested = KeepaliveHeaders.isRequested(headers);
        if (!isRequested && !DeliveryStreams.contains(method)) {
            return next.startCall(call, headers);
        }
        var stream = new KeepaliveCall<>(call, intervalMs);
        var handler = next.startCall(stream, headers);
        if (isRequested) {
            // Lets the client detect a node that fails before its first response.
            stream.sendHeaders(new Metadata());
        }
        stream.schedule(intervalMs);
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onCancel() {
                stream.cancelTimer();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                stream.cancelTimer();
                super.onComplete();
            }
        };
    }

    /// A call with two senders: its handler on any thread, and a timer on the event loop.
    private static final class KeepaliveCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        private final int intervalMs;
        private final Scheduler eventLoop;
        private final CallReceiveBuffer transport =
                Objects.requireNonNull(PartialRequestLimiter.currentBuffer());

        /// Read without the lock, so that the timer of a busy stream does not wait for its handler.
        private volatile long lastSentMs = Clock.SYSTEM.monotonicMs();

        @GuardedBy("this")
        private boolean maySendHeaders = true;

        /// Confined to the event loop.
        private @Nullable Future<?> timer;

        KeepaliveCall(ServerCall<Q, A> call, int intervalMs) {
            super(call);
            this.intervalMs = intervalMs;
            eventLoop = Scheduler.of(AuthenticationInterceptor.channel(call).eventLoop());
        }

        /// Only the first call has an effect. Handlers set no headers of their own.
        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (maySendHeaders) {
                maySendHeaders = false;
                KeepaliveHeaders.announce(headers, intervalMs);
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(A message) {
            lastSentMs = Clock.SYSTEM.monotonicMs();
            super.sendMessage(message);
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            maySendHeaders = false;
            super.close(status, trailers);
        }

        void schedule(long delayMs) {
            timer = eventLoop.schedule(delayMs, this::onTimer);
        }

        void cancelTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }

        private void onTimer() {
            long remainingMs = lastSentMs + intervalMs - Clock.SYSTEM.monotonicMs();
            if (remainingMs > 0) {
                schedule(remainingMs);
            } else {
                schedule(intervalMs);
                sendKeepalive();
            }
        }

        /// Sends nothing on a closed call, which is never ready, or to a client that does not read.
        /// By itself, `isReady` would let thousands of these small messages queue up.
        private synchronized void sendKeepalive() {
            if (isReady() && !transport.hasUnsentResponses()) {
                sendHeaders(new Metadata());
                // The method's marshaller knows the response type, which need not be a protobuf.
                super.sendMessage(
                        getMethodDescriptor().parseResponse(InputStream.nullInputStream()));
            }
        }
    }
}
