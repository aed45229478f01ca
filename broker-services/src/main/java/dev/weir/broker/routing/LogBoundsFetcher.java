// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.core.LogBounds;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Fetches the current log start offset and high watermark of partitions from their leaders.
///
/// @param partitions the replicas on this node
public record LogBoundsFetcher(ForwardingResources forwarding, PartitionRegistry partitions) {

    private static final long TIMEOUT_MS = 2_000;

    /// Queries the leaders of the partitions in parallel.
    ///
    /// @return the bounds by partition, omitting partitions whose query failed or took more than
    ///   two seconds
    public CompletableFuture<Map<TopicIdPartition, LogBounds>> fetch(
            Collection<TopicIdPartition> requested, Principal principal) {
        long deadlineMs = StreamTimer.nowMs() + TIMEOUT_MS;
        var results = new ConcurrentHashMap<TopicIdPartition, LogBounds>();
        return CompletableFuture.allOf(
                        requested.stream()
                                .map(
                                        partition ->
                                                fetch(partition, principal, deadlineMs)
                                                        .thenAccept(
                                                                found ->
                                                                        found.ifPresent(
                                                                                bounds ->
                                                                                        results.put(
                                                                                                partition,
                                                                                                bounds))))
                                .toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> results);
    }

    private CompletableFuture<Optional<LogBounds>> fetch(
            TopicIdPartition partition, Principal principal, long deadlineMs) {
        var result = new CompletableFuture<Optional<LogBounds>>();
        var errors =
                new PartitionErrors(
                        partition.topicId().toString(), partition.partition(), OptionalInt.empty());
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setPosition(StartPosition.newBuilder().setLatest(true))
                        .build();
        var query =
                new ListOffsetsLeaderQuery(
                        request,
                        errors,
                        found ->
                                result.complete(
                                        Optional.of(
                                                new LogBounds(
                                                        found.getLogStartOffset(),
                                                        found.getHighWatermark()))),
                        _ -> result.complete(Optional.empty()));
        new RetryingLeaderCall<>(
                        forwarding,
                        partitions,
                        new RetryingLeaderCall.Target(principal, partition, errors, deadlineMs),
                        query)
                .start();
        return result;
    }
}
