// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.common.security.QuotaKey;

import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

import java.util.concurrent.atomic.AtomicInteger;

/// Applies `request_percentage` to gRPC calls. It charges the client for the time that a handler
/// spends on a call's events, and delays the reading of request messages while the client exceeds
/// its quota.
///
/// Thread-safe.
public record RequestQuotaInterceptor(QuotaEnforcer quotas) implements ServerInterceptor {

    private static final QuotaKey KEY = QuotaKey.REQUEST_PERCENTAGE;

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        // A stream is always wrapped, because a quota may be set while it is open.
        if (!quotas.isActive(KEY)
                && call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
            return next.startCall(call, headers);
        }
        var caller = CallerInterceptor.caller();
        var throttle = quotas.throttle(KEY, caller, caller.clientId());
        return new TimedListener<>(
                next.startCall(new ThrottledCall<>(call, quotas, throttle), headers), throttle);
    }

    private static final class ThrottledCall<Q, A>
            extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {

        private final QuotaEnforcer quotas;
        private final Throttle throttle;
        private final AtomicInteger delayedMessages = new AtomicInteger();

        ThrottledCall(ServerCall<Q, A> call, QuotaEnforcer quotas, Throttle throttle) {
            super(call);
            this.quotas = quotas;
            this.throttle = throttle;
        }

        @Override
        public void request(int messages) {
            if (quotas.isActive(KEY)) {
                delayedMessages.addAndGet(messages);
                requestIfAdmitted();
            } else {
                super.request(messages);
            }
        }

        private void requestIfAdmitted() {
            if (throttle.tryAdmit(this::requestIfAdmitted)) {
                int messages = delayedMessages.getAndSet(0);
                if (messages > 0) {
                    super.request(messages);
                }
            }
        }
    }

    private static final class TimedListener<Q>
            extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {

        private final Throttle throttle;

        TimedListener(ServerCall.Listener<Q> handler, Throttle throttle) {
            super(handler);
            this.throttle = throttle;
        }

        @Override
        public void onMessage(Q message) {
            throttle.runTimed(() -> super.onMessage(message));
        }

        @Override
        public void onHalfClose() {
            throttle.runTimed(super::onHalfClose);
        }

        @Override
        public void onCancel() {
            throttle.close();
            super.onCancel();
        }

        @Override
        public void onComplete() {
            throttle.close();
            super.onComplete();
        }
    }
}
