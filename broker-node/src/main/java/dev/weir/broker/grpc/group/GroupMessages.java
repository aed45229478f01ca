// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberJoin;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.MemberClient;
import dev.weir.broker.limits.core.BoundedPattern;
import dev.weir.broker.limits.core.PatternResult;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.TopicRefs;
import dev.weir.metadata.codec.ProtoValues;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/// What groups' coordinators hear and say, as it is written on the wire. Stateless.
public final class GroupMessages {

    /// A member and its partitions have to fit into one record.
    private static final int TOPICS_MAX = 1_000;

    private static final int REBALANCE_TIMEOUT_MS = 60_000;
    private static final int REBALANCE_TIMEOUT_MS_MAX = 24 * 60 * 60 * 1000;

    private GroupMessages() {}

    /// A name that a group can have.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    public static String group(String name) {
        GroupErrors.requireName(name);
        return name;
    }

    private static String text(String field, String value) {
        GroupErrors.requireText(field, value, 0);
        return value;
    }

    /// What a stream says about its member.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    static GroupEvent.Joined joined(long stream, MemberJoin membership) {
        int timeoutMs = membership.getRebalanceTimeoutMs();
        if (timeoutMs < 0 || timeoutMs > REBALANCE_TIMEOUT_MS_MAX) {
            throw new ApiException(
                    ApiError.badField(
                            "rebalance_timeout_ms", "must be 0 to " + REBALANCE_TIMEOUT_MS_MAX));
        }
        return new GroupEvent.Joined(
                stream,
                text("member_id", membership.getMemberId()),
                UUID.randomUUID().toString(),
                text("instance_id", membership.getInstanceId()),
                MemberClient.withStream(
                        text("client_id", membership.getClientId()), process(membership)),
                subscription(membership.getSubscription()),
                timeoutMs == 0 ? REBALANCE_TIMEOUT_MS : timeoutMs);
    }

    private static Optional<UUID> process(MemberJoin membership) {
        var process = membership.getProcess();
        if (process.isEmpty()) {
            return Optional.empty();
        }
        if (process.size() != 2 * Long.BYTES) {
            throw new ApiException(ApiError.badField("process", "must have 16 bytes"));
        }
        return Optional.of(ProtoValues.id(process));
    }

    /// @throws ApiException `INVALID_REQUEST`, `INVALID_TOPIC_NAME`
    static GroupSubscription subscription(Subscription wanted) {
        if (wanted.getTopicsCount() == 0 && wanted.getTopicPattern().isEmpty()) {
            throw new ApiException(
                    ApiError.badField("subscription", "must have topics or a topic_pattern"));
        }
        if (wanted.getTopicsCount() > TOPICS_MAX) {
            throw new ApiException(
                    ApiError.badField("subscription.topics", "must be at most " + TOPICS_MAX));
        }
        wanted.getTopicsList().forEach(TopicErrors::requireName);
        text("subscription.topic_pattern", wanted.getTopicPattern());
        if (BoundedPattern.compile(wanted.getTopicPattern())
                instanceof PatternResult.Rejected(var reason)) {
            throw new ApiException(ApiError.badField("subscription.topic_pattern", reason));
        }
        text("subscription.rack", wanted.getRack());
        return GroupViews.read(wanted);
    }

    /// @param nowMs wall clock
    static CommittedOffset offset(GroupOffset wanted, long nowMs) {
        return new CommittedOffset(wanted.getOffset(), wanted.getMetadata(), nowMs);
    }

    static JoinResponse response(GroupEffect.Assigned assigned) {
        var assignment =
                Assignment.newBuilder()
                        .setMemberId(assigned.memberId())
                        .setMemberEpoch(assigned.epoch())
                        .setStandby(assigned.isStandby());
        for (var given : assigned.partitions()) {
            var partition =
                    AssignedPartition.newBuilder()
                            .setTopic(given.topic())
                            .setTopicId(TopicRefs.bytes(given.partition().topicId()))
                            .setPartition(given.partition().partition())
                            .setCreatedAfterSubscription(given.isYounger());
            given.committedOffset().ifPresent(partition::setCommittedOffset);
            assignment.addPartitions(partition);
        }
        return JoinResponse.newBuilder().setAssignment(assignment).build();
    }

    /// @param image names the topics
    static JoinResponse response(GroupEffect.CommitAnswered answered, ClusterImage image) {
        var answer = CommitResult.newBuilder().setRequestId(answered.requestId());
        if (!answered.refused().isEmpty()) {
            var names =
                    answered.refused().stream()
                            .flatMap(
                                    partition ->
                                            image.topics().topic(partition.topicId()).stream()
                                                    .map(
                                                            topic ->
                                                                    topic.name()
                                                                            + "-"
                                                                            + partition
                                                                                    .partition()))
                            .collect(Collectors.joining(","));
            answer.setError(
                    ErrorMapping.toStatus(
                            ApiError.of(
                                            ErrorReason.FENCED_MEMBER_EPOCH,
                                            answered.refused().size()
                                                    + " offsets were not committed: the partitions"
                                                    + " are no longer the member's")
                                    .with("rejected_partitions", names)));
        }
        return JoinResponse.newBuilder().setCommitted(answer).build();
    }
}
