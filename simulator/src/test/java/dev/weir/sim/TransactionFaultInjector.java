// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ProducerStates;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Injects random faults into a [TransactionSimulation].
final class TransactionFaultInjector {

    /// The kinds of faults.
    enum Fault {
        CRASH(2),
        POWER_LOSS(2),
        PAUSE(1),

        /// A node is fenced and gets no metadata, but keeps serving clients and other nodes.
        ZOMBIE(2),

        NETWORK_PARTITION(1),
        ELECTION(6),
        LEADERLESS_PARTITION(1),
        REASSIGNMENT(2),

        /// The wall clock advances by more than the expiration time of producer state.
        CLOCK_JUMP(1),

        APPLICATION_CRASH(3),
        APPLICATION_PAUSE(1),
        APPLICATION_DISCONNECT(2),
        OPERATOR_ABORT(1);

        private final int weight;

        Fault(int weight) {
            this.weight = weight;
        }

        /// Returns the relative frequency, which each seed scales.
        int weight() {
            return weight;
        }
    }

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimPartitionController controller;
    private final List<Fault> faults = new ArrayList<>(List.of(Fault.ELECTION));

    TransactionFaultInjector(TransactionSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.controller = simulation.controller();
        simulation
                .plan()
                .faultWeights()
                .forEach((fault, weight) -> faults.addAll(Collections.nCopies(weight, fault)));
    }

    void start() {
        engine.schedule(300, "fault", this::injectRandomFault);
    }

    /// Ends all faults.
    void heal() {
        engine.trace("HEAL");
        simulation.net().heal();
        simulation.partitions().forEach(controller::resume);
        simulation.nodes().forEach(SimTransactionNode::heal);
    }

    private void injectRandomFault() {
        if (simulation.net().isFaulty()) {
            int delayMs = 1 + engine.nextInt(2 * simulation.plan().faultMs());
            engine.schedule(delayMs, "fault", this::injectRandomFault);
            inject(simulation.anyOf(faults));
        }
    }

    private void inject(Fault fault) {
        var node = simulation.anyOf(simulation.nodes());
        var partition = simulation.anyOf(simulation.partitions());
        var application = simulation.anyOf(simulation.applications());
        engine.trace("fault: " + fault);
        switch (fault) {
            case CRASH -> node.crash();
            case POWER_LOSS -> node.losePowerSoon();
            case PAUSE -> pause(node);
            case ZOMBIE -> makeZombie(node);
            case NETWORK_PARTITION -> partitionNetwork(node);
            case ELECTION -> controller.elect(partition);
            case LEADERLESS_PARTITION -> suspend(partition);
            case REASSIGNMENT -> controller.reassign(partition);
            case CLOCK_JUMP -> simulation.advanceWallClock(ProducerStates.EXPIRATION_MS + 1);
            case APPLICATION_CRASH -> application.crash();
            case APPLICATION_PAUSE -> application.pause(engine.nextInt(1_500));
            case APPLICATION_DISCONNECT -> application.disconnect();
            case OPERATOR_ABORT -> application.abortAsOperator();
        }
    }

    private void pause(SimTransactionNode node) {
        int durationMs = engine.nextInt(1_200);
        node.pause(durationMs);
        if (durationMs > 400) {
            engine.schedule(300, "fence", () -> fenceFor(node, durationMs - 300));
        }
    }

    private void makeZombie(SimTransactionNode node) {
        int durationMs = 100 + engine.nextInt(1_200);
        if (simulation.partitions().stream()
                .anyMatch(id -> controller.state(id).isLedBy(node.id()))) {
            simulation.counters().zombieLeaders++;
        }
        node.blockMetadata(durationMs);
        fenceFor(node, engine.nextInt(durationMs));
    }

    private void fenceFor(SimTransactionNode node, int durationMs) {
        controller.fence(node.id());
        engine.scheduleOn(node, durationMs, "unfence", () -> controller.unfence(node.id()));
    }

    private void partitionNetwork(SimTransactionNode node) {
        var net = simulation.net();
        int other = engine.nextInt(net.endpoints());
        net.block(node.id(), other);
        if (engine.chance(500)) {
            net.block(other, node.id());
        }
        engine.schedule(engine.nextInt(1_500), "unblock", net::unblockAll);
    }

    private void suspend(TopicIdPartition partition) {
        simulation.counters().leaderlessPeriods++;
        controller.suspend(partition);
        engine.schedule(engine.nextInt(2_500), "resume", () -> controller.resume(partition));
    }
}
