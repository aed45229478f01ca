// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.RetentionPolicy;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.Partition;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.core.PartitionConfig;
import dev.weir.replica.core.ReplicaIdentity;
import dev.weir.replica.core.ReplicaLimits;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;

/// The data directory of one process in a [TransactionSimulation]. Runs the real log engine and
/// partitions on the simulated disk, with segments of a few batches and constant cleanup.
final class SimTransactionStorage implements PartitionRegistry {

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
    private final Map<TopicIdPartition, ReplicaAssignmentChange.Assigned> assigned =
            new TreeMap<>();
    private final Map<TopicIdPartition, LocalPartition> open = new TreeMap<>();

    /// The removed partitions whose files are deleted once they have closed.
    private final Set<TopicIdPartition> closing = new TreeSet<>();

    private boolean hasDeletedStrays;

    SimTransactionStorage(
            TransactionSimulation simulation, SimTransactionNode node, SimulatedDisk disk) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        var path = SimNodeStorage.PATH;
        directory =
                LogDirectory.open(
                        disk, path, DIRECTORY, Runnable::run, engine.random.split()::nextLong);
        highWatermarkFile = OffsetCheckpoint.highWatermarks(directory.disk(), path);
        highWatermarks = new TreeMap<>(highWatermarkFile.read().orEmpty());

        context =
                new PartitionContext(
                        new ReplicaIdentity(node.id(), node.incarnation(), directory.directoryId()),
                        new PartitionExecutors(
                                delayed("turn", 1),
                                delayed("read", 4),
                                delayed("truncate", 30),
                                new CompactionScheduler(delayed("compaction", 50)),
                                delayed("retry", 500)),
                        new FlushScheduler(delayed("flush", simulation.plan().flushMs()), 2),
                        node.links().dependencies(),
                        failure -> simulation.checker().onUnexpectedException(node, failure),
                        () ->
                                simulation
                                        .checker()
                                        .fail("BROKEN", node + " truncated committed records"),
                        new Clocks(() -> node.monotonicMs() * 1_000_000, simulation::wallMs),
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

    Optional<LocalPartition> local(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    @Override
    public Collection<Partition> all() {
        return List.copyOf(open.values());
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
        for (var change : changes) {
            switch (change) {
                case ReplicaAssignmentChange.Assigned next -> {
                    if (simulation.partitions().contains(next.id())) {
                        assigned.put(next.id(), next);
                        applyAssignment(next.id());
                    }
                }
                case ReplicaAssignmentChange.Removed(var id, var successor) ->
                        remove(id, successor);
            }
        }
    }

    /// Deletes the replicas that were removed while the node was down, after its first image.
    void deleteStrays() {
        if (!hasDeletedStrays) {
            hasDeletedStrays = true;
            directory.partitions().stream()
                    .filter(id -> !assigned.containsKey(id))
                    .toList()
                    .forEach(this::delete);
        }
    }

    private void applyAssignment(TopicIdPartition id) {
        var next = assigned.get(id);
        if (next != null && !closing.contains(id)) {
            open.computeIfAbsent(id, this::open)
                    .applyImage(next.assignment(), partitionConfig(), logConfig(id));
        }
    }

    private LocalPartition open(TopicIdPartition id) {
        var log = PartitionLog.open(directory, id, logConfig(id), simulation.wallMs());
        simulation.checker().replicas().checkRecovered(node, log);
        return new LocalPartition(log, highWatermarks.getOrDefault(id, 0L), context);
    }

    private void remove(TopicIdPartition id, Optional<PartitionAssignment> successor) {
        assigned.remove(id);
        var partition = open.remove(id);
        if (partition != null) {
            closing.add(id);
            successor.ifPresent(it -> partition.applyImage(it, partitionConfig(), logConfig(id)));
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
            compaction = new CompactionConfig(true, 0, 0, 1_000, plan.offsetMapBytes());
        } else if (!id.topicId().equals(TransactionSimulation.EVENTS)) {
            // Tombstones must outlast a replay, which a jump of the clock can interrupt.
            compaction =
                    new CompactionConfig(
                            true, 1_000 * HOUR_MS, 0, CompactionConfig.NO_MAX_LAG, 16 << 10);
            segmentBytes = 4 << 10;
        } else if (plan.hasRetention()) {
            retention = new RetentionPolicy(-1, segmentBytes);
        }
        return new LogConfig(segmentBytes, HOUR_MS, 256, false, retention, compaction);
    }
}
