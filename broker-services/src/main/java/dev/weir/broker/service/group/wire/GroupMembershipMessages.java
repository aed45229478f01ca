// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberJoin;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.model.OffsetToSet;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.regex.BoundedRegex;
import dev.weir.regex.PatternCompileResult;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/// Validates and converts the protobuf messages of the group membership protocol: the requests and
/// responses of a [MemberStream], in both directions.
public final class GroupMembershipMessages {

    /// The maximum number of topics in a subscription. A member and its partitions must fit into
    /// one record.
    private static final int MAX_TOPICS = 1_000;

    private static final int DEFAULT_REBALANCE_TIMEOUT_MS = 60_000;
    private static final int MAX_REBALANCE_TIMEOUT_MS = 24 * 60 * 60 * 1000;

    private GroupMembershipMessages() {}

    private static String requireText(String field, String value) {
        GroupApiErrors.requireText(field, value, 0);
        return value;
    }

    /// Validates and converts a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TOPIC_NAME`
    public static MemberStream.Request fromMessage(JoinRequest request) {
        return switch (request.getRequestCase()) {
            case JOIN -> join(request.getJoin());
            case ACKNOWLEDGED_EPOCH -> new MemberStream.Acknowledge(request.getAcknowledgedEpoch());
            case COMMIT -> {
                var commit = request.getCommit();
                var offsets = offsets(commit.getOffsetsList());
                offsets.forEach(each -> GroupApiErrors.requireOffset(each.offset()));
                yield new MemberStream.Commit(
                        commit.getRequestId(), commit.getMemberEpoch(), offsets);
            }
            case LEAVE -> new MemberStream.Leave();
            case HEARTBEAT -> new MemberStream.Heartbeat();
            case REQUEST_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "request",
                                    "must be join, acknowledged_epoch, commit, heartbeat or"
                                            + " leave"));
        };
    }

    static JoinRequest toMessage(MemberStream.Request request) {
        var message = JoinRequest.newBuilder();
        switch (request) {
            case MemberStream.Join join ->
                    message.getJoinBuilder()
                            .setGroup(join.group())
                            .setMemberId(join.memberId())
                            .setInstanceId(join.instanceId())
                            .setClientId(join.client().id())
                            .setProcess(
                                    join.client()
                                            .proxyIncarnation()
                                            .map(TopicRefs::bytes)
                                            .orElse(ByteString.EMPTY))
                            .setSubscription(
                                    GroupDescriptionMessages.subscription(join.subscription()))
                            .setAppliedFilter(join.appliedFilter())
                            .setRebalanceTimeoutMs(join.rebalanceTimeoutMs());
            case MemberStream.Acknowledge(long epoch) -> message.setAcknowledgedEpoch(epoch);
            case MemberStream.Commit(long requestId, long epoch, var offsets) -> {
                var commit =
                        message.getCommitBuilder().setRequestId(requestId).setMemberEpoch(epoch);
                for (var each : offsets) {
                    var topic =
                            switch (each.partition().topic()) {
                                case RequestedTopic.ById(var id) -> TopicRefs.ref(id);
                                case RequestedTopic.ByName(var name) ->
                                        TopicRef.newBuilder().setName(name).build();
                            };
                    commit.addOffsets(offset(topic, each.partition().number(), each.offset()));
                }
            }
            case MemberStream.Heartbeat _ -> message.setHeartbeat(true);
            case MemberStream.Leave _ -> message.setLeave(true);
        }
        return message.build();
    }

    private static MemberStream.Join join(MemberJoin membership) {
        GroupApiErrors.requireName(membership.getGroup());
        int timeoutMs = membership.getRebalanceTimeoutMs();
        if (timeoutMs < 0 || timeoutMs > MAX_REBALANCE_TIMEOUT_MS) {
            throw new ApiException(
                    ApiError.badField(
                            "rebalance_timeout_ms",
                            "must be between 0 and " + MAX_REBALANCE_TIMEOUT_MS));
        }
        return new MemberStream.Join(
                membership.getGroup(),
                requireText("member_id", membership.getMemberId()),
                requireText("instance_id", membership.getInstanceId()),
                MemberClientInfo.withStream(
                        requireText("client_id", membership.getClientId()), process(membership)),
                subscription(membership.getSubscription()),
                timeoutMs == 0 ? DEFAULT_REBALANCE_TIMEOUT_MS : timeoutMs,
                membership.getAppliedFilter());
    }

    private static Optional<UUID> process(MemberJoin membership) {
        var process = membership.getProcess();
        if (process.isEmpty()) {
            return Optional.empty();
        }
        if (process.size() != 2 * Long.BYTES) {
            throw new ApiException(ApiError.badField("process", "must have 16 bytes"));
        }
        return Optional.of(MetadataProtoConverter.id(process));
    }

    /// Validates and converts a subscription.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TOPIC_NAME`
    public static GroupSubscription subscription(Subscription requested) {
        if (requested.getTopicsCount() == 0 && requested.getTopicPattern().isEmpty()) {
            throw new ApiException(
                    ApiError.badField("subscription", "must have topics or a topic_pattern"));
        }
        if (requested.getTopicsCount() > MAX_TOPICS) {
            throw new ApiException(
                    ApiError.badField(
                            "subscription.topics",
                            "must not contain more than " + MAX_TOPICS + " topics"));
        }
        requested.getTopicsList().forEach(TopicErrors::requireName);
        requireText("subscription.topic_pattern", requested.getTopicPattern());
        if (BoundedRegex.compile(requested.getTopicPattern())
                instanceof PatternCompileResult.Rejected(var reason)) {
            throw new ApiException(ApiError.badField("subscription.topic_pattern", reason));
        }
        requireText("subscription.rack", requested.getRack());
        return GroupDescriptionMessages.fromMessage(requested);
    }

    /// Converts offsets that are committed now.
    ///
    /// @throws ApiException `INVALID_REQUEST` if a topic reference is malformed
    public static List<OffsetToSet> offsets(List<GroupOffset> requested) {
        long nowMs = System.currentTimeMillis();
        var offsets = new ArrayList<OffsetToSet>(requested.size());
        for (var each : requested) {
            var key = new RequestedPartition(TopicRefs.key(each.getTopic()), each.getPartition());
            var epoch = leaderEpoch(each.hasLeaderEpoch(), each.getLeaderEpoch());
            offsets.add(
                    new OffsetToSet(
                            key,
                            new CommittedOffset(
                                    each.getOffset(), epoch, each.getMetadata(), nowMs)));
        }
        return offsets;
    }

    /// Converts an optional field. As in Kafka, a negative epoch is unknown.
    static OptionalInt leaderEpoch(boolean isSet, int epoch) {
        return isSet && epoch >= 0 ? OptionalInt.of(epoch) : OptionalInt.empty();
    }

    static GroupOffset.Builder offset(TopicRef topic, int partition, CommittedOffset committed) {
        var message =
                GroupOffset.newBuilder()
                        .setTopic(topic)
                        .setPartition(partition)
                        .setOffset(committed.offset())
                        .setMetadata(committed.metadata());
        committed.leaderEpoch().ifPresent(message::setLeaderEpoch);
        return message;
    }

    public static JoinResponse response(GroupEffect.Assigned assigned, int heartbeatIntervalMs) {
        var assignment =
                Assignment.newBuilder()
                        .setMemberId(assigned.memberId())
                        .setMemberEpoch(assigned.epoch())
                        .setStandby(assigned.isStandby())
                        .setHeartbeatIntervalMs(heartbeatIntervalMs);
        for (var assignedPartition : assigned.partitions()) {
            var partition =
                    AssignedPartition.newBuilder()
                            .setTopic(assignedPartition.topic())
                            .setTopicId(TopicRefs.bytes(assignedPartition.partition().topicId()))
                            .setPartition(assignedPartition.partition().partition())
                            .setCreatedAfterSubscription(
                                    assignedPartition.isCreatedAfterSubscription());
            assignedPartition.committedOffset().ifPresent(partition::setCommittedOffset);
            assignedPartition.committedEpoch().ifPresent(partition::setCommittedLeaderEpoch);
            assignment.addPartitions(partition);
        }
        return JoinResponse.newBuilder().setAssignment(assignment).build();
    }

    public static JoinResponse response(long requestId, Optional<ApiError> error) {
        var result = CommitResult.newBuilder().setRequestId(requestId);
        error.map(ApiErrorMapper::toStatus).ifPresent(result::setError);
        return JoinResponse.newBuilder().setCommitted(result).build();
    }

    /// Converts another node's response and passes it to `listener`.
    static void deliver(JoinResponse response, MemberStream.Listener listener) {
        if (response.hasCommitted()) {
            var result = response.getCommitted();
            var status = Optional.of(result.getError()).filter(_ -> result.hasError());
            listener.onCommitted(result.getRequestId(), status.map(ApiErrorMapper::toError));
        } else if (response.hasAssignment()) {
            var assignment = response.getAssignment();
            var partitions =
                    assignment.getPartitionsList().stream().map(GroupMembershipMessages::partition);
            listener.onAssigned(
                    new GroupEffect.Assigned(
                            GroupEffect.NO_CALL,
                            assignment.getMemberId(),
                            assignment.getMemberEpoch(),
                            partitions.toList(),
                            assignment.getStandby()));
        }
    }

    private static GroupEffect.AssignedPartition partition(AssignedPartition message) {
        return new GroupEffect.AssignedPartition(
                message.getTopic(),
                new TopicIdPartition(TopicRefs.id(message.getTopicId()), message.getPartition()),
                message.hasCommittedOffset()
                        ? OptionalLong.of(message.getCommittedOffset())
                        : OptionalLong.empty(),
                leaderEpoch(message.hasCommittedLeaderEpoch(), message.getCommittedLeaderEpoch()),
                message.getCreatedAfterSubscription());
    }
}
