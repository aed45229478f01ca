// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.common.TopicIdPartition;

import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/// What happens to one group. Streams and calls are named by numbers that never come again.
public sealed interface GroupEvent {

    /// What concerns members to whom the cluster assigns.
    sealed interface OfConsumers extends GroupEvent {}

    /// A stream says who its member is, or what it wants from now on.
    ///
    /// @param memberId as the coordinator gave it; empty for a new member
    /// @param newMemberId the id that a new member gets
    record Joined(
            long stream,
            String memberId,
            String newMemberId,
            String instanceId,
            MemberClient client,
            GroupSubscription subscription,
            int rebalanceTimeoutMs)
            implements OfConsumers {}

    /// The member reads nothing but what this epoch's assignment says.
    record Acknowledged(long stream, long epoch) implements OfConsumers {}

    /// The member has processed everything below these offsets.
    ///
    /// @param memberEpoch of the newest assignment that it knows
    record Committed(
            long stream,
            long requestId,
            long memberEpoch,
            SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements OfConsumers {}

    /// The member goes for good.
    record Left(long stream) implements OfConsumers {}

    /// A stream ended by itself.
    record Disconnected(long stream) implements OfConsumers {}

    /// A member without a stream is alive, and says what has changed.
    ///
    /// @param epoch of the newest assignment that it knows; 0: it has nothing, and wants to begin
    /// @param instanceId empty if it is no static member
    /// @param changes what it wants now
    /// @param rebalanceTimeoutMs how long it may take to let go of partitions; only with epoch 0
    /// @param owned what it reads; empty if that has not changed
    record Beat(
            long call,
            String memberId,
            long epoch,
            String instanceId,
            MemberClient client,
            SubscriptionChanges changes,
            int rebalanceTimeoutMs,
            Optional<SortedSet<TopicIdPartition>> owned)
            implements OfConsumers {}

    /// A member without a stream goes.
    ///
    /// @param isComingBack whether a static member's partitions wait for it
    /// @param instanceId empty if the member did not send one
    record Parted(long call, String memberId, String instanceId, boolean isComingBack)
            implements OfConsumers {

        /// Creates the event for a request without an instance id.
        public Parted(long call, String memberId, boolean isComingBack) {
            this(call, memberId, "", isComingBack);
        }
    }

    /// A member of a classic group, or somebody who wants to be one, asks something.
    record Classic(ClassicEvent asked) implements GroupEvent {}

    /// Somebody who has no stream says how far the group got: a member of either kind, or a program
    /// that reads for a group that has none.
    ///
    /// @param who a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    record Progressed(
            long call,
            ClassicEvent.Who who,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            boolean supportsMemberEpoch)
            implements GroupEvent {

        /// Creates the event for a request that supports both group protocols.
        public Progressed(
                long call,
                ClassicEvent.Who who,
                SortedMap<TopicIdPartition, CommittedOffset> offsets) {
            this(call, who, offsets, true);
        }
    }

    /// Somebody wants to know how far the group got.
    record OffsetsAsked(long call) implements GroupEvent {}

    /// Somebody outside of the group sets offsets, or forgets them.
    record OffsetsSet(
            long call,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            SortedSet<TopicIdPartition> removed)
            implements GroupEvent {}

    /// Somebody wants to see the group.
    record Asked(long call) implements GroupEvent {}

    /// Somebody wants the group forgotten.
    record Deleted(long call) implements GroupEvent {}
}
