// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.time.Duration;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/// Sends a simulated broker's commands over the simulated network to the voter that it presumes to
/// be the controller. A response may be lost, or arrive after the caller has timed out.
final class SimControllerGateway implements ControllerGateway {

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimNode node;
    private int presumedController;

    SimControllerGateway(ClusterSimulation simulation, SimNode node) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.presumedController = anyVoter();
    }

    private int anyVoter() {
        return 1 + engine.nextInt(ClusterSimulationPlan.VOTERS);
    }

    /// Returns the node ID of the voter to contact next.
    int presumedController() {
        var voter = node.voter();
        if (voter != null) {
            voter.leaderHint().ifPresent(hint -> presumedController = hint);
        }
        return presumedController;
    }

    void onLeaderHint(OptionalInt hint) {
        presumedController = hint.orElseGet(this::anyVoter);
    }

    @Override
    public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
        var response = new CompletableFuture<CommandOutcome>();
        var runId = node.runId();
        var target = simulation.node(presumedController());
        engine.scheduleOn(
                node,
                timeout.toMillis(),
                "gateway timeout",
                () -> {
                    if (response.complete(new CommandOutcome.Unknown("timed out"))) {
                        onLeaderHint(OptionalInt.empty());
                    }
                });
        if (node.isDying()) {
            return response;
        }
        if (!target.isUp() && simulation.net().isOpen(node.id(), target.id())) {
            engine.scheduleOn(
                    node,
                    2 + engine.nextInt(8),
                    "connection refused",
                    () -> {
                        onLeaderHint(OptionalInt.empty());
                        response.complete(new CommandOutcome.NotController(OptionalInt.empty()));
                    });
            return response;
        }
        if (command instanceof ControllerCommand.AlterPartition proposal) {
            simulation.reassignmentFaults().onIsrProposalSent(proposal);
        }
        Consumer<CommandOutcome> caller = outcome -> reply(target, runId, outcome, response);
        var packet =
                SimNetwork.Packet.of(target, "command", () -> execute(target, command, caller));
        simulation.net().send(node.id(), target.id(), SimNetwork.LANE_CONTROL, packet);
        return response;
    }

    private void execute(
            SimNode target, ControllerCommand command, Consumer<CommandOutcome> caller) {
        var voter = target.voter();
        var controller = voter == null ? null : voter.controller();
        if (controller == null) {
            return;
        }
        controller.submit(command, caller);
    }

    private void reply(
            SimNode target,
            long runId,
            CommandOutcome outcome,
            CompletableFuture<CommandOutcome> response) {
        var packet =
                SimNetwork.Packet.of(
                        node,
                        "response",
                        () -> {
                            if (node.runId() != runId) {
                                return;
                            }
                            if (outcome instanceof CommandOutcome.NotController(var hint)) {
                                onLeaderHint(hint);
                            }
                            response.complete(outcome);
                        });
        simulation.net().send(target.id(), node.id(), SimNetwork.LANE_CONTROL, packet);
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        throw new UnsupportedOperationException("SimBroker uses SimHeartbeatSession instead");
    }
}
