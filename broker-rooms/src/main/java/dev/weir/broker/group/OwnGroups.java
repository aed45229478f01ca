// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/// The groups that this node coordinates, for callers who know that it does. For those who do not,
/// there is [GroupAdmin].
///
/// All calls fail, or throw, an [ApiException] when they are refused; `NOT_COORDINATOR` if the
/// group is another node's.
public final class OwnGroups {

    private final GroupRoutes routes;
    private final CoordinatorCalls calls;

    public OwnGroups(GroupRoutes routes) {
        this.routes = routes;
        this.calls = new CoordinatorCalls(routes);
    }

    /// Those that the caller may see, by name.
    public CompletionStage<List<GroupSnapshot>> list(Caller caller) {
        int here = routes.forwarding().nodeId();
        return routes.coordinators()
                .groups()
                .thenApply(
                        groups ->
                                groups
                                        .orElseThrow(
                                                () -> new ApiException(GroupErrors.silent(here)))
                                        .stream()
                                        .filter(
                                                group ->
                                                        routes.access()
                                                                .mayDescribeGroup(
                                                                        caller, group.name()))
                                        .toList());
    }

    /// One of them, as it is now.
    public CompletionStage<GroupSnapshot> describe(String group, Caller caller) {
        require(group, Operation.DESCRIBE, caller);
        return calls.ask(group, GroupEvent.Asked::new, GroupCalls::shown);
    }

    /// How far it got; nothing if there is no such group.
    public CompletionStage<SortedMap<TopicIdPartition, CommittedOffset>> offsets(
            String group, Caller caller) {
        require(group, Operation.DESCRIBE, caller);
        return calls.ask(
                group,
                GroupEvent.OffsetsAsked::new,
                effect -> ((GroupEffect.OffsetsShown) effect).offsets());
    }

    /// Forgets one without members.
    public CompletionStage<Void> delete(String group, Caller caller) {
        require(group, Operation.DELETE, caller);
        return calls.ask(group, GroupEvent.Deleted::new, _ -> null);
    }

    /// Forgets how far it got in a topic that no member reads.
    public CompletionStage<Void> forget(
            String group, TopicImage topic, List<Integer> partitions, Caller caller) {
        require(group, Operation.DELETE, caller);
        var forgotten = new TreeSet<TopicIdPartition>();
        partitions.forEach(number -> forgotten.add(new TopicIdPartition(topic.topicId(), number)));
        return calls.ask(
                group,
                number -> new GroupEvent.OffsetsSet(number, new TreeMap<>(), forgotten),
                _ -> null);
    }

    private void require(String group, Operation operation, Caller caller) {
        GroupErrors.requireName(group);
        routes.access().requireGroup(caller, operation, group);
    }
}
