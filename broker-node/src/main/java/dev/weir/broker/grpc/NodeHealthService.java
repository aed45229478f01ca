// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.NodeProbes;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

/// Implements the standard gRPC health service. For the empty service name, it reports whether the
/// listener accepts calls. The `Check` RPC also accepts the service names `startup`, `liveness` and
/// `readiness`, and returns the result of that [NodeProbes.Probe]. Thread-safe.
final class NodeHealthService extends HealthGrpc.HealthImplBase {

    /// Stands for every name that `Watch` does not support, so that none is retained.
    private static final HealthCheckRequest UNKNOWN_SERVICE =
            HealthCheckRequest.newBuilder().setService("unknown").build();

    private final HealthStatusManager statuses = new HealthStatusManager();
    private final HealthGrpc.AsyncService standard =
            (HealthGrpc.AsyncService) statuses.getHealthService();
    private volatile @Nullable NodeProbes probes;

    NodeHealthService() {
        statuses.setStatus(
                HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
    }

    void setServing(boolean isServing) {
        statuses.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, statusOf(isServing));
    }

    /// Reports `NOT_SERVING` for the empty service name from now on.
    void stopServing() {
        statuses.enterTerminalState();
    }

    void setProbes(NodeProbes probes) {
        this.probes = probes;
    }

    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> response) {
        var probe = NodeProbes.Probe.named(request.getService());
        var current = probes;
        if (probe.isEmpty() || current == null) {
            standard.check(request, response);
            return;
        }
        var status = statusOf(current.failure(probe.get()).isEmpty());
        response.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
        response.onCompleted();
    }

    @Override
    public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> response) {
        standard.watch(request.getService().isEmpty() ? request : UNKNOWN_SERVICE, response);
    }

    private static ServingStatus statusOf(boolean isServing) {
        return isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }
}
