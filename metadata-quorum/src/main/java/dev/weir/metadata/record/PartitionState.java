// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.DeletionBoundary;
import dev.weir.metadata.common.ArgumentChecks;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// A partition's replica assignment, leader, ISR and epochs in the cluster metadata. Immutable.
///
/// **Invariant:** `isr`, `elr` and `recovering` are disjoint subsets of `replicas`, in the order of
/// `replicas`. The leader is in the ISR. `directories` has one entry per replica.
///
/// @param replicas the node ids, the preferred leader first; never empty
/// @param directories the log directory of each replica, in the same order (KIP-858)
/// @param isr the in-sync replicas; a record is committed when all of them have it
/// @param elr the eligible leader replicas, which are not in sync but have all committed records
///   (KIP-966)
/// @param recovering the replicas removed from the ISR or ELR after an unclean restart; see
///   [PartitionChanged]
/// @param leader the leader's node id, or empty if the partition is offline
/// @param leaderEpoch increases with every change of leader
/// @param partitionEpoch increases by one with every change of leadership or membership
/// @param fsyncUnproven see [PartitionChanged]
/// @param uncleanEpoch see [PartitionChanged]; at most the leader epoch
/// @param deleted the range removed by `DeleteRecords`; changing it does not raise the partition
///   epoch
public record PartitionState(
        List<Integer> replicas,
        List<UUID> directories,
        List<Integer> isr,
        List<Integer> elr,
        List<Integer> recovering,
        OptionalInt leader,
        int leaderEpoch,
        int partitionEpoch,
        boolean fsyncUnproven,
        int uncleanEpoch,
        DeletionBoundary deleted) {

    /// Copies the lists and rejects invalid values.
    public PartitionState {
        if (replicas.isEmpty()) {
            throw new IllegalArgumentException("a partition must have at least one replica");
        }
        replicas = ArgumentChecks.distinct(replicas, "replicas");
        directories = List.copyOf(directories);
        isr = ArgumentChecks.distinct(isr, "isr");
        elr = ArgumentChecks.distinct(elr, "elr");
        recovering = ArgumentChecks.distinct(recovering, "recovering");
        ArgumentChecks.atLeast(0, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, partitionEpoch, "partitionEpoch");
        ArgumentChecks.atLeast(0, uncleanEpoch, "uncleanEpoch");
        ArgumentChecks.atLeast(uncleanEpoch, leaderEpoch, "leaderEpoch");
        if (directories.size() != replicas.size()) {
            throw new IllegalArgumentException(
                    "a partition needs one directory per replica, but has "
                            + directories.size()
                            + " directories for "
                            + replicas.size()
                            + " replicas");
        }
        var members = new ArrayList<>(isr);
        members.addAll(elr);
        members.addAll(recovering);
        ArgumentChecks.distinct(members, "isr, elr and recovering together");
        if (!replicas.containsAll(members)) {
            throw new IllegalArgumentException(
                    "the members " + members + " are not all among the replicas " + replicas);
        }
        if (leader.isPresent() && !isr.contains(leader.getAsInt())) {
            throw new IllegalArgumentException("leader " + leader + " is not in the ISR " + isr);
        }
    }

    /// Creates the state of a partition that has never had an unclean election.
    public PartitionState(
            List<Integer> replicas,
            List<UUID> directories,
            List<Integer> isr,
            List<Integer> elr,
            List<Integer> recovering,
            OptionalInt leader,
            int leaderEpoch,
            int partitionEpoch,
            boolean fsyncUnproven,
            DeletionBoundary deleted) {
        this(
                replicas,
                directories,
                isr,
                elr,
                recovering,
                leader,
                leaderEpoch,
                partitionEpoch,
                fsyncUnproven,
                0,
                deleted);
    }

    /// Returns a copy with `change` applied.
    public PartitionState with(PartitionChanged change) {
        return new PartitionState(
                replicas,
                directories,
                change.isr(),
                change.elr(),
                change.recovering(),
                change.leader(),
                change.leaderEpoch(),
                change.partitionEpoch(),
                change.fsyncUnproven(),
                change.uncleanEpoch(),
                deleted);
    }

    /// Returns a copy in which the replica on `nodeId` is in another log directory.
    public PartitionState withDirectory(int nodeId, UUID directoryId) {
        var changed = new ArrayList<>(directories);
        changed.set(replicaIndex(nodeId), directoryId);
        return new PartitionState(
                replicas,
                changed,
                isr,
                elr,
                recovering,
                leader,
                leaderEpoch,
                partitionEpoch,
                fsyncUnproven,
                uncleanEpoch,
                deleted);
    }

    /// Returns a copy with a new deletion boundary.
    public PartitionState withDeleted(DeletionBoundary next) {
        return new PartitionState(
                replicas,
                directories,
                isr,
                elr,
                recovering,
                leader,
                leaderEpoch,
                partitionEpoch,
                fsyncUnproven,
                uncleanEpoch,
                next);
    }

    /// Returns the log directory of the replica on `nodeId`.
    ///
    /// @throws IllegalArgumentException if the node has no replica
    public UUID directoryOf(int nodeId) {
        return directories.get(replicaIndex(nodeId));
    }

    /// Returns whether `nodeId` is the leader.
    public boolean isLedBy(int nodeId) {
        return leader.isPresent() && leader.getAsInt() == nodeId;
    }

    private int replicaIndex(int nodeId) {
        var replicaIndex = replicas.indexOf(nodeId);
        if (replicaIndex < 0) {
            throw new IllegalArgumentException(
                    "node " + nodeId + " is not among the replicas " + replicas);
        }
        return replicaIndex;
    }
}
