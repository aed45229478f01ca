// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRouter;
import dev.weir.broker.service.group.core.GroupCoordinatorShard.Input;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Takes requests to a group's coordinator, which is the leader of the group's `__consumer_offsets`
/// partition. Creates the topic when the first group needs it.
///
/// A forwarded request is retried after any failure. The exception is a request to delete a group:
/// if the first attempt may have been applied, the request fails with `CHANGE_OUTCOME_UNKNOWN`.
///
/// Thread-safe; never blocks.
///
/// @param nodeId the id of this node
/// @param coordinator this node's coordinator
/// @param metadata provides the metadata image and access to the controller
public record GroupRouter(
        int nodeId,
        GroupCoordinator coordinator,
        MetadataSource metadata,
        LeaderRouter leaders,
        AccessControl access) {

    /// Returns the group's partition, creating the offsets topic if necessary.
    ///
    /// @return fails with an [ApiException] if the topic does not exist and cannot be created now
    public CompletableFuture<RouteTarget> target(String group) {
        return routes().target(group);
    }

    /// Returns the partition of a group that must already exist. Never creates the offsets topic.
    ///
    /// @return fails with an [ApiException]: `UNKNOWN_GROUP` if the topic does not exist
    public CompletableFuture<RouteTarget> targetOfExisting(String group) {
        return routes().targetOfExisting(
                        group, () -> GroupApiErrors.of(GroupError.UNKNOWN_GROUP, group));
    }

    /// Returns the id of the group's coordinator, or empty during a failover. Creates the offsets
    /// topic and fails like [#target].
    public CompletableFuture<OptionalInt> findCoordinator(String group) {
        return routes().findCoordinator(group);
    }

    /// Returns the ids of the nodes that lead a partition of the offsets topic.
    ///
    /// @throws ApiException `NOT_COORDINATOR` if any of its partitions has no leader
    public Set<Integer> coordinatorNodes() {
        return routes().coordinatorNodes();
    }

    /// Validates the group id, and checks that the caller may perform `operation` on the group. As
    /// in Kafka, the empty id is valid, for the offsets of consumers that are not members.
    ///
    /// @return a completed future; fails with an [ApiException] if either check does
    CompletableFuture<Void> authorize(RequestContext caller, Operation operation, String group) {
        return CompletableFuture.runAsync(
                () -> {
                    if (!group.isEmpty()) {
                        GroupApiErrors.requireName(group);
                    }
                    access.requireGroup(caller, operation, group);
                },
                Runnable::run);
    }

    /// Like [#authorize], for the requests in which Kafka rejects the empty group id.
    CompletableFuture<Void> authorizeNamed(
            RequestContext caller, Operation operation, String group) {
        return authorize(caller, operation, group).thenRun(() -> GroupApiErrors.requireName(group));
    }

    /// Returns a group's filter, if it has one. The text is empty unless the caller has
    /// `DESCRIBE_CONFIGS` on the group.
    public Optional<String> visibleFilter(String group, RequestContext caller) {
        var filter = GroupFilters.of(metadata.image(), group);
        if (filter.isEmpty()) {
            return Optional.empty();
        }
        boolean isVisible =
                access.allows(caller, Operation.DESCRIBE_CONFIGS, new Resource.Group(group));
        return Optional.of(isVisible ? filter : "");
    }

    /// Returns the caller's permission to describe topics, by name.
    Predicate<String> mayDescribe(RequestContext caller) {
        return new TopicPermission(access, caller);
    }

    /// Executes a request at the coordinator, on this node or another; see [LeaderRouter#call].
    public <A> CompletableFuture<A> call(
            RequestContext caller,
            CompletableFuture<RouteTarget> target,
            Retry retry,
            LeaderRequest<A> request) {
        return routes().call(caller, target, retry, request);
    }

    /// Submits a request to this node's coordinator, and waits for it if it is loading.
    ///
    /// @param caller pays for the memory and the disk space that the request needs
    /// @param event creates the event from the call id
    /// @return completes on the coordinator thread; fails with an [ApiException]: the coordinator's
    ///   rejection, or `NOT_COORDINATOR`
    CompletableFuture<GroupEffect> submit(
            String group, RequestContext caller, LongFunction<GroupEvent> event) {
        return submit(group, caller, coordinator.nextCallId(), Retry.ALWAYS, event);
    }

    /// Submits a request with a given call id.
    ///
    /// @param retry with `IF_NOT_APPLIED`, the request fails with `CHANGE_OUTCOME_UNKNOWN` if the
    ///   coordinator changes after it has accepted the request
    CompletableFuture<GroupEffect> submit(
            String group,
            RequestContext caller,
            long callId,
            Retry retry,
            LongFunction<GroupEvent> event) {
        var owner = caller.owner();
        var input = new Input(group, event.apply(callId), owner);
        var result = new CompletableFuture<GroupEffect>();
        coordinator.submitWhenLoaded(
                owner,
                callId,
                input,
                new CoordinatorListener<>() {
                    @Override
                    public void onEffect(GroupEffect effect) {
                        if (effect instanceof GroupEffect.StatusResponse(_, var error)
                                && error.isPresent()) {
                            fail(coordinator.toApiError(error.get(), group, owner));
                        } else {
                            result.complete(effect);
                        }
                    }

                    @Override
                    public void onNotCoordinator() {
                        fail(
                                retry == Retry.ALWAYS
                                        ? notCoordinator(group)
                                        : GroupApiErrors.outcomeUnknown(group));
                    }

                    @Override
                    public void onNotAccepted() {
                        fail(notCoordinator(group));
                    }

                    private void fail(ApiError error) {
                        result.completeExceptionally(new ApiException(error));
                    }
                });
        return result;
    }

    /// Submits an event to a share group that this node coordinates. The caller must authorize it.
    ///
    /// @return completes on the coordinator thread; fails with an [ApiException]: the coordinator's
    ///   rejection, or `NOT_COORDINATOR`
    public CompletableFuture<ShareResult> submitShare(
            String group, ShareEvent event, RequestContext caller) {
        return submit(group, caller, callId -> new GroupEvent.Share(callId, event))
                .thenApply(effect -> ((GroupEffect.ShareReply) effect).result());
    }

    /// Returns the snapshot of a group that this node coordinates. The caller must authorize the
    /// request and filter the result.
    ///
    /// @return completes on the coordinator thread; fails with `UNKNOWN_GROUP` or `NOT_COORDINATOR`
    public CompletableFuture<GroupSnapshot> snapshot(String group, RequestContext caller) {
        return submit(group, caller, GroupEvent.DescribeGroup::new)
                .thenApply(effect -> ((GroupEffect.DescribeResponse) effect).group());
    }

    /// Returns the `NOT_COORDINATOR` error of this node. It carries the latest leader epoch of the
    /// group's partition, so that the requester ignores older metadata.
    ApiError notCoordinator(String group) {
        return routes().withLeaderEpoch(GroupApiErrors.notCoordinator(group), group);
    }

    /// Fails with `UPGRADE_INCOMPLETE` if a request has preconditions that a node would ignore.
    public CompletableFuture<Void> requirePreconditions(
            int coordinatorId, boolean hasPreconditions) {
        return CompletableFuture.runAsync(
                () -> {
                    if (hasPreconditions) {
                        requirePreconditions(metadata.image(), coordinatorId);
                    }
                },
                Runnable::run);
    }

    static void requirePreconditions(ClusterImage image, int coordinatorId) {
        var registration = image.brokers().broker(coordinatorId).map(BrokerState::registration);
        if (registration.isPresent()
                && registration.get().weirVersionMax() < FeatureLevels.LEVEL_14) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.UPGRADE_INCOMPLETE,
                            "the group's coordinator, node %d, runs an older version that cannot check whether the group has moved; upgrade it, or reset the offsets with the weir command"
                                    .formatted(coordinatorId)));
        }
    }

    /// Describes a reset of `partitions`. Omits those whose topic has been deleted since.
    public List<OffsetChange> changes(
            Set<TopicIdPartition> partitions,
            Function<TopicIdPartition, OptionalLong> previous,
            ToLongFunction<TopicIdPartition> next) {
        var topics = metadata.image().topics();
        var changes = new ArrayList<OffsetChange>();
        for (var id : partitions) {
            topics.topic(id.topicId())
                    .ifPresent(
                            topic ->
                                    changes.add(
                                            new OffsetChange(
                                                    topic.name(),
                                                    id.partition(),
                                                    previous.apply(id),
                                                    next.applyAsLong(id))));
        }
        return changes;
    }

    /// Returns the router of the offsets topic.
    public CoordinatorRouter routes() {
        return new CoordinatorRouter(OFFSETS_TOPIC, metadata, leaders);
    }

    /// Equal for callers that the authorizer cannot tell apart, so that a member that reconnects
    /// does not cause a new target assignment.
    private record TopicPermission(AccessControl access, RequestContext caller)
            implements Predicate<String> {
        @Override
        public boolean test(String topic) {
            return access.mayDescribeTopic(caller, topic);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof TopicPermission(_, var that)
                    && caller.principal().equals(that.principal())
                    && caller.protocol().equals(that.protocol())
                    && Objects.equals(caller.address().getAddress(), that.address().getAddress());
        }

        @Override
        public int hashCode() {
            return caller.principal().hashCode();
        }
    }
}
