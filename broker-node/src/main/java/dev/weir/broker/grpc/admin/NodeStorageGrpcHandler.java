// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.EstimateDeletionRequest;
import dev.weir.api.internal.v1.EstimateDeletionResponse;
import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.v1.DeleteOrphanedPartitionsRequest;
import dev.weir.api.v1.DeleteOrphanedPartitionsResponse;
import dev.weir.broker.admin.NodeStorageAdmin;
import dev.weir.broker.admin.RetentionImpactEstimate;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;

import io.grpc.stub.StreamObserver;

import java.util.Map;

/// The internal gRPC service through which other nodes estimate how much data a retention change
/// would delete on this node, and list or delete its orphaned partitions. Delegates to
/// [NodeStorageAdmin]. Thread-safe.
public final class NodeStorageGrpcHandler
        extends NodeStorageServiceGrpc.NodeStorageServiceImplBase {

    private final NodeStorageAdmin storage;
    private final AccessControl access;
    private final UnaryCallExecutor calls;

    public NodeStorageGrpcHandler(
            NodeStorageAdmin storage, AccessControl access, UnaryCallExecutor calls) {
        this.storage = storage;
        this.access = access;
        this.calls = calls;
    }

    @Override
    public void estimateDeletion(
            EstimateDeletionRequest request, StreamObserver<EstimateDeletionResponse> observer) {
        calls.execute(
                observer,
                _ ->
                        storage.estimate(
                                        request.getPartitionsList().stream()
                                                .map(StorageAdminMessages::query)
                                                .toList())
                                .thenApply(NodeStorageGrpcHandler::response));
    }

    private static EstimateDeletionResponse response(
            Map<Integer, RetentionImpactEstimate> estimates) {
        var response = EstimateDeletionResponse.newBuilder();
        estimates.forEach(
                (index, estimate) ->
                        response.putEstimates(index, StorageAdminMessages.estimate(estimate)));
        return response.build();
    }

    @Override
    public void deleteOrphanedPartitions(
            DeleteOrphanedPartitionsRequest request,
            StreamObserver<DeleteOrphanedPartitionsResponse> observer) {
        calls.execute(
                observer,
                caller -> {
                    boolean deletes = request.getAllowDeletion();
                    access.requireCluster(caller, deletes ? Operation.ALTER : Operation.DESCRIBE);
                    return storage.orphans(StorageAdminMessages.topicIds(request), deletes, caller)
                            .thenApply(StorageAdminMessages::orphans);
                });
    }
}
