// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;

import java.util.List;
import java.util.Optional;

/// A replica's copy of the partition's committed metadata: leader, epochs, replicas, ISR and ELR.
/// It is updated from metadata images and, on the leader, from the controller's responses to ISR
/// proposals, whichever is newer.
///
/// Not thread-safe: owned by the replica's state machine.
final class CommittedPartitionState {

    private int leaderId = PartitionAssignment.NO_LEADER;
    private int leaderEpoch = -1;
    private int partitionEpoch = -1;
    private List<AssignedReplica> replicas = List.of();
    private List<Integer> replicaIds = List.of();
    private List<Integer> replicaIdsAscending = List.of();
    private int replicationFactor;
    private List<Integer> isr = List.of();
    private List<Integer> elr = List.of();
    private boolean fsyncUnconfirmed;
    private int uncleanEpoch;
    private int reopenedEpoch;
    private DeletionBoundary deletion = DeletionBoundary.NONE;
    private RemoteLogState remote = RemoteLogState.NONE;

    /// The number of metadata images that changed the replicas or their registrations.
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

    /// Returns the node ids of all replicas, preferred leader first.
    List<Integer> replicaIds() {
        return replicaIds;
    }

    /// Returns the node ids of all replicas in ascending order.
    List<Integer> replicaIdsAscending() {
        return replicaIdsAscending;
    }

    List<Integer> isr() {
        return isr;
    }

    List<Integer> elr() {
        return elr;
    }

    /// Returns whether the leader is the only ISR member while the ELR has members, so that no
    /// record can be committed.
    boolean isLeaderAloneWithElr() {
        return isr.size() == 1 && !elr.isEmpty();
    }

    boolean fsyncUnconfirmed() {
        return fsyncUnconfirmed;
    }

    /// Returns the last leader epoch that began with an unclean election, in which no replica was
    /// known to have all committed records.
    int uncleanEpoch() {
        return uncleanEpoch;
    }

    /// Returns whether a node is in the ISR or the ELR.
    boolean isElectable(int nodeId) {
        return isr().contains(nodeId) || elr().contains(nodeId);
    }

    int reopenedEpoch() {
        return reopenedEpoch;
    }

    DeletionBoundary deletion() {
        return deletion;
    }

    RemoteLogState remote() {
        return remote;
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

    /// Returns the minimum ISR size for accepting `acks=all` and advancing the high watermark.
    /// Replicas that a reassignment is adding do not raise it.
    int minIsr(PartitionConfig config) {
        return Math.min(config.minInsyncReplicas(), replicationFactor);
    }

    /// Returns whether an assignment belongs to an older leader epoch than the current one.
    boolean isStale(PartitionAssignment assignment) {
        return assignment.leaderEpoch() < leaderEpoch;
    }

    /// Applies an assignment that is not [stale][#isStale]. The replicas' registrations and the
    /// deletion boundary are always updated. The ISR and ELR are not if a controller response has
    /// already delivered a newer partition epoch.
    ///
    /// @return `true` if the partition epoch increased
    boolean apply(PartitionAssignment assignment) {
        LogEndOffsets.check(
                assignment.leaderEpoch() > leaderEpoch || assignment.leaderId() == leaderId,
                "the metadata names two different leaders for one leader epoch",
                assignment.leaderEpoch());
        if (!replicas.equals(assignment.replicas())) {
            replicaChanges++;
        }
        replicas = assignment.replicas();
        replicationFactor = assignment.replicationFactor();
        replicaIds = assignment.replicaIds();
        replicaIdsAscending = replicaIds.stream().sorted().toList();
        leaderId = assignment.leaderId();
        leaderEpoch = assignment.leaderEpoch();
        uncleanEpoch = assignment.uncleanEpoch();
        reopenedEpoch = assignment.reopenedEpoch();
        deletion = assignment.deletion();
        remote = assignment.remote();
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

    /// Applies the controller's response to this leader's ISR proposal.
    void apply(AlterIsrOutcome.Accepted accepted) {
        partitionEpoch = accepted.partitionEpoch();
        isr = accepted.isr();
        elr = accepted.elr();
    }
}
