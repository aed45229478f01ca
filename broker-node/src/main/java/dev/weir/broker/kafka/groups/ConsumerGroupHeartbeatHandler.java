// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.group.Memberships;
import dev.weir.broker.group.core.Assignor;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.MemberClient;
import dev.weir.broker.group.core.SubscriptionChanges;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.limits.core.BoundedPattern;
import dev.weir.broker.limits.core.PatternResult;
import dev.weir.common.TopicIdPartition;

import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// A heartbeat of a member whose partitions the coordinator assigns: it says what it reads, and the
/// answer says what it may read.
public final class ConsumerGroupHeartbeatHandler
        implements Handler<ConsumerGroupHeartbeatRequestData> {

    /// With -1 it leaves for good.
    static final int LEAVES_FOR_A_WHILE = -2;

    private static final int REBALANCE_MS = 60_000;

    /// The longest heartbeat interval of a member that is waiting for partitions.
    private static final int SOON_MS = 500;

    private final Memberships groups;

    public ConsumerGroupHeartbeatHandler(Memberships groups) {
        this.groups = groups;
    }

    @Override
    public void handle(ConsumerGroupHeartbeatRequestData request, Call call) {
        var wrong = wrong(request, call.version());
        if (wrong != Errors.NONE) {
            call.answer(refused(wrong));
            return;
        }
        var regex = request.subscribedTopicRegex();
        if (regex != null
                && BoundedPattern.compile(regex) instanceof PatternResult.Rejected(var reason)) {
            call.answer(
                    refused(Errors.INVALID_REGULAR_EXPRESSION)
                            .setErrorMessage("SubscribedTopicRegex " + reason));
            return;
        }
        boolean isGoing = request.memberEpoch() < 0;
        var _ =
                (isGoing ? part(request, call) : beat(request, call))
                        .exceptionally(failure -> refused(code(failure)))
                        .thenAccept(call::answer);
    }

    /// What no member can say.
    private static Errors wrong(ConsumerGroupHeartbeatRequestData request, short version) {
        if (!isWellFormed(request, version)) {
            return Errors.INVALID_REQUEST;
        }
        var assignor = request.serverAssignor();
        if (assignor != null && assignor(assignor).isEmpty()) {
            return Errors.UNSUPPORTED_ASSIGNOR;
        }
        return Errors.NONE;
    }

    /// Applies the validation rules of KIP-848. From version 1, clients choose their member ids
    /// (KIP-1082).
    private static boolean isWellFormed(ConsumerGroupHeartbeatRequestData request, short version) {
        boolean needsMemberId = version >= 1 || request.memberEpoch() != 0;
        if ((needsMemberId && isBlank(request.memberId()))
                || isBlank(request.groupId())
                || isBlank(request.instanceId())
                || isBlank(request.rackId())) {
            return false;
        }
        return switch (request.memberEpoch()) {
            case 0 ->
                    request.rebalanceTimeoutMs() != -1
                            && request.topicPartitions() != null
                            && request.topicPartitions().isEmpty()
                            && (request.subscribedTopicNames() != null
                                    || request.subscribedTopicRegex() != null);
            case LEAVES_FOR_A_WHILE -> request.instanceId() != null;
            default -> request.memberEpoch() >= -1;
        };
    }

    private static boolean isBlank(@Nullable String text) {
        return text != null && text.isBlank();
    }

    private static Optional<Assignor> assignor(String name) {
        return switch (name) {
            case "uniform" -> Optional.of(Assignor.STICKY);
            case "range" -> Optional.of(Assignor.RANGE);
            default -> Optional.empty();
        };
    }

    private static Errors code(Throwable failure) {
        if (GroupCodes.hasReason(failure, ErrorReason.MEMBER_MOVED)) {
            return Errors.FENCED_INSTANCE_ID;
        }
        var error = GroupCodes.of(failure);
        // The group's members are of another kind.
        return error == Errors.NON_EMPTY_GROUP ? Errors.GROUP_ID_NOT_FOUND : error;
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> part(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        return Several.one(
                        () ->
                                groups.part(
                                        request.groupId(),
                                        request.memberId(),
                                        Members.text(request.instanceId()),
                                        request.memberEpoch() == LEAVES_FOR_A_WHILE,
                                        call.caller()))
                .thenApply(
                        _ ->
                                new ConsumerGroupHeartbeatResponseData()
                                        .setMemberId(request.memberId())
                                        .setMemberEpoch(request.memberEpoch()));
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> beat(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        var memberId =
                request.memberId().isEmpty() ? UUID.randomUUID().toString() : request.memberId();
        var changes = changes(request);
        var client = new MemberClient(Members.name(call), Members.host(call), true);
        int rebalanceMs =
                request.rebalanceTimeoutMs() > 0 ? request.rebalanceTimeoutMs() : REBALANCE_MS;
        return Several.one(
                        () ->
                                groups.beat(
                                        request.groupId(),
                                        number ->
                                                new GroupEvent.Beat(
                                                        number,
                                                        memberId,
                                                        request.memberEpoch(),
                                                        Members.text(request.instanceId()),
                                                        client,
                                                        changes,
                                                        rebalanceMs,
                                                        owned(request)),
                                        call.caller()))
                .thenApply(
                        answer ->
                                answer.map(ConsumerGroupHeartbeatHandler::response)
                                        .orElseGet(() -> fullHeartbeatRequired()));
    }

    /// KIP-848 has no way to ask for a full heartbeat. After this retriable error both the Java
    /// client and librdkafka look up the coordinator and send one.
    private static ConsumerGroupHeartbeatResponseData fullHeartbeatRequired() {
        return refused(Errors.NOT_COORDINATOR)
                .setErrorMessage(
                        "The coordinator needs the member's owned partitions; send a full"
                                + " heartbeat.");
    }

    private static SubscriptionChanges changes(ConsumerGroupHeartbeatRequestData request) {
        return new SubscriptionChanges(
                Optional.ofNullable(request.subscribedTopicNames()).map(TreeSet::new),
                Optional.ofNullable(request.subscribedTopicRegex()),
                Optional.ofNullable(request.serverAssignor())
                        .flatMap(ConsumerGroupHeartbeatHandler::assignor),
                Optional.ofNullable(request.rackId()));
    }

    private static Optional<SortedSet<TopicIdPartition>> owned(
            ConsumerGroupHeartbeatRequestData request) {
        if (request.topicPartitions() == null) {
            return Optional.empty();
        }
        var owned = new TreeSet<TopicIdPartition>();
        for (var topic : request.topicPartitions()) {
            for (int number : topic.partitions()) {
                owned.add(new TopicIdPartition(Ids.uuid(topic.topicId()), number));
            }
        }
        return Optional.of(owned);
    }

    private static ConsumerGroupHeartbeatResponseData response(GroupEffect.BeatAnswered answer) {
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(answer.memberId())
                .setMemberEpoch(Math.toIntExact(answer.epoch()))
                .setHeartbeatIntervalMs(
                        answer.isAwaited()
                                ? Math.min(SOON_MS, answer.heartbeatIntervalMs())
                                : answer.heartbeatIntervalMs())
                .setAssignment(
                        answer.partitions()
                                .map(ConsumerGroupHeartbeatHandler::assignment)
                                .orElse(null));
    }

    private static Assignment assignment(List<GroupEffect.Given> partitions) {
        var byTopic = new TreeMap<UUID, List<Integer>>();
        for (var given : partitions) {
            byTopic.computeIfAbsent(given.partition().topicId(), _ -> new ArrayList<>())
                    .add(given.partition().partition());
        }
        var assignment = new Assignment();
        byTopic.forEach(
                (topicId, numbers) ->
                        assignment
                                .topicPartitions()
                                .add(
                                        new TopicPartitions()
                                                .setTopicId(Ids.kafka(topicId))
                                                .setPartitions(numbers)));
        return assignment;
    }

    private static ConsumerGroupHeartbeatResponseData refused(Errors why) {
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(why.code())
                .setErrorMessage(why.message());
    }
}
