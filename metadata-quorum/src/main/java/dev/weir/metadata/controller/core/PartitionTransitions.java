// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.record.PartitionState;

import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;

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
        var next = withMembers(withoutLeader(before), List.of(nodeId), elr, before.recovering());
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
        return new PartitionState(
                state.replicas(),
                state.directories(),
                state.isr(),
                state.elr(),
                state.recovering(),
                state.leader(),
                state.leaderEpoch(),
                state.partitionEpoch(),
                state.fsyncUnproven(),
                state.leaderEpoch(),
                state.deleted());
    }

    /// Sets or clears the leader and raises the leader epoch.
    static PartitionState withLeader(PartitionState before, OptionalInt leader) {
        return new PartitionState(
                before.replicas(),
                before.directories(),
                before.isr(),
                before.elr(),
                before.recovering(),
                leader,
                before.leaderEpoch() + 1,
                before.partitionEpoch(),
                before.fsyncUnproven(),
                before.uncleanEpoch(),
                before.deleted());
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
        return new PartitionState(
                before.replicas(),
                before.directories(),
                before.isr(),
                before.elr(),
                before.recovering(),
                before.leader(),
                before.leaderEpoch(),
                before.partitionEpoch(),
                fsyncUnproven,
                before.uncleanEpoch(),
                before.deleted());
    }

    /// Returns `after` as a single change to `before`: the partition epoch rises by one and the
    /// leader epoch by at most one.
    static PartitionState asSingleChange(PartitionState before, PartitionState after) {
        return new PartitionState(
                after.replicas(),
                after.directories(),
                after.isr(),
                after.elr(),
                after.recovering(),
                after.leader(),
                Math.min(after.leaderEpoch(), before.leaderEpoch() + 1),
                before.partitionEpoch() + 1,
                after.fsyncUnproven(),
                Math.min(after.uncleanEpoch(), before.leaderEpoch() + 1),
                after.deleted());
    }

    /// Returns `nodes` sorted in the order of the partition's replica list.
    static List<Integer> inReplicaOrder(PartitionState partition, Collection<Integer> nodes) {
        return partition.replicas().stream().filter(nodes::contains).toList();
    }

    /// Clears the leader without raising the leader epoch, so that it can be removed from the ISR.
    private static PartitionState withoutLeader(PartitionState before) {
        return new PartitionState(
                before.replicas(),
                before.directories(),
                before.isr(),
                before.elr(),
                before.recovering(),
                OptionalInt.empty(),
                before.leaderEpoch(),
                before.partitionEpoch(),
                before.fsyncUnproven(),
                before.uncleanEpoch(),
                before.deleted());
    }

    /// Replaces the member lists. Clears the leader if it is not in the new ISR; the caller must
    /// then elect another.
    private static PartitionState withMembers(
            PartitionState before, List<Integer> isr, List<Integer> elr, List<Integer> recovering) {
        var leads = before.leader().isPresent() && isr.contains(before.leader().getAsInt());
        return new PartitionState(
                before.replicas(),
                before.directories(),
                isr,
                elr,
                recovering,
                leads ? before.leader() : OptionalInt.empty(),
                before.leaderEpoch(),
                before.partitionEpoch(),
                before.fsyncUnproven(),
                before.uncleanEpoch(),
                before.deleted());
    }

    private static List<Integer> minus(List<Integer> nodes, int nodeId) {
        return nodes.stream().filter(node -> node != nodeId).toList();
    }
}
