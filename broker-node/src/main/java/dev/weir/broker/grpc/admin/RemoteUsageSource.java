// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.NodeUsageServiceGrpc;
import dev.weir.api.internal.v1.ReadUsageRequest;
import dev.weir.api.internal.v1.ReadUsageResponse;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.net.PeerChannels;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.reassignment.NodeUsageSource;
import dev.weir.broker.reassignment.core.NodeUsage;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;

import io.grpc.Context;
import io.grpc.Status;

import java.util.HashMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Reads another node's disk space and replica sizes over gRPC. Thread-safe.
public record RemoteUsageSource(PeerChannels peers, RequestContext self, int nodeId)
        implements NodeUsageSource {
    /// Longer than the node waits for its own disks, and shorter than one attempt of a client.
    private static final long TIMEOUT_MS = 3_000;

    @Override
    public CompletableFuture<NodeUsage> read(Set<UUID> topicIds) {
        var channel = peers.channelTo(nodeId);
        if (channel.isEmpty()) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE.asException());
        }
        var stub =
                NodeUsageServiceGrpc.newStub(channel.get())
                        .withInterceptors(ContextHeader.interceptor(self))
                        .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        var request =
                ReadUsageRequest.newBuilder()
                        .addAllTopicIds(topicIds.stream().map(TopicRefs::bytes).toList())
                        .build();
        var response = new CompletableFuture<ReadUsageResponse>();
        // The end of the client's call must not make this node appear unresponsive.
        Context.ROOT.run(() -> stub.readUsage(request, new UnaryResponseObserver<>(response)));
        return response.thenApply(RemoteUsageSource::usage);
    }

    private static NodeUsage usage(ReadUsageResponse response) {
        var replicas = new HashMap<TopicIdPartition, NodeUsage.Replica>();
        for (var replica : response.getReplicasList()) {
            replicas.put(
                    new TopicIdPartition(
                            TopicRefs.id(replica.getTopicId()), replica.getPartition()),
                    new NodeUsage.Replica(
                            replica.getSizeBytes(),
                            replica.getBytesPerSecond(),
                            replica.getDiskFull()));
        }
        return new NodeUsage(
                response.getDirectoriesList().stream()
                        .map(
                                disk ->
                                        new NodeUsage.Disk(
                                                TopicRefs.id(disk.getDirectoryId()),
                                                disk.getPath(),
                                                disk.getTotalBytes(),
                                                disk.getFreeBytes()))
                        .toList(),
                replicas);
    }
}
