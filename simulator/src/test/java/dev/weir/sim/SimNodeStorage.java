// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.recovery.TornTailException;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.quarantine.QuarantinePolicy;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The data directory of one simulated broker process. Runs the real log engine and partitions on
/// the simulated disk, with executors that schedule simulation events.
final class SimNodeStorage implements PartitionRegistry {

    static final Path PATH = Path.of("/data");

    private static final LogDirectoryConfig DIRECTORY =
            new LogDirectoryConfig(1 << 20, 64, 1 << 20, 256, 1 << 10, 4 << 10);

    private static final int MAX_BATCH_BYTES = 16 << 10;
    private static final int MAILBOX_CAPACITY = 256;

    private final ClusterSimulation simulation;
    private final SimNode node;
    private final LogDirectory directory;
    private final ShutdownStateMarker marker;
    private final ShutdownStateMarker.PreviousShutdown previousShutdown;
    private final List<UUID> recentIncarnations;
    private final OffsetCheckpoint highWatermarkFile;
    private final Map<TopicIdPartition, Long> highWatermarks;
    private final PartitionContext services;
    private final int segmentBytes;
    private final RetentionPolicy retention;
    private final Map<TopicIdPartition, ReplicaAssignmentChange.Assigned> assigned =
            new TreeMap<>();
    private final Map<TopicIdPartition, LocalPartition> open = new TreeMap<>();

    /// The partitions that are closing because they were removed or have failed.
    private final Map<TopicIdPartition, LocalPartition> closing = new TreeMap<>();

    private final Runnable onFailed;
    private boolean isUnproven;
    private final @Nullable SimScrubber scrubber;

    /// The partitions whose logs cannot be opened because of corruption.
    private final Set<TopicIdPartition> offline = new TreeSet<>();

    /// The errors of the logs that have failed while they were open. Each fails the next attempts
    /// to open its log, until that is quarantined.
    private final Map<TopicIdPartition, LogException> rejected = new TreeMap<>();

    /// The partitions whose logs stay closed until their torn tails have been recorded.
    private final Set<TopicIdPartition> tornTails = new TreeSet<>();

    private boolean isFollowing;
    private boolean isFailed;
    private boolean isStopping;
    private boolean hasDeletedStrays;

    /// Opens the node's data directory.
    ///
    /// @param onFailed called once if the directory fails
    SimNodeStorage(
            ClusterSimulation simulation,
            SimNode node,
            SimReplicaLinks links,
            ReplicaControllerChannel requests,
            Runnable onFailed) {
        this.simulation = simulation;
        this.node = node;
        this.onFailed = onFailed;
        var engine = simulation.engine();
        var disk = node.disk();
        var nonces = engine.random.split();
        directory =
                LogDirectory.open(
                        disk,
                        PATH,
                        SimJournal.configure(DIRECTORY, engine),
                        Runnable::run,
                        nonces::nextLong);
        isUnproven = directory.isUnverified();
        marker =
                new ShutdownStateMarker(
                        directory.disk(),
                        PATH,
                        directory.directoryId(),
                        new BootId("boot-" + node.boot()));
        previousShutdown = marker.previousShutdown();
        recentIncarnations = marker.markStarted(node.incarnation());
        highWatermarkFile = OffsetCheckpoint.highWatermarks(directory.disk(), PATH);
        highWatermarks = highWatermarkFile.read().orEmpty();
        segmentBytes = engine.pick(1 << 10, 4 << 10, 16 << 10);
        // Retention is enabled in some seeds. The independent draw leaves the other seeds
        // unchanged.
        var hasRetention = engine.independentRandom(3).nextInt(4) == 0;
        retention =
                hasRetention ? new RetentionPolicy(-1, 2L * segmentBytes) : RetentionPolicy.FOREVER;
        var clocks = new Clocks(Clock.of(() -> node.monotonicMs() * 1_000_000, node::wallMs));
        services =
                new PartitionContext(
                        new ReplicaIdentity(node.id(), node.incarnation(), directory.directoryId()),
                        new PartitionExecutors(
                                delayedExecutor("turn", 1),
                                Runnable::run,
                                delayedExecutor("read", 4),
                                delayedExecutor("truncate", 10),
                                new CompactionScheduler(delayedExecutor("compaction", 50)),
                                delayedExecutor("retry", 500)),
                        SimJournal.newScheduler(
                                directory, delayedExecutor("flush", simulation.plan().flushMs())),
                        new PartitionDependencies(links, requests),
                        this::onLogFailure,
                        () -> {},
                        clocks,
                        ReplicaLimits.DEFAULT,
                        MAILBOX_CAPACITY,
                        MAX_BATCH_BYTES);
        scrubber =
                simulation.corruptionInjector().isEnabled()
                        ? new SimScrubber(
                                simulation,
                                node,
                                open.values(),
                                links.repairFetcher(),
                                this::onLogFailure)
                        : null;
        tick();
        if (hasRetention) {
            applyRetention();
        }
        engine.scheduleOn(node, 200 + engine.nextInt(800), "recovery point", this::checkpoint);
        engine.scheduleOn(
                node, 400 + engine.nextInt(2_000), "checkpoint", this::checkpointHighWatermarks);
    }

