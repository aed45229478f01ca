// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroupSnapshot;
import dev.weir.broker.service.group.classic.core.ClassicGroupState;
import dev.weir.broker.service.group.classic.core.Generation;
import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/// An immutable view of a consumer group's members, assignments and committed offsets at one point
/// in time.
///
/// @param name the group id
/// @param assignor the assignment strategy in use
/// @param members the members, sorted by id, followed by the classic ones in join order
/// @param subscribed all partitions that members subscribe to, whether assigned yet or not
/// @param offsets the committed offsets, excluding negative ones. Their skipped ranges include what
///   `DeleteRecords` has removed ahead of them
/// @param pendingOffsets for each partition, the oldest offset of an open transaction
/// @param idleSinceMs the later of the last member's departure and the last commit, in milliseconds
///   since the Unix epoch; meaningful only while there are no members
/// @param classic the state of the classic protocol, if the group uses it
/// @param isConsumerProtocol whether the coordinator assigns the partitions, or did so for the last
///   members; false for a classic group and for a group that never had members
public record GroupSnapshot(
        String name,
        AssignmentStrategy assignor,
        List<Member> members,
        SortedSet<TopicIdPartition> subscribed,
        SortedMap<TopicIdPartition, CommittedOffset> offsets,
        SortedMap<TopicIdPartition, PendingOffset> pendingOffsets,
        long idleSinceMs,
        ClassicGroupSnapshot classic,
        boolean isConsumerProtocol) {

    /// A member of the group.
    ///
    /// @param isConnected whether its stream is open or, for a member without a stream, whether its
    ///   session is active
    /// @param removedAtMs the monotonic time at which it is removed unless it reconnects or
    ///   releases its revoked partitions; [Long#MAX_VALUE] if neither is awaited
    /// @param target the partitions that it owns once the group is stable
    public record Member(
            MemberState state,
            boolean isConnected,
            long removedAtMs,
            SortedSet<TopicIdPartition> target) {
        /// Returns whether the member still has to release or receive partitions.
        boolean isReconciling() {
            return state.hasPendingRevocation() || !state.assigned().equals(target);
        }
    }

    public GroupSnapshot {
        members = List.copyOf(members);
        subscribed = Collections.unmodifiableSortedSet(subscribed);
        offsets = Collections.unmodifiableSortedMap(offsets);
        pendingOffsets = Collections.unmodifiableSortedMap(pendingOffsets);
    }

    /// Returns whether all current or most recent members use the classic protocol.
    public boolean isClassic() {
        return !isConsumerProtocol
                && (classic.state() != ClassicGroupState.EMPTY
                        || !classic.generation().equals(Generation.NONE));
    }

    /// Returns all partitions that are subscribed to, are owned, or have a committed or pending
    /// offset.
    public SortedSet<TopicIdPartition> partitions() {
        var partitions = new TreeSet<>(subscribed);
        partitions.addAll(offsets.keySet());
        partitions.addAll(pendingOffsets.keySet());
        partitions.addAll(owners().keySet());
        return partitions;
    }

    /// Returns the id of the owning member for each owned partition.
    public Map<TopicIdPartition, String> owners() {
        var owners = new HashMap<TopicIdPartition, String>();
        for (var member : members) {
            var state = member.state();
            state.ownership()
                    .keySet()
                    .forEach(partition -> owners.put(partition, state.memberId()));
        }
        return owners;
    }

    /// Returns whether a rebalance is in progress.
    public boolean isReconciling() {
        return classic.state() == ClassicGroupState.PREPARING_REBALANCE
                || classic.state() == ClassicGroupState.COMPLETING_REBALANCE
                || members.stream().anyMatch(Member::isReconciling);
    }

    /// Returns this snapshot with other committed offsets.
    public GroupSnapshot withOffsets(SortedMap<TopicIdPartition, CommittedOffset> other) {
        return new GroupSnapshot(
                name,
                assignor,
                members,
                subscribed,
                other,
                pendingOffsets,
                idleSinceMs,
                classic,
                isConsumerProtocol);
    }
}
