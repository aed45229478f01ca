// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.core.SubscriptionUpdate;
import dev.weir.common.TopicIdPartition;
import dev.weir.regex.BoundedRegex;
import dev.weir.regex.PatternCompileResult;

import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Handles `ConsumerGroupHeartbeat` (KIP-848), with which a consumer joins or leaves a group,
/// reports its subscription and owned partitions, and receives its assignment.
record ConsumerGroupHeartbeatHandler(GroupService groups)
        implements KafkaApiHandler<ConsumerGroupHeartbeatRequestData> {

    /// The member epoch with which a static member leaves temporarily. An epoch of -1 leaves
    /// permanently.
    static final int STATIC_LEAVE_EPOCH = -2;

    private static final int DEFAULT_REBALANCE_TIMEOUT_MS = 60_000;

    /// The longest heartbeat interval of a member that is waiting for partitions.
    private static final int RECONCILING_INTERVAL_MS = 500;

    @Override
    public void handle(ConsumerGroupHeartbeatRequestData request, KafkaCall call) {
        var error = validate(request, call.version());
        if (error != Errors.NONE) {
            call.respond(errorResponse(error));
            return;
        }
        var regex = request.subscribedTopicRegex();
        if (regex != null
                && BoundedRegex.compile(regex)
                        instanceof PatternCompileResult.Rejected(var reason)) {
            call.respond(
                    errorResponse(Errors.INVALID_REGULAR_EXPRESSION)
                            .setErrorMessage("SubscribedTopicRegex " + reason));
            return;
        }
        boolean isLeaving = request.memberEpoch() < 0;
        var _ =
                (isLeaving ? leave(request, call) : heartbeat(request, call))
                        .exceptionally(ConsumerGroupHeartbeatHandler::failureResponse)
                        .thenAccept(call::respond);
    }

    /// Returns the error for a malformed request or an unknown assignor, or `NONE`.
    private static Errors validate(ConsumerGroupHeartbeatRequestData request, short version) {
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
            case STATIC_LEAVE_EPOCH -> request.instanceId() != null;
            default -> request.memberEpoch() >= -1;
        };
    }

    private static boolean isBlank(@Nullable String text) {
        return text != null && text.isBlank();
    }

    private static Optional<AssignmentStrategy> assignor(String name) {
        return switch (name) {
            case "uniform" -> Optional.of(AssignmentStrategy.STICKY);
            case "range" -> Optional.of(AssignmentStrategy.RANGE);
            default -> Optional.empty();
        };
    }

    private static ConsumerGroupHeartbeatResponseData failureResponse(Throwable failure) {
        if (GroupErrorMapper.hasReason(failure, ErrorReason.MEMBER_MOVED)) {
            return errorResponse(Errors.FENCED_INSTANCE_ID);
        }
        if (GroupErrorMapper.hasReason(failure, ErrorReason.GROUP_NOT_EMPTY)) {
            // The group's classic members cannot share it.
            return errorResponse(Errors.GROUP_ID_NOT_FOUND)
                    .setErrorMessage(Failures.unwrap(failure).getMessage());
        }
        if (GroupErrorMapper.hasReason(failure, ErrorReason.GROUP_FILTER_MISMATCH)) {
            // Clients treat this code as fatal, and show the message.
            return errorResponse(Errors.INVALID_REQUEST)
                    .setErrorMessage(Failures.unwrap(failure).getMessage());
        }
        return errorResponse(GroupErrorMapper.ofGroupOrTopic(failure));
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> leave(
            ConsumerGroupHeartbeatRequestData request, KafkaCall call) {
        return groups.leave(
                        request.groupId(),
                        request.memberId(),
                        GroupMemberFields.orEmpty(request.instanceId()),
                        request.memberEpoch() == STATIC_LEAVE_EPOCH,
                        call.caller())
                .thenApply(
                        _ ->
                                new ConsumerGroupHeartbeatResponseData()
                                        .setMemberId(request.memberId())
                                        .setMemberEpoch(request.memberEpoch()));
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> heartbeat(
            ConsumerGroupHeartbeatRequestData request, KafkaCall call) {
        var memberId =
                request.memberId().isEmpty() ? UUID.randomUUID().toString() : request.memberId();
        var changes = changes(request);
        var client =
                new MemberClientInfo(
                        GroupMemberFields.clientId(call), GroupMemberFields.host(call), true);
        int rebalanceTimeoutMs =
                request.rebalanceTimeoutMs() > 0
                        ? request.rebalanceTimeoutMs()
                        : DEFAULT_REBALANCE_TIMEOUT_MS;
        return groups.heartbeat(
                        request.groupId(),
                        (id, mayDescribe) ->
                                new GroupEvent.Heartbeat(
                                        id,
                                        memberId,
                                        request.memberEpoch(),
                                        GroupMemberFields.orEmpty(request.instanceId()),
                                        client,
                                        changes,
                                        rebalanceTimeoutMs,
                                        owned(request),
                                        mayDescribe),
                        call.caller())
                .thenApply(
                        result ->
                                result.map(ConsumerGroupHeartbeatHandler::response)
                                        .orElseGet(() -> fullHeartbeatRequired()));
    }

    /// KIP-848 has no way to ask for a full heartbeat. After this retriable error both the Java
    /// client and librdkafka look up the coordinator and send one.
    private static ConsumerGroupHeartbeatResponseData fullHeartbeatRequired() {
        return errorResponse(Errors.NOT_COORDINATOR)
                .setErrorMessage(
                        "The coordinator needs the member's owned partitions; send a full"
                                + " heartbeat.");
    }

    private static SubscriptionUpdate changes(ConsumerGroupHeartbeatRequestData request) {
        return new SubscriptionUpdate(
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
            for (int partition : topic.partitions()) {
                owned.add(new TopicIdPartition(KafkaUuids.toJava(topic.topicId()), partition));
            }
        }
        return Optional.of(owned);
    }

    private static ConsumerGroupHeartbeatResponseData response(
            GroupEffect.HeartbeatResponse result) {
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(result.memberId())
                .setMemberEpoch(Math.toIntExact(result.epoch()))
                .setHeartbeatIntervalMs(
                        result.hasPendingPartitions()
                                ? Math.min(RECONCILING_INTERVAL_MS, result.heartbeatIntervalMs())
                                : result.heartbeatIntervalMs())
                .setAssignment(
                        result.partitions()
                                .map(ConsumerGroupHeartbeatHandler::assignment)
                                .orElse(null));
    }

    private static Assignment assignment(List<GroupEffect.AssignedPartition> partitions) {
        var byTopic = new TreeMap<UUID, TopicPartitions>();
        for (var assigned : partitions) {
            var id = assigned.partition();
            var topic = byTopic.computeIfAbsent(id.topicId(), _ -> new TopicPartitions());
            topic.setTopicId(KafkaUuids.toKafka(id.topicId())).partitions().add(id.partition());
        }
        return new Assignment().setTopicPartitions(List.copyOf(byTopic.values()));
    }

    private static ConsumerGroupHeartbeatResponseData errorResponse(Errors error) {
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }
}
