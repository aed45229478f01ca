// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// The controller of a [ReplicaGroupSimulation]. Holds one partition's state and changes it by
/// compare-and-set.
final class SimulatedReplicaController {

    private final List<Integer> nodes;
    private final int minIsr;
    final TreeMap<Integer, UUID> registered = new TreeMap<>();
    final Set<Integer> live = new TreeSet<>();
    int leader = PartitionAssignment.NO_LEADER;
    int leaderEpoch;
    int partitionEpoch = 1;
    int version = 1;
    Set<Integer> isr;
    Set<Integer> elr = new TreeSet<>();
    Durability durability;
    boolean unconfirmed;

    int elections;
    int shrinks;
    int joins;
    int rejections;

    SimulatedReplicaController(List<Integer> nodes, int minIsr, Durability durability) {
        this.nodes = nodes;
        this.minIsr = minIsr;
        this.durability = durability;
        this.isr = new TreeSet<>(nodes);
    }

    /// Returns the durability with which ISR and ELR members are guaranteed to hold committed
    /// records.
    Durability memberDurability() {
        return unconfirmed ? Durability.REPLICATED : durability;
    }

    static UUID directory(int node) {
        return new UUID(200, node);
    }

    PartitionAssignment assignment() {
        return AssignmentBuilder.of(
                        nodes.stream()
                                .map(
                                        node ->
                                                new AssignedReplica(
                                                        node,
                                                        registered.getOrDefault(
                                                                node, AssignedReplica.UNREGISTERED),
                                                        directory(node),
                                                        live.contains(node)))
                                .toList())
                .leader(leader)
                .epochs(leaderEpoch, partitionEpoch)
                .isr(List.copyOf(isr))
                .elr(List.copyOf(elr))
                .fsyncUnconfirmed(unconfirmed)
                .build();
    }

    PartitionConfig config() {
        return new PartitionConfig(
                durability, minIsr, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS);
    }

    private void changed() {
        partitionEpoch++;
        version++;
    }

    void register(int node, UUID incarnation) {
        registered.put(node, incarnation);
        live.remove(node);
        version++;
        if (leader == node) {
            leader = PartitionAssignment.NO_LEADER;
            leaderEpoch++;
            changed();
        }
    }

    void unfence(int node) {
        live.add(node);
        version++;
        shrinkIsr();
        elect();
    }

    void fence(int node) {
        live.remove(node);
        version++;
        if (leader == node) {
            leader = PartitionAssignment.NO_LEADER;
            leaderEpoch++;
            changed();
        }
        shrinkIsr();
        elect();
    }

    void transferLeadership(int node) {
        if (leader != node && isr.contains(node) && live.contains(node)) {
            leader = node;
            leaderEpoch++;
            changed();
        }
    }

    /// Elects an ELR member that has reported a longer log than the leader's.
    void replaceLeader(int node, ReplicaEffect.ReportIncompleteLeader report) {
        if (report.leaderEpoch() == leaderEpoch && elr.contains(node) && live.contains(node)) {
            electFromElr(node);
        }
    }

    void setDurability(Durability next) {
        durability = next;
        unconfirmed = next == Durability.FSYNC;
        changed();
    }

    private void shrinkIsr() {
        for (var node : List.copyOf(isr)) {
            var othersLive = isr.stream().anyMatch(n -> !n.equals(node) && live.contains(n));
            if (!live.contains(node) && othersLive) {
                var next = new TreeSet<>(isr);
                next.remove(node);
                setIsr(next);
            }
        }
    }

    private void setIsr(Set<Integer> next) {
        if (!next.containsAll(isr)) {
            shrinks++;
        }
        var removed = new ArrayList<>(elr);
        removed.addAll(isr);
        removed.removeAll(next);
        isr = next;
        elr =
                isr.size() >= Math.min(minIsr, nodes.size())
                        ? new TreeSet<>()
                        : new TreeSet<>(removed);
        changed();
    }

    private void elect() {
        if (leader != PartitionAssignment.NO_LEADER) {
            return;
        }
        for (var node : isr) {
            if (live.contains(node)) {
                lead(node);
                return;
            }
        }
        for (var node : List.copyOf(elr)) {
            if (live.contains(node)) {
                electFromElr(node);
                return;
            }
        }
    }

    private void electFromElr(int node) {
        elr.addAll(isr);
        elr.remove(node);
        isr = new TreeSet<>(Set.of(node));
        lead(node);
    }

    private void lead(int node) {
        leader = node;
        leaderEpoch++;
        elections++;
        changed();
    }

    AlterIsrOutcome alter(int from, UUID incarnation, ReplicaEffect.ProposeIsr proposal) {
        var stale =
                leader != from
                        || !incarnation.equals(registered.get(from))
                        || proposal.leaderEpoch() != leaderEpoch
                        || proposal.partitionEpoch() != partitionEpoch;
        if (stale) {
            rejections++;
            return new AlterIsrOutcome.Rejected(false, proposal.partitionEpoch());
        }
        var next = new TreeSet<Integer>();
        for (var member : proposal.isr()) {
            var joins = !isr.contains(member.nodeId());
            if (!member.incarnation().equals(registered.get(member.nodeId()))
                    || (joins && !live.contains(member.nodeId()))) {
                rejections++;
                return new AlterIsrOutcome.Rejected(true, proposal.partitionEpoch());
            }
            next.add(member.nodeId());
        }
        if (!isr.containsAll(next)) {
            joins++;
        }
        setIsr(next);
        return new AlterIsrOutcome.Accepted(
                leaderEpoch, partitionEpoch, List.copyOf(isr), List.copyOf(elr));
    }

    void confirm(int from, UUID incarnation, ReplicaEffect.ConfirmFsync report) {
        if (leader == from
                && incarnation.equals(registered.get(from))
                && report.leaderEpoch() == leaderEpoch
                && report.partitionEpoch() == partitionEpoch
                && report.covered().containsAll(isr)
                && report.covered().containsAll(elr)
                && unconfirmed) {
            unconfirmed = false;
            changed();
        }
    }
}
