// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.log.DirectoryShortage;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.shell.LocalPartition;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Opens and manages all data directories of a node. The main directory (`data.dir`) is required.
/// Each extra directory (`data.extra.dirs`) is opened, fails and recovers independently.
///
/// Thread-safe, with the same restrictions as [DataDirectory].
public final class DataDirectories implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectories.class);

    /// The age from which a flush may belong to a hung disk.
    private static final long HUNG_FLUSH_MS = 1_000;

    private final DataDirectory main;

    /// The open directories, the main one first.
    private final List<DataDirectory> directories;

    private final ExtraDirectoryLoader.OfflineDirectories offline;
    private final ExtraDirectoriesFile known;
    private final PartitionRegistry partitions;
    private final NodeStorageStartupState startupState;

    private DataDirectories(
            int nodeId,
            List<DataDirectory> directories,
            ExtraDirectoryLoader.OfflineDirectories offline,
            ExtraDirectoriesFile known,
            ConcurrentHashMap<TopicIdPartition, UUID> partitionDirectories) {
        this.main = directories.getFirst();
        this.directories = List.copyOf(directories);
        this.offline = offline;
        this.known = known;
        startupState =
                NodeStorageStartupState.of(
                        main.startupState(),
                        directories.stream().skip(1).map(DataDirectory::startupState).toList(),
                        offline.reasons().keySet());
        partitions =
                startupState.directories().size() == 1
                        ? main.partitions()
                        : new MultiDirectoryPartitions(
                                nodeId,
                                registries(directories),
                                offline.reasons(),
                                partitionDirectories);
    }

    private static Map<UUID, PartitionRegistry> registries(List<DataDirectory> directories) {
        var registries = new LinkedHashMap<UUID, PartitionRegistry>();
        directories.forEach(
                directory ->
                        registries.put(
                                directory.startupState().directoryId(), directory.partitions()));
        return registries;
    }

    /// Opens the main directory and the extra ones. An extra directory that cannot be opened is
    /// left offline.
    ///
    /// @param config the main directory's configuration; its resource budgets are divided among all
    ///   directories
    /// @param extraDirs the paths of the extra directories
    /// @throws StorageException if the main directory is not formatted or belongs to another node
    /// @throws LogException if the main directory cannot be used
    public static DataDirectories open(
            DataDirectoryConfig config,
            List<Path> extraDirs,
            DirectoryDependencies ports,
            DirectoryOpener opener) {
        var partitionDirectories = new ConcurrentHashMap<TopicIdPartition, UUID>();
        var shared = config.withBudgets(config.budgets().dividedAmong(1 + extraDirs.size()));
        var main =
                opener.open(
                        shared,
                        new DirectoryDependencies(
                                ports.partitions(),
                                ports.onFailed(),
                                partitionDirectories::containsKey,
                                ports.timeoutExtensionMs()),
                        UUID.randomUUID());
        var directories = new ArrayList<>(List.of(main));
        try {
            var known = new ExtraDirectoriesFile(main.disk(), main.path());
            Consumer<UUID> onFailed =
                    id -> {
                        ports.onFailed().accept(id);
                        main.runInBackground(() -> known.markFailed(id));
                    };
            var extra =
                    new ExtraDirectoryLoader(
                            shared,
                            new DirectoryDependencies(
                                    ports.partitions(),
                                    onFailed,
                                    partitionDirectories::containsKey,
                                    ports.timeoutExtensionMs()),
                            opener,
                            known,
                            main);
            extra.open(extraDirs);
            directories.addAll(extra.opened());
            return new DataDirectories(
                    config.nodeId(), directories, extra.offline(), known, partitionDirectories);
        } catch (RuntimeException e) {
            directories.forEach(DataDirectory::close);
            throw e;
        }
    }

    /// Returns the state that the node reports when it registers with the controller.
    public NodeStorageStartupState startupState() {
        return startupState;
    }

    /// Records that the controller has confirmed the registration that reported [#startupState].
    /// See [DataDirectory#onRegistered].
    public void onRegistered(long metadataOffset) {
        var extra = new TreeMap<>(offline.paths());
        directories.stream()
                .skip(1)
                .forEach(
                        directory ->
                                extra.put(
                                        directory.startupState().directoryId(), directory.path()));
        try {
            known.onRegistered(extra);
        } catch (LogException e) {
            LOG.error(
                    "Failed to write the log-dirs file, which lists this node's additional data"
                            + " directories",
                    e);
        }
        directories.forEach(directory -> directory.onRegistered(metadataOffset));
    }

    /// Records that [#partitions] reflect the image at `offset`. Stray partitions are not removed
    /// before the first call.
    ///
    /// @param timelines the timelines of that image
    /// @param isReassigned tests whether, in that image, a partition exists, has no replica on this
    ///   node and is fully replicated; its files are then deleted without delay. Called on a
    ///   background thread
    /// @param onOrphansKnown runs on a background thread whenever [#orphans] may have changed
    public void onImageApplied(
            TimelineHistory timelines,
            long offset,
            Predicate<TopicIdPartition> isReassigned,
            Runnable onOrphansKnown) {
        directories.forEach(
                directory ->
                        directory.onImageApplied(timelines, offset, isReassigned, onOrphansKnown));
    }

    /// Reads the origins of the directories that have partitions and know their origin. Call it
    /// before the first image is applied. Blocks on the disk.
    public List<DirectoryOrigin> origins() {
        return directories.stream().flatMap(directory -> directory.origin().stream()).toList();
    }

    /// Makes the directories on full disks free the space that no record needs. Does not block.
    public void freeSpace() {
        directories.forEach(DataDirectory::freeSpace);
    }

    /// Returns the orphaned partitions of all open directories.
    public List<OrphanedPartition> orphans() {
        return directories.stream()
                .flatMap(directory -> directory.strays().orphans().stream())
                .toList();
    }

    /// Returns the quarantine of all open directories.
    public NodeQuarantine quarantine() {
        return new NodeQuarantine(directories);
    }

    /// Returns the paths of the open directories by id, the main one first.
    public Map<UUID, Path> paths() {
        var paths = new LinkedHashMap<UUID, Path>();
        directories.forEach(
                directory -> paths.put(directory.startupState().directoryId(), directory.path()));
        return paths;
    }

    /// Returns the partitions of all directories.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// Returns the worker pools that drain partition mailboxes, one for each open directory.
    public List<Executor> workers() {
        return directories.stream().map(DataDirectory::workers).toList();
    }

    /// Returns the monitor that decides whether the wall clock is reliable enough for time-based
    /// deletion.
    public ClockMonitor clock() {
        return main.clock();
    }

    /// Sets the observer that receives the duration of every flush, in nanoseconds. It must not
    /// block.
    public void observeFlushes(LongConsumer observer) {
        directories.forEach(directory -> directory.flushTimes().observe(observer));
    }

    /// Returns the age of the oldest running flush in milliseconds, or 0 if there is none.
    public long oldestFlushMs() {
        return directories.stream()
                .mapToLong(directory -> directory.flushTimes().oldestRunningMs())
                .max()
                .orElse(0);
    }

    /// Returns the oldest running flush, and the recent flushes of the busiest directory.
    public FlushActivity flushActivity() {
        return directories.stream()
                .map(directory -> directory.flushTimes().activity())
                .reduce(FlushActivity.NONE, FlushActivity::max);
    }

    /// Returns the sum of one value over the journals of all directories.
    public long journalTotal(ToLongFunction<Journal.Statistics> value) {
        return directories.stream().map(DataDirectory::journalStatistics).mapToLong(value).sum();
    }

    /// Returns the number of memory-mapped segments.
    public int mappingCount() {
        return directories.stream().mapToInt(DataDirectory::mappingCount).sum();
    }

    /// Returns the number of open log files.
    public int openFiles() {
        return directories.stream().mapToInt(DataDirectory::openFiles).sum();
    }

    /// Verifies the stored records of a replica, and repairs them from the other replicas; see
    /// [DirectoryScrubber#scanNow]. The result is false if the replica is not open. Does not block.
    public CompletableFuture<Boolean> scrub(TopicIdPartition id, BooleanSupplier isNeeded) {
        for (var directory : directories) {
            if (directory.partitions().find(id).orElse(null) instanceof LocalPartition partition) {
                return directory.scrubber().scanNow(partition, isNeeded);
            }
        }
        return CompletableFuture.completedFuture(false);
    }

    /// Returns the scrubber of each open directory.
    public List<DirectoryScrubber> scrubbers() {
        return directories.stream().map(DataDirectory::scrubber).toList();
    }

    /// Returns the open replicas that are due for compaction or cannot remove their expired
    /// tombstones, in no order. Does not block.
    public List<CompactionStatus> dueCompactions() {
        return directories.stream().flatMap(each -> each.dueCompactions().stream()).toList();
    }

    /// Returns how many times a replica truncated records that it knew to be committed.
    public long committedTruncations() {
        return directories.stream().mapToLong(DataDirectory::committedTruncations).sum();
    }

    /// Returns the number of directories that have failed or could not be opened.
    public long failedCount() {
        return (long) offline.reasons().size()
                + offline.unknown()
                + directories.stream().filter(DataDirectory::hasFailed).count();
    }

    /// Returns the shortages that keep directories offline, the main one's first. Does not block.
    public List<DirectoryShortage> shortages() {
        return Stream.concat(
                        directories.stream().flatMap(directory -> directory.shortage().stream()),
                        offline.shortages().stream())
                .toList();
    }

    /// Returns whether a restart of the node would end one of the [#shortages], and could open the
    /// main directory. Calls [DirectoryShortage#prepareReopen] for each of them.
    ///
    /// @param disk gives access to the directories, which reject all writes after a failure
    public boolean prepareRestart(Disk disk) {
        if (oldestFlushMs() > HUNG_FLUSH_MS) {
            // The directory could not be closed, so the process would have to exit.
            return false;
        }
        var ended = shortages().stream().filter(shortage -> shortage.prepareReopen(disk)).toList();
        if (main.logs().failure().isPresent()) {
            return main.shortage().filter(ended::contains).isPresent();
        }
        return !ended.isEmpty()
                && DirectoryShortage.hasSpace(disk, main.path(), DirectoryShortage.MIN_FREE_BYTES);
    }

    /// Waits until the threads of the closed directories have ended, which [#close] does not
    /// guarantee if a disk hangs. Until then, this process must not open the directories again.
    ///
    /// @param timeoutMs the longest wait for one thread pool
    /// @return false after a timeout
    public boolean awaitStopped(long timeoutMs) throws InterruptedException {
        for (var directory : directories) {
            if (!directory.awaitStopped(timeoutMs)) {
                return false;
            }
        }
        return true;
    }

    /// Closes all directories in parallel. See [DataDirectory#close].
    @Override
    public void close() {
        try (var threads = Executors.newThreadPerTaskExecutor(new NamedThreadFactory("closing"))) {
            directories.stream()
                    .map(directory -> CompletableFuture.runAsync(directory::close, threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
