// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.replica.core.replication.ReplicationLane;

/// Injects random faults into a [ClusterSimulation]. It never injects a fault that would destroy
/// the last intact replica of a committed record.
final class ClusterFaultInjector {

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final ClusterSimulationPlan plan;
    private final SimNetwork net;
    private final ClusterCounters counters;
    private final ClusterInvariantChecker checker;
    private final SimOperator operator;

    ClusterFaultInjector(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.plan = simulation.plan();
        this.net = simulation.net();
        this.counters = simulation.counters();
        this.checker = simulation.checker();
        this.operator = simulation.operator();
    }

    void start() {
        engine.schedule(2_000, "fault", this::injectRandomFault);
        engine.schedule(ClusterSimulationPlan.HEAL_AT_MS, "heal", this::heal);
    }

    private void heal() {
        engine.trace("HEAL");
        net.heal();
        if (plan.minInsyncChange() > 0) {
            operator.restoreMinInsync();
        }
        for (var node : simulation.nodes()) {
            node.resume();
            node.repair();
            engine.schedule(engine.nextInt(300), "start", node::start);
        }
    }

    private void injectRandomFault() {
        if (!net.isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(2 * plan.faultMs()), "fault", this::injectRandomFault);
        int[] weights = {
            plan.crash(),
            plan.powerLoss(),
            plan.fullPowerLoss(),
            plan.pause(),
            plan.networkPartition(),
            plan.wipe(),
            plan.controller(),
            plan.leaderTransfer(),
            plan.durabilityChange(),
            plan.minInsyncChange(),
            plan.linkBreak(),
            plan.shutdown(),
            1,
            1,
            plan.failDisk()
        };
        int sum = 0;
        for (int weight : weights) {
            sum += weight;
        }
        int drawn = engine.nextInt(sum);
        int kind = 0;
        while (drawn >= weights[kind]) {
            drawn -= weights[kind++];
        }
        inject(kind, simulation.node(1 + engine.nextInt(plan.nodes())));
    }

    private void inject(int kind, SimNode node) {
        switch (kind) {
            case 0 -> {
                node.crash();
                startLater(node);
            }
            case 1 -> losePower(node);
            case 2 -> loseAllPower();
            case 3 -> {
                if (node.isUp()) {
                    counters.pauses++;
                    node.pause(engine.nextInt(3 * plan.sessionMs()));
                }
            }
            case 4 -> partitionNetwork(node);
            case 5 -> wipe(node);
            case 6 -> simulation.quorum().elect();
            case 7 -> operator.electPreferred();
            case 8 -> operator.changeDurability();
            case 9 -> operator.changeMinInsync();
            case 10 -> breakLinks(node);
            case 11 -> shutDown(node);
            case 12 -> net.unblockAll();
            case 13 -> simulation.nodes().forEach(SimNode::start);
            default -> failDisk(node);
        }
    }

    private void startLater(SimNode node) {
        var delayMs = engine.nextInt(3) == 0 ? engine.nextInt(30) : engine.nextInt(4_000);
        engine.schedule(delayMs, "start", node::start);
    }

    private void losePower(SimNode node) {
        var mayLoseData = checker.mayLosePower(node);
        if (!mayLoseData && !checker.mayBeDistrusted(node)) {
            return;
        }
        node.losePower(mayLoseData && engine.chance(plan.torn()));
        startLater(node);
        if (engine.nextInt(3) == 0) {
            // Crash again, possibly before the registration that reports the power loss is
            // confirmed.
            engine.schedule(
                    engine.nextInt(400),
                    "second crash",
                    () -> {
                        if (net.isFaulty() && node.isUp()) {
                            node.crash();
                            engine.schedule(engine.nextInt(50), "start", node::start);
                        }
                    });
        }
    }

    private void loseAllPower() {
        for (var node : simulation.nodes()) {
            if (!checker.toleratesPowerLoss(node)) {
                return;
            }
        }
        for (var node : simulation.nodes()) {
            node.losePower(engine.chance(plan.torn()));
            engine.schedule(200 + engine.nextInt(1_500), "start", node::start);
        }
    }

    private void partitionNetwork(SimNode node) {
        counters.networkPartitions++;
        int a = node.id();
        if (engine.nextInt(4) == 0) {
            for (int b = 0; b < net.endpoints(); b++) {
                net.block(a, b);
                net.block(b, a);
            }
        } else {
            int b = engine.nextInt(net.endpoints());
            net.block(a, b);
            if (engine.nextInt(2) == 0) {
                net.block(b, a);
            }
        }
        engine.schedule(engine.nextInt(6_000), "unblock", net::unblockAll);
    }

    private void wipe(SimNode node) {
        if (!checker.mayLoseDisk(node)) {
            return;
        }
        node.losePower(false);
        node.wipe();
        startLater(node);
    }

    /// Makes the node's next log flush fail. After a delay, an operator repairs the disk and
    /// restarts the node.
    private void failDisk(SimNode node) {
        if (!node.isUp() || !checker.mayLoseDisk(node)) {
            return;
        }
        node.failDisk();
        engine.schedule(
                200 + engine.nextInt(engine.nextInt(3) == 0 ? 20_000 : 3_000),
                "repair",
                node::repair);
    }

    private void breakLinks(SimNode node) {
        counters.linkBreaks++;
        for (var other : simulation.nodes()) {
            if (other != node && engine.nextInt(2) == 0) {
                SimReplicaLinks.breakLink(
                        simulation,
                        node,
                        other,
                        ReplicationLane.values()[engine.nextInt(ReplicationLane.values().length)],
                        engine.nextInt(60));
            }
        }
        for (var producer : simulation.producers()) {
            for (var stream : producer.streams()) {
                if (engine.nextInt(2) == 0) {
                    stream.breakAfter(engine.nextInt(20), "reset");
                }
            }
        }
    }

    private void shutDown(SimNode node) {
        var broker = node.broker();
        if (broker != null && broker.isServing() && !node.isPaused()) {
            counters.shutdowns++;
            broker.shutDown();
        }
    }
}