    /// Formats an empty data directory with the given identity.
    static void format(SimulatedDisk disk, UUID clusterId, int nodeId, UUID directoryId) {
        disk.createDirectories(PATH);
        disk.syncDirectory(PATH.getRoot());
        new LogDirectoryIdentity(clusterId, nodeId, directoryId).writeTo(disk, PATH);
    }

    private Executor delayedExecutor(String label, int maxDelayMs) {
        var engine = simulation.engine();
        return task -> engine.scheduleOn(node, engine.nextInt(maxDelayMs), label, task);
    }

    private void tick() {
        var engine = simulation.engine();
        engine.scheduleOn(node, 40 + engine.nextInt(60), "tick", this::tick);
        open.values().forEach(LocalPartition::tick);
        for (var partition : List.copyOf(open.values())) {
            partition.fatalCorruption().ifPresent(cause -> closeAsLost(partition, cause));
        }
        if (!isFailed) {
            try {
                directory.journal().checkpoint();
            } catch (LogException e) {
                onLogFailure(e);
            }
        }
    }

    /// Treats a log that corruption has taken offline like one that cannot be opened, as
    /// `LogRepairManager` does.
    private void closeAsLost(LocalPartition partition, LogException corruption) {
        if (isStopping) {
            return;
        }
        var id = partition.id();
        rejected.put(id, corruption);
        open.remove(id);
        closing.put(id, partition);
        partition
                .close()
                .thenRun(() -> delayedExecutor("lost", 20).execute(() -> onLost(partition)));
    }

    private void onLost(LocalPartition partition) {
        var id = partition.id();
        partition.log().close();
        simulation.checker().onLogClosed(node, id.partition());
        if (!rejected.containsKey(id)) {
            // The replica was removed while it was closing.
            onClosed(id);
            return;
        }
        closing.remove(id);
        reopen(id);
    }

    private void applyRetention() {
        var engine = simulation.engine();
        engine.scheduleOn(node, 200 + engine.nextInt(2_000), "retention", this::applyRetention);
        open.values().forEach(LocalPartition::clean);
    }

    private void checkpoint() {
        var engine = simulation.engine();
        engine.scheduleOn(node, 500 + engine.nextInt(1_500), "recovery point", this::checkpoint);
        if (!isFailed) {
            directory.checkpoint();
        }
    }

    private void checkpointHighWatermarks() {
        var engine = simulation.engine();
        engine.scheduleOn(
                node, 500 + engine.nextInt(3_000), "checkpoint", this::checkpointHighWatermarks);
        var now = new TreeMap<>(highWatermarks);
        open.forEach((id, partition) -> now.put(id, partition.highWatermark()));
        if (!isFailed) {
            highWatermarkFile.write(now);
        }
    }

    private void onLogFailure(LogException failure) {
        if (scrubber != null && failure instanceof LogException.CorruptLogException) {
            scrubber.wake();
        } else if (node.isDiskFailing() && directory.failure().isPresent()) {
            if (!isFailed) {
                isFailed = true;
                open.values().forEach(partition -> partition.onDirectoryFailed("I/O error"));
                onFailed.run();
            }
        } else if (!node.isDying()) {
            simulation.checker().onUnexpectedException("log of node " + node.id(), failure);
        }
    }

