// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.time.Clock;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/// The data directory of one node process in a [TransactionSimulation]. It runs the production log
/// and partition code on a simulated disk. Segments hold only a few batches, and log cleanup runs
/// very often.
final class SimTransactionStorage {

    private static final LogDirectoryConfig DIRECTORY =
            new LogDirectoryConfig(1 << 20, 64, 1 << 20, 256, 1 << 10, 1 << 10);

    private static final long HOUR_MS = 3_600_000;

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimTransactionNode node;
    private final LogDirectory directory;
    private final OffsetCheckpoint highWatermarkFile;
    private final Map<TopicIdPartition, Long> highWatermarks;
    private final PartitionContext context;
    private final Map<TopicIdPartition, PartitionAssignment> assigned = new TreeMap<>();
    private final Map<TopicIdPartition, LocalPartition> open = new TreeMap<>();

    /// The removed partitions whose files are deleted once they have closed.
    private final Map<TopicIdPartition, LocalPartition> closing = new TreeMap<>();

    private boolean hasDeletedStrays;

    SimTransactionStorage(
            TransactionSimulation simulation, SimTransactionNode node, SimulatedDisk disk) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        var path = SimNodeStorage.PATH;
        directory =
                LogDirectory.open(
                        disk,
                        path,
                        SimJournal.configure(
                                DIRECTORY.withMaxOffsetMapBytes(simulation.plan().offsetMapBytes()),
                                engine),
                        Runnable::run,
                        engine.random.split()::nextLong);
        highWatermarkFile = OffsetCheckpoint.highWatermarks(directory.disk(), path);
        highWatermarks = new TreeMap<>(highWatermarkFile.read().orEmpty());

