// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/// A gRPC client interceptor that finds out which connection a call uses, and exposes that
/// connection's count of received bytes ([ConnectionActivity]) for liveness checks. Thread-safe.
public final class ActivityInterceptor implements ClientInterceptor {

    private volatile ConnectionActivity activity = ConnectionActivity.of(Attributes.EMPTY);

    /// Returns the activity of the connection on which a call last received response headers.
    /// Before the first headers, the result shows no bytes.
    public ConnectionActivity activity() {
        return activity;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<R> listener, Metadata requestHeaders) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onHeaders(Metadata headers) {
                                activity = ConnectionActivity.of(getAttributes());
                                super.onHeaders(headers);
                            }
                        },
                        requestHeaders);
            }
        };
    }
}
