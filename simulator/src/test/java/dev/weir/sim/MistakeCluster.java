// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.mistakes.model.MistakePlan;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/// The simulated cluster on which [MistakeSimulation] tries out operator mistakes. It consists of
/// the machines and the metadata quorum.
///
/// Methods that wait for a time or a condition do so by running the simulation's event loop. They
/// must therefore not be called from an event handler.
final class MistakeCluster {
    static final UUID CLUSTER_ID = new UUID(0x1111, 0x2222);

    private static final int POLL_MS = 10;
    private static final int MAX_SETTLE_MS = 5_000;

    /// A cluster that has not settled will not do so if its metadata is unchanged for this long.
    private static final int QUIET_MS = 800;

    private final SimulationEngine engine;
    private final MistakePlan plan;
    private final MistakeCounters counters;
    private final MistakeQuorum quorum;
    private final MistakeCoordinator coordinator;

    /// The machines in the order of their node ids, and then the clones.
    private final List<MistakeMachine> machines = new ArrayList<>();

    private final Set<Integer> lagging = new HashSet<>();
    private long skippedMs;

    MistakeCluster(SimulationEngine engine, MistakePlan plan, MistakeCounters counters) {
        this.engine = engine;
        this.plan = plan;
        this.counters = counters;
        quorum = new MistakeQuorum(this, plan.voterIds());
        coordinator = new MistakeCoordinator(this);
        for (int id = 1; id <= plan.nodeCount(); id++) {
            machines.add(new MistakeMachine(this, id, false));
        }
    }

    /// Returns a cluster with one voter, for a simulation that injects its own faults.
    static MistakeCluster withOneVoter(
            SimulationEngine engine, int nodeCount, int replicationFactor) {
        var plan = new MistakePlan(nodeCount, 1, replicationFactor, List.of());
        return new MistakeCluster(engine, plan, new MistakeCounters());
    }

    SimulationEngine engine() {
        return engine;
    }

    MistakePlan plan() {
        return plan;
    }

    MistakeCounters counters() {
        return counters;
    }

    MistakeQuorum quorum() {
        return quorum;
    }

    MistakeCoordinator coordinator() {
        return coordinator;
    }

    /// Returns the last committed image.
    ClusterImage image() {
        return quorum.image();
    }

    UUID uuid() {
        return new UUID(engine.random.nextLong(), engine.random.nextLong());
    }

    /// Returns the monotonic time of the data directories.
    long storageMs() {
        return engine.nowMs() + skippedMs;
    }

    long wallMs() {
        return 1_700_000_000_000L + storageMs();
    }

    /// Advances the clocks of the data directories, and runs their periodic tasks once.
    void skip(long ms) {
        skippedMs += ms;
        processes().forEach(process -> process.threads().runPeriodicTasks());
        runFor(POLL_MS);
    }

    void trace(String line) {
        engine.trace(line);
    }

    /// Returns a partition's name, or its id if the metadata lacks it.
    String name(TopicIdPartition id) {
        return image().topics()
                .topic(id.topicId())
                .map(topic -> topic.name() + "-" + id.partition())
                .orElseGet(id::toString);
    }

    List<MistakeMachine> machines() {
        return List.copyOf(machines);
    }

    /// Returns the machines of these nodes, without their clones.
    List<MistakeMachine> machines(List<Integer> ids) {
        return ids.stream().map(id -> machines.get(id - 1)).toList();
    }

    /// Adds a stopped machine with a copy of another one's data directory.
    MistakeMachine addClone(MistakeMachine original) {
        var clone = new MistakeMachine(this, original.id(), true);
        clone.restore(original.copy());
        machines.add(clone);
        return clone;
    }

    void removeClones() {
        machines.removeIf(MistakeMachine::isClone);
    }

    List<MistakeProcess> processes() {
        var running = new ArrayList<MistakeProcess>();
        machines.forEach(machine -> machine.process().ifPresent(running::add));
        return running;
    }

    /// Returns the process that listens at an address.
    Optional<MistakeProcess> at(Endpoint endpoint) {
        return processes().stream()
                .filter(process -> process.machine().endpoint().equals(endpoint))
                .findFirst();
    }

