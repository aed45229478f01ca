// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/// What a group wants said, in order, once all that it decided before is committed: whoever hears
/// it may rely on it whatever becomes of the coordinator.
public sealed interface GroupEffect {

    /// Number of the stream or call that it is for.
    long to();

    /// What a call gets, once. All else is for streams.
    sealed interface Answer extends GroupEffect {}

    /// All that a member may read from now on.
    ///
    /// @param isStandby it has nothing, because others have everything that it wants
    record Assigned(long to, String memberId, long epoch, List<Given> partitions, boolean isStandby)
            implements GroupEffect {}

    /// One partition of an assignment.
    ///
    /// @param topic its name
    /// @param committedOffset where to go on; empty if the group never committed there
    /// @param isYounger whether it was made after the group first wanted its topic: then it is read
    ///   from its first record if nothing is committed
    record Given(
            String topic,
            TopicIdPartition partition,
            OptionalLong committedOffset,
            boolean isYounger) {}

    /// The answer to a member's commit.
    ///
    /// @param refused partitions whose offsets were not taken, because they are not its own
    record CommitAnswered(long to, long requestId, List<TopicIdPartition> refused)
            implements GroupEffect {}

    /// A stream has no member any more.
    record StreamEnded(long to, GroupRefusal why) implements GroupEffect {}

    /// The member that a stream spoke for is gone, as it wished.
    record Departed(long to) implements GroupEffect {}

    /// The answer to a member without a stream.
    ///
    /// @param epoch of its assignment
    /// @param isAwaited whether partitions are on their way to it
    /// @param heartbeatIntervalMs as configured for the group
    /// @param partitions all that it may read from now on; empty if it knows
    record BeatAnswered(
            long to,
            String memberId,
            long epoch,
            boolean isAwaited,
            int heartbeatIntervalMs,
            Optional<List<Given>> partitions)
            implements Answer {}

    /// The heartbeat was accepted, but the member must repeat it with the partitions that it owns.
    record OwnershipRequested(long to) implements Answer {}

    /// What a classic group answers.
    record ClassicAnswered(long to, ClassicAnswer answer) implements Answer {}

    /// The answer to somebody without a stream who said how far the group got.
    ///
    /// @param why nothing was taken; empty if something was
    /// @param refused partitions whose offsets were not stored, because their topic is deleted or
    ///   the member's epoch is stale
    record ProgressTaken(long to, Optional<ClassicRefusal> why, List<TopicIdPartition> refused)
            implements Answer {}

    /// How far the group got.
    record OffsetsShown(long to, SortedMap<TopicIdPartition, CommittedOffset> offsets)
            implements Answer {}

    /// The answer to a call from outside; no refusal means done.
    record CallAnswered(long to, Optional<GroupRefusal> refusal) implements Answer {}

    /// The group, as it was asked for.
    record Shown(long to, GroupSnapshot group) implements Answer {}
}