    UUID directoryId() {
        return directory.directoryId();
    }

    /// Returns whether the page cache of the last registered incarnation is intact.
    boolean isSameBoot() {
        return previousShutdown != ShutdownStateMarker.PreviousShutdown.MACHINE_CRASH;
    }

    /// Returns the incarnations that may have been the last to register with this directory.
    List<UUID> recentIncarnations() {
        return recentIncarnations;
    }

    /// Returns whether the directory's contents are unverified, as they are when it returns to
    /// service after a failure.
    boolean isUnproven() {
        return isUnproven;
    }

    @Override
    public void markUnverified(UUID directoryId) {
        directory.markUnverified();
        isUnproven = true;
    }

    ShutdownStateMarker.PreviousShutdown previousShutdown() {
        return previousShutdown;
    }

    void onRegistered() {
        marker.markRunning(node.incarnation());
        directory.onTornJournalReported();
    }

    boolean hasTornTails() {
        return !tornTails.isEmpty();
    }

    boolean hasTornJournal() {
        return directory.hasTornJournal();
    }

    void markClean() {
        if (!isFailed) {
            directory.journal().remove();
        }
        checkpoint();
        checkpointHighWatermarks();
        marker.markClean(node.incarnation());
    }

    Collection<LocalPartition> partitions() {
        return open.values();
    }

    /// Returns the open partitions and the removed ones that are still processing events.
    Collection<LocalPartition> runningPartitions() {
        if (closing.isEmpty()) {
            return open.values();
        }
        return Stream.concat(open.values().stream(), closing.values().stream()).toList();
    }

    /// Ignores newly assigned replicas from now on, because the process is closing its logs.
    void stopOpening() {
        isStopping = true;
    }

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    Optional<LocalPartition> local(TopicIdPartition id) {
        return Optional.ofNullable(open.get(id));
    }

    @Override
    public Collection<Partition> all() {
        return new ArrayList<>(open.values());
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
        var opening = new ArrayList<ReplicaAssignmentChange.Assigned>();
        for (var change : changes) {
            switch (change) {
                case ReplicaAssignmentChange.Assigned next -> {
                    var last = assigned.put(next.id(), next);
                    if (closing.containsKey(next.id()) || (last == null && isStopping)) {
                        continue;
                    }
                    if (last == null) {
                        openPartition(next);
                        opening.add(next);
                    } else if (tornTails.contains(next.id())) {
                        if (!next.mustReportTornTail() && !isStopping) {
                            tornTails.remove(next.id());
                            openPartition(next);
                            opening.add(next);
                        }
                    } else if (offline.contains(next.id())) {
                        if (QuarantinePolicy.mayQuarantine(next.assignment(), node.id())) {
                            openPartition(next);
                            opening.add(next);
                        }
                    } else if (!last.equals(next)) {
                        apply(next);
                    }
                }
                case ReplicaAssignmentChange.Removed(var id, var successor) -> {
                    var last = assigned.get(id);
                    if (last != null && successor.isPresent()) {
                        apply(
                                new ReplicaAssignmentChange.Assigned(
                                        id, successor.get(), last.config(), last.logConfig()));
                    }
                    remove(id);
                }
            }
        }
        if (isUnproven && !isFollowing && !isFailed) {
            directory.markVerified();
        }
        isFollowing = true;
        opening.forEach(this::apply);
    }

    /// Closes a replica and deletes its files. If it was assigned again meanwhile, it then starts
    /// with an empty log.
    private void remove(TopicIdPartition id) {
        assigned.remove(id);
        offline.remove(id);
        rejected.remove(id);
        tornTails.remove(id);
        var partition = open.remove(id);
        if (partition != null) {
            closing.put(id, partition);
            partition
                    .close()
                    .thenRun(() -> delayedExecutor("remove", 20).execute(() -> onClosed(id)));
        } else if (!closing.containsKey(id)) {
            delete(id);
        }
    }

