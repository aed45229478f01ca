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
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.MemberClientInfo;
import dev.weir.broker.limits.core.BoundedRegex;
import dev.weir.broker.limits.core.PatternCompileResult;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.TopicRefs;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.image.ClusterImage;

import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/// Validates and converts the protobuf messages of the group membership protocol: requests to
/// coordinator events, and coordinator results to responses.
public final class GroupMembershipMessages {

    /// The maximum number of topics in a subscription. A member and its partitions must fit into
    /// one record.
    private static final int MAX_TOPICS = 1_000;

    private static final int DEFAULT_REBALANCE_TIMEOUT_MS = 60_000;
    private static final int MAX_REBALANCE_TIMEOUT_MS = 24 * 60 * 60 * 1000;

    private GroupMembershipMessages() {}

    /// Validates a group name and returns it.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is invalid
    public static String requireGroupName(String name) {
        GroupApiErrors.requireName(name);
        return name;
    }

    private static String requireText(String field, String value) {
        GroupApiErrors.requireText(field, value, 0);
        return value;
    }

    /// Validates a join request and converts it to a coordinator event.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TOPIC_NAME`
    static GroupEvent.Joined joinEvent(long stream, MemberJoin membership) {
        int timeoutMs = membership.getRebalanceTimeoutMs();
        if (timeoutMs < 0 || timeoutMs > MAX_REBALANCE_TIMEOUT_MS) {
            throw new ApiException(
                    ApiError.badField(
                            "rebalance_timeout_ms",
                            "must be between 0 and " + MAX_REBALANCE_TIMEOUT_MS));
        }
        return new GroupEvent.Joined(
                stream,
                requireText("member_id", membership.getMemberId()),
                UUID.randomUUID().toString(),
                requireText("instance_id", membership.getInstanceId()),
                MemberClientInfo.withStream(
                        requireText("client_id", membership.getClientId()), process(membership)),
                subscription(membership.getSubscription()),
                timeoutMs == 0 ? DEFAULT_REBALANCE_TIMEOUT_MS : timeoutMs);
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
    static GroupSubscription subscription(Subscription requested) {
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

    /// Converts an offset that is committed at `nowMs`, in epoch milliseconds.
    static CommittedOffset offset(GroupOffset requested, long nowMs) {
        return new CommittedOffset(requested.getOffset(), requested.getMetadata(), nowMs);
    }

    static JoinResponse response(GroupEffect.Assigned assigned) {
        var assignment =
                Assignment.newBuilder()
                        .setMemberId(assigned.memberId())
                        .setMemberEpoch(assigned.epoch())
                        .setStandby(assigned.isStandby());
        for (var assignedPartition : assigned.partitions()) {
            var partition =
                    AssignedPartition.newBuilder()
                            .setTopic(assignedPartition.topic())
                            .setTopicId(TopicRefs.bytes(assignedPartition.partition().topicId()))
                            .setPartition(assignedPartition.partition().partition())
                            .setCreatedAfterSubscription(
                                    assignedPartition.isCreatedAfterSubscription());
            assignedPartition.committedOffset().ifPresent(partition::setCommittedOffset);
            assignment.addPartitions(partition);
        }
        return JoinResponse.newBuilder().setAssignment(assignment).build();
    }

    /// Converts a commit result, using `image` to look up the topic names of rejected partitions.
    static JoinResponse response(GroupEffect.StreamCommitResponse effect, ClusterImage image) {
        var result = CommitResult.newBuilder().setRequestId(effect.requestId());
        if (!effect.rejected().isEmpty()) {
            var names =
                    effect.rejected().stream()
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
            result.setError(
                    ApiErrorMapper.toStatus(
                            ApiError.of(
                                            ErrorReason.FENCED_MEMBER_EPOCH,
                                            effect.rejected().size()
                                                    + " offsets were not committed: their"
                                                    + " partitions are no longer assigned to this"
                                                    + " member")
                                    .with("rejected_partitions", names)));
        }
        return JoinResponse.newBuilder().setCommitted(result).build();
    }
}
