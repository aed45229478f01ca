// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.common.config.GroupConfigKeys;

import java.util.Optional;

/// Injects the faults of a [ShareSimulation] at random times, until the simulation heals.
final class ShareFaultInjector {

    /// The kinds of faults. Those that excuse a missing record occur in few runs, because they
    /// could hide a loss.
    enum Fault {
        CHANGE_COORDINATOR(1_000),
        /// The previous coordinator does not learn of the change for a while.
        DEPOSE_COORDINATOR(600),
        CRASH_NODE(600),
        PAUSE_NODE(500),
        KILL_WORKER(700),
        /// The worker continues its deliveries in a new session, if it uses gRPC.
        BREAK_STREAM(500),
        COMPACT_OFFSETS(700),
        CHANGE_LEADER(500),
        ADD_PARTITION(300),
        FAIL_DEAD_LETTER_TOPIC(500),
        /// Changes a setting that the model ignores, but that makes the group scan again.
        DROP_READ_AHEAD(500),
        ELECT_UNCLEANLY(200),
        ELECT_FORMER_LEADER(150),
        DELETE_RECORDS(200),
        COMPACT_RECORDS(300),
        RESET_OFFSETS(150);

        /// The share of runs that have this fault.
        final int runsPerMille;

        Fault(int runsPerMille) {
            this.runsPerMille = runsPerMille;
        }
    }

    private static final int MAX_PARTITIONS = 3;

    private final ShareSimulation simulation;
    private final SimulationEngine engine;

    ShareFaultInjector(ShareSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    void scheduleNext() {
        engine.schedule(1 + engine.nextInt(simulation.plan().faultMs()), "fault", this::inject);
    }

    private void inject() {
        if (!simulation.isFaulty()) {
            return;
        }
        var plan = simulation.plan();
        var fault = plan.faults().get(engine.nextInt(plan.faults().size()));
        var partition = simulation.randomPartition();
        engine.trace(fault.name());
        switch (fault) {
            case CHANGE_COORDINATOR -> simulation.changeCoordinator();
            case DEPOSE_COORDINATOR -> {
                simulation
                        .coordinatorIn(simulation.metadata().latest())
                        .blockMetadata(engine.nextInt(1_500));
                simulation.changeCoordinator();
            }
            case CRASH_NODE -> crash(simulation.randomNode());
            case PAUSE_NODE -> simulation.randomNode().pause(engine.nextInt(1_500));
            case KILL_WORKER -> endSession(false, SessionEnd.values());
            case BREAK_STREAM -> endSession(true, SessionEnd.DISCONNECTED, SessionEnd.INTERRUPTED);
            case COMPACT_OFFSETS -> simulation.log().compact();
            case CHANGE_LEADER -> {
                partition.elect(engine.chance(500));
                engine.schedule(engine.nextInt(600), "elect", () -> partition.elect(true));
            }
            case ADD_PARTITION -> {
                if (simulation.partitions().size() < MAX_PARTITIONS) {
                    simulation.addPartition();
                }
            }
            case FAIL_DEAD_LETTER_TOPIC -> simulation.failDeadLetterTopic(engine.nextInt(3_000));
            case DROP_READ_AHEAD ->
                    simulation.configure(
                            GroupConfigKeys.SHARE_ISOLATION_LEVEL,
                            engine.chance(500) ? "read_committed" : "read_uncommitted");
            case ELECT_UNCLEANLY -> partition.electUncleanly(engine.pick(2, 10, 200));
            case ELECT_FORMER_LEADER -> partition.electFormerLeader();
            case DELETE_RECORDS -> partition.deletePrefix();
            case COMPACT_RECORDS -> partition.compact();
            case RESET_OFFSETS ->
                    simulation.reset(partition, engine.nextInt((int) partition.endOffset() + 1));
        }
        if (plan.ordering() == ShareSimulationPlan.Ordering.CHANGING && engine.chance(300)) {
            simulation.configure(
                    GroupConfigKeys.SHARE_ORDERING, engine.chance(500) ? "key" : "none");
        }
        scheduleNext();
    }

    private void endSession(boolean resumes, SessionEnd... causes) {
        simulation.replaceSession(
                engine.nextInt(simulation.plan().sessions()),
                engine.chance(800)
                        ? Optional.of(causes[engine.nextInt(causes.length)])
                        : Optional.empty(),
                resumes);
    }

    private void crash(SimCoordinatorNode node) {
        if (!simulation.nodes().stream().allMatch(SimCoordinatorNode::isUp)) {
            return;
        }
        node.crash();
        simulation.replaceSessionsOf(node);
        int detectionMs = engine.nextInt(500);
        engine.schedule(
                detectionMs,
                "fence",
                () -> {
                    simulation.metadata().fence(node.id());
                    if (simulation.coordinatorIn(simulation.metadata().latest()).equals(node)) {
                        simulation.changeCoordinator();
                    }
                });
        engine.schedule(
                detectionMs + engine.nextInt(1_000),
                "restart",
                () -> {
                    simulation.metadata().register(node.id());
                    node.start();
                });
    }
}
