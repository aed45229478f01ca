// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;

/// An input to a group's state machine: a client request or a change in a member's stream. Streams
/// and calls are identified by ids that are never reused.
public sealed interface GroupEvent {

    /// An event from a member that uses server-side assignment.
    sealed interface ConsumerEvent extends GroupEvent {}

    /// A member joins or reconnects on a stream, or changes its subscription.
    ///
    /// @param memberId the id that the coordinator assigned earlier; empty for a new member
    /// @param newMemberId the id to assign to a new member
    /// @param mayDescribe tests whether the sender may describe a topic name. It must be equal for
    ///   senders with the same identity
    record Joined(
            long stream,
            String memberId,
            String newMemberId,
            String instanceId,
            MemberClientInfo client,
            GroupSubscription subscription,
            int rebalanceTimeoutMs,
            Predicate<String> mayDescribe)
            implements ConsumerEvent {}

    /// The member confirms that it reads only the partitions assigned in `epoch`.
    record Acknowledged(long stream, long epoch) implements ConsumerEvent {}

    /// The member commits offsets: it has processed all records below them.
    ///
    /// @param memberEpoch the epoch of the latest assignment that it has received
    record Committed(
            long stream,
            long requestId,
            long memberEpoch,
            SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements ConsumerEvent {}

    /// The member leaves the group permanently.
    record Left(long stream) implements ConsumerEvent {}

    /// A stream closed without its member leaving the group.
    record Disconnected(long stream) implements ConsumerEvent {}

    /// A heartbeat from a member without a stream (KIP-848).
    ///
    /// @param epoch the epoch of the latest assignment that it has received; 0 to join or rejoin
    ///   with no partitions
    /// @param instanceId empty unless it is a static member
    /// @param changes the changes to its subscription
    /// @param rebalanceTimeoutMs how long it may take to release revoked partitions; used only with
    ///   epoch 0
    /// @param owned the partitions that it owns; empty if unchanged
    /// @param mayDescribe as in [Joined]
    record Heartbeat(
            long callId,
            String memberId,
            long epoch,
            String instanceId,
            MemberClientInfo client,
            SubscriptionUpdate changes,
            int rebalanceTimeoutMs,
            Optional<SortedSet<TopicIdPartition>> owned,
            Predicate<String> mayDescribe)
            implements ConsumerEvent {}

    /// A heartbeat member leaves the group.
    ///
    /// @param isTemporary whether a static member's partitions stay reserved for its return
    /// @param instanceId empty if the member did not send one
    record LeaveGroup(long callId, String memberId, String instanceId, boolean isTemporary)
            implements ConsumerEvent {

        /// Creates the event for a request without an instance id.
        public LeaveGroup(long callId, String memberId, boolean isTemporary) {
            this(callId, memberId, "", isTemporary);
        }
    }

    /// A request of the classic group protocol.
    record Classic(ClassicRequest request) implements GroupEvent {}

    /// An offset commit that is not sent on a stream. It comes from a member of either protocol, or
    /// from a standalone consumer of a group without members.
    ///
    /// @param identity a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    /// @param isReset whether it comes from an admin tool; see [AlterOffsets]
    record OffsetCommit(
            long callId,
            ClassicRequest.MemberIdentity identity,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            boolean supportsMemberEpoch,
            boolean isReset)
            implements GroupEvent {

        /// Creates the event for the commit of a consumer.
        public OffsetCommit(
                long callId,
                ClassicRequest.MemberIdentity identity,
                SortedMap<TopicIdPartition, CommittedOffset> offsets,
                boolean supportsMemberEpoch) {
            this(callId, identity, offsets, supportsMemberEpoch, false);
        }

        /// Creates the event for a request that supports both group protocols.
        public OffsetCommit(
                long callId,
                ClassicRequest.MemberIdentity identity,
                SortedMap<TopicIdPartition, CommittedOffset> offsets) {
            this(callId, identity, offsets, true);
        }
    }

    /// A request for the group's committed offsets.
    record OffsetFetch(long callId) implements GroupEvent {}

    /// A request for committed offsets that no open transaction can change (KIP-447). The response
    /// waits for a limited time while one of the partitions has a pending offset.
    ///
    /// @param partitions selects the partitions that the caller is interested in
    record StableOffsetFetch(long callId, Predicate<TopicIdPartition> partitions)
            implements GroupEvent {}

    /// Offsets that are committed if a transaction commits. It gets a
    /// [GroupEffect.OffsetCommitResponse] when they are pending. If none is, it gets a
    /// [GroupEffect.TransactionRejected] or a [GroupEffect.StatusResponse]. A producer must await
    /// the response before it sends another offset for the same partition.
    ///
    /// @param identity the member that consumed the records; without a member id, an instance id
    ///   and a generation, the offsets are accepted even if the group has members (KAFKA-18060)
    record TransactionalCommit(
            long callId,
            String transactionalId,
            ProducerIdentity producer,
            ClassicRequest.MemberIdentity identity,
            SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements GroupEvent {}

    /// A message from a transaction coordinator. It concerns the whole shard, not one group.
    record MessageReceived(TransactionMessage.ToParticipant message) implements GroupEvent {}

    /// A request from outside the group to set or delete committed offsets. If it succeeds, it gets
    /// a [GroupEffect.OffsetCommitResponse].
    ///
    /// @param isReset whether an operator has chosen the offsets, which clears the [SkippedRange]
    ///   of their partitions
    /// @param expected the committed offsets that must be unchanged, for partitions of `offsets`;
    ///   an empty value stands for none
    record AlterOffsets(
            long callId,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed,
            boolean isReset,
            Map<TopicIdPartition, OptionalLong> expected)
            implements GroupEvent {

        /// Creates an event without a precondition.
        public AlterOffsets(
                long callId,
                SortedMap<TopicIdPartition, CommittedOffset> offsets,
                SortedSet<TopicIdPartition> removed,
                boolean isReset) {
            this(callId, offsets, removed, isReset, Map.of());
        }

        /// Creates the event for a consumer that chooses its own partitions.
        public AlterOffsets(
                long callId,
                SortedMap<TopicIdPartition, CommittedOffset> offsets,
                SortedSet<TopicIdPartition> removed) {
            this(callId, offsets, removed, false);
        }
    }

    /// Commits have passed over records that retention had removed. It gets a
    /// [GroupEffect.StatusResponse].
    record RecordsSkipped(long callId, Map<TopicIdPartition, SkippedRange> ranges)
            implements GroupEvent {}

    /// An operator acknowledges the skipped records below an offset in each partition. It gets a
    /// [GroupEffect.StatusResponse].
    record AcknowledgeSkipped(long callId, Map<TopicIdPartition, Long> endOffsets)
            implements GroupEvent {}

    /// An event of a share group. It gets a [GroupEffect.ShareReply], or a
    /// [GroupEffect.StatusResponse] with an error.
    record Share(long callId, ShareEvent event) implements GroupEvent {}

    /// A request to describe the group.
    record DescribeGroup(long callId) implements GroupEvent {}

    /// A request to delete the group.
    record DeleteGroup(long callId) implements GroupEvent {}
}
