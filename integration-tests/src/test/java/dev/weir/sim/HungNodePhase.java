// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// A node that hangs for good when all is well again: the others have to go on without it.
///
/// Whoever hangs during the faults goes on before the end is judged, and heals what nobody missed.
///
/// What it draws is drawn aside, so that the seeds before it stay as they were.
final class HungNodePhase {

    /// One seed in so many has one: it takes a fifth more of a seed's time.
    private static final int ONE_IN_SEEDS = 4;

    /// Twice the longest session timeout, for a new controller that knows nobody, and elections.
    private static final long END_MS = ClusterSimulationPlan.END_MS + 6_000;

    private HungNodePhase() {}

    /// Runs the cluster on, if it is this seed's turn, and judges it.
    static void run(ClusterSimulation simulation) {
        var engine = simulation.engine();
        var random = engine.independentRandom(5);
        if (random.nextInt(ONE_IN_SEEDS) != 0) {
            return;
        }
        var node = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        engine.trace("node " + node.id() + " hangs for good");
        node.pause(END_MS);
        while (simulation.checker().violation() == null && engine.step(END_MS)) {
            simulation.checker().afterEachEvent();
        }
        if (simulation.checker().violation() == null) {
            check(simulation, node.id());
        }
    }

    private static void check(ClusterSimulation simulation, int hungNode) {
        var image = simulation.quorum().reference();
        var checker = simulation.checker();
        if (image.brokers().broker(hungNode).filter(broker -> !broker.isFenced()).isPresent()) {
            checker.fail("H", "node " + hungNode + " hangs, and nobody misses it");
        }
        for (var leader : simulation.leaders(image)) {
            if (leader.node() == 0 || leader.node() == hungNode) {
                checker.fail("H", "node " + hungNode + " hangs, and a partition with it");
            }
        }
    }
}
