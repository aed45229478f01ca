// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.protobuf.MessageLite;

import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.request.RequestScheduler;
import dev.weir.broker.foundation.security.RequestContext;

import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.Queue;

/// Keeps client requests over gRPC from monopolizing an event loop, by passing them through the
/// [RequestScheduler]. This includes requests that another node has forwarded. While the loop is
/// busy, a call's next message stays in the transport instead of being delivered to its handler.
///
/// Thread-safe.
public final class RequestSchedulingInterceptor implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(RequestSchedulingInterceptor.class);

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!CallerInterceptor.isPublicApi(call.getMethodDescriptor())) {
            return next.startCall(call, headers);
        }
        var caller = CallerInterceptor.caller();
        var handler = next.startCall(new ScheduledCall<>(call, caller), headers);
        return new ScheduledListener<>(handler, call, caller);
    }

    /// Delays a message that the handler had asked for before the event loop became busy. Event
    /// loop only.
    private static final class ScheduledListener<Q>
            extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final RequestContext caller;
        private final @Nullable CallReceiveBuffer buffer = PartialRequestLimiter.currentBuffer();
        private final Queue<Runnable> delayed = new ArrayDeque<>(0);
        private boolean isDelivering;
        private boolean isEnded;

        ScheduledListener(
                ServerCall.Listener<Q> handler, ServerCall<Q, ?> call, RequestContext caller) {
            super(handler);
            this.call = call;
            this.caller = caller;
        }

        @Override
        public void onMessage(Q message) {
            Runnable delivery = () -> super.onMessage(message);
            if (isEnded) {
                return;
            }
            if (delayed.isEmpty() && RequestScheduler.tryAdmit(caller::owner, this::deliver)) {
                RequestScheduler.runTimed(caller::owner, delivery);
                return;
            }
            delayed.add(Context.current().wrap(delivery));
            int sizeBytes = message instanceof MessageLite parsed ? parsed.getSerializedSize() : 0;
            if (buffer == null || buffer.tryKeep(sizeBytes)) {
                return;
            }
            // A message that exceeds the window has already waited for memory, so there are few.
            if (sizeBytes > ReceiveWindow.INITIAL_BYTES) {
                RequestScheduler.runTimed(caller::owner, this::deliver);
            } else {
                onCancel();
                var _ = CallerInterceptor.reject(call, OverloadErrors.ofCalls());
            }
        }

        @Override
        public void onHalfClose() {
            Runnable delivery = super::onHalfClose;
            if (!delayed.isEmpty()) {
                delayed.add(Context.current().wrap(delivery));
            } else if (!isEnded) {
                RequestScheduler.runTimed(caller::owner, delivery);
            }
        }

        /// An event stays in the queue while it runs, so that those which it causes follow it.
        private void deliver() {
            if (isDelivering) {
                // The running event has caused this call, and must not run again.
                return;
            }
            isDelivering = true;
            try {
                for (var event = delayed.peek(); event != null; event = delayed.peek()) {
                    event.run();
                    delayed.poll();
                }
            } catch (RuntimeException e) {
                LOG.error("Failed to process a gRPC request", e);
                onCancel();
                call.close(Status.UNKNOWN.withCause(e), new Metadata());
            } finally {
                isDelivering = false;
            }
            if (buffer != null) {
                buffer.releaseKept();
            }
        }

        /// Returns false if the handler has already been told of the end.
        private boolean end() {
            boolean wasOpen = !isEnded;
            isEnded = true;
            delayed.clear();
            return wasOpen;
        }

        @Override
        public void onCancel() {
            if (end()) {
                super.onCancel();
            }
        }

        @Override
        public void onComplete() {
            if (end()) {
                super.onComplete();
            }
        }
    }

    private static final class ScheduledCall<Q, A>
            extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
        private final RequestContext caller;

        ScheduledCall(ServerCall<Q, A> call, RequestContext caller) {
            super(call);
            this.caller = caller;
        }

        @Override
        public void request(int messages) {
            Runnable read = () -> super.request(messages);
            if (RequestScheduler.tryAdmit(caller::owner, read)) {
                read.run();
            }
        }
    }
}
