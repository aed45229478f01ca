// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import static dev.weir.broker.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.coordinator.CoordinatorTopic;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ControllerErrors;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.core.GroupError;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.security.AccessControl;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.image.ClusterImage;

import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Maps a group to its `__consumer_offsets` partition, whose leader is the group's coordinator.
/// Creates the topic when the first group needs it.
///
/// @param coordinator this node's coordinator
/// @param metadata provides the metadata image and access to the controller
/// @param forwarding the connections to other nodes
/// @param access authorizes operations on groups
public record GroupRouter(
        GroupCoordinator coordinator,
        MetadataSource metadata,
        ForwardingResources forwarding,
        AccessControl access) {

    private static final Duration CREATION_TIMEOUT = Duration.ofSeconds(5);

    /// An attempt can end without a response during a controller failover. The next attempt then
    /// finds the topic or creates it.
    private static final int MAX_CREATE_ATTEMPTS = 3;

    /// Returns the group's partition, creating the offsets topic if necessary.
    ///
    /// @return fails with an [ApiException] if the topic does not exist and cannot be created now
    public CompletableFuture<TopicIdPartition> partition(String group) {
        return partition(group, false);
    }

    /// Returns the partition of a group that must already exist. Never creates the offsets topic.
    ///
    /// @return fails with an [ApiException]: `UNKNOWN_GROUP` if the topic does not exist
    public CompletableFuture<TopicIdPartition> partitionOfExisting(String group) {
        return partition(group, true);
    }

    private CompletableFuture<TopicIdPartition> partition(String group, boolean mustExist) {
        var image = metadata.image();
        return OFFSETS_TOPIC.find(image).isPresent()
                ? CompletableFuture.completedFuture(partition(group, image))
                : create(image, mustExist, MAX_CREATE_ATTEMPTS)
                        .thenApply(created -> partition(group, created));
    }

    /// Returns the ids of the nodes that lead a partition of the offsets topic.
    ///
    /// @throws ApiException `NOT_COORDINATOR` if any of its partitions has no leader
    public Set<Integer> coordinatorNodes() {
        var nodes = new TreeSet<Integer>();
        for (var partition : OFFSETS_TOPIC.partitions(metadata.image())) {
            nodes.add(
                    partition
                            .leader()
                            .orElseThrow(
                                    () ->
                                            new ApiException(
                                                    ApiError.of(
                                                            ErrorReason.NOT_COORDINATOR,
                                                            "a partition of "
                                                                    + OFFSETS_TOPIC.name()
                                                                    + " currently has no leader;"
                                                                    + " retry"))));
        }
        return nodes;
    }

    private static TopicIdPartition partition(String group, ClusterImage image) {
        var topic =
                OFFSETS_TOPIC
                        .find(image)
                        .orElseThrow(
                                () ->
                                        new ApiException(
                                                GroupApiErrors.of(
                                                        GroupError.UNKNOWN_GROUP, group)));
        return CoordinatorTopic.partitionOf(group, topic);
    }

    /// @param validateOnly whether only to check with the controller if the topic exists, since
    ///   this node's image may be stale
    private CompletableFuture<ClusterImage> create(
            ClusterImage image, boolean validateOnly, int attempts) {
        return metadata.gateway()
                .submit(OFFSETS_TOPIC.createCommand(image, validateOnly), CREATION_TIMEOUT)
                .thenCompose(
                        outcome ->
                                switch (outcome) {
                                    case CommandOutcome.Committed(_, long offset) ->
                                            metadata.imageAtLeast(offset);
                                    // Another request created the topic first.
                                    case CommandOutcome.Rejected(var rejection, long offset)
                                            when rejection.code()
                                                    == CommandRejection.Code.TOPIC_EXISTS ->
                                            metadata.imageAtLeast(offset);
                                    case CommandOutcome.Rejected _ ->
                                            throw new ApiException(topicCreationError(outcome));
                                    default -> {
                                        if (attempts == 1) {
                                            throw new ApiException(topicCreationError(outcome));
                                        }
                                        yield create(image, validateOnly, attempts - 1);
                                    }
                                })
                .toCompletableFuture();
    }

    private static ApiError topicCreationError(CommandOutcome outcome) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "cannot create the topic "
                        + OFFSETS_TOPIC.name()
                        + ": "
                        + ControllerErrors.ofIdempotent(outcome).message()
                        + "; retry");
    }
}
