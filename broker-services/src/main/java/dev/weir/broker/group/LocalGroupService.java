// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/// Lists, describes and deletes the consumer groups that this node coordinates, and reads or
/// deletes their offsets. Unlike [GroupAdminService], it never forwards a request, so clients must
/// find the coordinator first.
///
/// A rejected call either throws an [ApiException] or returns a stage that fails with one. The
/// reason is `NOT_COORDINATOR` if another node coordinates the group.
public final class LocalGroupService {

    private final GroupRouter router;
    private final LocalCoordinatorClient coordinatorClient;

    public LocalGroupService(GroupRouter router) {
        this.router = router;
        this.coordinatorClient = new LocalCoordinatorClient(router);
    }

    /// Lists this node's groups that the caller may describe.
    public CompletionStage<List<GroupSnapshot>> list(RequestContext caller) {
        int localNodeId = router.forwarding().nodeId();
        return router.coordinator()
                .groups()
                .thenApply(
                        groups ->
                                groups
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupApiErrors
                                                                        .coordinatorUnavailable(
                                                                                localNodeId)))
                                        .stream()
                                        .filter(
                                                group ->
                                                        router.access()
                                                                .mayDescribeGroup(
                                                                        caller, group.name()))
                                        .toList());
    }

    /// Returns a snapshot of a group's current state.
    public CompletionStage<GroupSnapshot> describe(String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DESCRIBE, caller);
        return coordinatorClient.call(
                group, GroupEvent.DescribeGroup::new, CoordinatorClient::snapshotOf);
    }

    /// Returns a group's committed offsets, or an empty map if the group does not exist.
    public CompletionStage<SortedMap<TopicIdPartition, CommittedOffset>> fetchOffsets(
            String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DESCRIBE, caller);
        return coordinatorClient.call(
                group,
                GroupEvent.OffsetFetch::new,
                effect -> ((GroupEffect.OffsetFetchResponse) effect).offsets());
    }

    /// Deletes a group, which must have no members.
    public CompletionStage<Void> delete(String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DELETE, caller);
        return coordinatorClient.call(group, GroupEvent.DeleteGroup::new, _ -> null);
    }

    /// Deletes a group's committed offsets for partitions of a topic that no member consumes.
    public CompletionStage<Void> deleteOffsets(
            String group, TopicImage topic, List<Integer> partitions, RequestContext caller) {
        validateAndAuthorize(group, Operation.DELETE, caller);
        var removed = new TreeSet<TopicIdPartition>();
        partitions.forEach(number -> removed.add(new TopicIdPartition(topic.topicId(), number)));
        return coordinatorClient.call(
                group,
                number -> new GroupEvent.AlterOffsets(number, new TreeMap<>(), removed),
                _ -> null);
    }

    private void validateAndAuthorize(String group, Operation operation, RequestContext caller) {
        GroupApiErrors.requireName(group);
        router.access().requireGroup(caller, operation, group);
    }
}
