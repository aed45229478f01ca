// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.clock.ClockMonitor;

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
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// All data directories of a node. The main one, `data.dir`, has to be there; of the further ones,
/// `data.extra.dirs`, each is opened, fails and is recovered by itself.
///
/// **Threading:** as [DataDirectory].
public final class DataDirectories implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectories.class);

    private final DataDirectory main;

    /// With the main one, which is the first.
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

    /// Opens them.
    ///
    /// @param config of the main one; the further ones share its budgets
    /// @param extraDirs the further ones
    /// @throws StorageException the main one is not formatted or not this node's
    /// @throws LogException the main one cannot be used
    public static DataDirectories open(
            DataDirectoryConfig config,
            List<Path> extraDirs,
            DirectoryPorts ports,
            DirectoryOpener opener) {
        var partitionDirectories = new ConcurrentHashMap<TopicIdPartition, UUID>();
        var shared = config.withBudgets(config.budgets().dividedAmong(1 + extraDirs.size()));
        var main =
                opener.open(
                        shared,
                        new DirectoryPorts(
                                ports.partitions(),
                                ports.onFailed(),
                                partitionDirectories::containsKey),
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
                            new DirectoryPorts(
                                    ports.partitions(),
                                    onFailed,
                                    partitionDirectories::containsKey),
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

    /// What the registration reports.
    public NodeStorageStartupState startupState() {
        return startupState;
    }

    /// The registration that reported [#startupState] is confirmed, see
    /// [DataDirectory#onRegistered].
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
            LOG.error("The list of further directories is not written", e);
        }
        directories.forEach(directory -> directory.onRegistered(metadataOffset));
    }

    /// Notes that [#partitions] reflect the image at `offset`. Strays are not removed before the
    /// first call.
    ///
    /// @param metadataId the id of the metadata log
    /// @param onOrphansKnown runs on a background thread whenever [#orphans] may have changed
    public void onImageApplied(UUID metadataId, long offset, Runnable onOrphansKnown) {
        directories.forEach(
                directory -> directory.onImageApplied(metadataId, offset, onOrphansKnown));
    }

    /// Returns the orphaned partitions of all open directories.
    public List<OrphanedPartition> orphans() {
        return directories.stream()
                .flatMap(directory -> directory.strays().orphans().stream())
                .toList();
    }

    /// Deletes every orphaned copy of a partition; a partition that is not orphaned is left alone.
    /// Durable on return.
    ///
    /// @throws LogException if a disk fails
    public void deleteOrphan(TopicIdPartition id) {
        directories.forEach(directory -> directory.strays().deleteOrphan(id));
    }

    /// The partitions of all.
    public PartitionRegistry partitions() {
        return partitions;
    }

    /// Runs turns of partitions.
    public Executor workers() {
        return main.workers();
    }

    /// Whether the node's clock may decide that something is old.
    public ClockMonitor clock() {
        return main.clock();
    }

    /// Who is told of every flush that ended, in nanoseconds; must not block.
    public void observeFlushes(LongConsumer observer) {
        directories.forEach(directory -> directory.flushTimes().observe(observer));
    }

    /// Age of the oldest flush under way, in milliseconds; 0 if there is none.
    public long oldestFlushMs() {
        return directories.stream()
                .mapToLong(directory -> directory.flushTimes().oldestMs())
                .max()
                .orElse(0);
    }

    /// Files of logs that are open now.
    public int openFiles() {
        return directories.stream().mapToInt(DataDirectory::openFiles).sum();
    }

    /// One for each directory that is open.
    public List<LogScrubber> scrubbers() {
        return directories.stream().map(DataDirectory::scrubber).toList();
    }

    /// How often a replica gave up what it knew to be committed.
    public long committedTruncations() {
        return directories.stream().mapToLong(DataDirectory::committedTruncations).sum();
    }

    /// Directories that failed or are not there.
    public long failedCount() {
        return (long) offline.reasons().size()
                + offline.unknown()
                + directories.stream().filter(DataDirectory::hasFailed).count();
    }

    /// Closes all at the same time, see [DataDirectory#close].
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
