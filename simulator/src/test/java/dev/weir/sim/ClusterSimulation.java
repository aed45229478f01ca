// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerSettings;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/// Simulates a whole cluster for one seed: nodes, the metadata quorum, producers, readers and fault
/// injectors. Owns all state of the run.
final class ClusterSimulation {

    static final String TOPIC = "topic";

    private final SimulationEngine engine;
    private final ClusterSimulationPlan plan;
    private final ClusterCounters counters = new ClusterCounters();
    private final SimNetwork net;
    private final ClusterInvariantChecker checker;
    private final SimMetadataQuorum quorum;
    private final SimOperator operator;
    private final SimReassigner reassigner;
    private final ReassignmentFaultInjector reassignmentFaults;
    private final CorruptionInjector corruptionInjector;
    private final UUID clusterId;
    private final UUID topicId;
    private final List<SimNode> nodes = new ArrayList<>();
    private final List<SimProducer> producers = new ArrayList<>();
    private final List<SimReader> readers = new ArrayList<>();

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new ClusterSimulation(seed, isTracing, true).run(seed);
    }

    /// Runs a seed without spare nodes and reassignments. They use independent random streams, so
    /// this reproduces the regression seeds that were found before they were added.
    static SimulationResult runWithoutReassignments(long seed) {
        return SimJournal.disabledIn(() -> new ClusterSimulation(seed, false, false).run(seed));
    }

    private ClusterSimulation(long seed, boolean isTracing, boolean hasReassignments) {
        engine = new SimulationEngine(seed, isTracing);
        plan = ClusterSimulationPlan.random(engine, hasReassignments);
        var rates =
                new SimNetwork.FaultRates(
                        plan.dropPerMille(), plan.latePerMille(), plan.dupPerMille());
        net = new SimNetwork(engine, plan.nodes(), rates, counters);
        checker = new ClusterInvariantChecker(this);
        quorum = new SimMetadataQuorum(engine, net, plan, counters, checker);
        operator = new SimOperator(this);
        reassigner = new SimReassigner(this);
        reassignmentFaults = new ReassignmentFaultInjector(this);
        corruptionInjector = new CorruptionInjector(this);
        clusterId = uuid();
        topicId = uuid();
        for (int id = 1; id <= plan.nodes(); id++) {
            var node = new SimNode(this, id, id <= ClusterSimulationPlan.VOTERS);
            nodes.add(node);
            if (node.voter() != null) {
                quorum.add(node.voter());
            }
        }
    }

    private SimulationResult run(long seed) {
        quorum.onCommitted(checker::onMetadataCommitted);
        if (plan.hasReassignments()) {
            startReassignments();
        }
        quorum.start();
        for (var node : nodes) {
            engine.schedule(engine.nextInt(300), "start", node::start);
        }
        operator.start();
        new ClusterFaultInjector(this).start();
        new SimRecordDeleter(this).start();
        corruptionInjector.start();
        var staleDisks = new StaleDiskInjector(this);
        staleDisks.start();
        addClients();
        try {
            while (checker.violation() == null && engine.step(ClusterSimulationPlan.END_MS)) {
                checker.afterEachEvent();
            }
            if (checker.violation() == null) {
                checker.checkFinalState();
            }
            if (checker.violation() == null) {
                HungNodePhase.run(this);
            }
            if (checker.violation() == null) {
                staleDisks.finish();
            }
            if (checker.violation() == null) {
                DuplicateNodePhase.run(this);
            }
            if (checker.violation() == null) {
                CorruptTailPhase.run(this);
            }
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

    private void startReassignments() {
        reassigner.start();
        new SimDecommissioner(this).start();

        quorum.onCommitted(
                (before, applied) -> {
                    for (var id : applied.delta().changedPartitions()) {
                        var next = applied.image().topics().partition(id).orElseThrow();
                        var last = before.topics().partition(id).orElse(next);
                        reassigner.onStateCommitted(id.partition(), last, next);
                        reassignmentFaults.onStateCommitted(id.partition(), last, next);
                    }
                });
    }

    private void addClients() {
        int producerCount = engine.pick(2, 3);
        for (int i = 0; i < producerCount; i++) {
            var producer = new SimProducer(this, plan.partitions(), engine.pick(80, 140, 200));
            producers.add(producer);
            engine.schedule(1_000, "producer", producer::start);
        }
        for (int partition = 0; partition < plan.partitions(); partition++) {
            for (int i = 0; i < 2; i++) {
                var reader = new SimReader(this, partition, engine.pick(80, 160));
                readers.add(reader);
                engine.schedule(1_000, "reader", reader::start);
            }
        }
    }

    SimulationEngine engine() {
        return engine;
    }

    ClusterSimulationPlan plan() {
        return plan;
    }

    ClusterCounters counters() {
        return counters;
    }

    SimNetwork net() {
        return net;
    }

    ClusterInvariantChecker checker() {
        return checker;
    }

    SimOperator operator() {
        return operator;
    }

    ReassignmentFaultInjector reassignmentFaults() {
        return reassignmentFaults;
    }

    SimReassigner reassigner() {
        return reassigner;
    }

    CorruptionInjector corruptionInjector() {
        return corruptionInjector;
    }

    SimMetadataQuorum quorum() {
        return quorum;
    }

    UUID clusterId() {
        return clusterId;
    }

    UUID topicId() {
        return topicId;
    }

    List<SimNode> nodes() {
        return nodes;
    }

    List<SimProducer> producers() {
        return producers;
    }

    List<SimReader> readers() {
        return readers;
    }

    SimNode node(int id) {
        return nodes.get(id - 1);
    }

    UUID uuid() {
        return new UUID(engine.random.nextLong(), engine.random.nextLong());
    }

    TopicIdPartition partition(int partition) {
        return new TopicIdPartition(topicId, partition);
    }

    /// Returns the committed state of a partition, or empty if the topic does not exist yet.
    Optional<PartitionState> state(int partition) {
        return quorum.reference().topics().partition(partition(partition));
    }

    long wallMs() {
        return 1_700_000_000_000L + engine.nowMs();
    }

    ControllerSettings controllerSettings() {
        var base = ControllerSettings.DEFAULT;
        return new ControllerSettings(
                plan.sessionMs(),
                50,
                base.reactivateDelayMs(),
                base.maxInFlightBatches(),
                base.maxInFlightBytes(),
                base.maxWaitingCommands(),
                base.defaultPartitions(),
                base.maxPartitionsPerBatch(),
                base.maxReplicasPerBroker(),
                // Completing at once is the harder case for replication.
                /* verifiesRemainingReplica= */ false);
    }

    /// The leader of a partition according to a metadata image.
    ///
    /// @param node the leader's node ID, or 0 if there is no leader
    record Leader(int node, int epoch) {}

    /// Returns the leaders, indexed by partition, or an empty list if the topic does not exist.
    List<Leader> leaders(ClusterImage image) {
        var leaders = new ArrayList<Leader>();
        image.topics()
                .topic(topicId)
                .ifPresent(
                        topic ->
                                topic.partitions()
                                        .forEach(
                                                state ->
                                                        leaders.add(
                                                                new Leader(
                                                                        state.leader().orElse(0),
                                                                        state.leaderEpoch()))));
        return leaders;
    }

    /// Returns the node that a rejected client tries next: the leader in a random node's image or,
    /// failing that, a random node other than `excludedNode`.
    int anyLeader(int partition, int excludedNode) {
        var broker = node(1 + engine.nextInt(plan.nodes())).broker();
        if (broker != null) {
            var leaders = leaders(broker.followed());
            if (partition < leaders.size() && leaders.get(partition).node() > 0) {
                return leaders.get(partition).node();
            }
        }
        return 1 + (excludedNode + engine.nextInt(plan.nodes() - 1)) % plan.nodes();
    }

    /// Sends a client request to a node. It is dropped if the node is unreachable or not serving.
    void sendRequest(SimNode node, String label, Consumer<SimBroker> request) {
        if (net.isBlocked(SimNetwork.CLIENTS, node.id()) || !node.isUp()) {
            return;
        }
        engine.scheduleOn(
                node,
                net.delayMs(SimNetwork.CLIENTS, node.id(), SimNetwork.LANE_CLIENT),
                label,
                () -> {
                    var broker = node.broker();
                    if (broker != null && broker.isServing()) {
                        request.accept(broker);
                    }
                });
    }

    /// Sends a node's response to a client. It is dropped if the client is unreachable or the node
    /// is losing power.
    void sendResponse(SimNode node, String label, Runnable arrival) {
        if (!net.isBlocked(node.id(), SimNetwork.CLIENTS) && !node.isDying()) {
            engine.schedule(
                    net.delayMs(node.id(), SimNetwork.CLIENTS, SimNetwork.LANE_CLIENT),
                    label,
                    arrival);
        }
    }

    /// Breaks the connections of a process that has died. Producers that cannot reach its machine
    /// notice later.
    void onConnectionsLost(SimNode node, @Nullable SimBroker last) {
        if (last != null) {
            last.session().onProcessDied();
        }
        for (var other : nodes) {
            if (other != node && other.isUp()) {
                for (var lane : dev.weir.replica.core.replication.ReplicationLane.values()) {
                    SimReplicaLinks.notify(this, other, node.id(), lane, engine.nextInt(40));
                }
            }
        }
        for (var producer : producers) {
            for (var stream : producer.streams()) {
                if (stream.node() == node) {
                    var isReachable = net.isOpen(SimNetwork.CLIENTS, node.id());
                    stream.breakAfter(
                            isReachable ? 1 + engine.nextInt(30) : 800, "connection reset");
                }
            }
        }
    }
}
