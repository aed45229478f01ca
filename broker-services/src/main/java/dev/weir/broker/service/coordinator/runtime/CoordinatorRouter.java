// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Routes requests to the coordinator of a key, such as a group id or transactional id. The
/// coordinator is the leader of the key's partition of a [CoordinatorTopic]. Creates the topic when
/// the first key needs it.
///
/// Thread-safe; never blocks.
///
/// @param metadata provides the metadata image and access to the controller
public record CoordinatorRouter(
        CoordinatorTopic topic, MetadataSource metadata, LeaderRouter leaders) {

    private static final Duration CREATION_TIMEOUT = Duration.ofSeconds(5);

    /// An attempt can end without a response during a controller failover. The next attempt then
    /// finds the topic or creates it.
    private static final int MAX_CREATE_ATTEMPTS = 3;

    /// Returns the key's partition, creating the topic if necessary.
    ///
    /// @return fails with an [ApiException] if the topic does not exist and cannot be created now
    public CompletableFuture<RouteTarget> target(String key) {
        return imageWithTopic(false)
                .thenApply(image -> target(key, topic.find(image).orElseThrow()));
    }

    /// Returns the partition of a key that must already exist. Never creates the topic.
    ///
    /// @param unknown provides the error with which the result fails if the topic does not exist
    public CompletableFuture<RouteTarget> targetOfExisting(String key, Supplier<ApiError> unknown) {
        return targetsOfExisting(_ -> unknown.get()).apply(key);
    }

    /// Like [#targetOfExisting(String, Supplier)], for all keys of one request. If this node does
    /// not know the topic, it asks the controller only once. The function is thread-safe.
    public Function<String, CompletableFuture<RouteTarget>> targetsOfExisting(
            Function<String, ApiError> unknown) {
        // Nothing is asked before the first key, which the caller has authorized.
        var start = new CompletableFuture<Void>();
        var existing = start.thenCompose(_ -> imageWithTopic(true)).thenApply(topic::find);
        return key -> {
            start.complete(null);
            return existing.thenApply(
                    found ->
                            target(
                                    key,
                                    found.orElseThrow(() -> new ApiException(unknown.apply(key)))));
        };
    }

    /// Like [#targetOfExisting(String, Supplier)], for a partition index.
    public CompletableFuture<RouteTarget> targetOfExisting(
            int partition, Supplier<ApiError> unknown) {
        return imageWithTopic(true)
                .thenApply(
                        image ->
                                topic.find(image)
                                        .orElseThrow(() -> new ApiException(unknown.get())))
                .thenApply(
                        found ->
                                RouteTarget.of(
                                        ResolvedTopic.of(found), partition, OptionalInt.empty()));
    }

    /// Returns the node id of the key's coordinator, creating the topic if necessary.
    ///
    /// @return empty while the key's partition has no leader; fails like [#target]
    public CompletableFuture<OptionalInt> findCoordinator(String key) {
        return target(key).thenApply(_ -> state(key).orElseThrow().leader());
    }

    /// Returns the ids of the nodes that lead a partition of the topic.
    ///
    /// @throws ApiException `NOT_COORDINATOR` if any of its partitions has no leader
    public Set<Integer> coordinatorNodes() {
        var nodes = new TreeSet<Integer>();
        for (var partition : topic.partitions(metadata.image())) {
            if (partition.leader().isEmpty()) {
                throw new ApiException(
                        ApiError.of(
                                ErrorReason.NOT_COORDINATOR,
                                "a partition of "
                                        + topic.name()
                                        + " currently has no leader; retry"));
            }
            nodes.add(partition.leader().getAsInt());
        }
        return nodes;
    }

    /// Executes a request at the coordinator, on this node or another; see [LeaderRouter#call].
    public <A> CompletableFuture<A> call(
            RequestContext caller,
            CompletableFuture<RouteTarget> target,
            Retry retry,
            LeaderRequest<A> request) {
        var bounded = caller.withTimeout(leaders.clock().monotonicMs(), ApiLimits.ACK_TIMEOUT_MS);
        return target.thenCompose(found -> leaders.call(bounded, found, retry, request));
    }

    /// Adds the latest leader epoch of the key's partition to a `NOT_COORDINATOR` error, so that
    /// the requester ignores older metadata.
    public ApiError withLeaderEpoch(ApiError error, String key) {
        return state(key).map(state -> error.with("epoch", state.leaderEpoch())).orElse(error);
    }

    /// Like [#withLeaderEpoch(ApiError, String)], for a partition index.
    public ApiError withLeaderEpoch(ApiError error, int partition) {
        var partitions = topic.partitions(metadata.image());
        return partition < partitions.size()
                ? error.with("epoch", partitions.get(partition).leaderEpoch())
                : error;
    }

    /// Returns the state of the key's partition, or empty if the topic does not exist.
    public Optional<PartitionState> state(String key) {
        return topic.find(metadata.image())
                .map(
                        found ->
                                found.partitions()
                                        .get(CoordinatorTopic.partitionOf(key, found).partition()));
    }

    private static RouteTarget target(String key, TopicImage topic) {
        int partition = CoordinatorTopic.partitionOf(key, topic).partition();
        return RouteTarget.of(ResolvedTopic.of(topic), partition, OptionalInt.empty());
    }

    private CompletableFuture<ClusterImage> imageWithTopic(boolean validateOnly) {
        var image = metadata.image();
        return topic.find(image).isPresent()
                ? CompletableFuture.completedFuture(image)
                : create(image, validateOnly, MAX_CREATE_ATTEMPTS);
    }

    /// @param validateOnly whether only to check with the controller if the topic exists, since
    ///   this node's image may be stale
    private CompletableFuture<ClusterImage> create(
            ClusterImage image, boolean validateOnly, int attempts) {
        return metadata.gateway()
                .submit(topic.createCommand(image, validateOnly), CREATION_TIMEOUT)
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

    private ApiError topicCreationError(CommandOutcome outcome) {
        return ApiError.of(
                ErrorReason.NOT_COORDINATOR,
                "cannot create the topic "
                        + topic.name()
                        + ": "
                        + ControllerErrors.ofIdempotent(outcome).message()
                        + "; retry");
    }
}
