// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.routing.OffsetLookupService;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Lists, describes and deletes consumer groups and alters their committed offsets, routing each
/// request to the group's coordinator. Stateless.
///
/// A rejected call either throws an [ApiException] or returns a stage that fails with one.
public final class GroupAdminService {

    private final GroupRouter groupRouter;
    private final RequestPartitionResolver router;
    private final RemoteCoordinatorClient remote;
    private final CoordinatorClient coordinatorClient;
    private final OffsetLookupService bounds;

    public GroupAdminService(
            GroupRouter groupRouter,
            RequestPartitionResolver router,
            OffsetLookupService bounds,
            RemoteCoordinatorClient remote) {
        this.groupRouter = groupRouter;
        this.router = router;
        this.remote = remote;
        this.coordinatorClient = new CoordinatorClient(groupRouter, router.partitions());
        this.bounds = bounds;
    }

    /// Lists the groups that the caller may describe, sorted by name. A request forwarded by
    /// another node gets all groups that this node coordinates, and only those.
    public CompletionStage<List<GroupSummary>> list(RequestContext caller) {
        if (caller.isForwarded()) {
            return listLocal().thenApply(GroupAdminService::byName);
        }
        int localNodeId = groupRouter.forwarding().nodeId();
        var lists =
                groupRouter.coordinatorNodes().stream()
                        .map(
                                nodeId ->
                                        nodeId == localNodeId
                                                ? listLocal()
                                                : remote.list(nodeId, caller))
                        .toList();
        return CompletableFuture.allOf(lists.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ ->
                                byName(
                                        lists.stream()
                                                .flatMap(list -> list.join().stream())
                                                .filter(group -> isVisibleTo(caller, group))
                                                .toList()));
    }

    private boolean isVisibleTo(RequestContext caller, GroupSummary group) {
        return groupRouter.access().mayDescribeGroup(caller, group.group());
    }

    private static List<GroupSummary> byName(List<GroupSummary> groups) {
        return groups.stream().sorted(Comparator.comparing(GroupSummary::group)).toList();
    }

    private CompletableFuture<List<GroupSummary>> listLocal() {
        return groupRouter
                .coordinator()
                .groups()
                .thenApply(
                        groups ->
                                groups
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupApiErrors
                                                                        .coordinatorUnavailable(
                                                                                groupRouter
                                                                                        .forwarding()
                                                                                        .nodeId())))
                                        .stream()
                                        .map(GroupSummary::of)
                                        .toList());
    }

    /// Describes a group, including the log bounds of its partitions unless the request was
    /// forwarded. Fails with `UNKNOWN_GROUP` if the group does not exist.
    public CompletionStage<GroupDetails> describe(String group, RequestContext caller) {
        validateAndAuthorize(group, caller, Operation.DESCRIBE);
        var description =
                coordinatorClient.callExisting(
                        caller,
                        new CoordinatorClient.Request<>(
                                group,
                                GroupEvent.DescribeGroup::new,
                                effect ->
                                        CompletableFuture.completedStage(
                                                GroupDetails.of(
                                                        CoordinatorClient.snapshotOf(effect),
                                                        groupRouter.forwarding().nodeId(),
                                                        groupRouter.metadata().image())),
                                remote.describe(group)),
                        ApiLimits.ACK_TIMEOUT_MS);
        // The node that received the client's request adds the log bounds from the partition
        // leaders.
        return caller.isForwarded()
                ? description
                : description.thenCompose(found -> withBounds(found, caller));
    }

    private CompletionStage<GroupDetails> withBounds(GroupDetails group, RequestContext caller) {
        var image = groupRouter.metadata().image();
        var partitions =
                group.partitions().stream().flatMap(each -> each.id(image).stream()).toList();
        return bounds.bounds(partitions, caller)
                .thenApply(knownBounds -> group.withBounds(image, knownBounds));
    }

    /// Deletes a group, which must have no members.
    public CompletionStage<Void> delete(String group, RequestContext caller) {
        validateAndAuthorize(group, caller, Operation.DELETE);
        return coordinatorClient.callExisting(
                caller,
                new CoordinatorClient.Request<>(
                        group,
                        GroupEvent.DeleteGroup::new,
                        _ -> CompletableFuture.completedStage(null),
                        remote.delete(group)),
                ApiLimits.ACK_TIMEOUT_MS);
    }

    /// An offset to commit for one partition.
    public record OffsetToSet(RequestedPartition partition, CommittedOffset offset) {}

    /// Sets committed offsets for partitions that no member owns. The group need not exist yet.
    ///
    /// @param removed the partitions whose committed offsets are deleted
    public CompletionStage<Void> setOffsets(
            String group,
            Collection<OffsetToSet> requested,
            Collection<RequestedPartition> removed,
            RequestContext caller) {
        validateAndAuthorize(group, caller, Operation.ALTER);
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var each : requested) {
            var partition = partition(each.partition, caller);
            GroupApiErrors.requireOffset(each.offset);
            offsets.put(partition, each.offset);
        }
        var removedPartitions = new TreeSet<TopicIdPartition>();
        removed.forEach(each -> removedPartitions.add(partition(each, caller)));
        return coordinatorClient.call(
                caller,
                new CoordinatorClient.Request<>(
                        group,
                        callId -> new GroupEvent.AlterOffsets(callId, offsets, removedPartitions),
                        _ -> CompletableFuture.completedStage(null),
                        remote.setOffsets(group, offsets, removedPartitions)));
    }

    private TopicIdPartition partition(RequestedPartition key, RequestContext caller) {
        var topic = router.topic(key.topic(), caller, Operation.READ);
        return topic.partition(key.number());
    }

    private void validateAndAuthorize(String group, RequestContext caller, Operation operation) {
        GroupApiErrors.requireName(group);
        groupRouter.access().requireGroup(caller, operation, group);
    }
}
