// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.group.classic.core.ClassicGroupError;
import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Handles the request-response group APIs that Kafka clients use: finding the coordinator,
/// joining, heartbeats, leaving and committing offsets. It also accepts commits from consumers that
/// are not group members.
///
/// Requests must go to the node returned by [#findCoordinator]. Other nodes reject them and never
/// forward them. All methods throw an [ApiException] if the caller is not authorized or the group
/// id is invalid.
///
/// Thread-safe. Results complete on the coordinator thread, which callers must not block.
public final class GroupMembershipService {

    private final GroupRouter groupRouter;
    private final RequestPartitionResolver router;
    private final LocalCoordinatorClient coordinatorClient;

    public GroupMembershipService(GroupRouter groupRouter, RequestPartitionResolver router) {
        this.groupRouter = groupRouter;
        this.router = router;
        this.coordinatorClient = new LocalCoordinatorClient(groupRouter);
    }

    /// The result of an offset commit.
    public sealed interface CommitResult {

        /// The offsets were stored, except for the partitions in `errors`.
        ///
        /// @param errors the error of each rejected partition; errors with the same reason may
        ///   share one message
        record Accepted(Map<RequestedPartition, ApiError> errors) implements CommitResult {}

        /// The whole commit was rejected.
        ///
        /// @param invalid partitions that failed validation, with their own errors
        record Rejected(ClassicGroupError reason, Map<RequestedPartition, ApiError> invalid)
                implements CommitResult {}
    }

