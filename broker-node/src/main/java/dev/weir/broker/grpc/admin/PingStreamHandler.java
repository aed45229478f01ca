// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.PingRequest;
import dev.weir.api.internal.v1.PingResponse;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusService;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/// Answers the pings on one `StreamPings` gRPC stream, with which another node checks that this
/// node is reachable. Confined to the stream's event loop.
final class PingStreamHandler implements StreamObserver<PingRequest> {
    private final ClusterStatusService status;
    private final UnaryCallExecutor calls;
    private final ServerCallStreamObserver<PingResponse> responses;
    private final RequestContext caller = CallerInterceptor.caller();
    private boolean isEnded;

    PingStreamHandler(
            ClusterStatusService status,
            UnaryCallExecutor calls,
            StreamObserver<PingResponse> responses) {
        this.status = status;
        this.calls = calls;
        this.responses = (ServerCallStreamObserver<PingResponse>) responses;
        this.responses.setOnCancelHandler(() -> isEnded = true);
    }

    static PingResponse response(ClusterStatusService.Liveness node) {
        return PingResponse.newBuilder()
                .setNodeId(node.nodeId())
                .setMetadataOffset(node.metadataOffset())
                .build();
    }

    @Override
    public void onNext(PingRequest request) {
        if (isEnded || !responses.isReady()) {
            // The responses to a peer that does not read them must not accumulate.
            onCompleted();
            return;
        }
        try {
            responses.onNext(response(status.ping(caller)));
        } catch (RuntimeException e) {
            isEnded = true;
            calls.fail(responses, caller, e);
        }
    }

    @Override
    public void onError(Throwable failure) {
        isEnded = true;
    }

    @Override
    public void onCompleted() {
        if (!isEnded) {
            isEnded = true;
            responses.onCompleted();
        }
    }
}
