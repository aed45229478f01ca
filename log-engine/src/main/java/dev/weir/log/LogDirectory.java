// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.diskspace.DiskShortage;
import dev.weir.log.checkpoint.CheckpointedOffsets;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.FailStopDisk;
import dev.weir.log.disk.PermissionDiagnostics;
import dev.weir.log.disk.PooledDisk;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
import dev.weir.log.journal.JournalReplay;
import dev.weir.log.journal.LostJournalMarker;
import dev.weir.log.journal.SegmentRestorer;
import dev.weir.log.journal.TornJournalMarker;
import dev.weir.log.quarantine.QuarantineEntry;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.quarantine.QuarantinedLogs;
import dev.weir.log.quarantine.ReplacedLog;
import dev.weir.log.salvage.LogRebuilder;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.log.salvage.SalvageableLog;
import dev.weir.log.segment.AppendCache;
import dev.weir.log.segment.IndexMemoryLimit;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Manages one data directory: its file lock, its identity, its journal, the recovery points of its
/// partition logs, and the limits on open files, memory mappings and preallocated space that those
/// logs share.
///
/// After the first I/O error of any log, the directory acknowledges no more writes: all of its logs
/// reject appends and no flush succeeds. Reads continue. A full disk is not an I/O error, and a
/// failed read of a few pages counts as corruption of those pages.
///
/// Thread-safe.
public final class LogDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

    /// The number of open logs at which flushes start to be batched; see [#groupFlush].
    static final int GROUP_FLUSH_MIN_LOGS = 100;

    /// The descriptors that journaled segments leave for other files, unless that is more than
    /// half.
    private static final int UNJOURNALED_FILES = 1_024;

    private final FailStopDisk failStop;
    private final PooledDisk disk;
    private final Path path;
    private final UUID directoryId;
    private final LogDirectoryConfig config;
    private final Executor background;
    private final LongSupplier nonces;
    private final Disk.Lock directoryLock;
    private final SegmentContext context;
    private final SegmentCountLimit segmentCount;
    private final Journal journal;
    private final QuarantinedLogs quarantine;
    private volatile boolean unverified;
    private volatile DiskAdmission admission = DiskAdmission.UNLIMITED;
    private volatile Consumer<TopicIdPartition> corruptionListener = _ -> {};

    /// The file system handle for [#groupFlush], opened once there are many logs.
    private volatile Optional<Disk.Volume> volume = Optional.empty();

    /// Set by a group flush that finds the volume busy, and cleared by a later checkpoint.
    private volatile boolean isVolumeBusy;

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final CheckpointedOffsets recoveryPoints;

    @GuardedBy("lock")
    private final Map<TopicIdPartition, PartitionLog> openLogs = new TreeMap<>();

    /// The recovery points of the logs that were closed since the last checkpoint.
    @GuardedBy("lock")
    private final Map<TopicIdPartition, Long> closedEndOffsets = new TreeMap<>();

    /// See [#announceDeletion].
    private final Set<TopicIdPartition> announcedDeletions = ConcurrentHashMap.newKeySet();

    private LogDirectory(
            FailStopDisk failStop,
            Path path,
            LogDirectoryConfig config,
            Executor background,
            LongSupplier nonces) {
        this.failStop = failStop;
        this.disk = new PooledDisk(failStop, config.maxOpenFiles());
        this.path = path;
        this.quarantine = new QuarantinedLogs(disk, path);
        this.config = config;
        this.background = background;
        this.nonces = nonces;
        this.segmentCount = new SegmentCountLimit(config.maxSegmentHeapBytes());
        this.directoryLock = disk.lock(path);
        try {
            this.directoryId = LogDirectoryIdentity.require(disk, path).directoryId();
            checkNoFailureMarker(disk, path);
            this.unverified = DiskFailureMarker.isUnverified(disk, path);
            this.recoveryPoints =
                    new CheckpointedOffsets(OffsetCheckpoint.recoveryPoints(disk, path));
        } catch (RuntimeException e) {
            directoryLock.close();
            throw e;
        }
        this.context =
                new SegmentContext(
                        disk,
                        new MmapBudget(config.maxMappings(), config.maxMappedBytes(), background),
                        new PreallocationBudget(
                                config.maxPreallocatedBytes(), this::admitsPreallocation),
                        new IndexMemoryLimit(config.maxSegmentHeapBytes(), background),
                        background,
                        new ReadBufferPool(),
                        new AppendCache(),
                        config.journal().maxEntryBytes(),
                        partition -> corruptionListener.accept(partition));
        // A journaled segment keeps its descriptor, because the pool would flush it to close it.
        this.journal =
                new Journal(
                        disk,
                        path,
                        config.journal(),
                        Math.max(
                                Math.ceilDiv(config.maxOpenFiles(), 2),
                                config.maxOpenFiles() - UNJOURNALED_FILES),
                        nonces);
    }

    /// Locks and opens a directory that [LogDirectoryIdentity#writeTo] has formatted, and replays
    /// its journal. If that is incomplete, the directory [is unverified][#isUnverified].
    ///
    /// @param background runs asynchronous disk work: preallocation, unmapping and deletion. Its
    ///   threads must never be interrupted. A direct executor is allowed and makes all operations
    ///   deterministic.
    /// @throws LogException.DirectoryLockedException if another process has locked the directory
    /// @throws LogException.MissingFileException if the directory was never formatted, or was wiped
    /// @throws LogException.CorruptLogException if its identity file is corrupt
    /// @throws LogException.PreviousFailureException if it had an I/O error in an earlier run and
    ///   the failure marker has not been removed
    public static LogDirectory open(
            Disk disk, Path path, LogDirectoryConfig config, Executor background) {
        return open(disk, path, config, background, new SecureRandom()::nextLong);
    }

    /// Like [#open(Disk, Path, LogDirectoryConfig, Executor)], with a given source of nonces.
    ///
    /// @param nonces supplies random numbers for file names and segment identities; a repeated
    ///   value makes an operation fail but does not corrupt data
    public static LogDirectory open(
            Disk disk,
            Path path,
            LogDirectoryConfig config,
            Executor background,
            LongSupplier nonces) {
        return open(disk, path, config, background, nonces, 0);
    }

    /// Like [#open(Disk, Path, LogDirectoryConfig, Executor, LongSupplier)], at a given time.
    ///
    /// @param nowMs the wall-clock time, for the records that the replay quarantines
    public static LogDirectory open(
            Disk disk,
            Path path,
            LogDirectoryConfig config,
            Executor background,
            LongSupplier nonces,
            long nowMs) {
        // Write a failure marker only from the replay on. An earlier failure cannot have lost
        // data.
        var opened = new AtomicBoolean();
        var failStop =
                new FailStopDisk(
                        disk,
                        failure -> {
                            logFailure(path, failure, opened.get());
                            if (opened.get()) {
                                // Write it in the background, because a failing disk may hang the
                                // calling thread.
                                runOrDrop(
                                        background,
                                        () ->
                                                DiskFailureMarker.write(
                                                        disk,
                                                        path,
                                                        failure.getMessage() + "",
                                                        !DiskShortage.isCauseOf(failure)));
                            }
                        },
                        failure ->
                                LOG.warn(
                                        "Part of a file is unreadable and is treated as corrupt;"
                                                + " check the disk: {}",
                                        failure.getMessage()));
        var directory = new LogDirectory(failStop, path, config, background, nonces);
        opened.set(true);
        try {
            directory.replayJournal(nowMs);
        } catch (RuntimeException e) {
            directory.directoryLock.close();
            throw e;
        }
        directory.deleteLeftoverDirectories();
        return directory;
    }

    /// Logs the failure once for the directory instead of once per partition.
    ///
    /// @param isMarked whether the failure leaves a [DiskFailureMarker]
    private static void logFailure(Path path, LogException failure, boolean isMarked) {
        if (DiskShortage.isCauseOf(failure)) {
            LOG.error(
                    "Data directory {} is offline until its disk has space: {}",
                    path,
                    failure.getMessage());
            return;
        }
        LOG.error(
                "Data directory {} is offline after an I/O error and accepts no more writes: {}{}",
                path,
                PermissionDiagnostics.explain(failure)
                        .orElseGet(() -> failure.getMessage() + ". Repair or replace the disk"),
                isMarked
                        ? "; remove the file '"
                                + DiskFailureMarker.FILE
                                + "' from the directory before the next start"
                        : "");
    }

    private static void checkNoFailureMarker(Disk disk, Path path) {
        var reason = DiskFailureMarker.read(disk, path);
        if (reason.isPresent()) {
            throw new LogException.PreviousFailureException(
                    path.resolve(DiskFailureMarker.FILE), reason.get());
        }
    }

    private void replayJournal(long nowMs) {
        var logs =
                new SegmentRestorer.Logs() {
                    @Override
                    public PartitionFiles files(TopicIdPartition partition) {
                        return LogDirectory.this.files(partition);
                    }

                    @Override
                    public long recoveryPoint(TopicIdPartition partition) {
                        return LogDirectory.this.recoveryPoint(partition);
                    }

                    @Override
                    public void quarantine(
                            TopicIdPartition partition,
                            Path staging,
                            OptionalLong pendingEndOffset) {
                        var entry =
                                quarantine.addDamaged(staging, partition, pendingEndOffset, nowMs);
                        LOG.warn(
                                "Quarantined records of the journal in {}, because their segment,"
                                        + " its sidecar or earlier records are missing or corrupt;"
                                        + " see 'weir quarantine list'",
                                entry);
                    }
                };
        var isReported = new AtomicBoolean();
        Consumer<String> onLoss =
                reason -> {
                    if (!isReported.getAndSet(true)) {
                        onJournalLoss(reason);
                    }
                };
        // Until the directory is open, nothing in it can be deleted to free space.
        disk.runWithReservedSpace(() -> onReplayed(JournalReplay.run(disk, path, logs, onLoss)));
        if (hasLostJournal()) {
            // The page cache may have the only copy of the lost frames' records, and the logs are
            // not opened until the node has metadata.
            partitions().forEach(id -> files(id).flushSegmentsFrom(recoveryPoint(id)));
        }
    }

    /// Raises the recovery points to the ends of the replayed batches. Otherwise recovery would
    /// take a corrupt batch before them for a torn write, and discard them with it.
    private void onReplayed(Map<TopicIdPartition, Long> endOffsets) {
        if (unverified) {
            return;
        }
        var raised = new TreeMap<>(endOffsets);
        raised.entrySet().removeIf(end -> end.getValue() <= recoveryPoint(end.getKey()));
        raised.keySet().stream()
                .filter(partition -> recoveryPoint(partition) == 0)
                .forEach(partition -> files(partition).flushEpochs());
        lock.lock();
        try {
            recoveryPoints.update(raised);
        } catch (LogException.DiskFullException e) {
            LOG.debug("The recovery points of {} are raised later", path, e);
        } finally {
            lock.unlock();
        }
    }

    private void onJournalLoss(String reason) {
        LOG.error(
                "Data directory {} may have lost acknowledged records: {}. Its replicas leave the"
                    + " ISR and copy their latest records from the other replicas; check the disk",
                path,
                reason);
        DiskFailureMarker.markUnverified(disk, path, reason);
        unverified = true;
    }

    /// Returns the ID that identifies this directory in the cluster metadata (KIP-858).
    public UUID directoryId() {
        return directoryId;
    }

    public Path path() {
        return path;
    }

    /// Returns this directory's disk, which rejects writes after the first I/O error. Callers use
    /// it for their own checkpoint files in this directory.
    public Disk disk() {
        return disk;
    }

    /// Returns the partitions that have a directory here, sorted. Deleted partitions and those that
    /// were never appended to are not included. The list may contain strays, which only the cluster
    /// metadata can identify.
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

    /// Declares that [#delete] will follow. The next deletion clears the recovery points of all
    /// such partitions with one write. Does not block.
    public void announceDeletion(TopicIdPartition partition) {
        announcedDeletions.add(partition);
    }

    /// Deletes a partition. Its directory is durably renamed before this method returns, and its
    /// files are deleted in the background. Does nothing if the partition does not exist.
    ///
    /// If the log is open, this method closes it, so the log's writer must not be running.
    public void delete(TopicIdPartition partition) {
        detach(partition);
        var directory = path.resolve(partition.directoryName());
        if (disk.isDirectory(directory)) {
            var deleted = deletedPath(partition);
            disk.rename(directory, deleted);
            disk.syncDirectory(path);
            runInBackground(() -> deleteTree(deleted));
        }
    }

    /// Like [#delete], but moves the partition's directory, which must exist, into quarantine.
    ///
    /// @param nowMs the wall-clock time
    /// @return the directory that now holds the files
    public Path quarantineReplica(
            TopicIdPartition partition, QuarantineEntry.Reason reason, long nowMs) {
        flushAndDetach(partition);
        return quarantine.add(partition, reason, nowMs);
    }

    /// Like [#quarantineReplica], for a closed log in whose place a new replica, which is not
    /// electable, copies the partition. The entry is a [ReplacedLog].
    public Path keepAsReplaced(TopicIdPartition partition, long nowMs) {
        long endOffset =
                Math.max(
                        recoveryPoint(partition),
                        new QuarantineReader(files(partition)).endOffset());
        var origin = new ReplacedLog.Origin(endOffset, reconciledEpoch(partition), false);
        flushAndDetach(partition);
        return quarantine.addReplaced(partition, origin, nowMs);
    }

    /// The journal does not restore the segments of a directory that was renamed.
    private void flushAndDetach(TopicIdPartition partition) {
        var files = files(partition);
        for (long baseOffset : files.segmentBaseOffsets()) {
            try (var file = disk.open(files.log(baseOffset))) {
                file.flush();
            }
        }
        files.syncEntries(false);
        detach(partition);
    }

    /// Deletes an entry of the quarantine, like [#delete]. Does nothing if it no longer exists.
    public void deleteQuarantined(QuarantineEntry entry) {
        var deleted = deletedPath(entry.partition());
        if (quarantine.remove(entry, deleted)) {
            runInBackground(() -> deleteTree(deleted));
        }
    }

    /// Closes a partition's log if it is open, and removes its recovery point.
    private void detach(TopicIdPartition partition) {
        lock.lock();
        try {
            closedEndOffsets.remove(partition);
            var log = openLogs.remove(partition);
            if (log != null) {
                log.closeWithoutFlush();
            }
            // Clear the recovery point first. Otherwise recovery after a crash would report durable
            // records as missing.
            if (recoveryPoints.get(partition) > 0) {
                var cleared = new HashMap<>(Map.of(partition, 0L));
                announcedDeletions.forEach(each -> cleared.put(each, 0L));
                recoveryPoints.update(cleared);
            }
            announcedDeletions.remove(partition);
        } finally {
            lock.unlock();
        }
    }

    /// Moves a corrupt log aside, so that the partition can start with an empty log. The log must
    /// not be open. Durable on return.
    ///
    /// @param nowMs the wall-clock time
    /// @return the directory that now holds the files
    public Path quarantineLog(TopicIdPartition partition, long nowMs) {
        // Lower the recovery point only after the move. Otherwise recovery could delete records
        // that are still intact.
        var quarantined = quarantine.addPending(partition, nowMs, raiseRecoveryPoint(partition, 0));
        lowerRecoveryPoint(partition, 0);
        return quarantined;
    }

    /// Returns the quarantined logs of this directory.
    public QuarantinedLogs quarantine() {
        return quarantine;
    }

    /// Returns a reader for an entry of this directory's quarantine.
    public QuarantineReader reader(QuarantineEntry entry) {
        return new QuarantineReader(files(entry.partition()).withDirectory(entry.directory()));
    }

    /// Returns whether a partition's directory has a segment. Blocks on disk I/O.
    public boolean hasSegments(TopicIdPartition partition) {
        var files = files(partition);
        return files.exists() && !files.segmentBaseOffsets().isEmpty();
    }

    /// Returns [PartitionLog#reconciledEpoch] of a log that is open or closed.
    public int reconciledEpoch(TopicIdPartition partition) {
        Optional<PartitionLog> log;
        lock.lock();
        try {
            log = Optional.ofNullable(openLogs.get(partition));
        } finally {
            lock.unlock();
        }
        return log.map(PartitionLog::reconciledEpoch)
                .orElseGet(() -> files(partition).readReconciledEpoch());
    }

    /// Returns [PartitionLog#reconciledEpoch] of a quarantined log.
    public int reconciledEpoch(QuarantineEntry entry) {
        return files(entry.partition()).withDirectory(entry.directory()).readReconciledEpoch();
    }

    /// Raises the recovery point of a closed log to at least `offset`, so that recovery rejects the
    /// log if it ends below that offset. Durable on return.
    ///
    /// @return the resulting recovery point
    long raiseRecoveryPoint(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (openLogs.containsKey(partition)) {
                throw new IllegalStateException(
                        "cannot raise the recovery point of "
                                + partition
                                + " while its log is open");
            }
            long known =
                    Math.max(
                            recoveryPoint(partition), closedEndOffsets.getOrDefault(partition, 0L));
            recoveryPoints.update(Map.of(partition, Math.max(known, offset)));
            closedEndOffsets.remove(partition);
            return Math.max(known, offset);
        } finally {
            lock.unlock();
        }
    }

    /// Reads a partition's log and its pending and replaced logs completely. Changes nothing.
    ///
    /// @param highWatermark the last one known on this node
    /// @param checkCancelled called regularly; throws to end the scan
    public List<SalvageableLog> scanIntact(
            TopicIdPartition partition, long highWatermark, Runnable checkCancelled) {
        var files = files(partition);
        long knownEnd = Math.max(highWatermark, recoveryPoint(partition));
        var logs = new ArrayList<>(List.of(SalvageableLog.scan(files, knownEnd, checkCancelled)));
        for (var log : quarantine.pending(partition)) {
            var quarantined = files.withDirectory(log.entry().directory());
            logs.add(SalvageableLog.scan(quarantined, log.endOffset(), checkCancelled));
        }
        for (var log : quarantine.replaced(partition)) {
            var replaced = files.withDirectory(log.entry().directory());
            logs.add(SalvageableLog.scan(replaced, log.origin().endOffset(), checkCancelled));
        }
        return logs;
    }

    /// Writes the new segments of a salvaged log into a staging directory. [#install] or [#discard]
    /// removes that directory; after a crash, the next start does.
    ///
    /// @param local the result of [#scanIntact]
    public LogRebuilder stage(
            TopicIdPartition partition,
            SalvagePlan plan,
            List<SalvageableLog> local,
            LogRebuilder.RemoteReader remote,
            LogConfig logConfig) {
        var staging = files(partition).withDirectory(deletedPath(partition));
        var rebuild =
                new LogRebuilder(
                        staging,
                        plan,
                        local,
                        remote,
                        logConfig.segmentBytes(),
                        logConfig.indexIntervalBytes());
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
    /// Durable on return. If this is interrupted, recovery rejects the log, and it can be salvaged
    /// again.
    ///
    /// @param nowMs the wall-clock time
    public void install(TopicIdPartition partition, LogRebuilder rebuild, long nowMs) {
        raiseRecoveryPoint(partition, rebuild.endOffset());
        rebuild.install(files(partition), quarantine.addPending(partition, nowMs, 0));
        lowerRecoveryPoint(partition, rebuild.endOffset());
        quarantine.retainAll(partition);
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
            if (entry.toString().endsWith(SegmentFileNames.DELETED) && disk.isDirectory(entry)) {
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
                    .log(
                            "Failed to remove the files of a deleted partition; will retry at the"
                                    + " next start");
        }
    }

    private void runInBackground(Runnable task) {
        // A task that is dropped during shutdown is harmless: the next start finds the directory by
        // its suffix.
        runOrDrop(background, task);
    }

    private static void runOrDrop(Executor background, Runnable task) {
        try {
            background.execute(task);
        } catch (RejectedExecutionException _) {
            // The executor is shutting down.
        }
    }

    /// Returns whether the directory failed in an earlier run and its logs have not been recovered
    /// since an operator removed the failure marker. Data above their recovery points may then
    /// exist only in the page cache. The same holds after the loss of the journal, when such data
    /// may be missing.
    public boolean isUnverified() {
        // A failure of the current process does not change this; it affects the next start.
        return unverified;
    }

    /// Returns whether the directory [is unverified][#isUnverified] because frames of its journal
    /// were lost, so that any log may lack acknowledged records. Blocks on the disk.
    public boolean hasLostJournal() {
        return unverified && LostJournalMarker.exists(disk, path);
    }

    /// Returns whether a replayed journal ended in an invalid frame, and that has not been
    /// [reported][#onTornJournalReported] since. Blocks on the disk.
    public boolean hasTornJournal() {
        return TornJournalMarker.exists(disk, path);
    }

    /// Records that the controller has accepted a registration that reported [#hasTornJournal].
    public void onTornJournalReported() {
        TornJournalMarker.delete(disk, path);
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

    /// Clears [#isUnverified]. Call it once all of the directory's logs have been opened with the
    /// [dev.weir.log.recovery.RecoveryMode] that an unverified directory requires, or have their
    /// own marker. Durable on return.
    public void markVerified() {
        LostJournalMarker.delete(disk, path);
        DiskFailureMarker.markVerified(disk, path);
        unverified = false;
    }

    /// Returns whether [#markUnverified(TopicIdPartition)] applies to a log. Blocks on the disk.
    public boolean isUnverified(TopicIdPartition partition) {
        return DiskFailureMarker.isUnverified(disk, files(partition).directory());
    }

    /// Records that a log which cannot be opened still needs the recovery of an unverified
    /// directory, so that the directory itself can be marked as verified. The marker is among the
    /// log's files, so it ends when they are replaced or deleted. Durable on return.
    public void markUnverified(TopicIdPartition partition) {
        var files = files(partition);
        if (files.exists()) {
            DiskFailureMarker.markUnverified(
                    disk, files.directory(), "the log has not been recovered since a disk failure");
        }
    }

    /// Clears [#isUnverified(TopicIdPartition)] once the log is open. Durable on return.
    public void markVerified(TopicIdPartition partition) {
        DiskFailureMarker.markVerified(disk, files(partition).directory());
    }

    /// Writes the recovery points of all open logs if any has changed, and closes or unmaps idle
    /// files. Call it about once per second, on a thread that may block on disk I/O.
    public void checkpoint() {
        List<PartitionLog> all;
        lock.lock();
        try {
            all = List.copyOf(openLogs.values());
        } finally {
            lock.unlock();
        }
        checkpoint(all);
    }

    /// Like [#checkpoint()], but visits only some of the open logs.
    ///
    /// @param logs must include every log that [is not checkpointed][PartitionLog#isCheckpointed]
    public void checkpoint(List<PartitionLog> logs) {
        isVolumeBusy = isVolumeBusy && volume.orElseThrow().isBusy();
        disk.closeUnused();
        context.mmapBudget().dropUnused();
        var changed = withNewRecoveryPoint(logs);
        var unflushed = firstRecoveryPoints(changed);
        flushEpochs(unflushed);
        lock.lock();
        try {
            var offsets = currentRecoveryPoints(changed);
            logs.forEach(PartitionLog::settle);
            var isFirst = isFirstRecoveryPoint();
            offsets.entrySet()
                    .removeIf(point -> isFirst.test(point) && !unflushed.contains(point.getKey()));
            recoveryPoints.update(offsets);
            closedEndOffsets.keySet().removeAll(offsets.keySet());
        } finally {
            lock.unlock();
        }
    }

    private List<PartitionLog> withNewRecoveryPoint(List<PartitionLog> logs) {
        return logs.stream()
                .filter(log -> log.recoveryPoint() != recoveryPoint(log.partition()))
                .toList();
    }

    /// Returns the partitions that are about to get their first recovery point.
    private Set<TopicIdPartition> firstRecoveryPoints(List<PartitionLog> logs) {
        lock.lock();
        try {
            return currentRecoveryPoints(logs).entrySet().stream()
                    .filter(isFirstRecoveryPoint())
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toCollection(TreeSet::new));
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private Predicate<Map.Entry<TopicIdPartition, Long>> isFirstRecoveryPoint() {
        var stored = recoveryPoints;
        return point -> point.getValue() > 0 && stored.get(point.getKey()) == 0;
    }

    @GuardedBy("lock")
    private Map<TopicIdPartition, Long> currentRecoveryPoints(List<PartitionLog> logs) {
        var offsets = new HashMap<>(closedEndOffsets);
        for (var log : logs) {
            // A log that was deleted meanwhile must not get its recovery point back.
            if (log.equals(openLogs.get(log.partition()))
                    && !announcedDeletions.contains(log.partition())) {
                offsets.put(log.partition(), log.recoveryPoint());
            }
        }
        return offsets;
    }

    /// A log's first flush does not wait for its epoch history. Below the recovery point, recovery
    /// needs that history to recognize a corrupt leader epoch, which no batch checksum covers.
    private void flushEpochs(Set<TopicIdPartition> partitions) {
        if (partitions.size() >= PooledDisk.MIN_SHARING_TASKS
                && volume.isPresent()
                && !volume.orElseThrow().isBusy()) {
            volume.orElseThrow().flush();
        } else {
            partitions.forEach(partition -> files(partition).flushEpochs());
        }
    }

    /// Returns the offset below which the partition was durable at the last checkpoint, or 0.
    long recoveryPoint(TopicIdPartition partition) {
        lock.lock();
        try {
            return recoveryPoints.get(partition);
        } finally {
            lock.unlock();
        }
    }

    /// Durably lowers the recovery point to `offset` if it is higher. The log must lower its
    /// durable end offset first, so that a concurrent checkpoint cannot raise the recovery point
    /// again.
    void lowerRecoveryPoint(TopicIdPartition partition, long offset) {
        lock.lock();
        try {
            if (recoveryPoints.get(partition) > offset) {
                recoveryPoints.update(Map.of(partition, offset));
            }
        } finally {
            lock.unlock();
        }
    }

    void onLogOpened(PartitionLog log) {
        lock.lock();
        try {
            closedEndOffsets.remove(log.partition());
            announcedDeletions.remove(log.partition());
            if (openLogs.putIfAbsent(log.partition(), log) != null) {
                throw new IllegalStateException(
                        "the log of " + log.partition() + " is already open");
            }
            if (openLogs.size() == GROUP_FLUSH_MIN_LOGS && volume.isEmpty()) {
                volume = disk.openSharedVolume(path);
            }
        } finally {
            lock.unlock();
        }
    }

    void onLogClosed(PartitionLog log) {
        lock.lock();
        try {
            if (openLogs.remove(log.partition(), log)) {
                closedEndOffsets.put(log.partition(), log.recoveryPoint());
            }
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether [#groupFlush] is available.
    boolean supportsGroupFlush() {
        return volume.isPresent();
    }

    /// Returns whether logs should flush their own files for now; see [Disk.Volume#isBusy].
    boolean isVolumeBusy() {
        return isVolumeBusy;
    }

    /// Flushes several logs with a few calls to the file system, instead of calling
    /// [FlushTicket#run] on each ticket. [FlushTicket#canGroupFlush] must be true for all of them,
    /// and [PartitionLog#complete] reports their results.
    ///
    /// Blocks until the whole file system is flushed, including data that other processes have
    /// written. If there is much of that, the logs flush their own files instead.
    public void groupFlush(List<FlushTicket> tickets) {
        if (volume.orElseThrow().isBusy()) {
            isVolumeBusy = true;
            tickets.forEach(FlushTicket::run);
            return;
        }
        LogFlush.runAsGroup(
                tickets.stream().map(LogFlush.class::cast).toList(), disk, volume.orElseThrow());
    }

    /// Makes flushes of several logs durable with one write to the journal, instead of calling
    /// [FlushTicket#run] on each ticket. [PartitionLog#complete] reports their results. Blocks on
    /// disk I/O.
    ///
    /// @return the tickets that the caller must still run, because the journal is full or
    ///   [PartitionLog#canJournalFlush] was false
    public List<FlushTicket> journalFlush(List<FlushTicket> tickets) {
        return LogFlush.runInJournal(tickets, journal);
    }

    /// Returns the journal. The owner of the directory must call [Journal#checkpoint] regularly.
    public Journal journal() {
        return journal;
    }

    PartitionFiles files(TopicIdPartition partition) {
        return new PartitionFiles(
                context, path.resolve(partition.directoryName()), partition, directoryId, nonces);
    }

    /// Sets the action that runs after a part of a partition's log has been marked as corrupt. It
    /// runs on the thread that found the corruption, and must not block.
    public void setCorruptionListener(Consumer<TopicIdPartition> listener) {
        corruptionListener = listener;
    }

    /// Sets the rule for the last free space of the disk.
    public void setAdmission(DiskAdmission admission) {
        this.admission = admission;
    }

    boolean admitsAppend(TopicIdPartition partition, long bytes, WritePriority priority) {
        return admission.admitsAppend(partition, bytes, priority);
    }

    private boolean admitsPreallocation() {
        return !admission.isNearlyFull();
    }

    SegmentCountLimit segmentCount() {
        return segmentCount;
    }

    LogDirectoryConfig config() {
        return config;
    }

    /// Returns the number of bytes that are preallocated for active segments and not yet written.
    public long preallocatedBytes() {
        return context.preallocationBudget().usedBytes();
    }

    /// Returns the number of open file descriptors, at most [LogDirectoryConfig#maxOpenFiles].
    public int openFiles() {
        return disk.openFiles();
    }

    /// Returns the current number of memory mappings.
    public int mappingCount() {
        return context.mmapBudget().mappingCount();
    }

    /// Returns the I/O error that failed this directory, if any.
    public Optional<LogException.DiskFailedException> failure() {
        return failStop.failure();
    }

    /// Removes the journal and writes the recovery points, unless the directory has failed, and
    /// releases its lock. The logs must have been closed first.
    @Override
    public void close() {
        try {
            if (failStop.failure().isEmpty()) {
                journal.remove();
                checkpoint();
            }
        } finally {
            journal.close();
            volume.ifPresent(Disk.Volume::close);
            directoryLock.close();
        }
    }
}
