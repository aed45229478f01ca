// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.log.epoch.LeaderEpochHistory;

import java.util.List;
import java.util.Optional;

/// The partition's committed state as this replica knows it: the newest of what images and, while
/// it leads, the controller's answers have told.
///
/// Owned by the replica; not thread-safe.
final class CommittedPartitionState {

    private int leaderId = PartitionAssignment.NO_LEADER;
    private int leaderEpoch = -1;
    private int partitionEpoch = -1;
    private List<AssignedReplica> replicas = List.of();
    private List<Integer> replicaIds = List.of();
    private List<Integer> replicaIdsAscending = List.of();
    private List<Integer> isr = List.of();
    private List<Integer> elr = List.of();
    private boolean fsyncUnconfirmed;
    private int uncleanEpoch;
    private DeletionBoundary deletion = DeletionBoundary.NONE;

    /// How often an image has said something else of the nodes that have a replica.
    private int replicaChanges;

    int leaderId() {
        return leaderId;
    }

    int leaderEpoch() {
        return leaderEpoch;
    }

    int partitionEpoch() {
        return partitionEpoch;
    }

    /// Nodes of all replicas, the preferred leader first.
    List<Integer> replicaIds() {
        return replicaIds;
    }

    /// Nodes of all replicas, ascending.
    List<Integer> replicaIdsAscending() {
        return replicaIdsAscending;
    }

    List<Integer> isr() {
        return isr;
    }

    List<Integer> elr() {
        return elr;
    }

    boolean fsyncUnconfirmed() {
        return fsyncUnconfirmed;
    }

    /// The last leader epoch that began without a replica known to hold everything committed.
    int uncleanEpoch() {
        return uncleanEpoch;
    }

    DeletionBoundary deletion() {
        return deletion;
    }

    /// Returns the offset, exclusive, up to which a boundary deletes the records of a log. After an
    /// unclean election a later epoch may have written below the boundary; its records are kept.
    ///
    /// @param epochs the leader epochs of the log
    /// @param logEnd the log end offset, exclusive
    static long deletedEndOffset(
            DeletionBoundary deletion, LeaderEpochHistory epochs, long logEnd) {
        var end = Math.min(deletion.endOffset(), logEnd);
        var entries = epochs.entries();
        for (int i = entries.size() - 1; end > 0 && i >= 0; i--) {
            if (entries.get(i).leaderEpoch() <= deletion.leaderEpoch()) {
                break;
            }
            end = Math.min(end, entries.get(i).startOffset());
        }
        return end;
    }

    int replicaChanges() {
        return replicaChanges;
    }

    Optional<AssignedReplica> replica(int nodeId) {
        return replicas.stream().filter(replica -> replica.nodeId() == nodeId).findFirst();
    }

    boolean isEligible(int nodeId) {
        return replica(nodeId).filter(AssignedReplica::eligible).isPresent();
    }

    /// Members that acks=all and the high watermark demand at least.
    int minIsr(PartitionConfig config) {
        return Math.min(config.minInsyncReplicas(), replicas.size());
    }

    /// Whether an image says nothing of the leadership that is not known to be over.
    boolean isStale(PartitionAssignment assignment) {
        return assignment.leaderEpoch() < leaderEpoch;
    }

    /// Takes what an image says that is not [past][#isStale]. Who is registered and what is deleted
    /// is always news; the members are not where an answer of the controller has come ahead of the
    /// image.
    ///
    /// @return `true` if the partition epoch rose
    boolean apply(PartitionAssignment assignment) {
        LogEndOffsets.check(
                assignment.leaderEpoch() > leaderEpoch || assignment.leaderId() == leaderId,
                "two leaders in one epoch",
                assignment.leaderEpoch());
        if (!replicas.equals(assignment.replicas())) {
            replicaChanges++;
        }
        replicas = assignment.replicas();
        replicaIds = assignment.replicaIds();
        replicaIdsAscending = replicaIds.stream().sorted().toList();
        leaderId = assignment.leaderId();
        leaderEpoch = assignment.leaderEpoch();
        uncleanEpoch = assignment.uncleanEpoch();
        deletion = assignment.deletion();
        if (assignment.partitionEpoch() < partitionEpoch) {
            return false;
        }
        var epochIncreased = assignment.partitionEpoch() > partitionEpoch;
        partitionEpoch = assignment.partitionEpoch();
        isr = assignment.isr();
        elr = assignment.elr();
        fsyncUnconfirmed = assignment.fsyncUnconfirmed();
        return epochIncreased;
    }

    /// Takes what the controller answered to this leader.
    void apply(AlterIsrOutcome.Accepted accepted) {
        partitionEpoch = accepted.partitionEpoch();
        isr = accepted.isr();
        elr = accepted.elr();
    }
}
