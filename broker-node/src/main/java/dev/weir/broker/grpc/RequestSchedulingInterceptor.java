// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.limits.RequestScheduler;
import dev.weir.broker.security.RequestContext;

import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/// Subjects the calls of the public API to the [RequestScheduler], also if another node has
/// forwarded them. A request message stays unparsed in the transport until it is its turn.
///
/// Thread-safe.
public final class RequestSchedulingInterceptor implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!CallerInterceptor.isPublicApi(call.getMethodDescriptor())) {
            return next.startCall(call, headers);
        }
        var scheduled = new ScheduledCall<>(call, CallerInterceptor.caller());
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                next.startCall(scheduled, headers)) {
            @Override
            public void onMessage(Q message) {
                RequestScheduler.runTimed(() -> super.onMessage(message));
            }

            @Override
            public void onHalfClose() {
                RequestScheduler.runTimed(super::onHalfClose);
            }
        };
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
