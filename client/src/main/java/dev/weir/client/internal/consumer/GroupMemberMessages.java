// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.Assignment;
import dev.weir.api.v1.CommitResult;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.api.v1.TransactionOffsets;
import dev.weir.client.AdminResults;
import dev.weir.client.Assignor;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.core.CommitOutcome;
import dev.weir.client.internal.core.FetchPosition;
import dev.weir.client.internal.core.GroupMemberEffect;
import dev.weir.client.internal.core.GroupTopicPartition;
import dev.weir.client.internal.core.MemberAssignment;
import dev.weir.client.internal.core.MembershipEndReason;
import dev.weir.client.internal.core.OffsetAndEpoch;

import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Converts between the gRPC messages that a consumer exchanges with its group coordinator (join,
/// assignment, commit and leave) and the types of the client's membership state machine.
final class GroupMemberMessages {

    private GroupMemberMessages() {}

    static JoinRequest join(ConsumerConfig config, String memberId) {
        var subscription =
                Subscription.newBuilder()
                        .addAllTopics(config.topics())
                        .setAssignor(assignor(config.assignor()))
                        .setRack(config.rack());
        if (config.topicPattern() != null) {
            subscription.setTopicPattern(config.topicPattern());
        }
        return JoinRequest.newBuilder()
                .setJoin(
                        dev.weir.api.v1.MemberJoin.newBuilder()
                                .setGroup(config.groupId())
                                .setMemberId(memberId)
                                .setSubscription(subscription)
                                .setInstanceId(config.groupInstanceId())
                                .setRebalanceTimeoutMs((int) config.rebalanceTimeout().toMillis())
                                .setAppliedFilter(config.appliedFilter())
                                .setClientId(config.clientId()))
                .build();
    }

    static JoinRequest acknowledgement(long epoch) {
        return JoinRequest.newBuilder().setAcknowledgedEpoch(epoch).build();
    }

    static JoinRequest heartbeat() {
        return JoinRequest.newBuilder().setHeartbeat(true).build();
    }

    static JoinRequest leave() {
        return JoinRequest.newBuilder().setLeave(true).build();
    }

    static JoinRequest commit(GroupMemberEffect.Commit<?> commit) {
        var message =
                MemberCommit.newBuilder()
                        .setRequestId(commit.requestId())
                        .setMemberEpoch(commit.epoch());
        commit.offsets()
                .forEach((partition, offset) -> message.addOffsets(offset(partition, offset)));
        return JoinRequest.newBuilder().setCommit(message).build();
    }

    static TransactionOffsets transactionOffsets(
            ConsumerConfig config,
            MemberAssignment member,
            Map<GroupTopicPartition, OffsetAndEpoch> offsets) {
        var message =
                TransactionOffsets.newBuilder()
                        .setGroup(config.groupId())
                        .setAppliedFilter(config.appliedFilter())
                        .setMemberId(member.memberId())
                        .setMemberEpoch(member.epoch());
        offsets.forEach((partition, offset) -> message.addOffsets(offset(partition, offset)));
        return message.build();
    }

    private static GroupOffset offset(GroupTopicPartition partition, OffsetAndEpoch offset) {
        var message =
                GroupOffset.newBuilder()
                        .setTopic(topicRef(partition))
                        .setPartition(partition.partition())
                        .setOffset(offset.offset());
        if (offset.hasEpoch()) {
            message.setLeaderEpoch(offset.leaderEpoch());
        }
        return message.build();
    }

    /// Returns whether offsets were rejected because the member does not own their partitions.
    static boolean isNotOwner(ClientException failure) {
        return isRemoved(failure) || failure.reason().equals(ErrorReasons.FENCED_MEMBER_EPOCH);
    }

    static MemberAssignment assignment(Assignment assignment) {
        var partitions = new LinkedHashMap<GroupTopicPartition, Optional<OffsetAndEpoch>>();
        var createdAfterSubscription = new HashSet<GroupTopicPartition>();
        for (var each : assignment.getPartitionsList()) {
            var partition =
                    new GroupTopicPartition(
                            each.getTopic(),
                            AdminResults.hex(each.getTopicId()),
                            each.getPartition());
            if (each.getCreatedAfterSubscription()) {
                createdAfterSubscription.add(partition);
            }
            partitions.put(partition, committed(each));
        }
        return new MemberAssignment(
                assignment.getMemberId(),
                assignment.getMemberEpoch(),
                partitions,
                createdAfterSubscription);
    }

    private static Optional<OffsetAndEpoch> committed(AssignedPartition partition) {
        int epoch =
                partition.hasCommittedLeaderEpoch()
                        ? partition.getCommittedLeaderEpoch()
                        : FetchPosition.NO_EPOCH;
        return partition.hasCommittedOffset()
                ? Optional.of(new OffsetAndEpoch(partition.getCommittedOffset(), epoch))
                : Optional.empty();
    }

    /// Converts the result of an offset commit.
    ///
    /// @param requested the partitions in the request
    static CommitOutcome outcome(CommitResult result, Set<GroupTopicPartition> requested) {
        if (!result.hasError() || GrpcErrorMapper.isOk(result.getError())) {
            return new CommitOutcome.Stored();
        }
        var failure = GrpcErrorMapper.toException(result.getError());
        if (RetryPolicy.isRetriable(failure)) {
            return new CommitOutcome.Retry(GrpcErrorMapper.retryDelayMs(failure));
        }
        var names =
                Set.of(
                        failure.metadata()
                                .getOrDefault("rejected_partitions", "")
                                .split("[^a-zA-Z0-9._-]+"));
        var rejected =
                requested.stream()
                        .filter(each -> names.contains(each.topic() + "-" + each.partition()))
                        .collect(Collectors.toSet());
        return new CommitOutcome.Rejected(rejected.isEmpty() ? requested : rejected, failure);
    }

    /// Classifies the failure that ended a membership stream.
    static MembershipEndReason endReason(ClientException failure) {
        if (isRemoved(failure)) {
            return new MembershipEndReason.Removed(failure);
        }
        if (failure.reason().equals(ErrorReasons.INSTANCE_ID_IN_USE)) {
            return new MembershipEndReason.InstanceIdInUse(failure);
        }
        // No other consumer has this member id, so the conflict is with one of its own abandoned
        // streams that a node delivered late.
        boolean isOwnStaleStream = failure.reason().equals(ErrorReasons.MEMBER_MOVED);
        return isOwnStaleStream || RetryPolicy.isRetriable(failure)
                ? new MembershipEndReason.Disconnected(GrpcErrorMapper.retryDelayMs(failure))
                : new MembershipEndReason.Rejected(failure);
    }

    /// Returns whether the failure means that the member was removed from its group.
    static boolean isRemoved(ClientException failure) {
        return failure.reason().equals(ErrorReasons.UNKNOWN_MEMBER)
                || failure.reason().equals(ErrorReasons.SESSION_TIMED_OUT)
                || failure.reason().equals(ErrorReasons.REBALANCE_TIMED_OUT);
    }

    /// Returns the error that the coordinator would return for a commit to partitions that the
    /// member does not own.
    static ClientException fenced(List<TopicPartition> partitions) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.FAILED_PRECONDITION,
                ErrorReasons.FENCED_MEMBER_EPOCH,
                "cannot commit offsets for partitions that are not assigned to this consumer: "
                        + partitions,
                Map.of("rejected_partitions", partitions.toString()),
                Optional.empty());
    }

    private static TopicRef topicRef(GroupTopicPartition partition) {
        return TopicRef.newBuilder().setId(topicId(partition)).build();
    }

    static ByteString topicId(GroupTopicPartition partition) {
        return ByteString.copyFrom(HexFormat.of().parseHex(partition.topicId()));
    }

    private static dev.weir.api.v1.Assignor assignor(Assignor assignor) {
        return switch (assignor) {
            case STICKY -> dev.weir.api.v1.Assignor.ASSIGNOR_STICKY;
            case UNIFORM -> dev.weir.api.v1.Assignor.ASSIGNOR_UNIFORM;
            case RANGE -> dev.weir.api.v1.Assignor.ASSIGNOR_RANGE;
            case RACK -> dev.weir.api.v1.Assignor.ASSIGNOR_RACK;
        };
    }
}
