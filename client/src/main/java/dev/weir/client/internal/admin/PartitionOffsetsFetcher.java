// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import com.google.common.util.concurrent.ListenableFuture;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicDescription;
import dev.weir.client.IsolationLevel;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.rpc.ProtoConverter;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Adds missing log start offsets and high watermarks to a topic description by querying the
/// partition leaders. A node's description has offsets only for the partitions that it leads.
///
/// Thread-safe. Methods block.
final class PartitionOffsetsFetcher {

    /// The total time to wait for all leaders.
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// The maximum number of partitions to query, since each needs its own call.
    private static final int MAX_REQUESTS = 200;

    private final NodeConnections nodes;

    PartitionOffsetsFetcher(NodeConnections nodes) {
        this.nodes = nodes;
    }

    /// Returns the description with offsets added for each partition whose leader responds in time.
    TopicDescription withOffsets(TopicDescription topic) {
        var responses = new LinkedHashMap<Integer, ListenableFuture<ListOffsetsResponse>>();
        for (int index = 0; index < topic.getPartitionsCount(); index++) {
            var partition = topic.getPartitions(index);
            boolean isMissing = partition.hasLeader() && !partition.hasHighWatermark();
            if (isMissing && responses.size() < MAX_REQUESTS) {
                responses.put(index, listOffsets(topic, partition));
            }
        }
        return responses.isEmpty() ? topic : merge(topic, responses);
    }

    private ListenableFuture<ListOffsetsResponse> listOffsets(
            TopicDescription topic, PartitionDescription partition) {
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic.getName()))
                        .setPartition(partition.getPartition())
                        .setPosition(StartPosition.newBuilder().setLatest(true))
                        .setIsolationLevel(
                                ProtoConverter.isolationLevel(IsolationLevel.READ_UNCOMMITTED))
                        .build();
        var address = nodes.route(partition.getLeaderAddress());
        return FetchServiceGrpc.newFutureStub(nodes.channel(address))
                .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .listOffsets(request);
    }

    private static TopicDescription merge(
            TopicDescription topic, Map<Integer, ListenableFuture<ListOffsetsResponse>> responses) {
        var merged = topic.toBuilder();
        long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        responses.forEach(
                (index, response) -> {
                    try {
                        var offsets =
                                response.get(
                                        Math.max(0, deadlineNs - System.nanoTime()),
                                        TimeUnit.NANOSECONDS);
                        merged.getPartitionsBuilder(index)
                                .setLogStartOffset(offsets.getLogStartOffset())
                                .setHighWatermark(offsets.getHighWatermark());
                    } catch (ExecutionException | TimeoutException e) {
                        // The leader did not respond, so the offsets stay unset.
                        response.cancel(false);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
        return merged.build();
    }
}
