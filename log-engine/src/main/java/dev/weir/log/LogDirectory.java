// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.FailStopDisk;
import dev.weir.log.disk.PooledDisk;
import dev.weir.log.disk.WriteBehindDisk;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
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

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Manages one data directory: its file lock, its identity, its journal, its partitions'
/// directories, and the limits on open files, memory mappings and preallocated space that their
/// logs share.
///
/// After the first I/O error of any log, the directory acknowledges no more writes: all of its logs
/// reject appends and no flush succeeds. Reads continue. A full disk is not an I/O error, and a
/// failed read of a few pages counts as corruption of those pages.
///
/// [RecoveryPointTracker] owns the open logs and their recovery points, [GroupFlusher] the handle
/// for flushing many logs at once, and [VerificationState] the markers of earlier failures.
///
/// Thread-safe.
public final class LogDirectory implements AutoCloseable {

    /// The descriptors that journaled segments leave for other files, unless that is more than
    /// half.
    private static final int UNJOURNALED_FILES = 1_024;

    private final FailStopDisk failStop;
    private final PooledDisk disk;
    private final Path path;
    private final UUID directoryId;
    private final LogDirectoryConfig config;
    private final LongSupplier nonces;
    private final Disk.Lock directoryLock;
    private final SegmentContext context;
    private final SegmentCountLimit segmentCount;
    private final Journal journal;
    private final QuarantinedLogs quarantine;
    private final RecoveryPointTracker recoveryPoints;
    private final VerificationState verification;
    private final GroupFlusher groupFlusher;
    private final DirectoryRemover remover;
    private volatile DiskAdmission admission = DiskAdmission.UNLIMITED;
    private volatile Consumer<TopicIdPartition> corruptionListener = _ -> {};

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
        this.remover = new DirectoryRemover(disk, path, background, nonces);
        this.groupFlusher = new GroupFlusher(disk, path);
        this.nonces = nonces;
        this.segmentCount = new SegmentCountLimit(config.maxSegmentHeapBytes());
        this.directoryLock = disk.lock(path);
        try {
            this.directoryId = LogDirectoryIdentity.require(disk, path).directoryId();
            this.verification = VerificationState.load(disk, path);
            this.recoveryPoints = new RecoveryPointTracker(disk, path);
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
        var failures = new DirectoryFailureReporter(disk, path, background);
        var buffering =
                new WriteBehindDisk(
                        disk, config.journal().writeBehindBytes(), config.maxWriteBehindBytes());
        var failStop = new FailStopDisk(buffering, failures::onFailure, failures::onUnreadable);
        var directory = new LogDirectory(failStop, path, config, background, nonces);
        // An earlier failure cannot have lost data.
        failures.beginMarking();
        try {
            new JournalRecovery(directory, directory.verification, nowMs).run();
        } catch (RuntimeException e) {
            directory.directoryLock.close();
            throw e;
        }
        directory.remover.removeLeftovers();
        return directory;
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
        recoveryPoints.announceDeletion(partition);
    }

