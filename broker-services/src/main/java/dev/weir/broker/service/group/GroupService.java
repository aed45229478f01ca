// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.cluster.routing.LeaderRequest;
import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.core.VisibleGroup;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.GroupDetails;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.model.OffsetChange;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.wire.RemoteGroupClient;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Handles the requests about consumer groups and their members, for all protocols. Requests about
/// committed offsets go to [#offsets].
///
/// [#list], [#describe], [#delete] and [#openMemberStream] can be used on any node, and find the
/// coordinator. All other requests must be made on the node that [#findCoordinator] returns, and
/// fail with `NOT_COORDINATOR` elsewhere. A forwarded request is authorized both by the forwarding
/// node and by the coordinator.
///
/// Thread-safe; never blocks or throws. Results fail with an [ApiException], and may complete on
/// the coordinator thread, which callers must not block.
public final class GroupService {
    private final GroupRouter router;
    private final OffsetLookupService bounds;
    private final RemoteGroupClient remote;
    private final CommittedOffsetValidator validator;
    private final GroupAuditor auditor;
    private final GroupOffsetService offsets;
    private final GroupFilters filters;

    public GroupService(
            GroupRouter router,
            OffsetLookupService bounds,
            CommittedOffsetValidator.LogTails tails,
            PeerClient peers,
            GroupFilters.ReadBarrier barrier,
            AuditLog audit) {
        this.router = router;
        this.bounds = bounds;
        this.filters =
                new GroupFilters(router.metadata()::image, barrier, router.leaders().scheduler());
        this.remote = new RemoteGroupClient(peers);
        this.validator = new CommittedOffsetValidator(router.metadata(), tails);
        this.auditor = new GroupAuditor(router, audit, new ResetCounter());
        this.offsets = new GroupOffsetService(router, remote, validator, filters, auditor);
    }

    public GroupOffsetService offsets() {
        return offsets;
    }

    /// Returns the groups' filters. The owner of this service must subscribe them to the metadata.
    public GroupFilters filters() {
        return filters;
    }

    /// Returns the router, for requests that other services take to a coordinator.
    public GroupRouter router() {
        return router;
    }

