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

/// The groups that this node coordinates, for callers who know that it does. For those who do not,
/// there is [GroupAdminService].
///
/// All calls fail, or throw, an [ApiException] when they are refused; `NOT_COORDINATOR` if the
/// group is another node's.
public final class LocalGroupService {

    private final GroupRouter router;
    private final LocalCoordinatorClient coordinatorClient;

    public LocalGroupService(GroupRouter router) {
        this.router = router;
        this.coordinatorClient = new LocalCoordinatorClient(router);
    }

    /// Those that the caller may see, by name.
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

    /// One of them, as it is now.
    public CompletionStage<GroupSnapshot> describe(String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DESCRIBE, caller);
        return coordinatorClient.call(
                group, GroupEvent.DescribeGroup::new, CoordinatorClient::snapshotOf);
    }

    /// How far it got; nothing if there is no such group.
    public CompletionStage<SortedMap<TopicIdPartition, CommittedOffset>> fetchOffsets(
            String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DESCRIBE, caller);
        return coordinatorClient.call(
                group,
                GroupEvent.OffsetFetch::new,
                effect -> ((GroupEffect.OffsetFetchResponse) effect).offsets());
    }

    /// Forgets one without members.
    public CompletionStage<Void> delete(String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DELETE, caller);
        return coordinatorClient.call(group, GroupEvent.DeleteGroup::new, _ -> null);
    }

    /// Forgets how far it got in a topic that no member reads.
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
