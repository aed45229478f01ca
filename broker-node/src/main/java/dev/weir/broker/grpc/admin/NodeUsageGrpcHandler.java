// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.NodeUsageServiceGrpc;
import dev.weir.api.internal.v1.ReadUsageRequest;
import dev.weir.api.internal.v1.ReadUsageResponse;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.reassignment.NodeUsageSource;
import dev.weir.broker.reassignment.core.NodeUsage;

import io.grpc.stub.StreamObserver;

import java.util.stream.Collectors;

/// The internal gRPC service through which other nodes read this node's disk space and replica
/// sizes. Thread-safe.
public final class NodeUsageGrpcHandler extends NodeUsageServiceGrpc.NodeUsageServiceImplBase {
    private final NodeUsageSource source;
    private final UnaryCallExecutor calls;

    public NodeUsageGrpcHandler(NodeUsageSource source, UnaryCallExecutor calls) {
        this.source = source;
        this.calls = calls;
    }

    @Override
    public void readUsage(ReadUsageRequest request, StreamObserver<ReadUsageResponse> observer) {
        calls.execute(
                observer,
                _ ->
                        source.read(
                                        request.getTopicIdsList().stream()
                                                .map(TopicRefs::id)
                                                .collect(Collectors.toSet()))
                                .thenApply(NodeUsageGrpcHandler::response));
    }

    private static ReadUsageResponse response(NodeUsage usage) {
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
                                        .setDiskFull(replica.isDiskFull()));
        return response.build();
    }
}
