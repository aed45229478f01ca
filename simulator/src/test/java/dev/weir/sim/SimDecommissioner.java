// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.record.BrokerMembership;

import java.util.SplittableRandom;

/// A simulated administrator that decommissions a node in some simulation runs, following the steps
/// of `weir cluster decommission`. The node is then switched off and joins again with an empty
/// disk.
///
/// The simulator cannot remove voters from the metadata quorum. If the node is a voter, the
/// decommission is therefore cancelled once all its replicas have moved away.
///
/// The administrator chooses each step from the current cluster metadata, so a lost or delayed
/// command does no harm.
final class SimDecommissioner {

    private static final int ONE_IN_SEEDS = 3;
    private static final int POLL_MS = 300;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;

    SimDecommissioner(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(31);
    }

    void start() {
        int nodes = simulation.plan().nodes();
        if (random.nextInt(ONE_IN_SEEDS) == 0 && nodes > ClusterSimulationPlan.VOTERS) {
            int nodeId = random.nextBoolean() ? nodes : 1 + random.nextInt(nodes);
            engine.schedule(
                    3_000 + random.nextInt(14_000),
                    "decommission",
                    () -> {
                        submit(nodeId, ControllerCommand.MembershipChange.START_DECOMMISSION);
                        poll(simulation.node(nodeId));
                    });
        }
    }

    private void poll(SimNode node) {
        engine.schedule(POLL_MS, "decommission", () -> poll(node));
        if (simulation.quorum().reference().brokers().membership(node.id())
                == BrokerMembership.DECOMMISSIONING) {
            drain(node);
        } else if (node.isDecommissioned() && random.nextInt(3) == 0) {
            simulation.counters().decommissions++;
            node.losePower(false);
            node.wipe();
            engine.schedule(random.nextInt(2_000), "start", node::start);
        }
    }

    private void drain(SimNode node) {
        for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
            if (simulation.state(partition).isPresent()) {
                simulation.reassigner().replaceNode(partition, node.id());
            }
        }
        if (node.voter() == null) {
            // The controller must reject this until the node is empty.
            submit(node.id(), ControllerCommand.MembershipChange.FINISH_DECOMMISSION);
        } else if (!ReassignmentInvariantChecker.isAssigned(
                node.id(), simulation.quorum().reference())) {
            submit(node.id(), ControllerCommand.MembershipChange.CANCEL_DECOMMISSION);
        }
    }

    private void submit(int nodeId, ControllerCommand.MembershipChange change) {
        simulation
                .operator()
                .submit(
                        new ControllerCommand.ChangeMembership(nodeId, change, false),
                        outcome ->
                                engine.trace(
                                        "operator: " + change + " of " + nodeId + ": " + outcome));
    }
}
