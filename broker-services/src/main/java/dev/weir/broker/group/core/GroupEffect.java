// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicGroupError;
import dev.weir.broker.group.classic.core.ClassicResponse;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/// What a group wants said, in order, once all that it decided before is committed: whoever hears
/// it may rely on it whatever becomes of the coordinator.
public sealed interface GroupEffect {

    /// Number of the stream or call that it is for.
    long recipient();

    /// What a call gets, once. All else is for streams.
    sealed interface Response extends GroupEffect {}

    /// All that a member may read from now on.
    ///
    /// @param isStandby it has nothing, because others have everything that it wants
    record Assigned(
            long recipient,
            String memberId,
            long epoch,
            List<AssignedPartition> partitions,
            boolean isStandby)
            implements GroupEffect {}

    /// One partition of an assignment.
    ///
    /// @param topic its name
    /// @param committedOffset where to go on; empty if the group never committed there
    /// @param isCreatedAfterSubscription whether it was made after the group first wanted its
    ///   topic: then it is read from its first record if nothing is committed
    record AssignedPartition(
            String topic,
            TopicIdPartition partition,
            OptionalLong committedOffset,
            boolean isCreatedAfterSubscription) {}

    /// The answer to a member's commit.
    ///
    /// @param rejected partitions whose offsets were not taken, because they are not its own
    record StreamCommitResponse(long recipient, long requestId, List<TopicIdPartition> rejected)
            implements GroupEffect {}

    /// A stream has no member any more.
    record StreamEnded(long recipient, GroupError error) implements GroupEffect {}

    /// The member that a stream spoke for is gone, as it wished.
    record MemberLeft(long recipient) implements GroupEffect {}

    /// The answer to a member without a stream.
    ///
    /// @param epoch of its assignment
    /// @param hasPendingPartitions whether partitions are on their way to it
    /// @param heartbeatIntervalMs as configured for the group
    /// @param partitions all that it may read from now on; empty if it knows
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

    /// What a classic group answers.
    record ClassicReply(long recipient, ClassicResponse response) implements Response {}

    /// The answer to somebody without a stream who said how far the group got.
    ///
    /// @param error nothing was taken; empty if something was
    /// @param rejected partitions whose offsets were not stored, because their topic is deleted or
    ///   the member's epoch is stale
    record OffsetCommitResponse(
            long recipient, Optional<ClassicGroupError> error, List<TopicIdPartition> rejected)
            implements Response {}

    /// How far the group got.
    record OffsetFetchResponse(long recipient, SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements Response {}

    /// The answer to a call from outside; no refusal means done.
    record StatusResponse(long recipient, Optional<GroupError> error) implements Response {}

    /// The group, as it was asked for.
    record DescribeResponse(long recipient, GroupSnapshot group) implements Response {}
}
