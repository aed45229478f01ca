// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.internal.core.AdaptiveLookupTimeout;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import java.util.concurrent.TimeUnit;

/// A gRPC client interceptor that gives metadata lookups a deadline that adapts to how fast the
/// cluster responds. It takes each call's timeout from an [AdaptiveLookupTimeout], and updates that
/// object with the call's latency or expiry. Thread-safe.
///
/// @param timeout shared by all calls to the cluster
/// @param limitNs the upper bound of the timeout, in nanoseconds
record LookupDeadlineInterceptor(@GuardedBy("itself") AdaptiveLookupTimeout timeout, long limitNs)
        implements ClientInterceptor {

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        long startNs = System.nanoTime();
        long timeoutNs;
        synchronized (timeout) {
            timeoutNs = Math.min(limitNs, timeout.timeoutNs(startNs));
        }
        var call = next.newCall(method, options.withDeadlineAfter(timeoutNs, TimeUnit.NANOSECONDS));
        return new SimpleForwardingClientCall<>(call) {
            @Override
            public void start(Listener<R> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                record(status, startNs);
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private void record(Status status, long startNs) {
        long nowNs = System.nanoTime();
        synchronized (timeout) {
            if (status.isOk()) {
                timeout.onResponse(nowNs - startNs, nowNs);
            } else if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
                timeout.onTimeout(nowNs);
            }
        }
    }
}
