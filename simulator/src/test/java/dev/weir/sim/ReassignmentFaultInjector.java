// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.PartitionState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Injects faults at the moments when a reassignment is most exposed to them. The simulated logs
/// are copied within a few hundred milliseconds, so faults at random times would seldom hit a
/// running reassignment.
///
/// None of these faults loses data. The injector uses an independent random stream.
final class ReassignmentFaultInjector {

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;

    /// The last ISR proposal that a leader has sent, by partition.
    private final Map<Integer, ControllerCommand.AlterPartition> lastProposals = new HashMap<>();

    ReassignmentFaultInjector(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(32);
    }

    void onIsrProposalSent(ControllerCommand.AlterPartition proposal) {
        lastProposals.put(proposal.partition().partition(), proposal);
    }

    /// Injects a fault after some of the changes that add replicas, bring them in sync or remove
    /// them.
    void onStateCommitted(int partition, PartitionState last, PartitionState next) {
        var removed =
                last.replicas().stream().filter(node -> !next.replicas().contains(node)).toList();
        if (!removed.isEmpty() && simulation.net().isFaulty()) {
            onReplicasRemoved(partition, next, removed);
        }
        var isProgress =
                !last.replicas().containsAll(next.replicas())
                        || !last.isr().containsAll(next.isr());
        if (isProgress && !next.addedReplicas().isEmpty() && random.nextInt(3) == 0) {
            engine.schedule(random.nextInt(60), "reassignment fault", () -> inject(next));
        }
    }

    private void onReplicasRemoved(int partition, PartitionState state, List<Integer> removed) {
        var proposal = lastProposals.get(partition);
        int kind = random.nextInt(4);
        if (kind == 0 && proposal != null) {
            simulation
                    .operator()
                    .submit(
                            proposal,
                            outcome ->
                                    engine.trace("late duplicate of an ISR proposal: " + outcome));
        } else if (kind == 1 && state.leader().isPresent()) {
            // If the node is added again at once, the leader misses the removal, and the node then
            // deletes the log that it has acknowledged.
            stall(
                    simulation.node(state.leader().getAsInt()),
                    it -> it.stallMetadata(random.nextInt(400)));
            stall(anyOf(removed), it -> it.delayMetadata(random.nextInt(1_000)));
        }
    }

    private void inject(PartitionState state) {
        if (!simulation.net().isFaulty()) {
            return;
        }
        switch (random.nextInt(6)) {
            case 0 -> simulation.quorum().elect();
            case 1 -> crash(anyOf(state.addedReplicas()));
            case 2 -> crash(anyOf(state.originalReplicas()));
            case 3 -> state.leader().ifPresent(leader -> crash(simulation.node(leader)));
            case 4 -> stall(anyOf(state.replicas()), it -> it.stallMetadata(random.nextInt(1_000)));
            default ->
                    stall(anyOf(state.replicas()), it -> it.delayMetadata(random.nextInt(1_000)));
        }
    }

    private SimNode anyOf(List<Integer> nodes) {
        return simulation.node(nodes.get(random.nextInt(nodes.size())));
    }

    private void crash(SimNode node) {
        node.crash();
        engine.schedule(random.nextInt(2_000), "start", node::start);
    }

    private void stall(SimNode node, Consumer<SimBroker> stall) {
        var broker = node.broker();
        if (broker != null) {
            simulation.counters().metadataStalls++;
            stall.accept(broker);
        }
    }
}
