// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.client.net.ClusterIdHeader;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;

import java.util.UUID;

/// A gRPC interceptor that rejects calls whose cluster id header names another cluster, before
/// reading the request. It also adds this cluster's id to every response.
///
/// Clients connect to advertised addresses, which may lead to the wrong cluster through a port
/// forward or after an address is reassigned.
final class ClusterIdInterceptor implements ServerInterceptor {

    private final String clusterId;
    private final boolean isHiddenFromHealth;

    /// @param isHiddenFromHealth whether health checks are exempt, because only they need no
    ///   credentials
    ClusterIdInterceptor(UUID clusterId, boolean isHiddenFromHealth) {
        this.isHiddenFromHealth = isHiddenFromHealth;
        this.clusterId = clusterId.toString();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (isHiddenFromHealth
                && HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        var wrapped = new ClusterIdCall<>(call);
        var expected = headers.get(ClusterIdHeader.KEY);
        if (expected == null || expected.equalsIgnoreCase(clusterId)) {
            return next.startCall(wrapped, headers);
        }
        var rejection =
                ApiErrorMapper.toException(
                        ApiError.of(
                                ErrorReason.WRONG_CLUSTER,
                                "this node belongs to cluster "
                                        + clusterId
                                        + ", but the request is for another cluster"));
        var trailers = rejection.getTrailers();
        wrapped.close(rejection.getStatus(), trailers == null ? new Metadata() : trailers);
        return new ServerCall.Listener<>() {};
    }

    private final class ClusterIdCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        private boolean isClusterIdSent;

        ClusterIdCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void sendHeaders(Metadata headers) {
            isClusterIdSent = true;
            headers.put(ClusterIdHeader.KEY, clusterId);
            super.sendHeaders(headers);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!isClusterIdSent) {
                trailers.put(ClusterIdHeader.KEY, clusterId);
            }
            super.close(status, trailers);
        }
    }
}
