// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;

/// A response or notification from the group coordinator to a client, or a message to a transaction
/// coordinator.
///
/// Effects are delivered in order, and only after all earlier records are committed, so the
/// recipient can rely on them even after a coordinator failover.
public sealed interface GroupEffect extends CoordinatorShard.Effect {

    @Override
    default boolean isFinal() {
        return switch (this) {
            case Assigned _, StreamCommitResponse _, SendMessage _, RunShareTask _ -> false;
            case StreamEnded _, MemberLeft _, Response _ -> true;
        };
    }

    /// The single response to a call. All other effects with a recipient go to streams.
    sealed interface Response extends GroupEffect {}

    /// A member's complete new assignment.
    ///
    /// @param isStandby whether it has no partitions because other members own all that it
    ///   subscribes to
    record Assigned(
            long recipient,
            String memberId,
            long epoch,
            List<AssignedPartition> partitions,
            boolean isStandby)
            implements GroupEffect {

        /// Returns this assignment with committed offsets that do not exceed the given ones.
        public Assigned withOffsetsAtMost(Map<TopicIdPartition, Long> limits) {
            var limited =
                    partitions.stream()
                            .map(
                                    each ->
                                            each.atMost(
                                                    limits.getOrDefault(
                                                            each.partition(), Long.MAX_VALUE)))
                            .toList();
            return new Assigned(recipient, memberId, epoch, limited, isStandby);
        }

        /// Returns this assignment without the committed leader epochs of some partitions.
        public Assigned withoutEpochsOf(Set<TopicIdPartition> ids) {
            var changed =
                    partitions.stream()
                            .map(
                                    each ->
                                            ids.contains(each.partition())
                                                    ? each.withoutEpoch()
                                                    : each)
                            .toList();
            return new Assigned(recipient, memberId, epoch, changed, isStandby);
        }
    }

    /// One partition of an assignment.
    ///
    /// @param topic the topic name
    /// @param committedOffset the offset to resume at; empty if the group has not committed one
    /// @param committedEpoch the leader epoch of that commit, if known
    /// @param isCreatedAfterSubscription whether the partition was created after the group first
    ///   subscribed to its topic; if so, and nothing is committed, it is read from its first record
    record AssignedPartition(
            String topic,
            TopicIdPartition partition,
            OptionalLong committedOffset,
            OptionalInt committedEpoch,
            boolean isCreatedAfterSubscription) {

        private AssignedPartition withoutEpoch() {
            return new AssignedPartition(
                    topic,
                    partition,
                    committedOffset,
                    OptionalInt.empty(),
                    isCreatedAfterSubscription);
        }

        private AssignedPartition atMost(long limit) {
            return committedOffset.orElse(-1) <= limit
                    ? this
                    : new AssignedPartition(
                            topic,
                            partition,
                            OptionalLong.of(limit),
                            committedEpoch,
                            isCreatedAfterSubscription);
        }
    }

    /// The response to a commit sent on a member's stream.
    ///
    /// @param rejected the partitions whose offsets were not stored because the member does not own
    ///   them
    record StreamCommitResponse(long recipient, long requestId, List<TopicIdPartition> rejected)
            implements GroupEffect {}

    /// Ends a member's stream with an error.
    record StreamEnded(long recipient, GroupError error) implements GroupEffect {}

    /// Confirms that the stream's member has left the group.
    record MemberLeft(long recipient) implements GroupEffect {}

    /// The response to a heartbeat.
    ///
    /// @param epoch the member epoch of the current assignment
    /// @param hasPendingPartitions whether the member may still be assigned more partitions
    /// @param heartbeatIntervalMs the interval configured for the group
    /// @param partitions the complete assignment; empty if the member already has it
    record HeartbeatResponse(
            long recipient,
            String memberId,
            long epoch,
            boolean hasPendingPartitions,
            int heartbeatIntervalMs,
            Optional<List<AssignedPartition>> partitions)
            implements Response {}

    /// The heartbeat was accepted, but the member must repeat it with the partitions that it owns.
    record OwnershipRequested(long recipient) implements Response {}

    /// The response to a classic group request.
    record ClassicReply(long recipient, ClassicResponse response) implements Response {}

    /// The response to an offset commit that was not sent on a stream.
    ///
    /// @param error present if the whole commit was rejected
    /// @param rejected partitions whose offsets were not stored, because their topic is deleted or
    ///   the member's epoch is stale
    /// @param replaced the offsets that a client from outside the group has overwritten; empty for
    ///   a member's commit
    record OffsetCommitResponse(
            long recipient,
            Optional<ClassicGroupError> error,
            List<TopicIdPartition> rejected,
            Map<TopicIdPartition, CommittedOffset> replaced)
            implements Response {

        /// Creates a response without replaced offsets.
        public OffsetCommitResponse(
                long recipient,
                Optional<ClassicGroupError> error,
                List<TopicIdPartition> rejected) {
            this(recipient, error, rejected, Map.of());
        }
    }

    /// The response to a transactional commit whose producer may not write. No offset was stored.
    record TransactionRejected(long recipient, TransactionRejection reason) implements Response {}

    /// The group's committed offsets.
    ///
    /// @param pending the partitions whose committed offset an open transaction may still change
    record OffsetFetchResponse(
            long recipient,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> pending)
            implements Response {}

    /// A response without data. An empty `error` means success.
    record StatusResponse(long recipient, Optional<GroupError> error) implements Response {}

    /// The response to a describe request.
    record DescribeResponse(long recipient, GroupSnapshot group) implements Response {}

    /// The response to a successful event of a share group.
    record ShareReply(long recipient, ShareResult result) implements Response {}

    /// Asks the node to execute a task of a share group. It belongs to no call, and may be lost.
    record RunShareTask(ShareTask task) implements GroupEffect {
        @Override
        public long recipient() {
            return NO_CALL;
        }
    }

    /// A message to a transaction coordinator. It belongs to no call, and may be lost.
    record SendMessage(TransactionMessage.ToCoordinator message) implements GroupEffect {
        @Override
        public long recipient() {
            return NO_CALL;
        }
    }
}