    /// Deletes a partition. Its directory is durably renamed before this method returns, and its
    /// files are deleted in the background. Does nothing if the partition does not exist.
    ///
    /// If the log is open, this method closes it, so the log's writer must not be running.
    public void delete(TopicIdPartition partition) {
        recoveryPoints.detach(partition);
        var directory = path.resolve(partition.directoryName());
        if (disk.isDirectory(directory)) {
            var deleted = remover.deletedPath(partition);
            disk.rename(directory, deleted);
            disk.syncDirectory(path);
            remover.removeInBackground(deleted);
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
        recoveryPoints.detach(partition);
    }

    /// Deletes an entry of the quarantine, like [#delete]. Does nothing if it no longer exists.
    public void deleteQuarantined(QuarantineEntry entry) {
        var deleted = remover.deletedPath(entry.partition());
        if (quarantine.remove(entry, deleted)) {
            remover.removeInBackground(deleted);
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
        var quarantined =
                quarantine.addPending(partition, nowMs, recoveryPoints.raise(partition, 0));
        recoveryPoints.lower(partition, 0);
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
        return recoveryPoints
                .openLog(partition)
                .map(PartitionLog::reconciledEpoch)
                .orElseGet(() -> files(partition).readReconciledEpoch());
    }

    /// Returns [PartitionLog#reconciledEpoch] of a quarantined log.
    public int reconciledEpoch(QuarantineEntry entry) {
        return files(entry.partition()).withDirectory(entry.directory()).readReconciledEpoch();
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
        var staging = files(partition).withDirectory(remover.deletedPath(partition));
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
            remover.remove(rebuild.stagingDirectory());
        }
    }

    /// Replaces a closed log with the staged one, and quarantines the files that it does not use.
    /// Durable on return. If this is interrupted, recovery rejects the log, and it can be salvaged
    /// again.
    ///
    /// @param nowMs the wall-clock time
    public void install(TopicIdPartition partition, LogRebuilder rebuild, long nowMs) {
        recoveryPoints.raise(partition, rebuild.endOffset());
        rebuild.install(files(partition), quarantine.addPending(partition, nowMs, 0));
        recoveryPoints.lower(partition, rebuild.endOffset());
        quarantine.retainAll(partition);
    }

    /// Returns whether the directory failed in an earlier run and its logs have not been recovered
    /// since an operator removed the failure marker. Data above their recovery points may then
    /// exist only in the page cache. The same holds after the loss of the journal, when such data
    /// may be missing.
    public boolean isUnverified() {
        return verification.isUnverified();
    }

    /// Returns whether the directory [is unverified][#isUnverified] because frames of its journal
    /// were lost, so that any log may lack acknowledged records. Blocks on the disk.
    public boolean hasLostJournal() {
        return verification.hasLostJournal();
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
        verification.onUnrecordedFailure();
    }

    /// Clears [#isUnverified]. Call it once all of the directory's logs have been opened with the
    /// [dev.weir.log.recovery.RecoveryMode] that an unverified directory requires, or have their
    /// own marker. Durable on return.
    public void markVerified() {
        verification.markVerified();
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
        checkpoint(recoveryPoints.openLogs());
    }

    /// Like [#checkpoint()], but visits only some of the open logs.
    ///
    /// @param logs must include every log that [is not checkpointed][PartitionLog#isCheckpointed]
    public void checkpoint(List<PartitionLog> logs) {
        groupFlusher.recheckVolume();
        disk.closeUnused();
        context.mmapBudget().dropUnused();
        recoveryPoints.checkpoint(logs, this::flushEpochs);
    }

    /// A log's first flush does not wait for its epoch history. Below the recovery point, recovery
    /// needs that history to recognize a corrupt leader epoch, which no batch checksum covers.
    private void flushEpochs(Set<TopicIdPartition> partitions) {
        if (partitions.size() < PooledDisk.MIN_SHARING_TASKS || !groupFlusher.tryFlushVolume()) {
            partitions.forEach(partition -> files(partition).flushEpochs());
        }
    }

    /// See [RecoveryPointTracker#get].
    long recoveryPoint(TopicIdPartition partition) {
        return recoveryPoints.get(partition);
    }

    RecoveryPointTracker recoveryPoints() {
        return recoveryPoints;
    }

    GroupFlusher groupFlusher() {
        return groupFlusher;
    }

    void onLogOpened(PartitionLog log) {
        groupFlusher.onLogOpened(recoveryPoints.onLogOpened(log));
    }

    /// Flushes several logs with a few calls to the file system, instead of calling
    /// [FlushTicket#run] on each ticket. [FlushTicket#canGroupFlush] must be true for all of them,
    /// and [PartitionLog#complete] reports their results.
    ///
    /// Blocks until the whole file system is flushed, including data that other processes have
    /// written. If there is much of that, the logs flush their own files instead.
    public void groupFlush(List<FlushTicket> tickets) {
        groupFlusher.flush(tickets);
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
            groupFlusher.close();
            directoryLock.close();
        }
    }
}
