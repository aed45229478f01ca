// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Pure functions that change the leader, ISR and ELR of a [PartitionState] while preserving its
/// invariants.
///
/// Calls can be chained. A leader change raises the leader epoch, but only [#asSingleChange], which
/// ends the chain, raises the partition epoch.
final class PartitionTransitions {

    private PartitionTransitions() {}

    /// Sets the ISR. If it is smaller than `minInsyncReplicas`, the removed members move to the
    /// ELR; otherwise the ELR is cleared (KIP-966). Members of the new ISR are no longer
    /// `recovering`.
    static PartitionState withIsr(
            PartitionState before, Collection<Integer> isr, int minInsyncReplicas) {
        var newIsr = inReplicaOrder(before, isr);
        List<Integer> elr =
                newIsr.size() >= minInsyncReplicas
                        ? List.of()
                        : before.replicas().stream()
                                .filter(
                                        node ->
                                                before.isr().contains(node)
                                                        || before.elr().contains(node))
                                .filter(node -> !newIsr.contains(node))
                                .toList();
        var recovering =
                before.recovering().stream().filter(node -> !newIsr.contains(node)).toList();
        return withMembers(before, newIsr, elr, recovering);
    }

    /// Removes a node from the ISR, the ELR and the `recovering` list.
    static PartitionState withoutReplica(PartitionState before, int nodeId) {
        return withMembers(
                before,
                minus(before.isr(), nodeId),
                minus(before.elr(), nodeId),
                minus(before.recovering(), nodeId));
    }

    /// Moves a node from the ISR or ELR to the `recovering` list, which makes it a candidate for a
    /// recovery election.
    static PartitionState markRecovering(PartitionState before, int nodeId) {
        var recovering =
                before.replicas().stream()
                        .filter(node -> node == nodeId || before.recovering().contains(node))
                        .toList();
        return withMembers(
                before, minus(before.isr(), nodeId), minus(before.elr(), nodeId), recovering);
    }

    /// Adds the replicas that the partition had before any running reassignment to the `recovering`
    /// list. The ISR and the ELR must be empty.
    static PartitionState markAllRecovering(PartitionState before) {
        var recovering = new ArrayList<>(before.originalReplicas());
        recovering.addAll(before.recovering());
        return withMembers(before, List.of(), List.of(), inReplicaOrder(before, recovering));
    }

    /// Moves a member of the ISR or ELR to the ELR. A leader commits nothing while the ELR has
    /// members, so the replica misses no further committed record.
    static PartitionState moveToElr(PartitionState before, int nodeId) {
        var elr = new ArrayList<>(before.elr());
        elr.add(nodeId);
        return withMembers(
                before,
                minus(before.isr(), nodeId),
                inReplicaOrder(before, elr),
                before.recovering());
    }

    /// Like [#moveToElr], and records that the replica's log has a torn tail.
    static PartitionState markTornTail(PartitionState before, int nodeId) {
        var tornTails = new ArrayList<>(before.tornTails());
        tornTails.add(nodeId);
        return moveToElr(before, nodeId).toBuilder().tornTails(tornTails).build();
    }

    /// Makes `nodeId` the leader and only ISR member. The old ISR moves to the ELR, unless
    /// `minInsyncReplicas` is 1, in which case the ELR is cleared.
    static PartitionState electFromElr(PartitionState before, int nodeId, int minInsyncReplicas) {
        List<Integer> elr =
                minInsyncReplicas <= 1
                        ? List.of()
                        : before.replicas().stream()
                                .filter(node -> node != nodeId)
                                .filter(
                                        node ->
                                                before.isr().contains(node)
                                                        || before.elr().contains(node))
                                .toList();
        var next =
                withMembers(
                        withoutLeader(before),
                        List.of(nodeId),
                        elr,
                        minus(before.recovering(), nodeId));
        return withLeader(next, OptionalInt.of(nodeId));
    }

    /// Makes `nodeId` the leader and only ISR member, and clears the ELR and the `recovering` list.
    /// The new leader may lack committed records.
    static PartitionState electUnclean(PartitionState before, int nodeId) {
        var next = withMembers(withoutLeader(before), List.of(nodeId), List.of(), List.of());
        return markEpochUnclean(withLeader(next, OptionalInt.of(nodeId)));
    }

    /// Like [#withLeader], but records that leaders from this epoch on may lack previously
    /// committed records.
    static PartitionState withUncleanLeader(PartitionState before, OptionalInt leader) {
        return markEpochUnclean(withLeader(before, leader));
    }

