// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.NodeReadiness;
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
///
/// A client keeps the first id that it learns, and an empty node may still replace its own with
/// that of its cluster (ADR 0038). Until a node is ready, it therefore tells its id only to clients
/// that have one.
final class ClusterIdInterceptor implements ServerInterceptor {

    private final String clusterId;
    private final NodeReadiness readiness;
    private final boolean isHiddenFromHealth;

    /// @param isHiddenFromHealth whether health checks are exempt, because only they need no
    ///   credentials
    ClusterIdInterceptor(UUID clusterId, NodeReadiness readiness, boolean isHiddenFromHealth) {
        this.readiness = readiness;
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
        var expected = headers.get(ClusterIdHeader.KEY);
        var wrapped = new ClusterIdCall<>(call, expected != null);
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

        private final boolean hasClientAnId;
        private boolean areHeadersSent;

        ClusterIdCall(ServerCall<Q, A> call, boolean hasClientAnId) {
            super(call);
            this.hasClientAnId = hasClientAnId;
        }

        private void addClusterId(Metadata metadata) {
            if (hasClientAnId || readiness.hasBeenReady()) {
                metadata.put(ClusterIdHeader.KEY, clusterId);
            }
        }

        @Override
        public void sendHeaders(Metadata headers) {
            areHeadersSent = true;
            addClusterId(headers);
            super.sendHeaders(headers);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!areHeadersSent) {
                addClusterId(trailers);
            }
            super.close(status, trailers);
        }
    }
}
