// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.internal.v1.AcknowledgeSkippedRequest;
import dev.weir.api.internal.v1.AcknowledgeSkippedResponse;
import dev.weir.api.internal.v1.SkippedRecordServiceGrpc;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.group.SkippedRecordService;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;

/// Implements the internal gRPC service through which other nodes forward the acknowledgements of
/// skipped records to this node's group coordinator. Thread-safe.
public record SkippedRecordGrpcHandler(SkippedRecordService service, UnaryCallExecutor calls)
        implements SkippedRecordServiceGrpc.AsyncService {

    /// Returns the service for the internal listener.
    public ServerServiceDefinition bindService() {
        return SkippedRecordServiceGrpc.bindService(this);
    }

    @Override
    public void acknowledgeSkipped(
            AcknowledgeSkippedRequest request,
            StreamObserver<AcknowledgeSkippedResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.acknowledge(
                                GroupOffsetMessages.acknowledgements(request.getSkippedList()),
                                caller),
                _ -> AcknowledgeSkippedResponse.getDefaultInstance());
    }
}
