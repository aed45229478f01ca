// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// One run of a simulation that tests transactions under random faults, determined by a seed. The
/// transaction coordinators, group coordinators, partitions and logs are production code. The
/// controller and the client applications are simplified models. This class holds all state of the
/// run.
///
/// When fault injection ends, the applications stop or crash, and the cluster must end every open
/// transaction by itself. Each transactional id must then be able to commit a new transaction.
/// Finally, all replicas are read from the start. [TransactionInvariantChecker] defines the
/// invariants that must hold.
///
/// All topics have `durability=fsync`, so transactions with `durability=replicated` are not
/// simulated.
final class TransactionSimulation {

    static final UUID TRANSACTION_STATE = new UUID(1, 1);
    static final UUID CONSUMER_OFFSETS = new UUID(1, 2);

    /// A topic that transactions write to, with retention in some seeds.
    static final UUID EVENTS = new UUID(1, 3);

    /// A compacted topic that transactions write to.
    static final UUID CHANGELOG = new UUID(1, 4);

    /// The topic that groups consume. Only its offsets matter, so it has no logs.
    static final UUID INPUT = new UUID(1, 5);

    static final String INPUT_NAME = "input";
    static final int INPUT_PARTITIONS = 2;
    static final TopicIdPartition GROUPS_PARTITION = new TopicIdPartition(CONSUMER_OFFSETS, 0);

    /// The time in which a cluster without faults must end all transactions.
    private static final long QUIESCE_MS = 12_000;

    private static final Pattern PRODUCER_ID = Pattern.compile("45\\d{11}(\\d{3})");

