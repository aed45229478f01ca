// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.EstimateDeletionRequest;
import dev.weir.api.internal.v1.EstimateDeletionResponse;
import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.v1.DeleteOrphanedPartitionsRequest;
import dev.weir.api.v1.DeleteOrphanedPartitionsResponse;
import dev.weir.broker.admin.NodeStorageAdmin;
import dev.weir.broker.admin.RetentionImpactEstimate;
import dev.weir.broker.admin.RetentionImpactQuery;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.security.RequestContext;
import dev.weir.replica.storage.OrphanedPartition;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/// A gRPC client for another node's [NodeStorageAdmin]: estimates how much data a retention change
/// would delete there, and lists or deletes its orphaned partitions. Thread-safe.
///
/// @param timeoutMs the timeout of each call
public record RemoteNodeStorageAdmin(
        PeerChannels peers, RequestContext self, int nodeId, long timeoutMs)
        implements NodeStorageAdmin {

    @Override
    public CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimate(
            List<RetentionImpactQuery> queries) {
        var request =
                EstimateDeletionRequest.newBuilder()
                        .addAllPartitions(
                                queries.stream().map(StorageAdminMessages::query).toList())
                        .build();
        return this.<EstimateDeletionResponse>call(
                        self, (stub, observer) -> stub.estimateDeletion(request, observer))
                .thenApply(
                        response ->
                                response.getEstimatesMap().entrySet().stream()
                                        .collect(
                                                Collectors.toMap(
                                                        Map.Entry::getKey,
                                                        entry ->
                                                                StorageAdminMessages.estimate(
                                                                        entry.getValue()))));
    }

    @Override
    public CompletableFuture<List<OrphanedPartition>> orphans(
            Set<UUID> topicIds, boolean deletes, RequestContext caller) {
        var request =
                DeleteOrphanedPartitionsRequest.newBuilder()
                        .setNodeId(nodeId)
                        .addAllTopicIds(topicIds.stream().map(UUID::toString).toList())
                        .setAllowDeletion(deletes)
                        .build();
        return this.<DeleteOrphanedPartitionsResponse>call(
                        caller,
                        (stub, observer) -> stub.deleteOrphanedPartitions(request, observer))
                .thenApply(StorageAdminMessages::orphans);
    }

    private <T> CompletableFuture<T> call(
            RequestContext caller,
            BiConsumer<NodeStorageServiceGrpc.NodeStorageServiceStub, StreamObserver<T>> method) {
        var channel = peers.channelTo(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE.asException());
        }
        var stub =
                NodeStorageServiceGrpc.newStub(channel.get())
                        .withInterceptors(ContextHeader.interceptor(caller))
                        .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS);
        var response = new CompletableFuture<T>();
        // The thread may be serving an unrelated call, whose end must not cancel this one.
        Context.ROOT.run(() -> method.accept(stub, new UnaryResponseObserver<>(response)));
        return response;
    }
}