    /// Returns the process that is registered for a node in `image`, if it is running.
    Optional<MistakeProcess> registered(ClusterImage image, int nodeId) {
        var broker = image.brokers().broker(nodeId).orElse(null);
        for (var machine : machines) {
            var process = machine.process();
            if (broker != null
                    && process.isPresent()
                    && process.get().incarnation().equals(broker.incarnation())) {
                return process;
            }
        }
        return Optional.empty();
    }

    /// Returns the state of every partition in the last committed image.
    SortedMap<TopicIdPartition, PartitionState> partitions() {
        var partitions = new TreeMap<TopicIdPartition, PartitionState>();
        for (var topic : image().topics().all()) {
            for (int index = 0; index < topic.partitions().size(); index++) {
                partitions.put(
                        new TopicIdPartition(topic.topicId(), index),
                        topic.partitions().get(index));
            }
        }
        return partitions;
    }

    /// Returns the running process that leads a partition in the last committed image.
    Optional<MistakeProcess> leaderOf(TopicIdPartition id) {
        return image().topics()
                .partition(id)
                .flatMap(state -> registered(image(), state.leader().orElse(-1)));
    }

    /// Returns whether a node's replicas cannot catch up once they are out of sync.
    boolean isLagging(int nodeId) {
        return lagging.contains(nodeId);
    }

    void beginLag(int nodeId) {
        lagging.add(nodeId);
    }

    void endLag() {
        lagging.clear();
    }

    /// Breaks the connections of a process that has ended.
    void onStopped(MistakeProcess stopped) {
        quorum.onStopped(stopped);
        int nodeId = stopped.machine().id();
        for (var peer : processes()) {
            engine.scheduleOn(peer, 6, "link broken", () -> breakLinks(peer, nodeId));
        }
    }

    private static void breakLinks(MistakeProcess process, int peerId) {
        for (var partition : process.data().partitions().all()) {
            if (partition instanceof LocalPartition local) {
                for (var lane : ReplicationLane.values()) {
                    process.threads().runNow(() -> local.onLinkBroken(peerId, lane));
                }
            }
        }
    }

    void runFor(long ms) {
        long endMs = engine.nowMs() + ms;
        while (engine.step(endMs)) {
            // Each call runs one event.
        }
    }

    /// Waits for a condition, and returns whether it holds.
    boolean await(long timeoutMs, BooleanSupplier condition) {
        long endMs = engine.nowMs() + timeoutMs;
        while (!condition.getAsBoolean()) {
            if (engine.nowMs() >= endMs) {
                return false;
            }
            runFor(POLL_MS);
        }
        return true;
    }

    /// Waits until the cluster has settled or makes no progress, and returns whether it has
    /// settled.
    boolean settle() {
        long startMs = engine.nowMs();
        await(
                MAX_SETTLE_MS,
                () ->
                        isSettled()
                                || engine.nowMs() - Math.max(startMs, quorum.lastChangeMs())
                                        > QUIET_MS);
        return isSettled();
    }

    /// Returns whether exactly the running nodes are unfenced, and their replicas are in sync
    /// unless they lag.
    private boolean isSettled() {
        if (quorum.leader().isEmpty()) {
            return false;
        }
        var image = image();
        for (var process : processes()) {
            if (!process.isLive() || process.applied().offset() != image.offset()) {
                return false;
            }
        }
        return image.brokers().all().stream()
                        .allMatch(it -> it.isFenced() == registered(image, it.nodeId()).isEmpty())
                && partitions().values().stream().allMatch(this::hasSettled);
    }

    private boolean hasSettled(PartitionState state) {
        return state.leader().isPresent()
                && state.replicas().stream()
                        .filter(id -> !isLagging(id) && registered(image(), id).isPresent())
                        .allMatch(state.isr()::contains);
    }

    /// Returns whether every node is running and every replica is in sync.
    boolean isInSync() {
        return isSettled()
                && machines.stream().allMatch(MistakeMachine::isReady)
                && partitions().values().stream().noneMatch(PartitionState::isUnderReplicated);
    }

    /// Runs an operator's command, and returns its outcome.
    CommandOutcome run(ControllerCommand command) {
        var outcome = new CompletableFuture<CommandOutcome>();
        quorum.leader()
                .ifPresent(
                        leader -> {
                            quorum.submit(leader, command, outcome::complete);
                            await(QUIET_MS, outcome::isDone);
                        });
        return outcome.getNow(new CommandOutcome.Unknown("no controller has responded"));
    }
}
