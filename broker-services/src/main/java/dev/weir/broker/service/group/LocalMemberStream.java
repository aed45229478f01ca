// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.TopicImage;

import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Connects a consumer group member's gRPC stream to the group's coordinator, when that coordinator
/// runs on this node. It converts the member's requests to coordinator events, and the
/// coordinator's output to responses.
///
/// Each instance belongs to a [RoutedMemberStream], on whose executor [#send] must be called. The
/// `RoutedMemberStream` ends the stream if `send` throws an [ApiException], and ignores any
/// response that arrives after the stream has ended.
final class LocalMemberStream implements MemberStream, CoordinatorListener<GroupEffect> {
    private final GroupRouter router;
    private final CommittedOffsetValidator validator;
    private final String group;
    private final RequestContext caller;
    private final ResourceOwner owner;
    private final Listener listener;
    private final long streamId;

    /// Completes when all earlier responses are sent. Used only on the coordinator thread.
    private CompletableFuture<?> lastResponse = CompletableFuture.completedFuture(null);

    LocalMemberStream(
            GroupRouter router,
            CommittedOffsetValidator validator,
            String group,
            RequestContext caller,
            Listener listener) {
        this.router = router;
        this.validator = validator;
        this.group = group;
        this.caller = caller;
        this.owner = caller.owner();
        this.listener = listener;
        this.streamId = router.coordinator().nextCallId();
    }

    @Override
    public void send(Request request) {
        submit(
                switch (request) {
                    case Join join ->
                            new GroupEvent.Joined(
                                    streamId,
                                    join.memberId(),
                                    UUID.randomUUID().toString(),
                                    join.instanceId(),
                                    join.client(),
                                    join.subscription(),
                                    join.rebalanceTimeoutMs(),
                                    router.mayDescribe(caller));
                    case Acknowledge(long epoch) -> new GroupEvent.Acknowledged(streamId, epoch);
                    case Commit commit -> commit(commit);
                    case Heartbeat _ ->
                            throw new IllegalArgumentException(
                                    "heartbeats are not sent to the coordinator");
                    case Leave _ -> new GroupEvent.Left(streamId);
                });
    }

    private GroupEvent commit(Commit commit) {
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        for (var each : commit.offsets()) {
            // The coordinator checks that the member owns the partition. Offsets for unknown topic
            // names are dropped, because nobody needs the offsets of a deleted topic.
            topicId(each.partition().topic())
                    .map(id -> new TopicIdPartition(id, each.partition().number()))
                    .ifPresent(id -> offsets.put(id, each.offset()));
        }
        return new GroupEvent.Committed(streamId, commit.requestId(), commit.epoch(), offsets);
    }

    /// Authorizes a commit to a topic. The id of a hidden topic is treated like an unknown id.
    private Optional<UUID> topicId(RequestedTopic key) {
        return switch (key) {
            case RequestedTopic.ById(var id) -> {
                visibleName(id)
                        .ifPresent(
                                name -> router.access().requireTopic(caller, Operation.READ, name));
                yield Optional.of(id);
            }
            case RequestedTopic.ByName(var name) -> {
                router.access().requireTopic(caller, Operation.READ, name);
                yield router.metadata().image().topics().topic(name).map(TopicImage::topicId);
            }
        };
    }

    private Optional<String> visibleName(UUID topicId) {
        var topic = router.metadata().image().topics().topic(topicId);
        return topic.map(TopicImage::name).filter(router.mayDescribe(caller));
    }

    @Override
    public void halfClose() {
        submit(new GroupEvent.Disconnected(streamId));
        listener.onEnded(Optional.empty());
    }

    @Override
    public void abort(ApiError error) {
        submit(new GroupEvent.Disconnected(streamId));
        listener.onEnded(Optional.of(error));
    }

    private void submit(GroupEvent event) {
        router.coordinator().submit(group, owner, streamId, event, this);
    }

    @Override
    public void onEffect(GroupEffect effect) {
        switch (effect) {
            case GroupEffect.Assigned assigned -> {
                var validated = validator.validate(group, assigned);
                lastResponse = CompletableFuture.allOf(lastResponse, validated);
                respond(() -> listener.onAssigned(validated.join()));
            }
            case GroupEffect.StreamCommitResponse(_, long requestId, var rejected) -> {
                Optional<ApiError> error =
                        rejected.isEmpty() ? Optional.empty() : Optional.of(notOwned(rejected));
                respond(() -> listener.onCommitted(requestId, error));
            }
            case GroupEffect.StreamEnded(_, var reason) -> {
                var error = router.coordinator().toApiError(reason, group, owner);
                respond(() -> listener.onEnded(Optional.of(error)));
            }
            case GroupEffect.MemberLeft _ -> respond(() -> listener.onEnded(Optional.empty()));
            case GroupEffect.Response _, GroupEffect.SendMessage _, GroupEffect.RunShareTask _ ->
                    throw new IllegalStateException(
                            "unexpected effect for a member stream: " + effect);
        }
    }

    /// Sends a response in order, after any assignment whose offsets are still being validated.
    private void respond(Runnable response) {
        if (lastResponse.isDone()) {
            response.run();
        } else {
            lastResponse = lastResponse.whenComplete((_, _) -> response.run());
        }
    }

    private ApiError notOwned(List<TopicIdPartition> rejected) {
        var names = new StringJoiner(",");
        for (var each : rejected) {
            visibleName(each.topicId()).ifPresent(name -> names.add(name + "-" + each.partition()));
        }
        return ApiError.of(
                        ErrorReason.FENCED_MEMBER_EPOCH,
                        rejected.size()
                                + " offsets were not committed: their partitions are no longer"
                                + " assigned to this member")
                .with("rejected_partitions", names);
    }

    @Override
    public void onNotCoordinator() {
        listener.onEnded(Optional.of(router.notCoordinator(group)));
    }
}
