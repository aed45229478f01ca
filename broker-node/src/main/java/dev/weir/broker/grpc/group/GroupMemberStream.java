// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.CoordinatorResponseListener;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.GroupCoordinator;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/// The coordinator's end of a group member's `Join` stream. Converts requests to coordinator
/// events, and sends assignments and commit results back to the member.
///
/// Requests and coordinator callbacks arrive on different threads and are serialized by a
/// [SerialExecutor].
final class GroupMemberStream implements StreamObserver<JoinRequest>, CoordinatorResponseListener {

    /// A member never needs more, because it can combine several commits into one.
    private static final int MAX_PENDING_COMMITS = 64;

    private final GroupCoordinator coordinators;
    private final Supplier<ClusterImage> image;
    private final StreamObserver<JoinResponse> responseObserver;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final long streamId;
    private @Nullable String group;
    private int pendingCommits;
    private boolean isEnded;

    GroupMemberStream(
            GroupCoordinator coordinators,
            Supplier<ClusterImage> image,
            StreamObserver<JoinResponse> responseObserver) {
        this.coordinators = coordinators;
        this.image = image;
        this.responseObserver = responseObserver;
        this.streamId = coordinators.nextCallId();
    }

    @Override
    public void onNext(JoinRequest request) {
        serialExecutor.run(
                () -> {
                    try {
                        handle(request);
                    } catch (ApiException e) {
                        fail(e.error());
                    }
                });
    }

    private void handle(JoinRequest request) {
        if (isEnded) {
            return;
        }
        if (request.hasJoin()) {
            var groupName = GroupMembershipMessages.requireGroupName(request.getJoin().getGroup());
            if (group != null && !group.equals(groupName)) {
                throw new ApiException(
                        ApiError.badField("join.group", "must not change during a stream"));
            }
            group = groupName;
        }
        var joinedGroup = group;
        if (joinedGroup == null) {
            throw new ApiException(ApiError.badField("join", "must be the first request"));
        }
        coordinators.submit(joinedGroup, streamId, event(request), this);
    }

    private GroupEvent event(JoinRequest request) {
        return switch (request.getRequestCase()) {
            case JOIN -> GroupMembershipMessages.joinEvent(streamId, request.getJoin());
            case ACKNOWLEDGED_EPOCH ->
                    new GroupEvent.Acknowledged(streamId, request.getAcknowledgedEpoch());
            case COMMIT -> commit(request.getCommit());
            case LEAVE -> new GroupEvent.Left(streamId);
            case REQUEST_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "request",
                                    "must be join, acknowledged_epoch, commit or leave"));
        };
    }

    private GroupEvent commit(MemberCommit commit) {
        pendingCommits++;
        if (pendingCommits > MAX_PENDING_COMMITS) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "more than "
                                    + MAX_PENDING_COMMITS
                                    + " offset commits are pending on this stream"));
        }
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var requested : commit.getOffsetsList()) {
            // The coordinator checks that the member owns the partition. Offsets for unknown topic
            // names are dropped, because nobody needs the offsets of a deleted topic.
            var offset = GroupMembershipMessages.offset(requested, System.currentTimeMillis());
            GroupApiErrors.requireOffset(offset);
            topicId(requested.getTopic())
                    .ifPresent(
                            topicId ->
                                    offsets.put(
                                            new TopicIdPartition(topicId, requested.getPartition()),
                                            offset));
        }
        return new GroupEvent.Committed(
                streamId, commit.getRequestId(), commit.getMemberEpoch(), offsets);
    }

    private Optional<UUID> topicId(TopicRef ref) {
        return switch (TopicRefs.key(ref)) {
            case RequestedTopic.ById(var id) -> Optional.of(id);
            case RequestedTopic.ByName(var name) ->
                    image.get().topics().topic(name).map(TopicImage::topicId);
        };
    }

    @Override
    public void onError(Throwable failure) {
        serialExecutor.run(this::disconnect);
    }

    /// Treats the end of the request stream as a disconnect, unless the member has already left.
    @Override
    public void onCompleted() {
        serialExecutor.run(
                () -> {
                    if (!isEnded) {
                        disconnect();
                        responseObserver.onCompleted();
                    }
                });
    }

    private void disconnect() {
        isEnded = true;
        var joinedGroup = group;
        if (joinedGroup != null) {
            coordinators.submit(joinedGroup, streamId, new GroupEvent.Disconnected(streamId), this);
        }
    }

    @Override
    public void onEffect(GroupEffect effect) {
        serialExecutor.run(
                () -> {
                    if (!isEnded) {
                        send(effect);
                    }
                });
    }

    private void send(GroupEffect effect) {
        switch (effect) {
            case GroupEffect.Assigned assigned ->
                    responseObserver.onNext(GroupMembershipMessages.response(assigned));
            case GroupEffect.StreamCommitResponse committed -> {
                pendingCommits--;
                responseObserver.onNext(GroupMembershipMessages.response(committed, image.get()));
            }
            case GroupEffect.StreamEnded(_, var reason) ->
                    end(GroupApiErrors.of(reason, String.valueOf(group)));
            case GroupEffect.MemberLeft _ -> {
                isEnded = true;
                responseObserver.onCompleted();
            }
            case GroupEffect.Response _ ->
                    throw new IllegalStateException(
                            "unexpected effect for a member stream: " + effect);
        }
    }

    @Override
    public void onNotCoordinator() {
        serialExecutor.run(
                () -> end(GroupApiErrors.notCoordinator(String.valueOf(group), image.get())));
    }

    private void fail(ApiError error) {
        if (!isEnded) {
            disconnect();
            responseObserver.onError(ApiErrorMapper.toException(error));
        }
    }

    private void end(ApiError error) {
        if (!isEnded) {
            isEnded = true;
            responseObserver.onError(ApiErrorMapper.toException(error));
        }
    }
}
