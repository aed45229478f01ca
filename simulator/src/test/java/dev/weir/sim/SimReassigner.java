// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// A simulated administrator that starts, replaces and cancels partition reassignments at random,
/// for as long as the simulation injects faults. It has its own random number generator.
///
/// The fault injector must leave one replica of each partition intact, so it needs to know every
/// node that may become a replica. This class therefore tracks the reassignment requests that it
/// has sent and that may still take effect.
final class SimReassigner {

    private static final int RETRY_MS = 200;

    /// The time after which a request has reached the controller, unless its node is paused.
    private static final int DELIVERY_MS = 100;

    /// A request whose outcome is not yet known.
    ///
    /// @param target the target replicas, or an empty list for a cancel
    private record Request(int partition, List<Integer> target, long sentMs) {}

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;
    private final ReassignmentTargets targets;
    private final int intervalMs;
    private final List<Request> pending = new ArrayList<>();

    SimReassigner(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(30);
        this.targets = new ReassignmentTargets(random);
        this.intervalMs = 500 << random.nextInt(4);
    }

    void start() {
        engine.schedule(2_000 + random.nextInt(1_000), "reassign", this::reassignRandomPartition);
        engine.schedule(ClusterSimulationPlan.HEAL_AT_MS, "settle", this::restoreRedundancy);
    }

    private void reassignRandomPartition() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(
                1 + random.nextInt(2 * intervalMs), "reassign", this::reassignRandomPartition);
        int partition = random.nextInt(simulation.plan().partitions());
        simulation
                .state(partition)
                .ifPresent(state -> request(partition, targets.draw(state, assignable())));
    }

    /// Reacts to a committed change, to reach the situations that last too briefly to be hit at
    /// random times.
    void onStateCommitted(int partition, PartitionState last, PartitionState next) {
        if (!next.replicas().containsAll(last.replicas()) && random.nextInt(4) == 0) {
            soon(20, () -> request(partition, last.originalReplicas()));
        } else if (next.isReassigning() && !last.isReassigning() && random.nextInt(3) == 0) {
            soon(300, () -> changeRunning(partition));
        } else if (next.isReassigning()
                && ReassignmentInvariantChecker.dependsOnAddedReplicas(
                        next, simulation.quorum().reference())) {
            soon(20, () -> request(partition, List.of()));
        } else if (hasNewFormerMember(last, next)
                && !next.isr().isEmpty()
                && random.nextInt(3) == 0) {
            soon(5, () -> request(partition, next.isr()));
        }
    }

    /// Returns whether a replica has just entered the ELR or become `recovering`.
    private static boolean hasNewFormerMember(PartitionState last, PartitionState next) {
        return !last.elr().containsAll(next.elr())
                || !last.recovering().containsAll(next.recovering());
    }

    private void soon(int maxDelayMs, Runnable action) {
        engine.schedule(
                random.nextInt(maxDelayMs),
                "reassign",
                () -> {
                    if (simulation.net().isFaulty()) {
                        action.run();
                    }
                });
    }

    private void changeRunning(int partition) {
        var state = simulation.state(partition).orElseThrow();
        request(partition, random.nextBoolean() ? List.of() : targets.draw(state, assignable()));
    }

    /// Gives partitions with a single replica three again, because the final phases need a second
    /// one. All other reassignments must complete without help.
    private void restoreRedundancy() {
        if (engine.nowMs() < ClusterSimulationPlan.END_MS) {
            engine.schedule(RETRY_MS, "settle", this::restoreRedundancy);
        }
        for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
            var replicas =
                    simulation
                            .state(partition)
                            .map(PartitionState::finalReplicas)
                            .orElse(List.of());
            if (replicas.size() == 1) {
                var spare = targets.spareNodes(replicas, assignable());
                request(
                        partition,
                        ReassignmentTargets.resize(
                                replicas, spare, ClusterSimulationPlan.REPLICATION_FACTOR));
            }
        }
    }

    /// Requests that another node takes the place of `nodeId` in the final replicas of a partition.
    void replaceNode(int partition, int nodeId) {
        var replicas = simulation.state(partition).orElseThrow().finalReplicas();
        if (replicas.contains(nodeId)) {
            var spare = targets.spareNodes(replicas, assignable());
            request(partition, ReassignmentTargets.replace(replicas, nodeId, spare));
        }
    }

    private List<Integer> assignable() {
        return simulation.quorum().reference().brokers().assignable().stream()
                .map(BrokerState::nodeId)
                .toList();
    }

    private void request(int partition, List<Integer> target) {
        if (simulation.net().isFaulty() && !simulation.checker().mayReassign(partition, target)) {
            return;
        }
        engine.trace("operator: reassign p" + partition + " to " + target);
        var request = new Request(partition, target, engine.nowMs());
        long indexWhenSent = simulation.quorum().committedIndex();
        var command =
                new ControllerCommand.AlterReassignments(
                        new TreeMap<>(Map.of(simulation.partition(partition), target)), false);
        if (simulation
                .operator()
                .submit(command, outcome -> onOutcome(request, indexWhenSent, outcome))) {
            pending.add(request);
        }
    }

    private void onOutcome(Request request, long indexWhenSent, CommandOutcome outcome) {
        engine.trace("operator receives " + outcome);
        if (!(outcome instanceof CommandOutcome.Unknown)) {
            pending.remove(request);
        }
        if (outcome instanceof CommandOutcome.Rejected && request.target().isEmpty()) {
            simulation.counters().rejectedCancels++;
        }
        if (outcome instanceof CommandOutcome.Committed(_, var offset) && offset > indexWhenSent) {
            // The metadata log is ordered, so earlier requests are now committed or lost.
            pending.removeIf(earlier -> earlier.sentMs() + DELIVERY_MS < request.sentMs());
        }
    }

    /// Returns the targets that were requested for a partition and may still take effect, except
    /// for cancels.
    List<List<Integer>> pendingTargets(int partition) {
        return pending.stream()
                .filter(request -> request.partition() == partition && !request.target().isEmpty())
                .map(Request::target)
                .toList();
    }
}