    private final SimulationEngine engine;
    private final TransactionSimulationPlan plan;
    private final TransactionCounters counters = new TransactionCounters();
    private final SimNetwork net;
    private final SimPartitionController controller;
    private final TransactionInvariantChecker checker;
    private final List<SimTransactionNode> nodes = new ArrayList<>();
    private final List<TopicIdPartition> partitions = new ArrayList<>();
    private final List<TopicIdPartition> dataPartitions;
    private final List<SimTransactionalApplication> applications = new ArrayList<>();
    private long wallOffsetMs = 1_700_000_000_000L;
    private long lastNumber;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        var engine = new SimulationEngine(seed, isTracing);
        var simulation =
                new TransactionSimulation(engine, TransactionSimulationPlan.random(engine));
        return simulation.run(seed, simulation::runWithRandomFaults);
    }

    TransactionSimulation(SimulationEngine engine, TransactionSimulationPlan plan) {
        this.engine = engine;
        this.plan = plan;
        net = new SimNetwork(engine, plan.nodes(), plan.network(), counters);
        controller = new SimPartitionController(this);
        dataPartitions =
                List.of(new TopicIdPartition(EVENTS, 0), new TopicIdPartition(CHANGELOG, 0));
        checker = new TransactionInvariantChecker(this);
    }

    /// Starts the cluster and runs a script, which ends at the first violation.
    SimulationResult run(long seed, Runnable script) {
        try {
            startCluster();
            script.run();
        } catch (RuntimeException | Error e) {
            checker.onUnexpectedException("simulation", e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                checker.violation(),
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan.toString(),
                trace);
    }

    private void startCluster() {
        controller.create(TRANSACTION_STATE, SimTransactionNode.STATE_TOPIC.name(), plan.shards());
        controller.create(CONSUMER_OFFSETS, GroupCoordinator.OFFSETS_TOPIC.name(), 1);
        controller.create(EVENTS, "events", 1);
        controller.create(CHANGELOG, "changelog", 1);
        controller.create(INPUT, INPUT_NAME, INPUT_PARTITIONS);
        for (int shard = 0; shard < plan.shards(); shard++) {
            partitions.add(new TopicIdPartition(TRANSACTION_STATE, shard));
        }
        partitions.add(GROUPS_PARTITION);
        partitions.addAll(dataPartitions);
        for (int id = 1; id <= plan.nodes(); id++) {
            nodes.add(new SimTransactionNode(this, id));
        }
        nodes.forEach(SimTransactionNode::start);
    }

    private void runWithRandomFaults() {
        counters.seedsWithLegacyClients += plan.legacyPerMille() > 0 ? 1 : 0;
        addApplications();
        dataPartitions.forEach(partition -> new SimCommittedReader(this, partition).start());
        new SimMisbehavingClient(this).start();
        var faults = new TransactionFaultInjector(this);
        faults.start();
        runUntil(TransactionSimulationPlan.HEAL_AT_MS);
        faults.heal();
        applications.forEach(SimTransactionalApplication::stop);
        awaitQuiescence();
        for (var application : applications) {
            if (!application.isRival()) {
                application.commit(1, dataPartitions);
            }
        }
        finish();
    }

    /// Adds an id with two competing applications, and two members of a group.
    private void addApplications() {
        add(new SimTransactionalApplication(this, "a", SimTransactionalApplication.Role.WRITER));
        add(new SimTransactionalApplication(this, "a", SimTransactionalApplication.Role.RIVAL));
        add(new SimTransactionalApplication(this, "b", SimTransactionalApplication.Role.MEMBER));
        add(new SimTransactionalApplication(this, "c", SimTransactionalApplication.Role.MEMBER));
    }

    void add(SimTransactionalApplication application) {
        applications.add(application);
        application.startLater();
    }

    /// Waits until nothing is open, and then checks the final state of every replica.
    void finish() {
        awaitQuiescence();
        dataPartitions.forEach(partition -> SimCommittedReader.readAllReplicas(this, partition));
        checker.checkFinalState();
    }

    private void awaitQuiescence() {
        await(QUIESCE_MS, checker::findUnfinishedWork);
    }

    /// Runs until `obstacle` is empty, and violates H if that takes longer than `timeoutMs`.
    void await(long timeoutMs, Supplier<Optional<String>> obstacle) {
        long deadlineMs = engine.nowMs() + timeoutMs;
        Optional<String> last;
        while ((last = obstacle.get()).isPresent()) {
            if (engine.nowMs() >= deadlineMs) {
                throw new InvariantViolation("H", last.get());
            }
            runUntil(engine.nowMs() + 50);
        }
    }

    /// @throws InvariantViolation at the first violation
    void runUntil(long endMs) {
        do {
            var violation = checker.violation();
            if (violation != null) {
                throw violation;
            }
        } while (engine.step(endMs));
    }

    SimulationEngine engine() {
        return engine;
    }

    TransactionSimulationPlan plan() {
        return plan;
    }

    TransactionCounters counters() {
        return counters;
    }

    SimNetwork net() {
        return net;
    }

    SimPartitionController controller() {
        return controller;
    }

    TransactionInvariantChecker checker() {
        return checker;
    }

    List<SimTransactionNode> nodes() {
        return nodes;
    }

    SimTransactionNode node(int id) {
        return nodes.get(id - 1);
    }

    List<SimTransactionalApplication> applications() {
        return applications;
    }

    /// Returns all partitions that have logs.
    List<TopicIdPartition> partitions() {
        return partitions;
    }

    /// Returns the partitions that transactions write records to.
    List<TopicIdPartition> dataPartitions() {
        return dataPartitions;
    }

    String nameOf(TopicIdPartition id) {
        var topic = controller.latest().topics().topic(id.topicId()).orElseThrow();
        return topic.name() + "-" + id.partition();
    }

    /// Formats a message or effect for the trace, with short partition names and producer ids.
    String describe(Object value) {
        var text = value.toString();
        for (var partition : partitions) {
            text = text.replace(partition.toString(), nameOf(partition));
        }
        return PRODUCER_ID
                .matcher(text)
                .replaceAll(id -> "P" + id.group(1))
                .replaceAll("\\w+=", "");
    }

    /// Returns the partition whose leader coordinates a transactional id.
    TopicIdPartition shardOf(String transactionalId) {
        var topic = controller.latest().topics().topic(TRANSACTION_STATE).orElseThrow();
        return CoordinatorTopic.partitionOf(transactionalId, topic);
    }

    /// Returns the node that a client takes for a partition's leader, from a random node's image.
    SimTransactionNode presumedLeader(TopicIdPartition id) {
        var asked = anyOf(nodes);
        var leader = asked.leaderOf(id);
        return leader.isPresent() ? node(leader.getAsInt()) : asked;
    }

    <T> T anyOf(List<T> values) {
        return values.get(engine.nextInt(values.size()));
    }

    /// Returns whether a fault with the given rate occurs now.
    boolean isFaulty(int perMille) {
        return net.isFaulty() && engine.chance(perMille);
    }

    /// Returns a positive number that is higher than all earlier ones.
    long nextNumber() {
        return ++lastNumber;
    }

    long wallMs() {
        return wallOffsetMs + engine.nowMs();
    }

    /// Moves the wall clock of all nodes forward.
    void advanceWallClock(long ms) {
        wallOffsetMs += ms;
    }
}
