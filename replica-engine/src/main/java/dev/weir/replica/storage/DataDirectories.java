// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.replica.clock.ClockWatch;
import dev.weir.turns.NamedThreads;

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
    private final List<DataDirectory> open;

    private final FurtherDirectories.Offline offline;
    private final KnownDirectories known;
    private final PartitionRegistry partitions;
    private final NodeStart start;

    private DataDirectories(
            int nodeId,
            List<DataDirectory> open,
            FurtherDirectories.Offline offline,
            KnownDirectories known,
            ConcurrentHashMap<TopicIdPartition, UUID> homes) {
        this.main = open.getFirst();
        this.open = List.copyOf(open);
        this.offline = offline;
        this.known = known;
        start =
                NodeStart.of(
                        main.start(),
                        open.stream().skip(1).map(DataDirectory::start).toList(),
                        offline.reasons().keySet());
        partitions =
                start.directories().size() == 1
                        ? main.partitions()
                        : new SpreadPartitions(nodeId, registries(open), offline.reasons(), homes);
    }

    private static Map<UUID, PartitionRegistry> registries(List<DataDirectory> open) {
        var registries = new LinkedHashMap<UUID, PartitionRegistry>();
        open.forEach(one -> registries.put(one.start().directoryId(), one.partitions()));
        return registries;
    }

    /// Opens them.
    ///
    /// @param config of the main one; the further ones share its budgets
    /// @param logDirs the further ones
    /// @throws StorageException the main one is not formatted or not this node's
    /// @throws LogException the main one cannot be used
    public static DataDirectories open(
            DataDirectoryConfig config,
            List<Path> logDirs,
            DirectoryPorts ports,
            DirectoryOpener opener) {
        var homes = new ConcurrentHashMap<TopicIdPartition, UUID>();
        var shared = config.withBudgets(config.budgets().sharedBy(1 + logDirs.size()));
        var main =
                opener.open(
                        shared,
                        new DirectoryPorts(
                                ports.partitions(), ports.onFailed(), homes::containsKey),
                        UUID.randomUUID());
        var open = new ArrayList<>(List.of(main));
        try {
            var known = new KnownDirectories(main.disk(), main.path());
            Consumer<UUID> onFailed =
                    id -> {
                        ports.onFailed().accept(id);
                        main.later(() -> known.failed(id));
                    };
            var further =
                    new FurtherDirectories(
                            shared,
                            new DirectoryPorts(ports.partitions(), onFailed, homes::containsKey),
                            opener,
                            known,
                            main);
            further.open(logDirs);
            open.addAll(further.opened());
            return new DataDirectories(config.nodeId(), open, further.offline(), known, homes);
        } catch (RuntimeException e) {
            open.forEach(DataDirectory::close);
            throw e;
        }
    }

    /// What the registration reports.
    public NodeStart start() {
        return start;
    }

    /// The registration that reported [#start] is confirmed, see [DataDirectory#registered].
    public void registered(long metadataOffset) {
        var further = new TreeMap<>(offline.paths());
        open.stream().skip(1).forEach(one -> further.put(one.start().directoryId(), one.path()));
        try {
            known.registered(further);
        } catch (LogException e) {
            LOG.error("The list of further directories is not written", e);
        }
        open.forEach(one -> one.registered(metadataOffset));
    }

    /// Notes that [#partitions] reflect the image at `offset`. Strays are not removed before the
    /// first call.
    ///
    /// @param metadataId the id of the metadata log
    /// @param onOrphansKnown runs on a background thread whenever [#orphans] may have changed
    public void followed(UUID metadataId, long offset, Runnable onOrphansKnown) {
        open.forEach(one -> one.followed(metadataId, offset, onOrphansKnown));
    }

    /// Returns the orphaned partitions of all open directories.
    public List<OrphanedPartition> orphans() {
        return open.stream().flatMap(one -> one.strays().orphans().stream()).toList();
    }

    /// Deletes every orphaned copy of a partition; a partition that is not orphaned is left alone.
    /// Durable on return.
    ///
    /// @throws LogException if a disk fails
    public void deleteOrphan(TopicIdPartition id) {
        open.forEach(one -> one.strays().deleteOrphan(id));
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
    public ClockWatch clock() {
        return main.clock();
    }

    /// Who is told of every flush that ended, in nanoseconds; must not block.
    public void observeFlushes(LongConsumer observer) {
        open.forEach(one -> one.flushTimes().observe(observer));
    }

    /// Age of the oldest flush under way, in milliseconds; 0 if there is none.
    public long oldestFlushMs() {
        return open.stream().mapToLong(one -> one.flushTimes().oldestMs()).max().orElse(0);
    }

    /// Files of logs that are open now.
    public int openFiles() {
        return open.stream().mapToInt(DataDirectory::openFiles).sum();
    }

    /// One for each directory that is open.
    public List<Scrubber> scrubbers() {
        return open.stream().map(DataDirectory::scrubber).toList();
    }

    /// How often a replica gave up what it knew to be committed.
    public long committedCuts() {
        return open.stream().mapToLong(DataDirectory::committedCuts).sum();
    }

    /// Directories that failed or are not there.
    public long failed() {
        return (long) offline.reasons().size()
                + offline.unknown()
                + open.stream().filter(DataDirectory::failed).count();
    }

    /// Closes all at the same time, see [DataDirectory#close].
    @Override
    public void close() {
        try (var threads = Executors.newThreadPerTaskExecutor(new NamedThreads("closing"))) {
            open.stream()
                    .map(one -> CompletableFuture.runAsync(one::close, threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
