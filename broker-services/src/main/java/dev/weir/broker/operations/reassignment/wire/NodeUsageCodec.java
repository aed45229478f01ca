// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.wire;

import dev.weir.api.internal.v1.NodeUsageServiceGrpc;
import dev.weir.api.internal.v1.ReadUsageRequest;
import dev.weir.api.internal.v1.ReadUsageResponse;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.reassignment.core.NodeUsage;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// Converts a node's disk space and replica sizes to and from the `ReadUsage` RPC.
public final class NodeUsageCodec {
    private NodeUsageCodec() {}

    /// Reads another node's disks and its replicas of the given topics; see [PeerClient#call].
    public static CompletableFuture<NodeUsage> call(
            PeerClient peers, int nodeId, RequestContext caller, Set<UUID> topicIds) {
        var request = ReadUsageRequest.newBuilder();
        topicIds.forEach(id -> request.addTopicIds(TopicRefs.bytes(id)));
        var method = NodeUsageServiceGrpc.getReadUsageMethod();
        return peers.call(nodeId, caller, method, request.build(), NodeUsageCodec::usage);
    }

    public static Set<UUID> topicIds(ReadUsageRequest request) {
        return request.getTopicIdsList().stream().map(TopicRefs::id).collect(Collectors.toSet());
    }

    public static ReadUsageResponse response(NodeUsage usage) {
        var response = ReadUsageResponse.newBuilder();
        for (var disk : usage.disks()) {
            response.addDirectoriesBuilder()
                    .setDirectoryId(TopicRefs.bytes(disk.directoryId()))
                    .setPath(disk.path())
                    .setTotalBytes(disk.totalBytes())
                    .setFreeBytes(disk.freeBytes());
        }
        usage.replicas()
                .forEach(
                        (id, replica) ->
                                response.addReplicasBuilder()
                                        .setTopicId(TopicRefs.bytes(id.topicId()))
                                        .setPartition(id.partition())
                                        .setSizeBytes(replica.sizeBytes())
                                        .setBytesPerSecond(replica.bytesPerSecond())
                                        .setDiskFull(replica.isDiskFull())
                                        .setCorrupt(replica.isCorrupt()));
        return response.build();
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
                            replica.getDiskFull(),
                            replica.getCorrupt()));
        }
        var disks = new ArrayList<NodeUsage.Disk>();
        for (var disk : response.getDirectoriesList()) {
            var id = TopicRefs.id(disk.getDirectoryId());
            disks.add(
                    new NodeUsage.Disk(
                            id, disk.getPath(), disk.getTotalBytes(), disk.getFreeBytes()));
        }
        return new NodeUsage(disks, replicas);
    }
}
