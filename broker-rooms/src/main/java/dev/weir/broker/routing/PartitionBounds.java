// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.api.v1.ListOffsetsRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.LogBounds;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.StreamTimers;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Where partitions begin and end now, by their leaders' word.
///
/// @param forwarding ways to other nodes
/// @param partitions the node's replicas
public record PartitionBounds(Forwarding forwarding, PartitionRegistry partitions) {

    /// How long leaders may take.
    private static final long WAIT_MS = 2_000;

    /// Asks each partition's leader.
    ///
    /// @return without those of which nobody told in time
    public CompletableFuture<Map<TopicIdPartition, LogBounds>> of(
            Collection<TopicIdPartition> asked, Principal principal) {
        long deadlineMs = StreamTimers.nowMs() + WAIT_MS;
        var known = new ConcurrentHashMap<TopicIdPartition, LogBounds>();
        return CompletableFuture.allOf(
                        asked.stream()
                                .map(
                                        partition ->
                                                of(partition, principal, deadlineMs)
                                                        .thenAccept(
                                                                found ->
                                                                        found.ifPresent(
                                                                                bounds ->
                                                                                        known.put(
                                                                                                partition,
                                                                                                bounds))))
                                .toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> known);
    }

    private CompletableFuture<Optional<LogBounds>> of(
            TopicIdPartition partition, Principal principal, long deadlineMs) {
        var answer = new CompletableFuture<Optional<LogBounds>>();
        var errors =
                new PartitionErrors(
                        partition.topicId().toString(), partition.partition(), OptionalInt.empty());
        var request =
                ListOffsetsRequest.newBuilder()
                        .setTopic(TopicRefs.ref(partition.topicId()))
                        .setPartition(partition.partition())
                        .setPosition(StartPosition.newBuilder().setLatest(true))
                        .build();
        var question =
                new OffsetsQuestion(
                        request,
                        errors,
                        found ->
                                answer.complete(
                                        Optional.of(
                                                new LogBounds(
                                                        found.getLogStartOffset(),
                                                        found.getHighWatermark()))),
                        _ -> answer.complete(Optional.empty()));
        new LeaderCall<>(
                        forwarding,
                        partitions,
                        new LeaderCall.Subject(principal, partition, errors, deadlineMs),
                        question)
                .start();
        return answer;
    }
}