    /// Returns the node id of a group's coordinator. The group need not exist yet.
    ///
    /// @return fails with `NOT_COORDINATOR` while there is no coordinator
    public CompletableFuture<Integer> findCoordinator(String group, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.findCoordinator(group))
                .thenApply(
                        leader ->
                                leader.orElseThrow(
                                        () ->
                                                new ApiException(
                                                        GroupApiErrors.notCoordinator(group))));
    }

    /// Returns the operations that the caller may perform on a group.
    public Set<Operation> authorizedOperations(String group, RequestContext caller) {
        return router.access().authorizedOperations(caller, new Resource.Group(group));
    }

    /// Lists the groups that the caller may describe, sorted by name. A request forwarded by
    /// another node gets only the groups that this node coordinates.
    public CompletableFuture<List<GroupSummary>> list(RequestContext caller) {
        var all = CompletableFuture.completedFuture(Stream.<GroupSummary>empty());
        try {
            for (int nodeId :
                    caller.isForwarded() ? Set.of(router.nodeId()) : router.coordinatorNodes()) {
                var groups =
                        nodeId == router.nodeId()
                                ? listLocal(caller, GroupSummary::of)
                                : remote.list(nodeId, caller);
                all =
                        all.thenCombine(
                                groups, (before, more) -> Stream.concat(before, more.stream()));
            }
        } catch (ApiException e) {
            return CompletableFuture.failedFuture(e);
        }
        return all.thenApply(
                groups -> groups.sorted(Comparator.comparing(GroupSummary::group)).toList());
    }

    /// Lists this node's groups that the caller may describe.
    ///
    /// @param summarize converts a group, and must keep nothing about its topics
    public <T> CompletableFuture<List<T>> listLocal(
            RequestContext caller, Function<GroupSnapshot, T> summarize) {
        Supplier<ApiException> loading =
                () -> new ApiException(GroupApiErrors.coordinatorUnavailable(router.nodeId()));
        return router.coordinator()
                .groupsFor(
                        caller.owner(),
                        name -> router.access().mayDescribeGroup(caller, name),
                        summarize)
                .thenApply(groups -> groups.orElseThrow(loading));
    }

    /// Describes a group, without the topics that the caller may not describe. The node that
    /// received the client's request adds the log bounds from the partition leaders.
    ///
    /// @return fails with `UNKNOWN_GROUP` if the group does not exist
    public CompletableFuture<GroupDetails> describe(String group, RequestContext caller) {
        Function<VisibleGroup, GroupDetails> details =
                found ->
                        GroupDetails.of(
                                found.group(),
                                router.nodeId(),
                                router.metadata().image(),
                                router.visibleFilter(group, caller));
        var request =
                LeaderRequest.of(
                        () -> describeLocal(group, caller).thenApply(details),
                        (nodeId, context) -> remote.describe(nodeId, context, group));
        var description =
                router.authorize(caller, Operation.DESCRIBE, group)
                        .thenCompose(
                                _ ->
                                        router.call(
                                                caller,
                                                router.targetOfExisting(group),
                                                Retry.ALWAYS,
                                                request));
        return caller.isForwarded()
                ? description
                : description.thenCompose(found -> withBounds(found, caller));
    }

    private CompletableFuture<GroupDetails> withBounds(GroupDetails group, RequestContext caller) {
        var image = router.metadata().image();
        var partitions =
                group.partitions().stream().flatMap(each -> each.id(image).stream()).toList();
        return bounds.bounds(partitions, caller).thenApply(known -> group.withBounds(image, known));
    }

    /// Returns the current state of a group, without the topics that the caller may not describe.
    public CompletableFuture<VisibleGroup> describeLocal(String group, RequestContext caller) {
        return router.authorize(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> router.snapshot(group, caller))
                .thenCompose(
                        found ->
                                validator
                                        .validate(group, found.offsets())
                                        .thenApply(found::withOffsets))
                .thenApply(
                        found ->
                                VisibleGroup.of(
                                        found,
                                        router.metadata().image(),
                                        router.mayDescribe(caller)));
    }

    /// Like [#describeLocal], but requires `DESCRIBE` on every topic that is assigned to a member
    /// with the consumer protocol, as Kafka does (KAFKA-18813).
    public CompletableFuture<VisibleGroup> describeAssignments(
            String group, RequestContext caller) {
        return router.authorizeNamed(caller, Operation.DESCRIBE, group)
                .thenCompose(_ -> describeLocal(group, caller))
                .thenApply(
                        visible -> {
                            if (visible.group().isConsumerProtocol()
                                    && visible.hasHiddenAssignment()) {
                                throw router.access().denyTopicsOfGroup(caller, group);
                            }
                            return visible;
                        });
    }

    /// Deletes a group, which must have no members. A request that may have been applied is not
    /// sent again, because it would report the group as unknown, or delete its successor.
    public CompletableFuture<?> delete(String group, RequestContext caller) {
        var retry = Retry.IF_NOT_APPLIED;
        var request =
                LeaderRequest.<Void>of(
                        () -> submitDeletion(group, caller, retry).thenAccept(_ -> {}),
                        (nodeId, context) -> remote.delete(nodeId, context, group));
        return router.authorize(caller, Operation.DELETE, group)
                .thenCompose(
                        _ -> router.call(caller, router.targetOfExisting(group), retry, request))
                .exceptionally(
                        failure -> {
                            var error = Failures.toError("the deletion of a group", failure);
                            // Clients retry after OUTCOME_UNKNOWN, which is meant for produce
                            // requests.
                            boolean isUnknown = error.reason() == ErrorReason.OUTCOME_UNKNOWN;
                            throw new ApiException(
                                    isUnknown ? GroupApiErrors.outcomeUnknown(group) : error);
                        });
    }

    /// Deletes a group of this node, which must have no members.
    public CompletableFuture<?> deleteLocal(String group, RequestContext caller) {
        return router.authorize(caller, Operation.DELETE, group)
                .thenCompose(_ -> submitDeletion(group, caller, Retry.ALWAYS));
    }

    private CompletableFuture<GroupEffect> submitDeletion(
            String group, RequestContext caller, Retry retry) {
        long callId = router.coordinator().nextCallId();
        return auditor.delete(
                group,
                caller,
                () -> router.submit(group, caller, callId, retry, GroupEvent.DeleteGroup::new));
    }

    /// Restarts partitions of a share group of this node, and records that in the audit log. The
    /// request must already be authorized.
    public CompletableFuture<List<OffsetChange>> resetShareOffsets(
            String group, ShareEvent.ResetOffsets reset, RequestContext caller) {
        var offsets = reset.offsets();
        return auditor.resetShareGroup(group, caller, offsets, Set.of(), reset)
                .thenApply(
                        effect -> {
                            var result =
                                    (ShareResult.OffsetsReset)
                                            ((GroupEffect.ShareReply) effect).result();
                            return router.changes(
                                    offsets.keySet(),
                                    id ->
                                            Objects.requireNonNull(result.previous().get(id))
                                                    .startOffset(),
                                    id -> Objects.requireNonNull(offsets.get(id)));
                        });
    }

    /// Like [#resetShareOffsets], but deletes the group's state for the topics with these ids.
    public CompletableFuture<?> deleteShareOffsets(
            String group, SortedSet<UUID> topics, RequestContext caller) {
        return auditor.resetShareGroup(
                group, caller, Map.of(), topics, new ShareEvent.DeleteOffsets(topics));
    }

    /// Opens the stream of a member whose assignment the coordinator pushes.
    ///
    /// @param silence the stream's timer, to which the adapter reports every request
    /// @param promisesHeartbeats whether the member will send heartbeats if it is asked to
    public MemberStream openMemberStream(
            RequestContext caller,
            SilenceTimer silence,
            boolean promisesHeartbeats,
            MemberStream.Listener listener) {
        return new RoutedMemberStream(
                router, remote, validator, filters, caller, silence, promisesHeartbeats, listener);
    }

    /// Handles a heartbeat of the consumer protocol (KIP-848), in which the coordinator assigns the
    /// partitions. The caller must be authorized to describe the topics that it subscribes to by
    /// name.
    ///
    /// @param request creates the event from the call id and the caller's permission
    /// @return empty if the member must resend the heartbeat with the partitions that it owns
    public CompletableFuture<Optional<GroupEffect.HeartbeatResponse>> heartbeat(
            String group,
            BiFunction<Long, Predicate<String>, GroupEvent.Heartbeat> request,
            RequestContext caller) {
        LongFunction<GroupEvent> authorized =
                callId -> {
                    filters.requireApplied(group, "");
                    var event = request.apply(callId, router.mayDescribe(caller));
                    requireTopics(
                            group, event.changes().topics().stream().flatMap(Set::stream), caller);
                    return event;
                };
        return submitAsMember(group, authorized, caller)
                .thenApply(
                        effect ->
                                effect instanceof GroupEffect.HeartbeatResponse response
                                        ? Optional.of(response)
                                        : Optional.empty());
    }

    /// Removes a consumer protocol member from its group.
    ///
    /// @param instanceId empty if the request has none
    /// @param isTemporary whether the member's partitions stay reserved for its return
    public CompletableFuture<?> leave(
            String group,
            String memberId,
            String instanceId,
            boolean isTemporary,
            RequestContext caller) {
        return submitAsMember(
                group,
                callId -> new GroupEvent.LeaveGroup(callId, memberId, instanceId, isTemporary),
                caller);
    }

    /// Joins a classic group (JoinGroup). The response may be delayed until the slowest member has
    /// joined.
    ///
    /// @param request creates the request from the call id and the caller's permission
    /// @param registerOnDisconnect receives a task to run when the caller's connection closes,
    ///   however much later. The task keeps the group from waiting for a member that cannot have
    ///   received its response
    public CompletableFuture<ClassicResponse> join(
            String group,
            BiFunction<Long, Predicate<String>, ClassicRequest.Join> request,
            RequestContext caller,
            Consumer<Runnable> registerOnDisconnect) {
        return submitClassic(
                group,
                callId -> {
                    filters.requireApplied(group, "");
                    var closed =
                            new GroupEvent.Classic(new ClassicRequest.ConnectionClosed(callId));
                    registerOnDisconnect.accept(
                            () -> {
                                // The same owner keeps this event behind the join.
                                var _ =
                                        router.submit(
                                                group, caller, callId, Retry.ALWAYS, _ -> closed);
                            });
                    return request.apply(callId, router.mayDescribe(caller));
                },
                caller);
    }

    /// Submits a request to a classic group. Its members exchange subscriptions and assignments
    /// through the coordinator, so a response is denied if it would tell the caller about a topic
    /// that it may not describe.
    ///
    /// @param request creates the request from the call id
    public CompletableFuture<ClassicResponse> submitClassic(
            String group, LongFunction<ClassicRequest> request, RequestContext caller) {
        return submitAsMember(
                        group, callId -> new GroupEvent.Classic(request.apply(callId)), caller)
                .thenApply(
                        effect -> {
                            var response = ((GroupEffect.ClassicReply) effect).response();
                            requireTopics(group, response.disclosedTopics(), caller);
                            if (response instanceof ClassicResponse.HeartbeatOk
                                    && !filters.of(group).isEmpty()) {
                                // The member commits and rejoins, and is refused then.
                                return new ClassicResponse.Rejected(
                                        ClassicGroupError.REBALANCE_IN_PROGRESS);
                            }
                            return response;
                        });
    }

    private CompletableFuture<GroupEffect> submitAsMember(
            String group, LongFunction<GroupEvent> event, RequestContext caller) {
        return router.authorizeNamed(caller, Operation.READ, group)
                .thenCompose(_ -> router.submit(group, caller, event));
    }

    private void requireTopics(String group, Stream<String> topics, RequestContext caller) {
        router.access().requireTopicsOfGroup(caller, group, topics);
    }
}
