// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.ProduceOutcome;

import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// Checks the invariants of a [ReplicaGroupSimulation]. The letters in its messages are the
/// invariant ids of the cluster simulator.
final class ReplicaGroupInvariants {

    private final Map<Integer, SimulatedReplicaNode> nodes;
    private final SimulatedReplicaController controller;
    private final TreeMap<Long, Integer> committed = new TreeMap<>();
    private final TreeMap<Long, Integer> acked = new TreeMap<>();

    ReplicaGroupInvariants(
            Map<Integer, SimulatedReplicaNode> nodes, SimulatedReplicaController controller) {
        this.nodes = nodes;
        this.controller = controller;
    }

    static AssertionError violation(String message) {
        return new AssertionError(message);
    }

    void onProduceCompleted(int recordId, ProduceOutcome outcome) {
        if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
            var other = acked.putIfAbsent(receipt.baseOffset(), recordId);
            if (other != null) {
                throw violation("two records were acknowledged at offset " + receipt.baseOffset());
            }
        }
    }

    void onStep(SimulatedReplicaNode node) {
        var view = node.replica().view();
        var highWatermark = view.highWatermark();
        if (view.role() instanceof ReplicaRole.Leader && !node.truncating) {
            var known = committed.isEmpty() ? node.start : committed.lastKey() + 1;
            for (var offset = Math.max(node.start, known); offset < highWatermark; offset++) {
                committed.put(offset, node.at(offset).id());
            }
            for (var offset = Math.max(node.start, known - 20); offset < highWatermark; offset++) {
                if (committed.get(offset) != null
                        && committed.get(offset) != node.at(offset).id()) {
                    throw violation("A2 a different record is committed at offset " + offset);
                }
            }
            if (known < highWatermark) {
                checkMembers("a high watermark advance on node " + node.id);
            }
            if (view.role().leaderEpoch() == controller.leaderEpoch) {
                for (var entry : committed.tailMap(node.start).entrySet()) {
                    if (!node.holds(entry.getKey(), entry.getValue())) {
                        throw violation(
                                "A1 leader "
                                        + node.id
                                        + " lacks committed offset "
                                        + entry.getKey());
                    }
                }
            }
        }
    }

    /// Checks that every ISR and ELR member holds the last committed record.
    void checkMembers(String when) {
        if (committed.isEmpty()) {
            return;
        }
        var all = new ArrayList<>(controller.isr);
        all.addAll(controller.elr);
        var last = committed.lastEntry();
        for (var member : all) {
            var node = Objects.requireNonNull(nodes.get(member));
            var end = controller.memberDurability() == Durability.FSYNC ? node.durable : node.end();
            if (end <= last.getKey() || !node.holds(last.getKey(), last.getValue())) {
                throw violation(
                        "member "
                                + member
                                + " lacks committed offset "
                                + last.getKey()
                                + " after "
                                + when
                                + ", isr "
                                + controller.isr
                                + ", elr "
                                + controller.elr);
            }
        }
    }

    void checkConverged() {
        if (controller.leader == PartitionAssignment.NO_LEADER
                || controller.isr.size() < nodes.size()) {
            throw violation(
                    "H the partition did not recover: leader "
                            + controller.leader
                            + ", isr "
                            + controller.isr
                            + ", elr "
                            + controller.elr);
        }
        var leader = Objects.requireNonNull(nodes.get(controller.leader));
        var view = leader.replica().view();
        if (view.highWatermark() != leader.end()) {
            throw violation(
                    "H high watermark "
                            + view.highWatermark()
                            + " did not reach log end offset "
                            + leader.end());
        }
        for (var node : nodes.values()) {
            if (node.replica().view().highWatermark() != view.highWatermark()) {
                throw violation(
                        "H node " + node.id + " has not received the leader's high watermark");
            }
        }
        for (var entry : acked.entrySet()) {
            var other = committed.get(entry.getKey());
            if (other != null && !other.equals(entry.getValue())) {
                throw violation("A1 the acknowledged record changed at offset " + entry.getKey());
            }
            for (var node : nodes.values()) {
                if (!node.holds(entry.getKey(), entry.getValue())) {
                    throw violation(
                            "A1 node " + node.id + " lacks acknowledged offset " + entry.getKey());
                }
            }
        }
        if (controller.unconfirmed) {
            throw violation("H the change to durability fsync was never confirmed");
        }
    }
}