    /// Returns the node id of a group's coordinator. The group need not exist yet.
    ///
    /// @return fails with an [ApiException] (`NOT_COORDINATOR`) while there is no coordinator
    public CompletionStage<Integer> findCoordinator(String group, RequestContext caller) {
        validateAndAuthorize(group, Operation.DESCRIBE, caller);
        return groupRouter
                .partition(group)
                .thenApply(
                        id ->
                                groupRouter
                                        .metadata()
                                        .image()
                                        .topics()
                                        .partition(id)
                                        .flatMap(
                                                state ->
                                                        state.leader().stream().boxed().findFirst())
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupApiErrors.notCoordinator(
                                                                        group))));
    }

    /// Joins a classic group (JoinGroup). The response may be delayed until the slowest member has
    /// joined.
    ///
    /// @param request creates the request from the call id
    /// @param registerOnDisconnect receives a task to run when the caller's connection closes,
    ///   however much later. The task keeps the group from waiting for a member that cannot have
    ///   received its response
    public CompletionStage<ClassicResponse> join(
            String group,
            LongFunction<ClassicRequest.Join> request,
            RequestContext caller,
            Consumer<Runnable> registerOnDisconnect) {
        validateAndAuthorize(group, Operation.READ, caller);
        long callId = groupRouter.coordinator().nextCallId();
        var response = submitClassic(group, request.apply(callId));
        registerOnDisconnect.accept(
                () -> {
                    var _ = submitClassic(group, new ClassicRequest.ConnectionClosed(callId));
                });
        return response;
    }

    /// Submits any other request to a classic group.
    ///
    /// @param request creates the request from the call id
    public CompletionStage<ClassicResponse> submitClassic(
            String group, LongFunction<ClassicRequest> request, RequestContext caller) {
        validateAndAuthorize(group, Operation.READ, caller);
        return submitClassic(group, request.apply(groupRouter.coordinator().nextCallId()));
    }

    private CompletableFuture<ClassicResponse> submitClassic(String group, ClassicRequest request) {
        return coordinatorClient
                .call(
                        group,
                        request.callId(),
                        new GroupEvent.Classic(request),
                        effect -> ((GroupEffect.ClassicReply) effect).response())
                .exceptionally(
                        _ -> new ClassicResponse.Rejected(ClassicGroupError.NOT_COORDINATOR));
    }

    /// Handles a heartbeat of the consumer protocol (KIP-848), in which the coordinator assigns the
    /// partitions.
    ///
    /// @param request creates the event from the call id
    /// @return empty if the member must resend the heartbeat with the partitions that it owns;
    ///   fails with an [ApiException]
    public CompletionStage<Optional<GroupEffect.HeartbeatResponse>> heartbeat(
            String group, LongFunction<GroupEvent> request, RequestContext caller) {
        validateAndAuthorize(group, Operation.READ, caller);
        return coordinatorClient.call(
                group,
                request,
                effect ->
                        effect instanceof GroupEffect.HeartbeatResponse response
                                ? Optional.of(response)
                                : Optional.empty());
    }

    /// Removes a consumer protocol member from its group.
    ///
    /// @param instanceId empty if the request has none
    /// @param isTemporary whether the member's partitions stay reserved for its return
    /// @return fails with an [ApiException]
    public CompletionStage<Void> leave(
            String group,
            String memberId,
            String instanceId,
            boolean isTemporary,
            RequestContext caller) {
        validateAndAuthorize(group, Operation.READ, caller);
        return coordinatorClient.call(
                group,
                callId -> new GroupEvent.LeaveGroup(callId, memberId, instanceId, isTemporary),
                _ -> null);
    }

    /// Commits offsets for a member of either protocol, or for a standalone consumer of a group
    /// that has no members.
    ///
    /// @param identity a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    public CompletionStage<CommitResult> commit(
            String group,
            ClassicRequest.MemberIdentity identity,
            boolean supportsMemberEpoch,
            Collection<GroupAdminService.OffsetToSet> requested,
            RequestContext caller) {
        validateAndAuthorize(group, Operation.READ, caller);
        var errors = new LinkedHashMap<RequestedPartition, ApiError>();
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        // A message for each rejected partition would take many times the size of the request.
        var firstErrors = new EnumMap<ErrorReason, ApiError>(ErrorReason.class);
        var keys = new HashMap<RequestedPartition, TopicIdPartition>();
        for (var each : requested) {
            try {
                var topic = router.topic(each.partition().topic(), caller, Operation.READ);
                int number = topic.partition(each.partition().number()).partition();
                GroupApiErrors.requireMetadata(each.offset().metadata());
                var partition = new TopicIdPartition(topic.topicId(), number);
                offsets.put(partition, each.offset());
                keys.put(each.partition(), partition);
            } catch (ApiException e) {
                errors.put(
                        each.partition(),
                        firstErrors.computeIfAbsent(e.error().reason(), _ -> e.error()));
            }
        }
        return coordinatorClient
                .<CommitResult>call(
                        group,
                        number ->
                                new GroupEvent.OffsetCommit(
                                        number, identity, offsets, supportsMemberEpoch),
                        effect -> {
                            var result = (GroupEffect.OffsetCommitResponse) effect;
                            if (result.error().isPresent()) {
                                return new CommitResult.Rejected(result.error().get(), errors);
                            }
                            var rejected = Set.copyOf(result.rejected());
                            keys.forEach(
                                    (key, partition) -> {
                                        if (rejected.contains(partition)) {
                                            errors.put(key, rejection(group, key, partition));
                                        }
                                    });
                            return new CommitResult.Accepted(errors);
                        })
                .exceptionally(
                        _ -> new CommitResult.Rejected(ClassicGroupError.NOT_COORDINATOR, errors));
    }

    private ApiError rejection(String group, RequestedPartition key, TopicIdPartition partition) {
        if (groupRouter.metadata().image().topics().topic(partition.topicId()).isPresent()) {
            return GroupApiErrors.notOwner(group);
        }
        return key.topic() instanceof RequestedTopic.ByName(var name)
                ? TopicErrors.deleted(name)
                : TopicErrors.unknown(partition.topicId());
    }

    private void validateAndAuthorize(String group, Operation operation, RequestContext caller) {
        GroupApiErrors.requireName(group);
        groupRouter.access().requireGroup(caller, operation, group);
    }
}
