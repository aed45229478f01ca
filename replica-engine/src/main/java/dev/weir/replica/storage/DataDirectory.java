// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogException;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.checkpoint.RunningMarker;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.mailbox.OnDemandTask;
import dev.weir.mailbox.PeriodicTask;
import dev.weir.replica.Clocks;
import dev.weir.replica.CompactionScheduler;
import dev.weir.replica.FlushScheduler;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.core.ReplicaIdentity;
import dev.weir.replica.core.ReplicaLimits;
import dev.weir.replica.shell.PartitionContext;
import dev.weir.replica.shell.PartitionExecutors;
import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/// The node's data directory, locked and open.
///
/// Order of a start: [#open] → register with [#startupState] → [#onRegistered] → feed [#partitions]
/// with images at least as new as the registration, the first one whole → serve. Order of a stop:
/// refuse new work → [#close].
///
/// **Threading:** any thread; [#onRegistered] and [#close] once.
public final class DataDirectory implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

    private static final long TICK_MS = 50;

    /// How old recovery points and high watermarks on disk may be.
    private static final long CHECKPOINT_MS = 1_000;

    private static final long REOPEN_MS = 10_000;

    /// How soon a segment is noticed that another program has deleted or replaced.
    private static final long FILE_CHECK_MS = 5_000;

    /// One check seals an overdue segment, and the next one compacts it.
    private static final long COMPACTION_LAG_CHECK_MS = 5_000;

    /// How old the time on disk may be that the next start compares its clock with.
    private static final long CLOCK_CHECKPOINT_MS = TimeUnit.MINUTES.toMillis(10);

    private static final long STRAY_CHECK_MS = TimeUnit.MINUTES.toMillis(10);

    /// What an empty directory may hold: what file systems put into their root, and what a format
    /// leaves that did not end.
    private static final Set<String> IGNORED_ENTRIES =
            Set.of("lost+found", LogDirectoryIdentity.FILE + CheckpointFile.TMP_SUFFIX);

    private static final String CLOCK_CHECKPOINT_FILE = "known-time";

    /// The files that a directory has beside those of its partitions.
    private static final Set<String> OWN_FILES =
            Set.of(
                    LogDirectoryIdentity.FILE,
                    RunningMarker.FILE,
                    DiskFailureMarker.FILE,
                    DiskFailureMarker.UNVERIFIED_FILE,
                    OffsetCheckpoint.HIGH_WATERMARK_FILE,
                    OffsetCheckpoint.RECOVERY_POINT_FILE,
                    ExtraDirectoriesFile.FILE,
                    MetadataOrigin.FILE,
                    CLOCK_CHECKPOINT_FILE);

    private final LogDirectory directory;
    private final RunningMarker marker;
    private final OffsetCheckpoint highWatermarks;
    private final StorageExecutors threads;
    private final DirectoryPartitions partitions;
    private final StrayPartitionTracker strays;
    private final LogScrubber scrubber;
    private volatile String lastCorruption = "";
    private final CheckpointFile clockCheckpoint;
    private final ClockMonitor clock;
    private final DirectoryStartupState startupState;
    private final DirectoryPorts ports;
    private final FlushLatencyTracker flushTimes = new FlushLatencyTracker();
    private final LongAdder committedTruncations = new LongAdder();
    private final AtomicBoolean failed = new AtomicBoolean();
    private final OnDemandTask ticks;
    private final OnDemandTask checkpoints;

    /// Whether the last round of checkpoints found no partition. Owned by the rounds.
    private boolean isCheckpointed;

    private volatile Map<TopicIdPartition, Long> highWatermarksWritten = Map.of();
    private final AtomicBoolean confirmed = new AtomicBoolean();
    private volatile long registrationOffset;
    private volatile long appliedOffset;

    private DataDirectory(
            DataDirectoryConfig config, Environment environment, StorageExecutors threads) {
        this.threads = threads;
        this.ports = environment.ports();
        directory =
                LogDirectory.open(
                        environment.disk(), config.path(), config.budgets(), threads.background());
        // An error under these files tells of the disk what one under a log does.
        var disk = directory.disk();
        marker =
                new RunningMarker(
                        disk, config.path(), directory.directoryId(), environment.bootId());
        highWatermarks = OffsetCheckpoint.highWatermarks(disk, config.path());
        startupState =
                new DirectoryStartupState(
                        environment.incarnation(),
                        directory.directoryId(),
                        lastShutdown(marker),
                        directory.isUnverified(),
                        marker.markStarted(environment.incarnation()));
        clockCheckpoint = new CheckpointFile(disk, config.path(), CLOCK_CHECKPOINT_FILE, "TIME", 1);
        clock =
                new ClockMonitor(
                        readClockCheckpoint(),
                        environment.clocks().wallMs(),
                        environment.clocks()::monotonicMs);
        var context =
                new PartitionContext(
                        new ReplicaIdentity(
                                config.nodeId(),
                                startupState.incarnation(),
                                startupState.directoryId()),
                        new PartitionExecutors(
                                threads.workers(),
                                threads.readers(),
                                threads.recovery(),
                                new CompactionScheduler(threads.cleaner())),
                        new FlushScheduler(
                                threads.flushes(),
                                config.flushThreads(),
                                flushTimes::run,
                                directory::groupFlush),
                        ports.partitions(),
                        this::onLogFailure,
                        committedTruncations::increment,
                        environment.clocks().withExpiryGuard(clock::mayExpire),
                        ReplicaLimits.DEFAULT.withLagTime(config.replicaLagTimeMaxMs()),
                        PartitionContext.MAILBOX_CAPACITY,
                        config.maxBatchBytes());
        strays = new StrayPartitionTracker(directory, context.clocks(), ports.inOtherDirectory());
        partitions =
                new DirectoryPartitions(
                        directory,
                        context,
                        threads.recovery(),
                        highWatermarks.read().orEmpty(),
                        strays,
                        this::onPartitionOpened);
        scrubber =
                new LogScrubber(
                        partitions::openPartitions,
                        this::onLogFailure,
                        environment.clocks()::monotonicMs,
                        config.scrubRate());
        ticks =
                new OnDemandTask(
                        threads.timer(),
                        TICK_MS,
                        "ticks of partitions",
                        () -> !partitions.isEmpty(),
                        partitions::tick);
        checkpoints =
                new OnDemandTask(
                        threads.checkpoints(),
                        CHECKPOINT_MS,
                        "checkpoints",
                        () -> !isCheckpointed || !partitions.isEmpty(),
                        this::checkpoint);
    }

    /// What a directory stands on, so that a test can put something else there.
    ///
    /// @param incarnation random, new for each start
    /// @param ports to other nodes
    public record Environment(
            Disk disk, BootId bootId, Clocks clocks, UUID incarnation, DirectoryPorts ports) {

        /// Free bytes that records leave to the cluster's metadata, which halts the node below a
        /// lower mark and without which no topic could be deleted to free space.
        private static final long RESERVED_BYTES = 64L << 20;

        static Environment ofThisMachine(DirectoryPorts ports, UUID incarnation) {
            return new Environment(
                    new ReservedSpaceDisk(
                            new RealDisk(),
                            RESERVED_BYTES,
                            SegmentFileNames.LOG,
                            SegmentFileNames.PREALLOCATED,
                            SegmentFileNames.CLEANED),
                    BootId.ofThisMachine(),
                    Clocks.SYSTEM,
                    incarnation,
                    ports);
        }
    }

    /// Makes an empty or missing directory this node's. Durable on return.
    ///
    /// @param metadata where the node's metadata are, which may be in it
    /// @throws StorageException.AlreadyFormatted if it has an identity
    /// @throws StorageException.NotEmpty if it holds anything else
    public static void format(Path path, Path metadata, LogDirectoryIdentity identity) {
        format(new RealDisk(), path, metadata, identity);
    }

    public static void format(Disk disk, Path path, Path metadata, LogDirectoryIdentity identity) {
        disk.createDirectories(path);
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
        identity.writeTo(disk, path);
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

    /// Reads whose directory it is, without locking it.
    ///
    /// @return empty if it is not formatted, or not even there
    /// @throws StorageException.CorruptIdentity it cannot be told
    public static Optional<LogDirectoryIdentity> identityOf(Path path) {
        return switch (LogDirectoryIdentity.read(new RealDisk(), path)) {
            case LogDirectoryIdentity.ReadOutcome.Present(var identity) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Foreign(var identity, _) -> Optional.of(identity);
            case LogDirectoryIdentity.ReadOutcome.Missing _ -> Optional.empty();
            case LogDirectoryIdentity.ReadOutcome.Corrupt(var reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
        };
    }

    /// Locks a directory, checks that it is this node's, and reads how it was left.
    ///
    /// @param ports to the replicas on other nodes and to the controller
    /// @param incarnation random, new at every start, the same for all directories of the node
    /// @throws StorageException if it is not formatted or not this node's
    /// @throws LogException.DirectoryLockedException if another process has it
    public static DataDirectory open(
            DataDirectoryConfig config, DirectoryPorts ports, UUID incarnation) {
        return open(config, Environment.ofThisMachine(ports, incarnation));
    }

    public static DataDirectory open(DataDirectoryConfig config, Environment environment) {
        checkIdentity(config, environment.disk());
        var threads = StorageExecutors.start(config);
        try {
            var opened = new DataDirectory(config, environment, threads);
            opened.startTimers(config.retentionCheckMs());
            return opened;
        } catch (RuntimeException e) {
            threads.stopTimers();
            threads.stop();
            throw e;
        }
    }

    private static void checkIdentity(DataDirectoryConfig config, Disk disk) {
        var path = config.path();
        switch (LogDirectoryIdentity.read(disk, path, config.clusterId(), config.nodeId())) {
            case LogDirectoryIdentity.ReadOutcome.Present _ -> {
                // It is ours.
            }
            case LogDirectoryIdentity.ReadOutcome.Missing _ ->
                    throw new StorageException.NotFormatted(path);
            case LogDirectoryIdentity.ReadOutcome.Corrupt(String reason) ->
                    throw new StorageException.CorruptIdentity(path, reason);
            case LogDirectoryIdentity.ReadOutcome.Foreign(_, String reason) ->
                    throw new StorageException.ForeignDirectory(reason);
        }
    }

    private static LastShutdown lastShutdown(RunningMarker marker) {
        return switch (marker.previousShutdown()) {
            case NEVER_RAN -> LastShutdown.NEW;
            case CLEAN -> LastShutdown.CLEAN;
            case PROCESS_CRASH -> LastShutdown.PROCESS_CRASH;
            case MACHINE_CRASH -> LastShutdown.SYSTEM_CRASH;
        };
    }

    /// Where it is.
    Path path() {
        return directory.path();
    }

    /// Its disk, for small files beside its own.
    Disk disk() {
        return directory.disk();
    }

    /// Runs something on a thread that may wait for the disk. Not once it is closing.
    void runInBackground(Runnable task) {
        try {
            threads.checkpoints().execute(() -> runGuarded(task));
        } catch (RejectedExecutionException closing) {
            LOG.debug("the data directory is closing", closing);
        }
    }

    /// What the registration reports.
    public DirectoryStartupState startupState() {
        return startupState;
    }

    /// The registration that reported [#startupState] is confirmed: a crash from now on is another
    /// one. Durable on return, unless the directory failed: nothing is appended to it any more
    /// then, so that what the marker said before holds.
    ///
    /// @param metadataOffset of the registration: no image below it is taken
    public void onRegistered(long metadataOffset) {
        try {
            marker.markRunning(startupState.incarnation());
            confirmed.set(true);
        } catch (LogException e) {
            if (directory.failure().isEmpty()) {
                throw e;
            }
            onLogFailure(e);
        }
        registrationOffset = metadataOffset;
        partitions.onRegistered(metadataOffset);
    }

    /// Notes that [#partitions] reflect an image. Records the directory's [MetadataOrigin] in the
    /// background if it has changed.
    ///
    /// @param onRecorded runs after that, when [StrayPartitionTracker#orphans] is up to date
    void onImageApplied(UUID metadataId, long offset, Runnable onRecorded) {
        appliedOffset = offset;
        if (!failed.get() && strays.isOriginOutdated()) {
            runInBackground(
                    () -> {
                        try {
                            strays.recordOrigin(
                                    metadataId, registrationOffset, () -> appliedOffset);
                        } catch (LogException.DiskFullException e) {
                            LOG.debug(
                                    "No space for the metadata origin; the next image retries", e);
                        } finally {
                            onRecorded.run();
                        }
                    });
        }
    }

    StrayPartitionTracker strays() {
        return strays;
    }

    /// The partitions.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// Runs the partitions' turns.
    public Executor workers() {
        return threads.workers();
    }

    /// Whether the node's clock may decide that something is old.
    public ClockMonitor clock() {
        return clock;
    }

    /// How long its flushes take.
    public FlushLatencyTracker flushTimes() {
        return flushTimes;
    }

    /// Files of its logs that are open now.
    public int openFiles() {
        return directory.openFiles();
    }

    /// Looks at what lies still, and mends it.
    public LogScrubber scrubber() {
        return scrubber;
    }

    /// How often a replica gave up what it knew to be committed.
    public long committedTruncations() {
        return committedTruncations.sum();
    }

    /// Whether the directory failed: nothing is acknowledged from it any more.
    public boolean hasFailed() {
        return failed.get();
    }

    private void onLogFailure(LogException failure) {
        if (failure instanceof LogException.CorruptLogException) {
            var message = failure.getMessage() + "";
            if (!message.equals(lastCorruption)) {
                // Readers come to it again and again until it is mended.
                lastCorruption = message;
                LOG.warn("Damage was found in a log: {}", message);
            }
            scrubber.wake();
            return;
        }
        var first = directory.failure();
        if (first.isPresent() && failed.compareAndSet(false, true)) {
            partitions.onDirectoryFailed(first.get().getMessage() + "");
            ports.onFailed().accept(startupState.directoryId());
        } else if (first.isEmpty()) {
            LOG.warn("A log of the data directory failed", failure);
        }
    }

    private void startTimers(long retentionCheckMs) {
        checkpoints.wake();
        scrubber.start();
        schedule(REOPEN_MS, "partitions to open again", partitions::reopen);
        schedule(FILE_CHECK_MS, "check of segment files", this::checkFiles);
        schedule(retentionCheckMs, "retention", partitions::clean);
        schedule(COMPACTION_LAG_CHECK_MS, "compaction lag", partitions::checkCompactionLag);
        schedule(CLOCK_CHECKPOINT_MS, "known time", this::writeClockCheckpoint);
        schedule(STRAY_CHECK_MS, "removal of strays", partitions::removeStrays);
    }

    private void checkFiles() {
        if (!failed.get()) {
            partitions.repairs().checkFiles();
        }
        // Compaction marks the corruption that it finds, but reports it to no one.
        if (scrubber.corruptPartitions() > 0) {
            scrubber.wake();
        }
    }

    private void schedule(long periodMs, String name, Runnable task) {
        var _ = PeriodicTask.start(threads.checkpoints(), periodMs, name, () -> runGuarded(task));
    }

    /// A damaged file is as good as none: the clock is believed.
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

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (LogException e) {
            onLogFailure(e);
        }
    }

    private void onPartitionOpened() {
        ticks.wake();
        checkpoints.wake();
    }

    private void checkpoint() {
        // What a removal leaves is written by a round that began after it.
        isCheckpointed = partitions.isEmpty();
        runGuarded(directory::checkpoint);
        runGuarded(this::checkpointHighWatermarks);
    }

    private void checkpointHighWatermarks() {
        var current = partitions.highWatermarks();
        if (!failed.get() && !current.equals(highWatermarksWritten)) {
            highWatermarks.write(current);
            highWatermarksWritten = current;
        }
    }

    /// Flushes and closes every partition, writes the checkpoints and the clean marker. Unanswered
    /// produces are answered first, see [PartitionShutdown].
    @Override
    public void close() {
        ticks.stop();
        checkpoints.stop();
        scrubber.close();
        threads.stopTimers();
        partitions.repairs().close();
        var clean =
                PartitionShutdown.await(
                        "partitions to finish opening", partitions.closeLazyPartitions());
        var open = partitions.openPartitions();
        clean &= PartitionShutdown.close(open, threads.recovery());
        clean &= !partitions.hasOffline();
        clean &= open.stream().allMatch(partition -> partition.log().failure().isEmpty());
        finish(clean && confirmed.get());
        threads.stop();
    }

    private void finish(boolean clean) {
        try {
            checkpointHighWatermarks();
            if (confirmed.get() && !failed.get()) {
                writeClockCheckpoint();
            }
            // A flush of the logs' closing may have been the first to fail: nobody told us.
            if (clean && directory.failure().isEmpty()) {
                marker.markClean(startupState.incarnation());
            }
        } catch (LogException e) {
            LOG.error("The data directory could not be closed in order", e);
        } finally {
            directory.close();
        }
    }
}
