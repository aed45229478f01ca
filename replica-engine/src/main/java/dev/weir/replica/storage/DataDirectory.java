// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.DiskReserve;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.diskspace.Ballast;
import dev.weir.log.DirectoryShortage;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.checkpoint.CheckpointedOffsets;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.disk.BallastDisk;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.journal.LostJournalMarker;
import dev.weir.log.journal.TornJournalMarker;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.mailbox.IdleAwarePeriodicTask;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.mailbox.ScanPacer;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.JournalQueue;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.quarantine.RecordDisposer;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// One open, locked data directory of a node. Owns the partitions in it, their threads, and the
/// periodic checkpoint, retention and scrubbing tasks.
///
/// To start, call [#open], register with the controller using [#startupState], and call
/// [#onRegistered]. Then apply metadata to [#partitions], starting with a complete image that is at
/// least as new as the registration, and begin serving. To stop, reject new work and call [#close].
///
/// Thread-safe. [#onRegistered] and [#close] must each be called only once.
public final class DataDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    private static final long TICK_MS = 50;

    /// The interval at which recovery points and high watermarks are checkpointed.
    private static final long CHECKPOINT_MS = 1_000;

    private static final long REOPEN_MS = 10_000;

    /// The interval of the checks for lost files, due compactions and free space. They share a
    /// timer, so that an idle node wakes up only once for them.
    private static final long CHECK_MS = 5_000;

    /// Above this free space, no coordinator depends on the exact value.
    private static final long SPACE_CHECK_BELOW_BYTES = 1L << 30;

    /// The interval at which the trusted wall-clock time is checkpointed. The next start compares
    /// its clock with that time.
    private static final long CLOCK_CHECKPOINT_MS = TimeUnit.MINUTES.toMillis(10);

    private static final long STRAY_CHECK_MS = TimeUnit.MINUTES.toMillis(10);

    /// Entries that do not prevent formatting: those that file systems create in their root, the
    /// ballast, and leftovers of an interrupted format.
    private static final Set<String> IGNORED_ENTRIES =
            Set.of(
                    "lost+found",
                    RealDisk.LOCK_FILE,
                    Ballast.FILE,
                    Ballast.DIRECTORY,
                    LogDirectoryIdentity.FILE + CheckpointFile.TMP_SUFFIX);

    private static final String CLOCK_CHECKPOINT_FILE = "known-time";

    /// The directory's own state files, as opposed to those of its partitions.
    private static final Set<String> OWN_FILES =
            Set.of(
                    LogDirectoryIdentity.FILE,
                    ShutdownStateMarker.FILE,
                    DiskFailureMarker.FILE,
                    DiskFailureMarker.UNVERIFIED_FILE,
                    TornJournalMarker.FILE,
                    LostJournalMarker.FILE,
                    OffsetCheckpoint.HIGH_WATERMARK_FILE,
                    OffsetCheckpoint.RECOVERY_POINT_FILE,
                    JournalFile.NAME,
                    JournalFile.CHECKPOINT_NAME,
                    ExtraDirectoriesFile.FILE,
                    MetadataOriginMarker.FILE,
                    CLOCK_CHECKPOINT_FILE);

    private final LogDirectory directory;
    private final ShutdownStateMarker marker;
    private final HighWatermarkCheckpointer highWatermarks;
    private final PartitionMaintenance maintenance;
    private final StorageExecutors threads;
    private final DirectoryPartitionRegistry partitions;
    private final StrayPartitionTracker strays;
    private final DirectoryScrubber scrubber;
    private volatile String lastCorruption = "";
    private final CheckpointFile clockCheckpoint;
    private final ClockMonitor clock;
    private final DirectoryStartupState startupState;
    private final DirectoryDependencies ports;
    private final FlushLatencyTracker flushTimes = new FlushLatencyTracker(Clock.SYSTEM);
    private final LongAdder committedTruncations = new LongAdder();
    private final AtomicBoolean failed = new AtomicBoolean();
    private final IdleAwarePeriodicTask ticks;
    private final IdleAwarePeriodicTask checkpoints;
    private final IdleAwarePeriodicTask journalCheckpoints;

    /// Whether the last checkpoint run found no partitions. Accessed only by the checkpoint task.
    private boolean isCheckpointed;

    /// Whether the last checkpoint wrote all its files. Accessed only by the checkpoint task.
    private boolean isCheckpointComplete;

    private final ScanPacer checkpointPacer = new ScanPacer();
    private final Clocks clocks;

    private final AtomicBoolean confirmed = new AtomicBoolean();

    /// Accessed only by the tasks of [#runInBackground].
    private Optional<List<OrphanedPartition>> reportedOrphans = Optional.empty();

    /// The timelines and the offset of an image.
    private record AppliedImage(TimelineHistory timelines, long offset) {}

    private volatile AppliedImage applied = new AppliedImage(TimelineHistory.NONE, 0);

    private DataDirectory(
            DataDirectoryConfig config,
            Environment environment,
            StorageExecutors threads,
            LogDirectory directory) {
        this.threads = threads;
        this.ports = environment.ports();
        this.clocks = environment.clocks();
        this.directory = directory;
        // Use the directory's disk, so that an I/O error on these files fails the directory just as
        // one on a log does.
        var disk = directory.disk();
        marker =
                new ShutdownStateMarker(
                        disk, config.path(), directory.directoryId(), environment.bootId());

        startupState =
                new DirectoryStartupState(
                        environment.incarnation(),
                        directory.directoryId(),
                        lastShutdown(marker),
                        directory.isUnverified(),
                        directory.hasTornJournal(),
                        marker.markStarted(environment.incarnation()));
        clockCheckpoint = new CheckpointFile(disk, config.path(), CLOCK_CHECKPOINT_FILE, "TIME", 1);
        clock = new ClockMonitor(readClockCheckpoint(), environment.clocks());
        var context =
                new PartitionContext(
                        new ReplicaIdentity(
                                config.nodeId(),
                                startupState.incarnation(),
                                startupState.directoryId()),
                        new PartitionExecutors(
                                threads.workers(),
                                this::scheduleFirstAppend,
                                threads.readers(),
                                threads.recovery(),
                                new CompactionScheduler(threads.cleaner()),
                                threads.delayed()),
                        new FlushScheduler(
                                threads.flushes(),
                                config.flushThreads(),
                                flushTimes::run,
                                directory::groupFlush,
                                new JournalQueue(
                                        threads.flushes(),
                                        this::flushToJournal,
                                        threads.journalTimer())),
                        ports.partitions(),
                        this::onLogFailure,
                        committedTruncations::increment,
                        environment
                                .clocks()
                                .withExpiryGuard(clock::mayExpire)
                                .withTimeoutExtension(ports.timeoutExtensionMs()),
                        ReplicaLimits.DEFAULT.withLagTime(config.replicaLagTimeMaxMs()),
                        PartitionContext.MAILBOX_CAPACITY,
                        config.maxBatchBytes());
        strays = new StrayPartitionTracker(directory, context.clocks(), ports.inOtherDirectory());
        var stored = new CheckpointedOffsets(OffsetCheckpoint.highWatermarks(disk, config.path()));
        partitions =
                new DirectoryPartitionRegistry(
                        directory,
                        context,
                        threads,
                        stored.toMap(),
                        strays,
                        this::onPartitionActivated);
        highWatermarks = new HighWatermarkCheckpointer(stored, partitions);
        maintenance = new PartitionMaintenance(partitions, disk, context);
        scrubber =
                new DirectoryScrubber(
                        partitions,
                        this::onLogFailure,
                        environment.clocks(),
                        config.scrubRate(),
                        threads);
        ticks =
                new IdleAwarePeriodicTask(
                        threads.timer(),
                        TICK_MS,
                        "partition ticks",
                        () -> !partitions.activity().isEmpty(),
                        maintenance::tick);
        checkpoints =
                new IdleAwarePeriodicTask(
                        threads.checkpoints(),
                        CHECKPOINT_MS,
                        "checkpoints",
                        () -> !isCheckpointed || !partitions.isEmpty(),
                        this::checkpoint);
        journalCheckpoints =
                new IdleAwarePeriodicTask(
                        threads.journal(),
                        Journal.CHECKPOINT_INTERVAL_MS,
                        "journal checkpoints",
                        () ->
                                directory.failure().isEmpty()
                                        && directory.journal().needsCheckpoint(),
                        () -> runGuarded(directory.journal()::checkpoint));
    }

    /// The external dependencies of a data directory, which tests can replace.
    ///
    /// @param incarnation the random id of this process, new at every start
    /// @param ports the connections to other nodes
    public record Environment(
            Disk disk,
            BootId bootId,
            Clocks clocks,
            UUID incarnation,
            DirectoryDependencies ports) {

        private static final List<String> RECORD_FILES =
                List.of(
                        SegmentFileNames.LOG,
                        SegmentFileNames.PREALLOCATED,
                        SegmentFileNames.CLEANED,
                        JournalFile.NAME);

        static Environment ofThisMachine(Path path, DirectoryDependencies ports, UUID incarnation) {
            return new Environment(
                    new ReservedSpaceDisk(
                            new BallastDisk(
                                    new RealDisk(), path, RECORD_FILES, SegmentFileNames.SIDECAR),
                            DiskReserve.METADATA_BYTES,
                            RECORD_FILES.toArray(String[]::new)),
                    BootId.ofThisMachine(),
                    Clocks.SYSTEM,
                    incarnation,
                    ports);
        }
    }

    /// Formats an empty or missing directory by writing this node's identity to it. Durable on
    /// return.
    ///
    /// @param metadata the node's metadata directory, which may be inside `path`
    /// @throws StorageException.AlreadyFormatted if the directory already has an identity
    /// @throws StorageException.NotEmpty if it contains anything else
    /// @throws LogException.DirectoryLockedException if another process is formatting it
    public static void format(Path path, Path metadata, LogDirectoryIdentity identity) {
        format(new RealDisk(), path, metadata, identity);
    }

    public static void format(Disk disk, Path path, Path metadata, LogDirectoryIdentity identity) {
        disk.createDirectories(path);
        // The first check keeps the lock file out of a directory that is refused. The second one
        // detects a process that has formatted the directory in between.
        requireEmpty(disk, path, metadata);
        try (var _ = disk.lock(path)) {
            requireEmpty(disk, path, metadata);
            identity.writeTo(disk, path);
        }
    }

    private static void requireEmpty(Disk disk, Path path, Path metadata) {
        if (!(LogDirectoryIdentity.read(disk, path)
                instanceof LogDirectoryIdentity.ReadOutcome.Missing)) {
            throw new StorageException.AlreadyFormatted(path);
        }
        var metadataPath = metadata.toAbsolutePath().normalize();
        for (var entry : disk.list(path)) {
            var name = String.valueOf(entry.getFileName());
            if (!IGNORED_ENTRIES.contains(name)
                    && !metadataPath.startsWith(entry.toAbsolutePath().normalize())) {
                throw new StorageException.NotEmpty(path, name);
            }
        }
    }

    /// Returns whether the storage engine creates an entry of this name in a data directory: a
    /// partition, also a quarantined or deleted one, or a state file. The lock file is excluded.
    public static boolean isOwnEntry(String name) {
        int dot = name.indexOf('.');
        return TopicIdPartition.ofDirectoryName(dot < 0 ? name : name.substring(0, dot)).isPresent()
                || OWN_FILES.stream()
                        .anyMatch(
                                file ->
                                        name.equals(file)
                                                || name.equals(file + CheckpointFile.TMP_SUFFIX));
    }

    /// Reads a directory's identity without locking it.
    ///
    /// @return empty if the directory is not formatted or does not exist
    /// @throws StorageException.CorruptIdentity if the identity file is corrupt
    public static Optional<LogDirectoryIdentity> identityOf(Path path) {
        return switch (LogDirectoryIdentity.read(new RealDisk(), path)) {
            case LogDirectoryIdentity.ReadOutcome.Present(var identity) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Foreign(var identity, _) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Missing _ -> Optional.empty();
            case LogDirectoryIdentity.ReadOutcome.Corrupt(var reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
        };
    }

    /// Checks that a directory belongs to this node, locks it, and determines how the previous
    /// process shut down.
    ///
    /// @param ports the connections to other replicas and to the controller
    /// @param incarnation the random id of this process, the same for all directories of the node
    /// @throws StorageException if the directory is not formatted or belongs to another node
    /// @throws LogException.DirectoryLockedException if another process has locked it
    public static DataDirectory open(
            DataDirectoryConfig config, DirectoryDependencies ports, UUID incarnation) {
        return open(config, Environment.ofThisMachine(config.path(), ports, incarnation));
    }

    public static DataDirectory open(DataDirectoryConfig config, Environment environment) {
        var threads = StorageExecutors.start(config);
        return open(config, environment, threads, new SecureRandom()::nextLong);
    }

    /// Opens a directory with the given threads and randomness, which a deterministic simulation
    /// replaces. The directory shuts `threads` down when it is closed or fails to open.
    ///
    /// @param nonces supplies random numbers for file names and segment identities
    public static DataDirectory open(
            DataDirectoryConfig config,
            Environment environment,
            StorageExecutors threads,
            LongSupplier nonces) {
        try {
            checkIdentity(config, environment.disk());
            var opened = create(config, environment, threads, nonces);
            opened.startTimers(config.retentionCheckMs());
            return opened;
        } catch (RuntimeException e) {
            threads.stopTimers();
            threads.stop();
            throw e;
        }
    }

    /// Leaves the directory unlocked if it fails, so that it can be repeated.
    private static DataDirectory create(
            DataDirectoryConfig config,
            Environment environment,
            StorageExecutors threads,
            LongSupplier nonces) {
        var logs =
                LogDirectory.open(
                        environment.disk(),
                        config.path(),
                        config.budgets(),
                        threads.background(),
                        nonces,
                        environment.clocks().wallMs());
        try {
            return new DataDirectory(config, environment, threads, logs);
        } catch (RuntimeException e) {
            try {
                logs.close();
            } catch (LogException closing) {
                e.addSuppressed(closing);
            }
            throw e;
        }
    }

    private static void checkIdentity(DataDirectoryConfig config, Disk disk) {
        var path = config.path();
        switch (LogDirectoryIdentity.read(disk, path, config.clusterId(), config.nodeId())) {
            case LogDirectoryIdentity.ReadOutcome.Present _ -> {
                // The directory belongs to this node.
            }
            case LogDirectoryIdentity.ReadOutcome.Missing _ ->
                    throw new StorageException.NotFormatted(path);
            case LogDirectoryIdentity.ReadOutcome.Corrupt(String reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
            case LogDirectoryIdentity.ReadOutcome.Foreign(_, String reason) ->
                    throw new StorageException.ForeignDirectory(reason);
        }
    }

    private static LastShutdown lastShutdown(ShutdownStateMarker marker) {
        return switch (marker.previousShutdown()) {
            case NEVER_RAN -> LastShutdown.NEW;
            case CLEAN -> LastShutdown.CLEAN;
            case PROCESS_CRASH -> LastShutdown.PROCESS_CRASH;
            case MACHINE_CRASH -> LastShutdown.SYSTEM_CRASH;
        };
    }

    Path path() {
        return directory.path();
    }

    /// Returns the directory's disk, for writing additional small files.
    Disk disk() {
        return directory.disk();
    }

    /// Runs a task on a thread that may block on the disk. Drops the task if the directory is
    /// closing.
    void runInBackground(Runnable task) {
        try {
            threads.checkpoints().execute(() -> runGuarded(task));
        } catch (RejectedExecutionException closing) {
            LOG.debug("Skipped a background task because the data directory is closing", closing);
        }
    }

    /// Frees the space that no record needs, unless the disk has space for records: the journal,
    /// the preallocated ends of active segments, and expired segments. Does not block.
    void freeSpace() {
        runInBackground(
                () -> {
                    if (!failed.get() && disk().usableBytes(path()) == 0) {
                        partitions.openPartitions().forEach(LocalPartition::freeSpace);
                        directory.journal().release();
                    }
                });
    }

    /// Returns the state that the node reports when it registers with the controller.
    public DirectoryStartupState startupState() {
        return startupState;
    }

    /// Records that the controller has confirmed the registration that reported [#startupState], so
    /// that a later crash is reported as a new one. Durable on return, unless the directory has
    /// failed. Nothing is appended in that case, so the previous marker stays correct.
    ///
    /// @param metadataOffset the metadata offset of the registration; older images are rejected
    public void onRegistered(long metadataOffset) {
        try {
            marker.markRunning(startupState.incarnation());
            directory.onTornJournalReported();
            confirmed.set(true);
        } catch (LogException e) {
            if (directory.failure().isEmpty()) {
                throw e;
            }
            onLogFailure(e);
        }

        partitions.onRegistered(metadataOffset);
    }

    /// Records that [#partitions] reflect an image. Persists the directory's [MetadataOriginMarker]
    /// in the background if it has changed, and then deletes the strays that were reassigned.
    ///
    /// @param isReassigned see [StrayPartitionTracker#deleteReassigned]
    /// @param onRecorded runs after that if [StrayPartitionTracker#orphans] has changed, and the
    ///   first time
    void onImageApplied(
            TimelineHistory timelines,
            long offset,
            Predicate<TopicIdPartition> isReassigned,
            Runnable onRecorded) {
        applied = new AppliedImage(timelines, offset);
        partitions.onImageApplied();
        if (!failed.get() && strays.isOriginOutdated(timelines)) {
            runInBackground(
                    () -> {
                        try {
                            // The latest image, so that one write covers a burst of changes.
                            var latest = applied;
                            strays.recordOrigin(latest.timelines(), latest.offset());
                        } catch (LogException.DiskFullException e) {
                            LOG.debug(
                                    "No disk space to write the metadata-origin file; retrying at"
                                            + " the next metadata change",
                                    e);
                        } finally {
                            if (haveOrphansChanged()) {
                                onRecorded.run();
                            }
                        }
                    });
        }
        if (!failed.get() && strays.hasDeletable()) {
            runInBackground(() -> strays.deleteReassigned(isReassigned));
        }
    }

    private boolean haveOrphansChanged() {
        var previous = reportedOrphans;
        reportedOrphans = Optional.of(strays.orphans());
        return !reportedOrphans.equals(previous);
    }

    LogDirectory logs() {
        return directory;
    }

    /// Reads the origin of the partitions on disk. Returns empty if it is unknown, or if there are
    /// only orphans. Blocks on the disk.
    Optional<DirectoryOrigin> origin() {
        try {
            return MetadataOriginMarker.read(directory).flatMap(this::origin);
        } catch (LogException e) {
            onLogFailure(e);
            return Optional.empty();
        }
    }

    private Optional<DirectoryOrigin> origin(MetadataOriginMarker stored) {
        var topicIds =
                directory.partitions().stream()
                        .filter(id -> !stored.orphans().contains(id))
                        .map(TopicIdPartition::topicId)
                        .collect(Collectors.toSet());
        return stored.position()
                .filter(_ -> !topicIds.isEmpty())
                .map(position -> new DirectoryOrigin(path(), position, topicIds));
    }

    StrayPartitionTracker strays() {
        return strays;
    }

    /// Returns the partitions in this directory.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// Returns the worker pool that drains partition mailboxes.
    public Executor workers() {
        return threads.workers();
    }

    /// Returns the monitor that decides whether the wall clock is reliable enough for time-based
    /// deletion.
    public ClockMonitor clock() {
        return clock;
    }

    /// Returns the tracker of this directory's flush latency.
    public FlushLatencyTracker flushTimes() {
        return flushTimes;
    }

    private void scheduleFirstAppend(Runnable turn) {
        threads.firstAppends().execute(() -> flushTimes.runUnmeasured(turn));
    }

    /// Returns the totals and the usage of the journal.
    public Journal.Statistics journalStatistics() {
        return directory.journal().statistics();
    }

    /// Returns the number of memory-mapped segments.
    public int mappingCount() {
        return directory.mappingCount();
    }

    /// Returns the number of open log files.
    public int openFiles() {
        return directory.openFiles();
    }

    /// Returns the scrubber, which detects and repairs corruption in stored segments.
    public DirectoryScrubber scrubber() {
        return scrubber;
    }

    /// See [DataDirectories#dueCompactions].
    List<CompactionStatus> dueCompactions() {
        return maintenance.dueCompactions();
    }

    /// Returns how many times a replica truncated records that it knew to be committed.
    public long committedTruncations() {
        return committedTruncations.sum();
    }

    /// Returns whether the directory has failed, after which its replicas acknowledge no writes.
    public boolean hasFailed() {
        return failed.get();
    }

    /// Returns the lack of space that has failed the directory, if that is the cause.
    Optional<DirectoryShortage> shortage() {
        return directory.failure().flatMap(failure -> DirectoryShortage.of(path(), failure));
    }

    /// See [StorageExecutors#awaitStopped].
    boolean awaitStopped(long timeoutMs) throws InterruptedException {
        return threads.awaitStopped(timeoutMs);
    }

    private void onLogFailure(LogException failure) {
        if (failure instanceof LogException.CorruptLogException) {
            var message = failure.getMessage() + "";
            if (!message.equals(lastCorruption)) {
                // Log only once, because reads keep hitting the corruption until it is repaired.
                lastCorruption = message;
                LOG.warn("Detected corruption in a log: {}", message);
            }
            scrubber.wake();
            return;
        }
        var first = directory.failure();
        if (first.isPresent() && failed.compareAndSet(false, true)) {
            partitions.onDirectoryFailed(first.get().getMessage() + "");
            ports.onFailed().accept(startupState.directoryId());
        } else if (first.isEmpty()) {
            LOG.warn("A log operation failed, but its data directory is still online", failure);
        }
    }

    private void startTimers(long retentionCheckMs) {
        checkpoints.wake();
        scrubber.start();
        schedule(REOPEN_MS, "reopening of offline partitions", partitions::reopen);
        schedule(CHECK_MS, "directory checks", this::check);
        schedule(retentionCheckMs, "retention", maintenance::clean);
        schedule(CLOCK_CHECKPOINT_MS, "clock checkpoint", this::writeClockCheckpoint);
        schedule(STRAY_CHECK_MS, "deletion of expired files", this::deleteExpired);
    }

    /// Removes the stray partitions and the quarantine entries that have expired.
    void deleteExpired() {
        partitions.removeStrays();
        if (!failed.get() && clock.mayExpire()) {
            RecordDisposer.deleteExpired(directory, clock.trustedWallMs());
        }
    }

    private void check() {
        runGuarded(this::checkFiles);
        runGuarded(this::checkSpace);
        maintenance.checkCompaction();
        maintenance.refreshFollowerHeadroom();
    }

    /// Updates [Disk#headroomBytes], so that coordinators notice freed space without a write.
    private void checkSpace() {
        var disk = directory.disk();
        if (!failed.get() && disk.headroomBytes(WritePriority.NORMAL) < SPACE_CHECK_BELOW_BYTES) {
            var _ = disk.usableBytes(directory.path());
        }
    }

    private void checkFiles() {
        if (!failed.get()) {
            partitions.repairs().checkFiles();
            directory.journal().replaceIfLost();
        }
        // Compaction marks the corruption that it finds, but does not wake the scrubber.
        if (scrubber.corruptPartitions() > 0) {
            scrubber.wake();
        }
    }

    private void schedule(long periodMs, String name, Runnable task) {
        var _ = PeriodicTask.start(threads.checkpoints(), periodMs, name, () -> runGuarded(task));
    }

    /// Reads the last trusted wall-clock time. A corrupt file is treated as missing, so the current
    /// clock is trusted.
    private OptionalLong readClockCheckpoint() {
        return clockCheckpoint.read() instanceof CheckpointFile.ReadOutcome.Present(_, var payload)
                        && payload.remaining() >= Long.BYTES
                ? OptionalLong.of(payload.getLong())
                : OptionalLong.empty();
    }

    private void writeClockCheckpoint() {
        clock.mayExpire();
        clockCheckpoint.write(
                ByteBuffer.allocate(Long.BYTES).putLong(clock.trustedWallMs()).array());
    }

    /// Returns whether the task succeeded.
    private boolean runGuarded(Runnable task) {
        try {
            task.run();
            return true;
        } catch (LogException e) {
            onLogFailure(e);
            return false;
        }
    }

    private List<FlushTicket> flushToJournal(List<FlushTicket> tickets) {
        var refused = new ArrayList<FlushTicket>();
        flushTimes.run(() -> refused.addAll(directory.journalFlush(tickets)));
        journalCheckpoints.wake();
        return refused;
    }

    private void onPartitionActivated() {
        ticks.wake();
        checkpoints.wake();
    }

    private void checkpoint() {
        if (checkpointPacer.isDue(clocks.monotonicMs())) {
            isCheckpointComplete = writeCheckpoints();
        }
        maintenance.onCheckpoint(isCheckpointComplete);
        runGuarded(this::checkSpace);
    }

    /// Returns whether all files were written.
    private boolean writeCheckpoints() {
        long startMs = clocks.monotonicMs();
        // Set before writing, so that the removal of the last partition is followed by one more
        // checkpoint.
        isCheckpointed = partitions.isEmpty() && partitions.activity().isEmpty();
        var active = partitions.activity().list();
        partitions.repairs().onActive(active);
        var logs = active.stream().map(LocalPartition::log).toList();
        boolean isComplete = runGuarded(() -> directory.checkpoint(logs));
        isComplete &= runGuarded(this::checkpointHighWatermarks);
        isComplete &= tryCheckpointReconciledEpochs(active);
        checkpointPacer.onScanned(active.size(), startMs, clocks.monotonicMs());
        return isComplete;
    }

    private synchronized boolean tryCheckpointReconciledEpochs(List<LocalPartition> changed) {
        try {
            for (var partition : changed) {
                if (!failed.get()) {
                    partition.log().checkpointReconciledEpoch();
                }
            }
            return true;
        } catch (LogException.MissingFileException | LogException.DiskFullException e) {
            LOG.debug(
                    "Failed to write a reconciled-epoch file; retrying at the next checkpoint", e);
        } catch (LogException e) {
            onLogFailure(e);
        }
        return false;
    }

    private void checkpointHighWatermarks() {
        if (!failed.get()) {
            highWatermarks.checkpoint();
        }
    }

    /// Flushes and closes every partition, and writes the checkpoints and the clean-shutdown
    /// marker. Pending produce requests are completed first; see [PartitionShutdown].
    @Override
    public void close() {
        ticks.stop();
        checkpoints.stop();
        journalCheckpoints.stop();
        scrubber.close();
        threads.stopTimers();
        partitions.repairs().close();
        // After a crash, a log that has not been opened since may have records only in the page
        // cache.
        var clean =
                startupState.lastShutdown() != LastShutdown.PROCESS_CRASH
                        || partitions.hasOpenedAllLogs();
        clean &=
                PartitionShutdown.await(
                        "partitions to finish opening", partitions.closeLazyPartitions());
        var open = partitions.openPartitions();
        var _ = tryCheckpointReconciledEpochs(open);
        clean &= PartitionShutdown.close(open, directory.disk(), threads.recovery());
        clean &= !partitions.hasOffline();
        clean &= open.stream().allMatch(partition -> partition.log().failure().isEmpty());
        try {
            finish(clean && confirmed.get());
        } finally {
            threads.stop();
        }
    }

    private void finish(boolean clean) {
        try {
            checkpointHighWatermarks();
            if (confirmed.get() && !failed.get()) {
                writeClockCheckpoint();
            }
            // A flush while closing the logs may have been the first to fail, and no callback
            // reports that.
            if (clean && directory.failure().isEmpty()) {
                marker.markClean(startupState.incarnation());
            }
        } catch (LogException e) {
            LOG.error("Failed to close the data directory cleanly", e);
        } finally {
            directory.close();
        }
    }
}
