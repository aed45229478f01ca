// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.common.util.concurrent.ListenableFuture;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.ListOffsetsResponse;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicDescription;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Completes a node's description of a topic by what the leaders of its partitions say: a node
/// knows the ends of what it leads itself. Blocks; any thread.
final class PartitionOffsetsFetcher {

    /// How long leaders are waited for, all together.
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /// Questions that are asked at most: each is a call of its own.
    private static final int MAX_REQUESTS = 200;

    private final NodeConnections nodes;

    PartitionOffsetsFetcher(NodeConnections nodes) {
        this.nodes = nodes;
    }

    /// The same with the offsets of every partition whose leader answers in time.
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
                        // Left out: the leader did not answer.
                        response.cancel(false);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
        return merged.build();
    }
}
