// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.routing.PartitionBounds;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Lists, describes and deletes groups, and sets their offsets, wherever they are coordinated.
/// Stateless.
///
/// All calls fail, or throw, an [ApiException] when they are refused.
public final class GroupAdmin {

    private final GroupRoutes routes;
    private final PartitionRouter router;
    private final RemoteGroups remote;
    private final GroupCalls calls;
    private final PartitionBounds bounds;

    public GroupAdmin(GroupRoutes routes, PartitionRouter router, RemoteGroups remote) {
        this.routes = routes;
        this.router = router;
        this.remote = remote;
        this.calls = new GroupCalls(routes, router.partitions());
        this.bounds = new PartitionBounds(routes.forwarding(), router.partitions());
    }

    /// The groups that the caller may see, by name. For another node, those that this one
    /// coordinates.
    public CompletionStage<List<GroupSummary>> list(Caller caller) {
        if (caller.isForwarded()) {
            return listHere().thenApply(GroupAdmin::byName);
        }
        int here = routes.forwarding().nodeId();
        var lists =
                routes.nodes().stream()
                        .map(
                                nodeId ->
                                        nodeId == here
                                                ? listHere()
                                                : remote.list(nodeId, caller.principal()))
                        .toList();
        return CompletableFuture.allOf(lists.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ ->
                                byName(
                                        lists.stream()
                                                .flatMap(list -> list.join().stream())
                                                .filter(group -> maySee(caller, group))
                                                .toList()));
    }

    private boolean maySee(Caller caller, GroupSummary group) {
        return routes.access().mayDescribeGroup(caller, group.group());
    }

    private static List<GroupSummary> byName(List<GroupSummary> groups) {
        return groups.stream().sorted(Comparator.comparing(GroupSummary::group)).toList();
    }

    private CompletableFuture<List<GroupSummary>> listHere() {
        return routes.coordinators()
                .groups()
                .thenApply(
                        groups ->
                                groups
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupErrors.silent(
                                                                        routes.forwarding()
                                                                                .nodeId())))
                                        .stream()
                                        .map(GroupSummary::of)
                                        .toList());
    }

    public CompletionStage<GroupDescription> describe(String group, Caller caller) {
        require(group, caller, Operation.DESCRIBE);
        var described =
                calls.askKnown(
                        caller,
                        new GroupCalls.Question<>(
                                group,
                                GroupEvent.Asked::new,
                                effect ->
                                        CompletableFuture.completedStage(
                                                GroupDescription.of(
                                                        GroupCalls.shown(effect),
                                                        routes.forwarding().nodeId(),
                                                        routes.metadata().image())),
                                remote.describe(group)),
                        ApiLimits.ACK_TIMEOUT_MS);
        // The node that a client asked adds what the partitions' leaders know.
        return caller.isForwarded()
                ? described
                : described.thenCompose(found -> withBounds(found, caller.principal()));
    }

    private CompletionStage<GroupDescription> withBounds(
            GroupDescription group, Principal principal) {
        var image = routes.metadata().image();
        var partitions =
                group.partitions().stream().flatMap(each -> each.id(image).stream()).toList();
        return bounds.of(partitions, principal).thenApply(known -> group.within(image, known));
    }

    /// Forgets a group without members.
    public CompletionStage<Void> delete(String group, Caller caller) {
        require(group, caller, Operation.DELETE);
        return calls.askKnown(
                caller,
                new GroupCalls.Question<>(
                        group,
                        GroupEvent.Deleted::new,
                        _ -> CompletableFuture.completedStage(null),
                        remote.delete(group)),
                ApiLimits.ACK_TIMEOUT_MS);
    }

    /// How far a group is to have got in a partition.
    public record OffsetToSet(PartitionKey partition, CommittedOffset offset) {}

    /// Sets offsets of partitions that no member has. The group may be new.
    ///
    /// @param removed partitions whose offsets are forgotten
    public CompletionStage<Void> setOffsets(
            String group,
            Collection<OffsetToSet> wanted,
            Collection<PartitionKey> removed,
            Caller caller) {
        require(group, caller, Operation.ALTER);
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var each : wanted) {
            var partition = partition(each.partition, caller);
            GroupErrors.requireOffset(each.offset);
            offsets.put(partition, each.offset);
        }
        var forgotten = new TreeSet<TopicIdPartition>();
        removed.forEach(each -> forgotten.add(partition(each, caller)));
        return calls.ask(
                caller,
                new GroupCalls.Question<>(
                        group,
                        number -> new GroupEvent.OffsetsSet(number, offsets, forgotten),
                        _ -> CompletableFuture.completedStage(null),
                        remote.setOffsets(group, offsets, forgotten)));
    }

    private TopicIdPartition partition(PartitionKey key, Caller caller) {
        var topic = router.topic(key.topic(), caller, Operation.READ);
        return new TopicIdPartition(
                topic.topicId(), PartitionRouter.partition(topic, key.number()));
    }

    private void require(String group, Caller caller, Operation operation) {
        GroupErrors.requireName(group);
        routes.access().requireGroup(caller, operation, group);
    }
}
