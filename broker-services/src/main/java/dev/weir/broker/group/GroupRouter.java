// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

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

/// Where groups are coordinated: by the leader of their partition in the groups' topic, which is
/// created when the first group needs it.
///
/// @param coordinator this node's own
/// @param metadata image and controller
/// @param forwarding ways to other nodes
/// @param access who may do what to a group
public record GroupRouter(
        GroupCoordinator coordinator,
        MetadataSource metadata,
        ForwardingResources forwarding,
        AccessControl access) {

    private static final Duration CREATION_TIMEOUT = Duration.ofSeconds(5);

    /// While the controller changes an attempt may end without an answer. The next one then finds
    /// the topic, or makes it.
    private static final int MAX_CREATE_ATTEMPTS = 3;

    /// The group's partition.
    ///
    /// @return fails with an [ApiException] where there is none and it cannot be created now
    public CompletableFuture<TopicIdPartition> partition(String group) {
        return partition(group, false);
    }

    /// The partition of a group that must have been there before.
    ///
    /// @return fails with an [ApiException]: `UNKNOWN_GROUP` where no group ever was
    public CompletableFuture<TopicIdPartition> partitionOfExisting(String group) {
        return partition(group, true);
    }

    private CompletableFuture<TopicIdPartition> partition(String group, boolean mustExist) {
        var image = metadata.image();
        return OffsetsTopic.find(image).isPresent()
                ? CompletableFuture.completedFuture(partition(group, image))
                : create(image, mustExist, MAX_CREATE_ATTEMPTS)
                        .thenApply(created -> partition(group, created));
    }

    /// The nodes that coordinate groups.
    ///
    /// @throws ApiException `NOT_COORDINATOR` while nobody coordinates some
    public Set<Integer> coordinatorNodes() {
        var nodes = new TreeSet<Integer>();
        for (var partition : OffsetsTopic.partitions(metadata.image())) {
            nodes.add(
                    partition
                            .leader()
                            .orElseThrow(
                                    () ->
                                            new ApiException(
                                                    ApiError.of(
                                                            ErrorReason.NOT_COORDINATOR,
                                                            "a partition of "
                                                                    + OffsetsTopic.NAME
                                                                    + " has no leader now;"
                                                                    + " repeat"))));
        }
        return nodes;
    }

    private static TopicIdPartition partition(String group, ClusterImage image) {
        var topic =
                OffsetsTopic.find(image)
                        .orElseThrow(
                                () ->
                                        new ApiException(
                                                GroupApiErrors.of(
                                                        GroupError.UNKNOWN_GROUP, group)));
        return OffsetsTopic.partitionOf(group, topic);
    }

    /// @param validateOnly whether only to ask if it could be created: this node's image may be
    ///   behind
    private CompletableFuture<ClusterImage> create(
            ClusterImage image, boolean validateOnly, int attempts) {
        return metadata.gateway()
                .submit(OffsetsTopic.createCommand(image, validateOnly), CREATION_TIMEOUT)
                .thenCompose(
                        outcome ->
                                switch (outcome) {
                                    case CommandOutcome.Committed(_, long offset) ->
                                            metadata.imageAtLeast(offset);
                                    // Another group was as early.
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
                "the topic of groups cannot be created now: "
                        + ControllerErrors.ofIdempotent(outcome).message()
                        + "; repeat");
    }
}
