// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.GroupCoordinators;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.GroupListener;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.turns.SerialTurns;

import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/// A member's stream where its group is coordinated.
///
/// **Threading:** requests come on one thread and answers on the coordinators'; turns keep them
/// apart.
final class MemberStream implements StreamObserver<JoinRequest>, GroupListener {

    /// A member has no use for more: one commit says what several would.
    private static final int COMMITS_MAX = 64;

    private final GroupCoordinators coordinators;
    private final Supplier<ClusterImage> image;
    private final StreamObserver<JoinResponse> answers;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final long number;
    private @Nullable String group;
    private int commits;
    private boolean isEnded;

    MemberStream(
            GroupCoordinators coordinators,
            Supplier<ClusterImage> image,
            StreamObserver<JoinResponse> answers) {
        this.coordinators = coordinators;
        this.image = image;
        this.answers = answers;
        this.number = coordinators.newNumber();
    }

    @Override
    public void onNext(JoinRequest request) {
        turns.run(
                () -> {
                    try {
                        take(request);
                    } catch (ApiException e) {
                        fail(e.error());
                    }
                });
    }

    private void take(JoinRequest request) {
        if (isEnded) {
            return;
        }
        if (request.hasJoin()) {
            var named = GroupMessages.group(request.getJoin().getGroup());
            if (group != null && !group.equals(named)) {
                throw new ApiException(
                        ApiError.badField("join.group", "must stay the same on a stream"));
            }
            group = named;
        }
        var joined = group;
        if (joined == null) {
            throw new ApiException(ApiError.badField("join", "must be the first request"));
        }
        coordinators.submit(joined, number, event(request), this);
    }

    private GroupEvent event(JoinRequest request) {
        return switch (request.getRequestCase()) {
            case JOIN -> GroupMessages.joined(number, request.getJoin());
            case ACKNOWLEDGED_EPOCH ->
                    new GroupEvent.Acknowledged(number, request.getAcknowledgedEpoch());
            case COMMIT -> commit(request.getCommit());
            case LEAVE -> new GroupEvent.Left(number);
            case REQUEST_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "request",
                                    "must be join, acknowledged_epoch, commit or leave"));
        };
    }

    private GroupEvent commit(MemberCommit commit) {
        commits++;
        if (commits > COMMITS_MAX) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "more than " + COMMITS_MAX + " commits wait for their answers"));
        }
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var wanted : commit.getOffsetsList()) {
            // Whether the partition is the member's is the coordinator's to say. Nobody needs the
            // offsets of a topic that is gone.
            var offset = GroupMessages.offset(wanted, System.currentTimeMillis());
            GroupErrors.requireOffset(offset);
            topicId(wanted.getTopic())
                    .ifPresent(
                            topicId ->
                                    offsets.put(
                                            new TopicIdPartition(topicId, wanted.getPartition()),
                                            offset));
        }
        return new GroupEvent.Committed(
                number, commit.getRequestId(), commit.getMemberEpoch(), offsets);
    }

    private Optional<UUID> topicId(TopicRef ref) {
        return switch (TopicRefs.key(ref)) {
            case TopicKey.ById(var id) -> Optional.of(id);
            case TopicKey.ByName(var name) ->
                    image.get().topics().topic(name).map(TopicImage::topicId);
        };
    }

    @Override
    public void onError(Throwable broken) {
        turns.run(this::disconnect);
    }

    /// Without `leave` before it, the same as a broken stream.
    @Override
    public void onCompleted() {
        turns.run(
                () -> {
                    if (!isEnded) {
                        disconnect();
                        answers.onCompleted();
                    }
                });
    }

    private void disconnect() {
        isEnded = true;
        var joined = group;
        if (joined != null) {
            coordinators.submit(joined, number, new GroupEvent.Disconnected(number), this);
        }
    }

    @Override
    public void onEffect(GroupEffect effect) {
        turns.run(
                () -> {
                    if (!isEnded) {
                        say(effect);
                    }
                });
    }

    private void say(GroupEffect effect) {
        switch (effect) {
            case GroupEffect.Assigned assigned -> answers.onNext(GroupMessages.response(assigned));
            case GroupEffect.CommitAnswered answered -> {
                commits--;
                answers.onNext(GroupMessages.response(answered, image.get()));
            }
            case GroupEffect.StreamEnded(_, var why) ->
                    end(GroupErrors.of(why, String.valueOf(group)));
            case GroupEffect.Departed _ -> {
                isEnded = true;
                answers.onCompleted();
            }
            case GroupEffect.Answer _ ->
                    throw new IllegalStateException("not for a stream: " + effect);
        }
    }

    @Override
    public void onMoved() {
        turns.run(() -> end(GroupErrors.notCoordinator(String.valueOf(group), image.get())));
    }

    private void fail(ApiError error) {
        if (!isEnded) {
            disconnect();
            answers.onError(ErrorMapping.toException(error));
        }
    }

    private void end(ApiError error) {
        if (!isEnded) {
            isEnded = true;
            answers.onError(ErrorMapping.toException(error));
        }
    }
}
