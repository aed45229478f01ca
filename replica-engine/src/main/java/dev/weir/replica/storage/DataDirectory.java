// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.DiskReserve;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.log.DirectoryShortage;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogDirectory;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.disk.BallastDisk;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.mailbox.IdleAwarePeriodicTask;
import dev.weir.mailbox.PeriodicTask;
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

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// One open, locked data directory of a node. It creates the components that manage the directory's
/// partitions, schedules their periodic tasks, and records how the process has started and stopped.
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

    private final LogDirectory directory;
    private final ShutdownStateMarker marker;
    private final DirectoryStartupState startupState;
    private final StorageExecutors threads;
    private final PartitionTable table;
    private final DirectoryPartitionRegistry partitions;
    private final DirectoryFailureHandler failures;
    private final StrayPartitionTracker strays;
    private final OriginRecorder origin;
    private final PartitionMaintenance maintenance;
    private final PartitionCheckpointer checkpointer;
    private final ClockCheckpointer clockCheckpointer;
    private final DirectoryScrubber scrubber;
    private final FlushLatencyTracker flushTimes = new FlushLatencyTracker(Clock.SYSTEM);
    private final LongAdder committedTruncations = new LongAdder();
    private final IdleAwarePeriodicTask ticks;
    private final IdleAwarePeriodicTask checkpoints;
    private final IdleAwarePeriodicTask journalCheckpoints;

    /// Whether the controller has confirmed the registration that reported [#startupState].
    private final AtomicBoolean confirmed = new AtomicBoolean();

    private DataDirectory(
            DataDirectoryConfig config,
            Environment environment,
            StorageExecutors threads,
            LogDirectory directory) {
        this.threads = threads;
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
        clockCheckpointer = new ClockCheckpointer(directory, environment.clocks());
        table = new PartitionTable(this::onPartitionActivated);
        failures =
                new DirectoryFailureHandler(
                        directory, table, () -> scrubber().wake(), environment.ports().onFailed());
        var context = partitionContext(config, environment);
        strays =
                new StrayPartitionTracker(
                        directory, context.clocks(), environment.ports().inOtherDirectory());
        origin = new OriginRecorder(directory, strays, this::runInBackground);
        var highWatermarks = new HighWatermarkCheckpointer(directory, table);
        partitions =
                new DirectoryPartitionRegistry(
                        directory, context, threads, table, highWatermarks, strays);
        checkpointer =
                new PartitionCheckpointer(
                        directory,
                        table,
                        highWatermarks,
                        partitions.repairs(),
                        failures,
                        environment.clocks());
        maintenance = new PartitionMaintenance(table, disk, context);
        scrubber =
                new DirectoryScrubber(
                        table,
                        failures::onLogFailure,
                        environment.clocks(),
                        config.scrubRate(),
                        threads);
        ticks =
                new IdleAwarePeriodicTask(
                        threads.timer(),
                        TICK_MS,
                        "partition ticks",
                        () -> !table.activity().isEmpty(),
                        maintenance::tick);
        checkpoints =
                new IdleAwarePeriodicTask(
                        threads.checkpoints(),
                        CHECKPOINT_MS,
                        "checkpoints",
                        checkpointer::hasWork,
                        this::checkpoint);
        journalCheckpoints =
                new IdleAwarePeriodicTask(
                        threads.journal(),
                        Journal.CHECKPOINT_INTERVAL_MS,
                        "journal checkpoints",
                        () ->
                                directory.failure().isEmpty()
                                        && directory.journal().needsCheckpoint(),
                        () -> failures.runGuarded(directory.journal()::checkpoint));
    }

    private PartitionContext partitionContext(DataDirectoryConfig config, Environment environment) {
        var ports = environment.ports();
        return new PartitionContext(
                new ReplicaIdentity(
                        config.nodeId(), startupState.incarnation(), startupState.directoryId()),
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
                                threads.flushes(), this::flushToJournal, threads.journalTimer())),
                ports.partitions(),
                failures::onLogFailure,
                committedTruncations::increment,
                environment
                        .clocks()
                        .withExpiryGuard(clock()::mayExpire)
                        .withTimeoutExtension(ports.timeoutExtensionMs()),
                ReplicaLimits.DEFAULT.withLagTime(config.replicaLagTimeMaxMs()),
                PartitionContext.MAILBOX_CAPACITY,
                config.maxBatchBytes());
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
        DirectoryFormat.format(disk, path, metadata, identity);
    }

    /// Returns whether the storage engine creates an entry of this name in a data directory: a
    /// partition, also a quarantined or deleted one, or a state file. The lock file is excluded.
    public static boolean isOwnEntry(String name) {
        return DirectoryFormat.isOwnEntry(name);
    }

    /// Reads a directory's identity without locking it.
    ///
    /// @return empty if the directory is not formatted or does not exist
    /// @throws StorageException.CorruptIdentity if the identity file is corrupt
    public static Optional<LogDirectoryIdentity> identityOf(Path path) {
        return DirectoryFormat.identityOf(path);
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
            DirectoryFormat.checkIdentity(config, environment.disk());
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
            threads.checkpoints().execute(() -> failures.runGuarded(task));
        } catch (RejectedExecutionException closing) {
            LOG.debug("Skipped a background task because the data directory is closing", closing);
        }
    }

    /// Frees the space that no record needs, unless the disk has space for records: the journal,
    /// the preallocated ends of active segments, and expired segments. Does not block.
    void freeSpace() {
        runInBackground(
                () -> {
                    if (!failures.hasFailed() && disk().usableBytes(path()) == 0) {
                        table.openPartitions().forEach(LocalPartition::freeSpace);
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
            failures.onLogFailure(e);
        }

        partitions.onRegistered(metadataOffset);
    }

    /// Records that [#partitions] reflect an image. Persists the directory's [MetadataOriginMarker]
    /// in the background if it has changed, and then deletes the strays that were reassigned.
    ///
    /// @param isReassigned see [StrayPartitionTracker#deleteReassigned]
    /// @param onRecorded see [OriginRecorder#onImageApplied]
    void onImageApplied(
            TimelineHistory timelines,
            long offset,
            Predicate<TopicIdPartition> isReassigned,
            Runnable onRecorded) {
        partitions.onImageApplied();
        if (failures.hasFailed()) {
            return;
        }
        origin.onImageApplied(timelines, offset, onRecorded);
        if (strays.hasDeletable()) {
            runInBackground(() -> strays.deleteReassigned(isReassigned));
        }
    }

    LogDirectory logs() {
        return directory;
    }

    /// Reads the origin of the partitions on disk. Returns empty if it is unknown, or if there are
    /// only orphans. Blocks on the disk.
    Optional<DirectoryOrigin> origin() {
        try {
            return origin.read();
        } catch (LogException e) {
            failures.onLogFailure(e);
            return Optional.empty();
        }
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
        return clockCheckpointer.monitor();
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
        return failures.hasFailed();
    }

    /// Returns the lack of space that has failed the directory, if that is the cause.
    Optional<DirectoryShortage> shortage() {
        return directory.failure().flatMap(failure -> DirectoryShortage.of(path(), failure));
    }

    /// See [StorageExecutors#awaitStopped].
    boolean awaitStopped(long timeoutMs) throws InterruptedException {
        return threads.awaitStopped(timeoutMs);
    }

    private void startTimers(long retentionCheckMs) {
        checkpoints.wake();
        scrubber.start();
        schedule(REOPEN_MS, "reopening of offline partitions", partitions::reopen);
        schedule(CHECK_MS, "directory checks", this::check);
        schedule(retentionCheckMs, "retention", maintenance::clean);
        schedule(CLOCK_CHECKPOINT_MS, "clock checkpoint", clockCheckpointer::checkpoint);
        schedule(STRAY_CHECK_MS, "deletion of expired files", this::deleteExpired);
    }

    /// Removes the stray partitions and the quarantine entries that have expired.
    void deleteExpired() {
        partitions.removeStrays();
        if (!failures.hasFailed() && clock().mayExpire()) {
            RecordDisposer.deleteExpired(directory, clock().trustedWallMs());
        }
    }

    private void check() {
        failures.runGuarded(this::checkFiles);
        failures.runGuarded(this::checkSpace);
        maintenance.checkCompaction();
        maintenance.refreshFollowerHeadroom();
    }

    /// Updates [Disk#headroomBytes], so that coordinators notice freed space without a write.
    private void checkSpace() {
        var disk = directory.disk();
        if (!failures.hasFailed()
                && disk.headroomBytes(WritePriority.NORMAL) < SPACE_CHECK_BELOW_BYTES) {
            var _ = disk.usableBytes(directory.path());
        }
    }

    private void checkFiles() {
        if (!failures.hasFailed()) {
            partitions.repairs().checkFiles();
            directory.journal().replaceIfLost();
        }
        // Compaction marks the corruption that it finds, but does not wake the scrubber.
        if (scrubber.corruptPartitions() > 0) {
            scrubber.wake();
        }
    }

    private void schedule(long periodMs, String name, Runnable task) {
        var _ =
                PeriodicTask.start(
                        threads.checkpoints(), periodMs, name, () -> failures.runGuarded(task));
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
        maintenance.onCheckpoint(checkpointer.checkpoint());
        failures.runGuarded(this::checkSpace);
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
                        "partitions to finish opening", table.closeLazyPartitions());
        var open = table.openPartitions();
        var _ = checkpointer.tryCheckpointReconciledEpochs(open);
        clean &= PartitionShutdown.close(open, directory.disk(), threads.recovery());
        clean &= !table.hasOffline();
        clean &= open.stream().allMatch(partition -> partition.log().failure().isEmpty());
        try {
            finish(clean && confirmed.get());
        } finally {
            threads.stop();
        }
    }

    private void finish(boolean clean) {
        try {
            checkpointer.checkpointHighWatermarks();
            if (confirmed.get() && !failures.hasFailed()) {
                clockCheckpointer.checkpoint();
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
