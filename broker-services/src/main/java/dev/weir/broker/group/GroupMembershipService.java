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
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TopicKey;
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

/// Members that have no stream, and ask; and programs that read for a group without being members.
/// They ask the node that coordinates their group: [#findCoordinator].
///
/// All calls throw an [ApiException] where the caller may not, or the group can have no such name.
/// What is asked of another node than the coordinator is refused, never forwarded.
///
/// **Threading:** any thread may call; answers come on the coordinators' thread, which must not be
/// held up.
public final class GroupMembershipService {

    private final GroupRouter groupRouter;
    private final PartitionRouter router;
    private final LocalCoordinatorClient coordinatorClient;

    public GroupMembershipService(GroupRouter groupRouter, PartitionRouter router) {
        this.groupRouter = groupRouter;
        this.router = router;
        this.coordinatorClient = new LocalCoordinatorClient(groupRouter);
    }

    /// What becomes of an answer to a commit.
    public sealed interface CommitResult {

        /// Stored, but for some.
        ///
        /// @param errors why, by partition; errors with the same reason may share one message
        record Accepted(Map<PartitionKey, ApiError> errors) implements CommitResult {}

        /// Nothing is stored.
        ///
        /// @param invalid partitions that failed validation, with their own errors
        record Rejected(ClassicGroupError reason, Map<PartitionKey, ApiError> invalid)
                implements CommitResult {}
    }

    /// The node that coordinates a group, which may be new.
    ///
    /// @return fails with an [ApiException], `NOT_COORDINATOR`, while there is none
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

    /// Asks to be in a classic group's next generation. The answer may take as long as the slowest
    /// member.
    ///
    /// @param request made for the call's number
    /// @param registerOnDisconnect is given what to do when the caller's connection ends, however
    ///   late: nobody waits then for a member that cannot have heard of its membership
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

    /// Asks a classic group anything else.
    ///
    /// @param request made for the call's number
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

    /// A heartbeat of a member whose partitions the coordinator assigns.
    ///
    /// @param request made for the call's number
    /// @return empty if the member must repeat the heartbeat with the partitions that it owns;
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

    /// Such a member goes.
    ///
    /// @param instanceId empty if the request has none
    /// @param isTemporary whether its partitions wait for it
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

    /// Somebody got so far: a member of either kind, or a program that reads for a group without
    /// members.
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
        var errors = new LinkedHashMap<PartitionKey, ApiError>();
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        // A message for each rejected partition would take many times the size of the request.
        var firstErrors = new EnumMap<ErrorReason, ApiError>(ErrorReason.class);
        var keys = new HashMap<PartitionKey, TopicIdPartition>();
        for (var each : requested) {
            try {
                var topic = router.topic(each.partition().topic(), caller, Operation.READ);
                int number = PartitionRouter.partition(topic, each.partition().number());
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

    private ApiError rejection(String group, PartitionKey key, TopicIdPartition partition) {
        if (groupRouter.metadata().image().topics().topic(partition.topicId()).isPresent()) {
            return GroupApiErrors.notOwner(group);
        }
        return key.topic() instanceof TopicKey.ByName(var name)
                ? TopicErrors.deleted(name)
                : TopicErrors.unknown(partition.topicId());
    }

    private void validateAndAuthorize(String group, Operation operation, RequestContext caller) {
        GroupApiErrors.requireName(group);
        groupRouter.access().requireGroup(caller, operation, group);
    }
}
