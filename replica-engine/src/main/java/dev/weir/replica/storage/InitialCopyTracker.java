// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.PartitionAssignment;

import java.util.HashMap;
import java.util.function.Predicate;

/// Tracks the leader from which each empty replica of a compacted partition copies its log, until
/// the replica is in sync for the first time.
///
/// Such a copy must come from one leader. Replicas compact independently, so one may still have a
/// record and its tombstone after another has removed both. A copy that took the record from the
/// first and continued from the second would keep the deleted key.
///
/// Only replicas that were empty in this process are tracked. Older files may be the last copy of
/// their records, for example after a quorum recovery.
///
/// Not thread-safe.
final class InitialCopyTracker {
    private final int nodeId;
    private final Predicate<TopicIdPartition> startsEmpty;

    /// The value is [PartitionAssignment#NO_LEADER] until the partition has had a leader.
    private final HashMap<TopicIdPartition, Integer> sourceIds = new HashMap<>();

    /// @param startsEmpty tests whether a replica that is about to be opened has no log yet
    InitialCopyTracker(int nodeId, Predicate<TopicIdPartition> startsEmpty) {
        this.nodeId = nodeId;
        this.startsEmpty = startsEmpty;
    }

    /// Records a replica that is new to this process, before its log is opened.
    void onAdded(ReplicaAssignmentChange.Assigned added) {
        if (added.logConfig().compaction().isEnabled()
                && !isComplete(added.assignment())
                && startsEmpty.test(added.id())) {
            sourceIds.put(added.id(), added.assignment().leaderId());
        }
    }

    /// Records a partition's new state, and returns whether its copy must start again.
    boolean onChanged(TopicIdPartition id, PartitionAssignment assignment) {
        var sourceId = sourceIds.get(id);
        if (sourceId == null || isComplete(assignment)) {
            sourceIds.remove(id);
            return false;
        }
        if (assignment.leaderId() == PartitionAssignment.NO_LEADER) {
            return false;
        }
        sourceIds.put(id, assignment.leaderId());
        return sourceId != PartitionAssignment.NO_LEADER && sourceId != assignment.leaderId();
    }

    void onRemoved(TopicIdPartition id) {
        sourceIds.remove(id);
    }

    private boolean isComplete(PartitionAssignment assignment) {
        return assignment.isr().contains(nodeId) || assignment.elr().contains(nodeId);
    }
}
