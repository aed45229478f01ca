// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// A final phase of [ClusterSimulation] in which one node hangs permanently. The cluster must fence
/// it and move its leaderships to other nodes.
///
/// The random faults cannot test this: a paused node resumes before the final check, which hides a
/// failure to detect the hang.
///
/// It uses an independent random stream, so the earlier part of the run is unaffected.
final class HungNodePhase {

    /// One seed in this many has the phase, which adds a fifth to the seed's run time.
    private static final int ONE_IN_SEEDS = 4;

    /// Allows for twice the longest session timeout, which a new controller may need, and for
    /// elections.
    private static final long END_MS = ClusterSimulationPlan.END_MS + 6_000;

    private HungNodePhase() {}

    /// Runs the phase and checks its result, if the seed has it.
    static void run(ClusterSimulation simulation) {
        var engine = simulation.engine();
        var random = engine.independentRandom(5);
        if (random.nextInt(ONE_IN_SEEDS) != 0) {
            return;
        }
        var node = simulation.node(1 + random.nextInt(simulation.plan().nodes()));
        engine.trace("node " + node.id() + " hangs permanently");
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
            checker.fail("H", "node " + hungNode + " hangs but is not fenced");
        }
        for (var leader : simulation.leaders(image)) {
            if (leader.node() == 0 || leader.node() == hungNode) {
                checker.fail(
                        "H", "node " + hungNode + " hangs, and a partition has no working leader");
            }
        }
    }
}
