// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicGroupSnapshot;
import dev.weir.broker.group.classic.core.ClassicGroupState;
import dev.weir.broker.group.classic.core.Generation;
import dev.weir.common.TopicIdPartition;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/// A group at one moment, for those who look at it.
///
/// @param name of the group
/// @param assignor that it goes by
/// @param members by id
/// @param subscribed all partitions that members want, in somebody's hands or not yet
/// @param offsets committed, by partition; without negative ones
/// @param idleSinceMs when its last member went or it last committed, whichever was later: wall
///   clock, milliseconds since the Unix epoch. Means nothing while there are members
/// @param classic how the members came together, if they share work by themselves
/// @param isConsumerProtocol whether the coordinator assigns the partitions, or did so for the last
///   members; false for a classic group and for a group that never had members
public record GroupSnapshot(
        String name,
        AssignmentStrategy assignor,
        List<Member> members,
        SortedSet<TopicIdPartition> subscribed,
        SortedMap<TopicIdPartition, CommittedOffset> offsets,
        long idleSinceMs,
        ClassicGroupSnapshot classic,
        boolean isConsumerProtocol) {

    /// One member.
    ///
    /// @param isConnected whether its stream is open
    /// @param removedAtMs monotonic: when it is removed, unless it comes back, or lets go of what
    ///   it has to, before; [Long#MAX_VALUE] if nothing is expected of it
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

    /// Copies what could change.
    public GroupSnapshot {
        members = List.copyOf(members);
        subscribed = Collections.unmodifiableSortedSet(subscribed);
        offsets = Collections.unmodifiableSortedMap(offsets);
    }

    /// Whether the members share work by themselves, or did so last.
    public boolean isClassic() {
        return classic.state() != ClassicGroupState.EMPTY
                || !classic.generation().equals(Generation.NONE);
    }

    /// All partitions that members want or have, or in which the group got somewhere.
    public SortedSet<TopicIdPartition> partitions() {
        var partitions = new TreeSet<>(subscribed);
        partitions.addAll(offsets.keySet());
        partitions.addAll(owners().keySet());
        return partitions;
    }

    /// Ids of the members that have partitions in their hands, by partition.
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

    /// Whether partitions are on their way from one member to another.
    public boolean isReconciling() {
        return classic.state() == ClassicGroupState.PREPARING_REBALANCE
                || classic.state() == ClassicGroupState.COMPLETING_REBALANCE
                || members.stream().anyMatch(Member::isReconciling);
    }
}
