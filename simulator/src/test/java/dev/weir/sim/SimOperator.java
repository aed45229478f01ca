// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/// A simulated administrator that creates the test topic, changes its configuration and requests
/// leader elections through the active controller.
final class SimOperator {

    private static final int RETRY_MS = 200;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;

    /// The requested `min.insync.replicas` values whose outcome is not yet known.
    private final List<Integer> pendingMinInsync = new ArrayList<>();

    SimOperator(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    void start() {
        engine.schedule(300, "create topic", this::createTopic);
        if (simulation.plan().hasReassignments() && engine.independentRandom(35).nextInt(3) == 0) {
            engine.schedule(1_900, "balance leaders", this::balanceLeadersOften);
        }
    }

    /// Shortens the interval of the preferred leader balancer, which is longer than a run.
    private void balanceLeadersOften() {
        var key = ConfigKeys.LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS.name();
        submit(
                new ControllerCommand.AlterConfigs(
                        new ControllerCommand.ConfigTarget.OfScope(new ConfigScope.Cluster()),
                        new TreeMap<>(Map.of(key, Optional.of("1"))),
                        false),
                this::traceOutcome);
    }

    private void createTopic() {
        var image = simulation.quorum().reference();
        if (image.topics().topic(simulation.topicId()).isPresent()) {
            return;
        }
        engine.schedule(RETRY_MS, "create topic", this::createTopic);
        var unfenced = image.brokers().all().stream().filter(b -> !b.isFenced()).count();
        if (unfenced < simulation.plan().nodes() && engine.nowMs() < 3_000) {
            return;
        }
        var plan = simulation.plan();
        var configs = new TreeMap<String, String>();
        configs.put("durability", plan.isFsync() ? "fsync" : "replicated");
        // The default is 2 for three replicas, and changes with the replication factor.
        var usesDefault =
                plan.hasReassignments()
                        && plan.minInsync() == 2
                        && engine.independentRandom(34).nextBoolean();
        if (!usesDefault) {
            configs.put("min.insync.replicas", Integer.toString(plan.minInsync()));
        }
        submit(
                new ControllerCommand.CreateTopic(
                        simulation.topicId(),
                        ClusterSimulation.TOPIC,
                        OptionalInt.of(plan.partitions()),
                        OptionalInt.of(ClusterSimulationPlan.REPLICATION_FACTOR),
                        configs,
                        false,
                        false),
                this::traceOutcome);
    }

    /// Toggles the topic's durability, and half of the time toggles it back shortly afterwards.
    void changeDurability() {
        var isFsync = simulation.checker().isFsyncConfigured();
        set("durability", isFsync ? "replicated" : "fsync", this::traceOutcome);
        if (engine.nextInt(2) == 0) {
            engine.schedule(
                    5 + engine.nextInt(150),
                    "revert durability",
                    () -> {
                        if (simulation.net().isFaulty()) {
                            set("durability", isFsync ? "fsync" : "replicated", this::traceOutcome);
                        }
                    });
        }
    }

    /// Requests a random `min.insync.replicas`. It is lowered only while all replicas are intact,
    /// because the members that a lower minimum drops may hold the only intact data.
    void changeMinInsync() {
        Integer minInsync = 1 + engine.nextInt(3);
        if (minInsync < simulation.checker().minInsync()
                && simulation.checker().isAnyReplicaImpaired()) {
            return;
        }
        pendingMinInsync.add(minInsync);
        set(
                "min.insync.replicas",
                minInsync.toString(),
                outcome -> {
                    traceOutcome(outcome);
                    if (!(outcome instanceof CommandOutcome.Unknown)) {
                        pendingMinInsync.remove(minInsync);
                    }
                });
    }

    /// Returns the lowest requested minimum that may still take effect.
    OptionalInt lowestPendingMinInsync() {
        return pendingMinInsync.stream().mapToInt(Integer::intValue).min();
    }

    /// Restores the plan's `min.insync.replicas`, so that any two replicas suffice for recovery.
    /// Retries until the change is committed, and keeps checking while an earlier request may still
    /// overwrite it.
    void restoreMinInsync() {
        var minInsync = Integer.toString(simulation.plan().minInsync());
        var now =
                simulation
                        .quorum()
                        .reference()
                        .configs()
                        .resolve(simulation.topicId(), "min.insync.replicas");
        var isRestored = now.equals(Optional.of(minInsync));
        if (!isRestored) {
            set("min.insync.replicas", minInsync, this::traceOutcome);
        }
        if (!isRestored || !pendingMinInsync.isEmpty()) {
            engine.schedule(RETRY_MS, "settle", this::restoreMinInsync);
        }
    }

    private void set(String key, String value, Consumer<CommandOutcome> caller) {
        SortedMap<String, Optional<String>> changes = new TreeMap<>();
        changes.put(key, Optional.of(value));
        engine.trace("operator: " + key + "=" + value);
        submit(
                new ControllerCommand.AlterTopic(
                        new ControllerCommand.TopicRef.ById(simulation.topicId()),
                        OptionalInt.empty(),
                        changes,
                        false,
                        List.of()),
                caller);
    }

    void electPreferred() {
        var partitions = new TreeSet<TopicIdPartition>();
        for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
            partitions.add(new TopicIdPartition(simulation.topicId(), partition));
        }
        submit(
                new ControllerCommand.ElectLeaders(
                        partitions, ControllerCommand.ElectionKind.PREFERRED),
                this::traceOutcome);
    }

    /// Submits a command to the active controller, or drops it if there is none.
    ///
    /// @return whether the command was sent
    boolean submit(ControllerCommand command, Consumer<CommandOutcome> caller) {
        for (var node : simulation.nodes()) {
            var voter = node.voter();
            var controller = voter == null ? null : voter.controller();
            if (controller != null && controller.isActive() && !node.isPaused()) {
                engine.scheduleOn(
                        node,
                        1 + engine.nextInt(10),
                        "operator",
                        () -> controller.submit(command, caller));
                return true;
            }
        }
        return false;
    }

    private void traceOutcome(CommandOutcome outcome) {
        engine.trace("operator receives " + outcome);
    }
}
