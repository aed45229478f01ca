// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.salvage.LogRebuilder;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.log.salvage.SalvageableLog;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.quarantine.RecordDisposer;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/// Repairs whole logs in one data directory, one at a time on a dedicated thread. Restores files
/// that were deleted or replaced while the log was open, replaces logs that corruption has taken
/// offline, and runs the local steps of a partition salvage.
///
/// Thread-safe.
final class LogRepairManager implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogRepairManager.class);

    private static final int MAX_CACHED_SCANS = 16;
    private static final long CLOSE_TIMEOUT_SECONDS = 10;

    private final LogDirectory directory;
    private final DirectoryPartitionRegistry partitions;
    private final QuarantineManager quarantine;
    private final PartitionContext context;
    private final ExecutorService executor;
    private final Set<LocalPartition> restoring = ConcurrentHashMap.newKeySet();

    /// The last scans, oldest first.
    @GuardedBy("itself")
    private final LinkedHashMap<TopicIdPartition, List<SalvageableLog>> scans =
            new LinkedHashMap<>();

    private final FileCheckScheduler fileChecks;
    private volatile boolean isClosed;

    LogRepairManager(
            LogDirectory directory,
            DirectoryPartitionRegistry partitions,
            FileCheckScheduler fileChecks,
            QuarantineManager quarantine,
            PartitionContext context,
            ExecutorService executor) {
        this.executor = executor;
        this.quarantine = quarantine;
        this.directory = directory;
        this.partitions = partitions;
        this.context = context;
        this.fileChecks = fileChecks;
    }

    /// Takes the partitions whose files are lost offline, and starts to restore them. Also starts
    /// to replace the logs that have failed because they are corrupt. Blocks on the disk.
    void checkFiles() {
        fileChecks.runRound(this::checkFilesOf);
    }

    /// See [FileCheckScheduler#pollAll].
    void onActive(List<LocalPartition> active) {
        fileChecks.pollAll(active);
    }

    /// Returns whether no file is lost.
    private boolean checkFilesOf(LocalPartition partition) {
        var lost = partition.log().findLostFile();
        if (lost.isPresent() && !isClosed && restoring.add(partition)) {
            var reason = lost.get() + " was deleted, replaced or truncated by another process";
            LOG.atError()
                    .addKeyValue("partition", partition.id())
                    .log("The replica is offline until its log is restored: {}", reason);
            partition.onDirectoryFailed(reason);
            executor.execute(() -> restore(partition, reason));
        }
        var corruption = partition.fatalCorruption();
        if (corruption.isPresent() && !isClosed && restoring.add(partition)) {
            executor.execute(() -> replace(partition, corruption.get()));
        }
        return lost.isEmpty();
    }

    /// Treats the log like one that cannot be opened. Reopening it would not do, because recovery
    /// may skip the corrupt batch, and the failed operation would then fail again.
    private void replace(LocalPartition partition, LogException corruption) {
        try {
            closeAsLost(partition, corruption.getMessage() + "", corruption);
            partitions.reopenIfAllowed(partition.id());
        } catch (RuntimeException e) {
            LOG.error("Failed to close the corrupt log of {}", partition.id(), e);
        } finally {
            restoring.remove(partition);
        }
    }

    private void restore(LocalPartition partition, String reason) {
        try {
            partitions
                    .takeOffline(partition, reason, partition.log()::closeForRestore)
                    .ifPresent(
                            restore -> {
                                restore(partition.id(), restore);
                                partitions.reopenAsFollower(partition.id());
                            });
        } catch (RuntimeException e) {
            LOG.error("Failed to close the log of {}; retrying", partition.id(), e);
        } finally {
            restoring.remove(partition);
        }
    }

    private static void restore(TopicIdPartition id, Runnable restore) {
        try {
            restore.run();
            LOG.atWarn()
                    .addKeyValue("partition", id)
                    .log("Restored the lost files from their open file descriptors");
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("partition", id)
                    .log("Failed to restore the lost files locally: {}", e.getMessage());
        }
    }

    /// Closes an idle log at shutdown, which is the last chance to restore lost files.
    ///
    /// An intact log is closed on the calling thread. A restore runs on `restorer`, because it
    /// flushes while it holds the directory's lock, and so must not wait for a shared flush.
    static CompletableFuture<Void> closeLog(PartitionLog log, Executor restorer) {
        if (log.findLostFile().isEmpty()) {
            return CompletableFuture.runAsync(log::close, Runnable::run);
        }
        return CompletableFuture.runAsync(
                () -> {
                    restore(log.partition(), log.closeForRestore());
                    log.close();
                },
                restorer);
    }

    /// Returns the salvage steps of a partition of this directory.
    ReplicaSalvage salvage(TopicIdPartition id) {
        return new ReplicaSalvage() {
            @Override
            public CompletableFuture<Boolean> isCorrupt() {
                return CompletableFuture.completedFuture(
                        partitions.find(id).filter(it -> it.status().isCorrupt()).isPresent());
            }

            @Override
            public CompletableFuture<Void> takeOffline(int leaderEpoch) {
                return CompletableFuture.runAsync(() -> closeForSalvage(id, leaderEpoch), executor);
            }

            @Override
            public CompletableFuture<Scan> scan() {
                return CompletableFuture.supplyAsync(() -> scanFiles(id), executor);
            }

            // Runs on the reader pool rather than the repair thread, because two nodes may be
            // rebuilding from each other.
            @Override
            public CompletableFuture<ByteBuffer> read(String name, OffsetRange range) {
                return CompletableFuture.supplyAsync(
                        () ->
                                lastScan(id).stream()
                                        .filter(log -> log.summary().directory().equals(name))
                                        .findFirst()
                                        .orElseThrow(
                                                () ->
                                                        new IllegalStateException(
                                                                name + " was not scanned"))
                                        .read(range),
                        context.threads().readers());
            }

            @Override
            public CompletableFuture<ByteBuffer> readStored(long offset, int maxBytes) {
                return partitions.find(id).orElse(null) instanceof LocalPartition partition
                        ? CompletableFuture.supplyAsync(
                                () -> partition.readStored(offset, maxBytes),
                                context.threads().readers())
                        : CompletableFuture.failedFuture(
                                new IllegalStateException("the replica's log is not open"));
            }

            @Override
            public CompletableFuture<Void> rebuild(
                    int leaderEpoch, SalvagePlan plan, IntFunction<ReplicaSalvage> replicas) {
                LogRebuilder.RemoteReader remote =
                        source -> {
                            checkOpen();
                            return replicas.apply(source.nodeId())
                                    .read(source.directory(), source.range())
                                    .join();
                        };
                return CompletableFuture.runAsync(
                        () -> rebuildLog(id, leaderEpoch, plan, remote), executor);
            }
        };
    }

    private void closeForSalvage(TopicIdPartition id, int leaderEpoch) {
        if (partitions.awaitLeaderEpoch(id, leaderEpoch).uncleanEpoch() > leaderEpoch) {
            throw new IllegalStateException("the partition changed during the salvage");
        }
        if (partitions.find(id).orElse(null) instanceof LocalPartition open) {
            var reason =
                    "the partition is being salvaged; if 'weir topic salvage' was interrupted, run"
                            + " it again";
            LOG.atWarn().addKeyValue("partition", id).log("The replica is offline: {}", reason);
            // A salvage can drop records that this log has, such as those of a transaction whose
            // outcome is lost, so the log must not continue.
            closeAsLost(
                    open,
                    reason,
                    new LogException.CorruptLogException(
                            directory.path().resolve(id.directoryName()),
                            0,
                            "a copy of the salvaged log",
                            "a log from before the salvage"));
        }
    }

    private void closeAsLost(LocalPartition partition, String reason, LogException corruption) {
        var _ =
                partitions.takeOffline(
                        partition,
                        reason,
                        () -> {
                            quarantine.rejectNextOpen(partition.id(), corruption);
                            partitions.markLost(partition.id());
                            partition.log().close();
                            return true;
                        });
    }

    private ReplicaSalvage.Scan scanFiles(TopicIdPartition id) {
        var fault = partitions.find(id).flatMap(Partition::fault).orElse(null);
        var logs = directory.scanIntact(id, partitions.lastHighWatermark(id), this::checkOpen);
        synchronized (scans) {
            scans.putLast(id, logs);
            if (scans.size() > MAX_CACHED_SCANS) {
                scans.pollFirstEntry();
            }
        }
        return new ReplicaSalvage.Scan(
                fault == PartitionStatus.Fault.LOST || fault == PartitionStatus.Fault.REFILLING,
                logs.stream().map(SalvageableLog::summary).toList());
    }

    private List<SalvageableLog> lastScan(TopicIdPartition id) {
        synchronized (scans) {
            var logs = scans.get(id);
            if (logs == null) {
                throw new IllegalStateException("the scan of the replica has expired");
            }
            return logs;
        }
    }

    private void rebuildLog(
            TopicIdPartition id,
            int leaderEpoch,
            SalvagePlan plan,
            LogRebuilder.RemoteReader remote) {
        var logs = lastScan(id);
        var _ = partitions.awaitLeaderEpoch(id, leaderEpoch);
        var config = partitions.whileLeaderless(id, leaderEpoch, () -> {}).logConfig();
        if (partitions.find(id).orElse(null) instanceof LocalPartition open) {
            var _ =
                    partitions.takeOffline(
                            open,
                            "the log is being salvaged",
                            () -> {
                                open.log().close();
                                return true;
                            });
        }
        try {
            var staged = directory.stage(id, plan, logs, remote, config);
            try {
                partitions.whileLeaderless(id, leaderEpoch, () -> install(id, staged));
            } finally {
                directory.discard(staged);
            }
            LOG.atWarn()
                    .addKeyValue("partition", id)
                    .log(
                            "Salvaged the log; the next offset is {}, and these offsets are lost:"
                                    + " {}",
                            plan.endOffset(),
                            plan.lostRanges());
        } finally {
            // After a failure, a log that was only closed for the salvage is usable again.
            quarantine.allowOpen(id);
            partitions.reopenAsFollower(id);
        }
        var failure = partitions.find(id).flatMap(it -> it.status().offlineReason());
        if (failure.isPresent()) {
            throw new IllegalStateException("the rebuilt log cannot be opened: " + failure.get());
        }
    }

    private void install(TopicIdPartition id, LogRebuilder staged) {
        checkOpen();
        synchronized (scans) {
            scans.remove(id);
        }
        RecordDisposer.installSalvaged(directory, id, staged, context.clocks().wallMs());
        quarantine.onSalvaged(id);
    }

    private void checkOpen() {
        if (isClosed) {
            throw new CancellationException("the node is shutting down");
        }
    }

    /// Cancels a salvage and waits for a restore, for up to 10 seconds.
    @Override
    public void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        // A check may be waiting for a hung disk.
        executor.execute(fileChecks::close);
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("A repair of a log did not finish within {} s", CLOSE_TIMEOUT_SECONDS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
