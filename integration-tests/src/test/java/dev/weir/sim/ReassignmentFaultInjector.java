// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.PartitionState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// Injects faults at the moments when a reassignment is most exposed to them. The simulated logs
/// are copied within a few hundred milliseconds, so faults at random times would seldom hit one.
///
/// None of these faults loses data. It uses an independent random stream.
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

    /// Schedules a fault after some of the changes that add replicas or bring them in sync. After
    /// some removals, delivers a late duplicate of the last ISR proposal.
    void onStateCommitted(int partition, PartitionState last, PartitionState next) {
        var proposal = lastProposals.get(partition);
        if (proposal != null
                && !next.replicas().containsAll(last.replicas())
                && random.nextInt(4) == 0) {
            simulation
                    .operator()
                    .submit(
                            proposal,
                            outcome ->
                                    engine.trace("late duplicate of an ISR proposal: " + outcome));
        }
        var isProgress =
                !last.replicas().containsAll(next.replicas())
                        || !last.isr().containsAll(next.isr());
        if (isProgress && !next.addedReplicas().isEmpty() && random.nextInt(3) == 0) {
            engine.schedule(random.nextInt(60), "reassignment fault", () -> inject(next));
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
            default -> stallMetadata(anyOf(state.replicas()));
        }
    }

    private SimNode anyOf(List<Integer> nodes) {
        return simulation.node(nodes.get(random.nextInt(nodes.size())));
    }

    private void crash(SimNode node) {
        node.crash();
        engine.schedule(random.nextInt(2_000), "start", node::start);
    }

    private void stallMetadata(SimNode node) {
        var broker = node.broker();
        if (broker != null) {
            simulation.counters().metadataStalls++;
            broker.stallMetadata(random.nextInt(1_000), random.nextBoolean());
        }
    }
}
