// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.FailStopDisk;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.log.disk.PooledDisk;
import dev.weir.log.recovery.QuarantinedLogs;
import dev.weir.log.salvage.LogRebuilder;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.log.salvage.SalvageableLog;
import dev.weir.log.segment.MmapBudget;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.PreallocationBudget;
import dev.weir.log.segment.ReadBufferPool;
import dev.weir.log.segment.SegmentContext;
import dev.weir.log.segment.SegmentFileNames;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// One data directory: its lock, its identity, its budgets, and the partitions in it.
///
/// After the first I/O error of any log in it nothing later is acknowledged from this directory:
/// every log in it refuses appends and no flush proves anything. Reads go on. A full disk is not an
/// I/O error, and a failed read of a few pages counts as corruption of those pages.
///
/// **Threading:** any thread.
public final class LogDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

    /// Open logs from which on the first flushes of new ones may be made together.
    static final int GROUP_FLUSH_MIN_LOGS = 100;

    private final FailStopDisk failStop;
    private final PooledDisk disk;
    private final Path path;
    private final UUID directoryId;
    private final LogDirectoryConfig config;
    private final Executor background;
    private final LongSupplier nonces;
    private final Disk.Lock directoryLock;
    private final SegmentContext context;
    private final OffsetCheckpoint recoveryPointFile;
    private volatile boolean unverified;

    /// Opened when there are many logs: see [#groupFlush].
    private volatile Optional<Disk.Volume> volume = Optional.empty();

    private final ReentrantLock lock = new ReentrantLock();
    private Map<TopicIdPartition, Long>
            recoveryPoints; // guarded by lock; immutable, as in the file
    private final Map<TopicIdPartition, PartitionLog> openLogs = new TreeMap<>(); // guarded by lock
    // Logs that were closed since the last checkpoint, with their durable ends. Guarded by lock.
    private final Map<TopicIdPartition, Long> closedEndOffsets = new TreeMap<>();

    private LogDirectory(
            FailStopDisk failStop,
            Path path,
            LogDirectoryConfig config,
            Executor background,
            LongSupplier nonces) {
        this.failStop = failStop;
        this.disk = new PooledDisk(failStop, config.maxOpenFiles());
        this.path = path;
        this.config = config;
        this.background = background;
        this.nonces = nonces;
        this.directoryLock = disk.lock(path);
        try {
            this.directoryId = readIdentity(disk, path);
            checkNoFailureMarker(disk, path);
            this.unverified = DiskFailureMarker.isUnverified(disk, path);
            this.recoveryPointFile = OffsetCheckpoint.recoveryPoints(disk, path);
            this.recoveryPoints = recoveryPointFile.read().orEmpty();
        } catch (RuntimeException e) {
            directoryLock.close();
            throw e;
        }
        this.context =
                new SegmentContext(
                        disk,
                        new MmapBudget(config.maxMappings(), config.maxMappedBytes(), background),
                        new PreallocationBudget(config.maxPreallocatedBytes()),
                        background,
                        new ReadBufferPool());
    }

    /// Takes a directory that `DirectoryIdentity.writeTo` has formatted for this process.
    ///
    /// @param background runs what may wait for the disk but nobody waits for: preparing space,
    ///   unmapping, deleting. One or more threads that are never interrupted; a direct executor is
    ///   allowed and makes everything deterministic
    /// @throws LogException.DirectoryLockedException if another process has it
    /// @throws LogException.MissingFileException if it was never formatted, or wiped
    /// @throws LogException.CorruptLogException if its identity cannot be read
    /// @throws LogException.PreviousFailureException if an I/O error stopped it in an earlier run,
    ///   and nobody removed the file that says so
    public static LogDirectory open(
            Disk disk, Path path, LogDirectoryConfig config, Executor background) {
        return open(disk, path, config, background, new SecureRandom()::nextLong);
    }

    /// Takes a directory, with numbers for names from elsewhere.
    ///
    /// @param nonces random; one that repeats fails an operation, but harms no data
    public static LogDirectory open(
            Disk disk,
            Path path,
            LogDirectoryConfig config,
            Executor background,
            LongSupplier nonces) {
        // Only of a directory that is ours: what fails before has lost nothing.
        var opened = new AtomicBoolean();
        var failStop =
                new FailStopDisk(
                        disk,
                        failure -> {
                            logFailure(path, failure, opened.get());
                            if (opened.get()) {
                                // Not by the thread that met it: a failing disk may hang.
                                runOrDrop(
                                        background,
                                        () ->
                                                DiskFailureMarker.write(
                                                        disk, path, failure.getMessage() + ""));
                            }
                        },
                        failure ->
                                LOG.warn(
                                        "Part of a file is unreadable and is treated as corrupt;"
                                                + " check the disk: {}",
                                        failure.getMessage()));
        var directory = new LogDirectory(failStop, path, config, background, nonces);
        opened.set(true);
        directory.deleteLeftoverDirectories();
        return directory;
    }

    /// Logs one line, however many partitions there are.
    ///
    /// @param isMarked whether the failure leaves a [DiskFailureMarker]
    private static void logFailure(Path path, LogException failure, boolean isMarked) {
        LOG.error(
                "An I/O error ended the use of {}, nothing is acknowledged from it any more: {}{}",
                path,
                PermissionDiagnostics.explain(failure)
                        .orElseGet(() -> failure.getMessage() + ". Repair or replace the disk"),
                isMarked
                        ? "; remove the file '"
                                + DiskFailureMarker.FILE
                                + "' there before the next start"
                        : "");
    }

    private static void checkNoFailureMarker(Disk disk, Path path) {
        var reason = DiskFailureMarker.read(disk, path);
        if (reason.isPresent()) {
            throw new LogException.PreviousFailureException(
                    path.resolve(DiskFailureMarker.FILE), reason.get());
        }
    }

    private static UUID readIdentity(Disk disk, Path path) {
        var file = path.resolve(LogDirectoryIdentity.FILE);
        return switch (LogDirectoryIdentity.read(disk, path)) {
            case LogDirectoryIdentity.ReadOutcome.Present(var identity) -> identity.directoryId();
            case LogDirectoryIdentity.ReadOutcome.Missing _ ->
                    throw new LogException.MissingFileException(file);
            case LogDirectoryIdentity.ReadOutcome.Corrupt(var reason) ->
                    throw new LogException.CorruptLogException(file, 0, "an identity", reason);
            case LogDirectoryIdentity.ReadOutcome.Foreign(_, var reason) ->
                    throw new LogException.CorruptLogException(file, 0, "an identity", reason);
        };
    }

    /// What the metadata knows this directory by (KIP-858).
    public UUID directoryId() {
        return directoryId;
    }

    /// Where it is.
    public Path path() {
        return path;
    }

    /// The disk, which stops at the first I/O error: for the small files that the shell keeps here.
    public Disk disk() {
        return disk;
    }

    /// The partitions that have a directory here, in order. Those that were deleted are not among
    /// them, nor those that never took a record. Which of them are strays only the metadata can
    /// say.
    public List<TopicIdPartition> partitions() {
        return disk.list(path).stream()
                .map(entry -> TopicIdPartition.ofDirectoryName(nameOf(entry)))
                .flatMap(Optional::stream)
                .sorted()
                .toList();
    }

    private static String nameOf(Path path) {
        return path.getFileName().toString();
    }

    /// Removes a partition: its directory is renamed and that made durable before return, its files
    /// are deleted in the background. Its log, if open, is closed by this call: no turn of it may
    /// run. Does nothing where there is no such partition.
    public void delete(TopicIdPartition partition) {
        lock.lock();
        try {
            closedEndOffsets.remove(partition);
            var log = openLogs.remove(partition);
            if (log != null) {
                log.closeWithoutFlush();
            }
            // First, or a restart would miss what was durable.
            writeRecoveryPoints(Map.of(partition, 0L));
        } finally {
            lock.unlock();
        }
        var directory = path.resolve(partition.directoryName());
        if (disk.isDirectory(directory)) {
            var deleted = deletedPath(partition);
            disk.rename(directory, deleted);
            disk.syncDirectory(path);
            runInBackground(() -> deleteTree(deleted));
        }
    }

    /// Takes a log that is damaged out of the way, so that the partition can begin anew, and keeps
    /// it for some days. Durable on return. The log is not open.
    ///
    /// @param nowMs wall time
    /// @return where its files are now
    public Path quarantineLog(TopicIdPartition partition, long nowMs) {
        // In this order: with a lower recovery point, recovery would delete what is still intact.
        var quarantined = quarantine().add(partition, nowMs, raiseRecoveryPoint(partition, 0));
        lowerRecoveryPoint(partition, 0);
        return quarantined;
    }

    /// The logs that were set aside.
    public QuarantinedLogs quarantine() {
        return new QuarantinedLogs(disk, path);
    }

    /// Makes recovery refuse a closed log that ends below an offset. Durable on return.
    ///
    /// @return the recovery point
    long raiseRecoveryPoint(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (openLogs.containsKey(partition)) {
                throw new IllegalStateException("open: " + partition);
            }
            long known =
                    Math.max(
                            recoveryPoint(partition), closedEndOffsets.getOrDefault(partition, 0L));
            writeRecoveryPoints(Map.of(partition, Math.max(known, offset)));
            closedEndOffsets.remove(partition);
            return Math.max(known, offset);
        } finally {
            lock.unlock();
        }
    }

    /// Reads a partition's log and its pending quarantined logs completely. Changes nothing.
    ///
    /// @param highWatermark the last one known on this node
    /// @param checkCancelled called regularly; throws to end the scan
    public List<SalvageableLog> scanIntact(
            TopicIdPartition partition, long highWatermark, Runnable checkCancelled) {
        var files = files(partition);
        long knownEnd = Math.max(highWatermark, recoveryPoint(partition));
        var logs = new ArrayList<>(List.of(SalvageableLog.scan(files, knownEnd, checkCancelled)));
        for (var log : quarantine().pending()) {
            if (log.partition().equals(partition)) {
                logs.add(
                        SalvageableLog.scan(
                                files.withDirectory(log.directory()),
                                log.endOffset(),
                                checkCancelled));
            }
        }
        return logs;
    }

    /// Writes the new segments of a salvaged log into a staging directory, which [#install] or
    /// [#discard] takes away again, or else the next start.
    ///
    /// @param local from [#scanIntact]
    public LogRebuilder stage(
            TopicIdPartition partition,
            SalvagePlan plan,
            List<SalvageableLog> local,
            LogRebuilder.RemoteReader remote,
            LogConfig logConfig) {
        var staging = files(partition).withDirectory(deletedPath(partition));
        var rebuild = new LogRebuilder(staging, plan, local, remote, logConfig);
        try {
            rebuild.stage();
            return rebuild;
        } catch (RuntimeException e) {
            discard(rebuild);
            throw e;
        }
    }

    /// Deletes a staging directory that was not installed.
    public void discard(LogRebuilder rebuild) {
        if (disk.exists(rebuild.stagingDirectory())) {
            deleteTree(rebuild.stagingDirectory());
        }
    }

    /// Replaces a closed log with the staged one, and quarantines the files that it does not use.
    /// Durable on return. If this is interrupted, recovery refuses the log, and it can be salvaged
    /// again.
    ///
    /// @param nowMs wall time
    public void install(TopicIdPartition partition, LogRebuilder rebuild, long nowMs) {
        raiseRecoveryPoint(partition, rebuild.endOffset());
        rebuild.install(files(partition), quarantine().add(partition, nowMs, 0));
        lowerRecoveryPoint(partition, rebuild.endOffset());
        quarantine().markRefilled(partition);
    }

    private Path deletedPath(TopicIdPartition partition) {
        return path.resolve(
                "%s.%016x%s"
                        .formatted(
                                partition.directoryName(),
                                nonces.getAsLong(),
                                SegmentFileNames.DELETED));
    }

    private void deleteLeftoverDirectories() {
        for (var entry : disk.list(path)) {
            if (nameOf(entry).endsWith(SegmentFileNames.DELETED) && disk.isDirectory(entry)) {
                runInBackground(() -> deleteTree(entry));
            }
        }
    }

    private void deleteTree(Path directory) {
        try {
            disk.list(directory).forEach(disk::delete);
            disk.delete(directory);
        } catch (LogException e) {
            LOG.atWarn()
                    .addKeyValue("directory", directory)
                    .setCause(e)
                    .log("a deleted partition is left for the next start");
        }
    }

    private void runInBackground(Runnable task) {
        // While it is closing: the next start finds it by its name.
        runOrDrop(background, task);
    }

    private static void runOrDrop(Executor background, Runnable task) {
        try {
            background.execute(task);
        } catch (RejectedExecutionException _) {
            // Closing.
        }
    }

    /// Whether it failed in an earlier run, an operator cleared that, and its logs were not
    /// recovered since: what they hold above their recovery points may exist in memory only.
    public boolean isUnverified() {
        // As it was found: a failure of this process is a matter of a later one.
        return unverified;
    }

    /// Makes [#isUnverified] true, for a failure that the directory could not record when it
    /// happened. Call it before any log is opened. Durable on return.
    public void markUnverified() {
        LOG.warn(
                "{} had an I/O error in an earlier run; records that were not flushed then are not"
                        + " trusted",
                path);
        DiskFailureMarker.markUnverified(
                disk, path, "the cluster recorded an I/O error of an earlier run");
        unverified = true;
    }

    /// All logs are open that the directory is to have, each in the mode that such a directory
    /// wants. Durable on return.
    public void markVerified() {
        DiskFailureMarker.markVerified(disk, path);
        unverified = false;
    }

    /// Writes the recovery points of all open logs, if any moved, and closes and unmaps files that
    /// nobody has used for a minute. To be called about once a second, on a thread that may wait
    /// for the disk.
    public void checkpoint() {
        disk.closeUnused();
        context.mmapBudget().dropUnused();
        var unflushed = firstRecoveryPoints();
        flushEpochs(unflushed);
        lock.lock();
        try {
            var offsets = durableEndOffsets();
            openLogs.values().forEach(PartitionLog::settle);
            offsets.entrySet()
                    .removeIf(
                            point ->
                                    isFirstRecoveryPoint(point)
                                            && !unflushed.contains(point.getKey()));
            writeRecoveryPoints(offsets);
            closedEndOffsets.keySet().removeAll(offsets.keySet());
        } finally {
            lock.unlock();
        }
    }

    /// Returns the partitions that are about to get their first recovery point.
    private Set<TopicIdPartition> firstRecoveryPoints() {
        lock.lock();
        try {
            return durableEndOffsets().entrySet().stream()
                    .filter(this::isFirstRecoveryPoint)
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toCollection(TreeSet::new));
        } finally {
            lock.unlock();
        }
    }

    private boolean isFirstRecoveryPoint(Map.Entry<TopicIdPartition, Long> point) {
        return point.getValue() > 0 && !recoveryPoints.containsKey(point.getKey());
    }

    private Map<TopicIdPartition, Long> durableEndOffsets() {
        var offsets = new TreeMap<>(closedEndOffsets);
        openLogs.forEach((partition, log) -> offsets.put(partition, log.durableEndOffset()));
        return offsets;
    }

    /// A log's first flush does not wait for its epoch history. Below the recovery point, recovery
    /// needs that history to recognize a corrupt leader epoch, which no batch checksum covers.
    private void flushEpochs(Set<TopicIdPartition> partitions) {
        if (partitions.size() >= GROUP_FLUSH_MIN_LOGS && volume.isPresent()) {
            volume.orElseThrow().flush();
        } else {
            partitions.forEach(partition -> files(partition).flushEpochs());
        }
    }

    /// Writes the file if any of these differs from it. 0 is the same as none.
    private void writeRecoveryPoints(Map<TopicIdPartition, Long> changes) {
        var next = new TreeMap<>(recoveryPoints);
        changes.forEach(
                (partition, offset) -> {
                    if (offset == 0) {
                        next.remove(partition);
                    } else {
                        next.put(partition, offset);
                    }
                });
        if (!next.equals(recoveryPoints)) {
            recoveryPointFile.write(next);
            recoveryPoints = next;
        }
    }

    /// Offset below which a partition had been durable at the last checkpoint.
    long recoveryPoint(TopicIdPartition partition) {
        lock.lock();
        try {
            return recoveryPoints.getOrDefault(partition, 0L);
        } finally {
            lock.unlock();
        }
    }

    /// Makes sure, durably, that the recovery point is not above an offset. The log must have
    /// lowered its durable end before, so that no checkpoint raises it again.
    void lowerRecoveryPoint(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (recoveryPoints.getOrDefault(partition, 0L) > offset) {
                writeRecoveryPoints(Map.of(partition, offset));
            }
        } finally {
            lock.unlock();
        }
    }

    void onLogOpened(PartitionLog log) {
        lock.lock();
        try {
            closedEndOffsets.remove(log.partition());
            if (openLogs.putIfAbsent(log.partition(), log) != null) {
                throw new IllegalStateException("opened twice: " + log.partition());
            }
            if (openLogs.size() == GROUP_FLUSH_MIN_LOGS && volume.isEmpty()) {
                volume = disk.volume(path);
            }
        } finally {
            lock.unlock();
        }
    }

    void onLogClosed(PartitionLog log) {
        lock.lock();
        try {
            if (openLogs.remove(log.partition(), log)) {
                closedEndOffsets.put(log.partition(), log.durableEndOffset());
            }
        } finally {
            lock.unlock();
        }
    }

    /// Whether new logs may flush together.
    boolean supportsGroupFlush() {
        return volume.isPresent();
    }

    /// Runs flushes of several logs as one: each of them [FlushTicket#canGroupFlush].
    ///
    /// Instead of [FlushTicket#run], on a thread that may wait for the disk; the outcomes are told
    /// by [PartitionLog#complete]. The whole file system is flushed: it takes as long as a flush of
    /// everything that others have written there.
    public void groupFlush(List<FlushTicket> tickets) {
        LogFlush.runAsGroup(
                tickets.stream().map(LogFlush.class::cast).toList(), volume.orElseThrow());
    }

    PartitionFiles files(TopicIdPartition partition) {
        return new PartitionFiles(
                context, path.resolve(partition.directoryName()), partition, directoryId, nonces);
    }

    LogDirectoryConfig config() {
        return config;
    }

    /// Bytes allocated ahead of all heads and not yet written.
    public long preallocatedBytes() {
        return context.preallocationBudget().usedBytes();
    }

    /// Files that are open now; never more than the configuration allows.
    public int openFiles() {
        return disk.openFiles();
    }

    /// Mappings that live now.
    public int mappingCount() {
        return context.mmapBudget().mappingCount();
    }

    /// The first I/O error, if there was one.
    public Optional<LogException.DiskFailedException> failure() {
        return failStop.failure();
    }

    /// Writes the recovery points and frees the lock. The logs are closed before, by their owners.
    @Override
    public void close() {
        try {
            if (failStop.failure().isEmpty()) {
                checkpoint();
            }
        } finally {
            volume.ifPresent(Disk.Volume::close);
            directoryLock.close();
        }
    }
}