    private void onClosed(TopicIdPartition id) {
        closing.remove(id);
        simulation.counters().deletedReplicas++;
        delete(id);
        reopen(id);
    }

    private void reopen(TopicIdPartition id) {
        var next = assigned.get(id);
        if (next != null && !isStopping) {
            openPartition(next);
            apply(next);
        }
    }

    /// Deletes the replicas that were removed while the node was down. Only the first call, after
    /// the first image, has an effect.
    void deleteStrays() {
        if (hasDeletedStrays) {
            return;
        }
        hasDeletedStrays = true;
        for (var id : directory.partitions()) {
            if (!assigned.containsKey(id)) {
                simulation.counters().deletedStrays++;
                delete(id);
            }
        }
    }

    private void delete(TopicIdPartition id) {
        simulation.engine().trace("node " + node.id() + " deletes p" + id.partition());
        simulation.checker().onReplicaDeleted(node, id.partition());
        try {
            directory.delete(id);
        } catch (LogException e) {
            onLogFailure(e);
        }
    }

    private void openPartition(ReplicaAssignmentChange.Assigned next) {
        var mode = next.recoveryMode(node.id(), isUnproven && !isFollowing);
        PartitionLog log;
        try {
            log = openOrQuarantine(next, mode);
            offline.remove(next.id());
        } catch (TornTailException e) {
            simulation.engine().trace("node " + node.id() + " reports: " + e.getMessage());
            tornTails.add(next.id());
            return;
        } catch (LogException e) {
            if (QuarantinePolicy.isCorruption(e)) {
                simulation
                        .engine()
                        .trace("node " + node.id() + " cannot open a log: " + e.getMessage());
                offline.add(next.id());
            }
            // The partition stays unavailable, and the failure is reported.
            onLogFailure(e);
            return;
        }
        var partition =
                new LocalPartition(log, highWatermarks.getOrDefault(next.id(), 0L), services);
        simulation.checker().onLogOpened(node, partition);
        open.put(next.id(), partition);
    }

    private PartitionLog openOrQuarantine(
            ReplicaAssignmentChange.Assigned next, RecoveryMode mode) {
        try {
            var rejection = rejected.get(next.id());
            if (rejection != null) {
                throw rejection;
            }
            return PartitionLog.open(directory, next.id(), logConfig(next), mode, node.wallMs());
        } catch (LogException e) {
            if (scrubber == null
                    || !QuarantinePolicy.isCorruption(e)
                    || !QuarantinePolicy.mayQuarantine(next.assignment(), node.id())) {
                throw e;
            }
            directory.quarantineLog(next.id(), node.wallMs());
            rejected.remove(next.id());
            simulation
                    .engine()
                    .trace("node " + node.id() + " quarantines a log: " + e.getMessage());
            simulation.counters().quarantinedLogs++;
            simulation.checker().onLogQuarantined(node, next.id().partition());
            return PartitionLog.open(directory, next.id(), logConfig(next), mode, node.wallMs());
        }
    }

    /// Returns the faulty replicas to report to the controller.
    SortedMap<TopicIdPartition, ReplicaFault> faults() {
        var faults = new TreeMap<TopicIdPartition, ReplicaFault>();
        offline.forEach(id -> faults.put(id, ReplicaFault.LOST));
        tornTails.forEach(id -> faults.put(id, ReplicaFault.TORN_TAIL));
        open.values()
                .forEach(
                        partition ->
                                partition
                                        .status()
                                        .fault()
                                        .ifPresent(
                                                fault ->
                                                        faults.put(
                                                                partition.id(),
                                                                ReplicaFault.valueOf(
                                                                        fault.name()))));
        return faults;
    }

    private void apply(ReplicaAssignmentChange.Assigned next) {
        local(next.id())
                .ifPresent(it -> it.applyImage(next.assignment(), next.config(), logConfig(next)));
    }

    /// Returns a log configuration with very small segments, so that a few batches fill many of
    /// them.
    private LogConfig logConfig(ReplicaAssignmentChange.Assigned replica) {
        return new LogConfig(
                segmentBytes,
                3_600_000,
                512,
                replica.logConfig().syncPreallocation(),
                retention,
                CompactionConfig.OFF);
    }
}
