// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;
import dev.weir.replica.core.partition.PartitionAssignment;

import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Ensures that a new replica of a compacted partition copies its whole log from the same leader.
/// If the leader changes before the replica is in sync for the first time, the copy must start
/// again.
///
/// Replicas compact independently, so replica A may still have a record and its tombstone after
/// replica B has removed both. A new replica that copied the record from A and then continued from
/// B would keep the deleted key.
///
/// An [InitialCopyMarker] file records an unfinished copy across a restart. The copy resumes only
/// if the leader epoch is still the one in which it began, because the node cannot know who led
/// while it was down. This class never discards a log that has no such file, because the log may
/// hold the last copy of its records.
///
/// Only copies that began while the feature `weir.version` was below level 7 are tracked. From
/// level 7 on, leaders report how far they have removed tombstones, and `RecopyPolicy` decides from
/// those reports whether to copy again.
///
/// Methods may block on the disk. Calls for the same partition must not overlap.
final class InitialCopyTracker {

    /// The source of a copy that an earlier process began in another leader epoch.
    private static final int UNKNOWN_SOURCE = -2;

    private final int nodeId;
    private final LogDirectory directory;
    private final Predicate<TopicIdPartition> startsEmpty;
    private final Consumer<LogException> onLogFailure;

    /// The value is [PartitionAssignment#NO_LEADER] until the partition has had a leader.
    private final ConcurrentHashMap<TopicIdPartition, Integer> sourceIds =
            new ConcurrentHashMap<>();

    /// @param startsEmpty tests whether a replica that is about to be opened has no log yet
    InitialCopyTracker(
            int nodeId,
            LogDirectory directory,
            Predicate<TopicIdPartition> startsEmpty,
            Consumer<LogException> onLogFailure) {
        this.nodeId = nodeId;
        this.directory = directory;
        this.startsEmpty = startsEmpty;
        this.onLogFailure = onLogFailure;
    }

    /// Resumes tracking a copy that an earlier process left unfinished, if there is one. Call it
    /// only for the first image: files that are assigned later belong to an earlier replica.
    void recover(ReplicaAssignmentChange.Assigned found) {
        if (!found.logConfig().compaction().isEnabled()) {
            return;
        }
        var marker = new InitialCopyMarker(directory, found.id());
        var assignment = found.assignment();
        try {
            if (marker.exists()) {
                // The source stays unknown if the read fails.
                sourceIds.put(found.id(), UNKNOWN_SOURCE);
                if (marker.hasEpoch(assignment.leaderEpoch())) {
                    sourceIds.put(found.id(), assignment.leaderId());
                }
            }
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
    }

    /// Records a replica that is new to this process, before its log is opened.
    void onAdded(ReplicaAssignmentChange.Assigned added) {
        if (!added.hasPurgeOffsets()
                && added.logConfig().compaction().isEnabled()
                && !isComplete(added.assignment())
                && startsEmpty.test(added.id())) {
            sourceIds.put(added.id(), added.assignment().leaderId());
        }
    }

    /// Makes the marker of a tracked copy durable. Call it before the log is opened, and after the
    /// files of a previous replica are deleted.
    ///
    /// @throws LogException if the disk fails
    void beforeOpen(ReplicaAssignmentChange.Assigned next) {
        if (sourceIds.containsKey(next.id())) {
            var marker = new InitialCopyMarker(directory, next.id());
            if (!marker.exists()) {
                marker.write(next.assignment().leaderEpoch());
            }
        }
    }

    /// Records a partition's new state, and returns whether its copy must start again.
    boolean onChanged(TopicIdPartition id, PartitionAssignment assignment) {
        var sourceId = sourceIds.get(id);
        if (sourceId == null) {
            return false;
        }
        if (isComplete(assignment)) {
            finish(id);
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

    private void finish(TopicIdPartition id) {
        sourceIds.remove(id);
        try {
            new InitialCopyMarker(directory, id).delete();
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
    }

    private boolean isComplete(PartitionAssignment assignment) {
        return assignment.isr().contains(nodeId) || assignment.elr().contains(nodeId);
    }
}