        context =
                new PartitionContext(
                        new ReplicaIdentity(node.id(), node.incarnation(), directory.directoryId()),
                        new PartitionExecutors(
                                delayed("turn", 1),
                                Runnable::run,
                                delayed("read", 4),
                                delayed("truncate", 30),
                                new CompactionScheduler(delayed("compaction", 50)),
                                delayed("retry", 500)),
                        SimJournal.newScheduler(
                                directory, delayed("flush", simulation.plan().flushMs())),
                        node.links().dependencies(),
                        failure -> simulation.checker().onUnexpectedException(node, failure),
                        () ->
                                simulation
                                        .checker()
                                        .fail("BROKEN", node + " truncated committed records"),
                        new Clocks(
                                Clock.of(() -> node.monotonicMs() * 1_000_000, simulation::wallMs)),
                        ReplicaLimits.DEFAULT.withLagTime(simulation.plan().lagMs()),
                        256,
                        16 << 10);
        repeat("tick", 100, this::tick);
        repeat("clean", 400, this::clean);
        repeat("checkpoint", 1_500, this::checkpoint);
    }

    private Executor delayed(String label, int maxDelayMs) {
        return task -> engine.scheduleOn(node, engine.nextInt(maxDelayMs), label, task);
    }

    private void repeat(String label, int averageMs, Runnable task) {
        engine.scheduleOn(
                node,
                averageMs / 2 + engine.nextInt(averageMs),
                label,
                () -> {
                    repeat(label, averageMs, task);
                    task.run();
                });
    }

    private void tick() {
        open.values().forEach(LocalPartition::tick);
        directory.journal().checkpoint();
    }

    private void clean() {
        for (var partition : open.values()) {
            simulation.checker().replicas().checkPeriodically(node, partition);
            partition.clean();
        }
    }

    private void checkpoint() {
        directory.checkpoint();
        open.forEach((id, partition) -> highWatermarks.put(id, partition.highWatermark()));
        highWatermarkFile.write(highWatermarks);
    }

    Collection<LocalPartition> partitions() {
        return open.values();
    }

    /// Returns the removed partitions, which may still commit batches until they have closed.
    Collection<LocalPartition> closingPartitions() {
        return closing.values();
    }

    Optional<LocalPartition> local(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    /// Opens, updates and removes the replicas to match a metadata image.
    void apply(ClusterImage image) {
        for (var id : simulation.partitions()) {
            var next = assignment(image.topics().partition(id).orElseThrow(), image.brokers());
            if (next.replica(node.id()).isEmpty()) {
                remove(id, next);
            } else if (!next.equals(assigned.put(id, next))) {
                applyAssignment(id);
            }
        }
        if (!hasDeletedStrays) {
            // These replicas were removed while the node was down.
            hasDeletedStrays = true;
            directory.partitions().stream()
                    .filter(id -> !assigned.containsKey(id))
                    .toList()
                    .forEach(this::delete);
        }
    }

    private static PartitionAssignment assignment(PartitionState state, BrokersImage brokers) {
        var replicas = new ArrayList<AssignedReplica>();
        for (int nodeId : state.replicas()) {
            var broker = brokers.broker(nodeId);
            replicas.add(
                    new AssignedReplica(
                            nodeId,
                            broker.map(BrokerState::incarnation)
                                    .orElse(AssignedReplica.UNREGISTERED),
                            state.directoryOf(nodeId),
                            broker.filter(it -> !it.isFenced()).isPresent()));
        }
        return new PartitionAssignment(
                state.leader().orElse(PartitionAssignment.NO_LEADER),
                state.leaderEpoch(),
                state.partitionEpoch(),
                replicas,
                state.replicationFactor(),
                state.isr(),
                state.elr(),
                false,
                0,
                state.reopenedEpoch(),
                state.deleted(),
                RemoteLogState.NONE);
    }

    private void applyAssignment(TopicIdPartition id) {
        var next = assigned.get(id);
        if (next != null && !closing.containsKey(id)) {
            open.computeIfAbsent(id, this::open).applyImage(next, partitionConfig(), logConfig(id));
        }
    }

    private LocalPartition open(TopicIdPartition id) {
        var log = PartitionLog.open(directory, id, logConfig(id), simulation.wallMs());
        simulation.checker().replicas().checkRecovered(node, log);
        return new LocalPartition(log, highWatermarks.getOrDefault(id, 0L), context);
    }

    private void remove(TopicIdPartition id, PartitionAssignment successor) {
        assigned.remove(id);
        var partition = open.remove(id);
        if (partition != null) {
            closing.put(id, partition);
            partition.applyImage(successor, partitionConfig(), logConfig(id));
            partition.close().thenRun(() -> delayed("remove", 20).execute(() -> onClosed(id)));
        }
    }

    private void onClosed(TopicIdPartition id) {
        closing.remove(id);
        delete(id);
        applyAssignment(id);
    }

    private void delete(TopicIdPartition id) {
        engine.trace(node + " deletes " + simulation.nameOf(id));
        highWatermarks.remove(id);
        highWatermarkFile.write(highWatermarks);
        directory.delete(id);
    }

    private PartitionConfig partitionConfig() {
        return new PartitionConfig(Durability.FSYNC, simulation.plan().minInsync(), HOUR_MS);
    }

    private LogConfig logConfig(TopicIdPartition id) {
        var plan = simulation.plan();
        var retention = RetentionPolicy.FOREVER;
        var compaction = CompactionConfig.OFF;
        int segmentBytes = plan.segmentBytes();
        if (id.topicId().equals(TransactionSimulation.CHANGELOG)) {
            compaction = new CompactionConfig(true, 0, 0, 1_000);
        } else if (!id.topicId().equals(TransactionSimulation.EVENTS)) {
            // Tombstones must outlast a replay, which a jump of the clock can interrupt.
            compaction =
                    new CompactionConfig(true, 1_000 * HOUR_MS, 0, CompactionConfig.NO_MAX_LAG);
            segmentBytes = 3 << 10;
        } else if (plan.hasRetention()) {
            retention = new RetentionPolicy(-1, segmentBytes);
        }
        return new LogConfig(segmentBytes, HOUR_MS, 256, false, retention, compaction);
    }
}
