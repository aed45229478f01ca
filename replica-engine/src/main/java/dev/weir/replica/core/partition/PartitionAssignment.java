// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;

import java.util.List;
import java.util.Optional;

/// A partition's leader, replicas, ISR and ELR, as recorded in the cluster metadata.
///
/// @param leaderId the leader's node id, or [#NO_LEADER]
/// @param leaderEpoch increases whenever the leader changes or restarts, or a replica is removed
/// @param partitionEpoch increases with every change to this state
/// @param replicas all replicas, preferred leader first; never empty
/// @param replicationFactor the number of replicas that the partition had before its reassignment
///   started, or the size of `replicas` if none is running; the replicas after that many are being
///   added
/// @param isr the node ids of the in-sync replicas, a subset of `replicas`
/// @param elr the eligible leader replicas, which are not in the ISR but have all committed records
///   (KIP-966)
/// @param fsyncUnconfirmed whether durability changed to `fsync` and no leader has yet confirmed
///   that all ISR and ELR members have flushed the existing records
/// @param uncleanEpoch the last leader epoch that began without a replica known to have all
///   committed records, or 0 if there was none; only committed records of earlier epochs may have
///   been lost
/// @param reopenedEpoch the last leader epoch whose leader may have read its log from disk since it
///   was last in sync, or 0 if there was none; that disk may have lost the last records of earlier
///   epochs unnoticed
/// @param deletion the boundary below which records were deleted on request; only increases
/// @param remote the part of the log that is in remote storage
public record PartitionAssignment(
        int leaderId,
        int leaderEpoch,
        int partitionEpoch,
        List<AssignedReplica> replicas,
        int replicationFactor,
        List<Integer> isr,
        List<Integer> elr,
        boolean fsyncUnconfirmed,
        int uncleanEpoch,
        int reopenedEpoch,
        DeletionBoundary deletion,
        RemoteLogState remote) {

    /// The leader id of an offline partition.
    public static final int NO_LEADER = -1;

    public PartitionAssignment {
        replicas = List.copyOf(replicas);
        isr = List.copyOf(isr);
        elr = List.copyOf(elr);
        if (leaderId < NO_LEADER || leaderEpoch < 0 || partitionEpoch < 0) {
            throw new IllegalArgumentException(
                    "invalid assignment: leader "
                            + leaderId
                            + ", leader epoch "
                            + leaderEpoch
                            + ", partition epoch "
                            + partitionEpoch);
        }
        var nodes = replicas.stream().map(AssignedReplica::nodeId).toList();
        if (nodes.isEmpty() || !nodes.containsAll(isr) || !nodes.containsAll(elr)) {
            throw new IllegalArgumentException(
                    "ISR "
                            + isr
                            + " and ELR "
                            + elr
                            + " must be subsets of the non-empty replica list "
                            + nodes);
        }
        if (replicationFactor < 1 || replicationFactor > nodes.size()) {
            throw new IllegalArgumentException(
                    "replication factor "
                            + replicationFactor
                            + " does not fit the replicas "
                            + nodes);
        }
        if (leaderId != NO_LEADER && !isr.contains(leaderId)) {
            throw new IllegalArgumentException("leader " + leaderId + " is not in the ISR " + isr);
        }
    }

    /// Returns the node ids of the replicas, preferred leader first.
    public List<Integer> replicaIds() {
        return replicas.stream().map(AssignedReplica::nodeId).toList();
    }

    /// Returns whether a reassignment is adding the node's replica, and it has no part in elections
    /// yet.
    public boolean isNewReplica(int nodeId) {
        return replicaIds().indexOf(nodeId) >= replicationFactor
                && !isr.contains(nodeId)
                && !elr.contains(nodeId);
    }

    /// Returns the replica on a node, or empty if the node has none.
    public Optional<AssignedReplica> replica(int nodeId) {
        return replicas.stream().filter(replica -> replica.nodeId() == nodeId).findFirst();
    }
}