    /// Marks the current leader epoch as unclean: its leader may lack records committed in earlier
    /// epochs.
    private static PartitionState markEpochUnclean(PartitionState state) {
        return state.toBuilder().uncleanEpoch(state.leaderEpoch()).build();
    }

    /// Records that the leader of the current epoch may have read its log from disk since it was
    /// last in sync.
    static PartitionState markEpochReopened(PartitionState state) {
        return state.toBuilder().reopenedEpoch(state.leaderEpoch()).build();
    }

    /// Sets or clears the leader and raises the leader epoch.
    static PartitionState withLeader(PartitionState before, OptionalInt leader) {
        return before.toBuilder().leader(leader).leaderEpoch(before.leaderEpoch() + 1).build();
    }

    /// Appends a replica, which starts outside the ISR.
    static PartitionState withAddedReplica(PartitionState before, int nodeId, UUID directoryId) {
        var replicas = new ArrayList<>(before.replicas());
        var directories = new ArrayList<>(before.directories());
        replicas.add(nodeId);
        directories.add(directoryId);
        return before.toBuilder().replicas(replicas, directories).build();
    }

    /// Removes the replicas that are not in `kept` from all lists, and puts the lists in the order
    /// of `kept`. A removed leader is cleared; the caller must then elect another.
    ///
    /// @param replicationFactor the replication factor afterwards
    static PartitionState withOnlyReplicas(
            PartitionState before, List<Integer> kept, int replicationFactor) {
        var leads = before.leader().isPresent() && kept.contains(before.leader().getAsInt());
        return before.toBuilder()
                .replicas(kept, kept.stream().map(before::directoryOf).toList())
                .replicationFactor(replicationFactor)
                .isr(kept.stream().filter(before.isr()::contains).toList())
                .elr(kept.stream().filter(before.elr()::contains).toList())
                .recovering(kept.stream().filter(before.recovering()::contains).toList())
                .leader(leads ? before.leader() : OptionalInt.empty())
                .build();
    }

    /// Clears the ELR.
    static PartitionState withoutElr(PartitionState before) {
        return withMembers(before, before.isr(), List.of(), before.recovering());
    }

    /// Clears the `recovering` list.
    static PartitionState withoutRecovering(PartitionState before) {
        return withMembers(before, before.isr(), before.elr(), List.of());
    }

    /// Sets `fsyncUnproven`, which is true from a change to `durability=fsync` until the leader
    /// confirms that all members have flushed.
    static PartitionState withFsyncUnproven(PartitionState before, boolean fsyncUnproven) {
        return before.toBuilder().fsyncUnproven(fsyncUnproven).build();
    }

    /// Returns `after` as a single change to `before`: the partition epoch rises by one and the
    /// leader epoch by at most one.
    static PartitionState asSingleChange(PartitionState before, PartitionState after) {
        return after.toBuilder()
                .leaderEpoch(Math.min(after.leaderEpoch(), before.leaderEpoch() + 1))
                .partitionEpoch(before.partitionEpoch() + 1)
                .uncleanEpoch(Math.min(after.uncleanEpoch(), before.leaderEpoch() + 1))
                .reopenedEpoch(Math.min(after.reopenedEpoch(), before.leaderEpoch() + 1))
                .build();
    }

    /// Returns `nodes` sorted in the order of the partition's replica list.
    static List<Integer> inReplicaOrder(PartitionState partition, Collection<Integer> nodes) {
        return partition.replicas().stream().filter(nodes::contains).toList();
    }

    /// Clears the leader without raising the leader epoch, so that it can be removed from the ISR.
    private static PartitionState withoutLeader(PartitionState before) {
        return before.toBuilder().leader(OptionalInt.empty()).build();
    }

    /// Replaces the member lists. Clears the leader if it is not in the new ISR; the caller must
    /// then elect another.
    private static PartitionState withMembers(
            PartitionState before, List<Integer> isr, List<Integer> elr, List<Integer> recovering) {
        var leads = before.leader().isPresent() && isr.contains(before.leader().getAsInt());
        return before.toBuilder()
                .isr(isr)
                .elr(elr)
                .recovering(recovering)
                .leader(leads ? before.leader() : OptionalInt.empty())
                .build();
    }

    private static List<Integer> minus(List<Integer> nodes, int nodeId) {
        return nodes.stream().filter(node -> node != nodeId).toList();
    }
}
