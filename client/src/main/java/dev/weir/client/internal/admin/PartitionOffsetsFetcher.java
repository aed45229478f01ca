// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import com.google.common.util.concurrent.ListenableFuture;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicDescription;
import dev.weir.client.ClientException;
import dev.weir.client.IsolationLevel;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.ExecutionException;

/// Adds missing log start offsets and high watermarks to a topic description. A node's description
/// has offsets only for the partitions that it leads.
///
/// Like all admin calls, the requests go to the node that the client is already using, which
/// forwards them to the leaders. The client may be unable to reach the advertised addresses.
///
/// Thread-safe. Methods block.
final class PartitionOffsetsFetcher {

    /// The total time to wait for all leaders.
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// The maximum number of partitions to query, since each needs its own call.
    private static final int MAX_REQUESTS = 200;

    private final RetryingRpcClient rpc;

    PartitionOffsetsFetcher(NodeConnections nodes) {
        this.rpc = new RetryingRpcClient(nodes, TIMEOUT);
    }

    /// Returns the description with offsets added for each partition whose leader responds in time.
    TopicDescription withOffsets(TopicDescription topic) {
        var merged = topic.toBuilder();
        try {
            return rpc.query(channel -> addMissingOffsets(channel, merged));
        } catch (ClientException.Unreachable | ClientException.Rejected ignored) {
            // The description is useful without the remaining offsets, which stay unset.
            return merged.build();
        }
    }

    /// Adds the offsets of all responses, and then throws any error that another node may not have.
    private static TopicDescription addMissingOffsets(
            Channel channel, TopicDescription.Builder topic) {
        var responses = new LinkedHashMap<Integer, ListenableFuture<ListOffsetsResponse>>();
        for (int index = 0; index < topic.getPartitionsCount(); index++) {
            var partition = topic.getPartitions(index);
            boolean isMissing = partition.hasLeader() && !partition.hasHighWatermark();
            if (isMissing && responses.size() < MAX_REQUESTS) {
                responses.put(index, listOffsets(channel, topic.getName(), partition));
            }
        }
        StatusRuntimeException nodeFailure = null;
        for (var response : responses.entrySet()) {
            try {
                var offsets = response.getValue().get();
                topic.getPartitionsBuilder(response.getKey())
                        .setLogStartOffset(offsets.getLogStartOffset())
                        .setHighWatermark(offsets.getHighWatermark());
            } catch (ExecutionException e) {
                if (e.getCause() instanceof StatusRuntimeException failure
                        && GrpcErrorMapper.isNodeFailure(GrpcErrorMapper.toException(failure))) {
                    nodeFailure = failure;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        if (nodeFailure != null) {
            throw nodeFailure;
        }
        return topic.build();
    }

    private static ListenableFuture<ListOffsetsResponse> listOffsets(
            Channel channel, String topic, PartitionDescription partition) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic))
                        .setPartition(partition.getPartition())
                        .setPosition(StartPosition.newBuilder().setLatest(true))
                        .setIsolationLevel(
                                ProtoConverter.isolationLevel(IsolationLevel.READ_UNCOMMITTED))
                        .build();
        return FetchServiceGrpc.newFutureStub(channel).listOffsets(request);
    }
}
