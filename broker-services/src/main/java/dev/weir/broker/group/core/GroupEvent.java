// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicRequest;
import dev.weir.common.TopicIdPartition;

import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/// What happens to one group. Streams and calls are named by numbers that never come again.
public sealed interface GroupEvent {

    /// What concerns members to whom the cluster assigns.
    sealed interface ConsumerEvent extends GroupEvent {}

    /// A stream says who its member is, or what it wants from now on.
    ///
    /// @param memberId as the coordinator gave it; empty for a new member
    /// @param newMemberId the id that a new member gets
    record Joined(
            long stream,
            String memberId,
            String newMemberId,
            String instanceId,
            MemberClientInfo client,
            GroupSubscription subscription,
            int rebalanceTimeoutMs)
            implements ConsumerEvent {}

    /// The member reads nothing but what this epoch's assignment says.
    record Acknowledged(long stream, long epoch) implements ConsumerEvent {}

    /// The member has processed everything below these offsets.
    ///
    /// @param memberEpoch of the newest assignment that it knows
    record Committed(
            long stream,
            long requestId,
            long memberEpoch,
            SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements ConsumerEvent {}

    /// The member goes for good.
    record Left(long stream) implements ConsumerEvent {}

    /// A stream ended by itself.
    record Disconnected(long stream) implements ConsumerEvent {}

    /// A member without a stream is alive, and says what has changed.
    ///
    /// @param epoch of the newest assignment that it knows; 0: it has nothing, and wants to begin
    /// @param instanceId empty if it is no static member
    /// @param changes what it wants now
    /// @param rebalanceTimeoutMs how long it may take to let go of partitions; only with epoch 0
    /// @param owned what it reads; empty if that has not changed
    record Heartbeat(
            long callId,
            String memberId,
            long epoch,
            String instanceId,
            MemberClientInfo client,
            SubscriptionUpdate changes,
            int rebalanceTimeoutMs,
            Optional<SortedSet<TopicIdPartition>> owned)
            implements ConsumerEvent {}

    /// A member without a stream goes.
    ///
    /// @param isTemporary whether a static member's partitions wait for it
    /// @param instanceId empty if the member did not send one
    record LeaveGroup(long callId, String memberId, String instanceId, boolean isTemporary)
            implements ConsumerEvent {

        /// Creates the event for a request without an instance id.
        public LeaveGroup(long callId, String memberId, boolean isTemporary) {
            this(callId, memberId, "", isTemporary);
        }
    }

    /// A member of a classic group, or somebody who wants to be one, asks something.
    record Classic(ClassicRequest request) implements GroupEvent {}

    /// Somebody who has no stream says how far the group got: a member of either kind, or a program
    /// that reads for a group that has none.
    ///
    /// @param identity a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    record OffsetCommit(
            long callId,
            ClassicRequest.MemberIdentity identity,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            boolean supportsMemberEpoch)
            implements GroupEvent {

        /// Creates the event for a request that supports both group protocols.
        public OffsetCommit(
                long callId,
                ClassicRequest.MemberIdentity identity,
                SortedMap<TopicIdPartition, CommittedOffset> offsets) {
            this(callId, identity, offsets, true);
        }
    }

    /// Somebody wants to know how far the group got.
    record OffsetFetch(long callId) implements GroupEvent {}

    /// Somebody outside of the group sets offsets, or forgets them.
    record AlterOffsets(
            long callId,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed)
            implements GroupEvent {}

    /// Somebody wants to see the group.
    record DescribeGroup(long callId) implements GroupEvent {}

    /// Somebody wants the group forgotten.
    record DeleteGroup(long callId) implements GroupEvent {}
}
