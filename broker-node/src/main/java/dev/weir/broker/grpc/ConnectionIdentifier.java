// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.ProtocolDetector;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/// A gRPC interceptor that records which client is using each connection. On every call, it passes
/// the caller's identity to [ClientConnectionRegistry], which tracks the node's client connections.
/// Stateless.
public final class ConnectionIdentifier implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        // The console's calls have no connection.
        var connection = call.getAttributes().get(ProtocolDetector.CHANNEL);
        if (connection != null) {
            ClientConnectionRegistry.identifyCall(connection, CallerInterceptor.caller());
        }
        return next.startCall(call, headers);
    }
}
