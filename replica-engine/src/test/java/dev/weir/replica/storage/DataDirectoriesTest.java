// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.log.LogConfig;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.shell.TestBatches;
import dev.weir.time.Clock;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests a node with two data directories (JBOD). Partition 0 is in the main directory, and
/// partition 1 in the additional one.
class DataDirectoriesTest {

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID MAIN = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    private final List<UUID> reported = new CopyOnWriteArrayList<>();
    private Path main;
    private Path extra;
    private long offset;

    @BeforeEach
    void format(@TempDir Path directory) {
        main = directory.resolve("main");
        extra = directory.resolve("further");
        DataDirectory.format(
                main, main.resolve("metadata"), new LogDirectoryIdentity(CLUSTER, 1, MAIN));
    }

    private DataDirectories open(DirectoryOpener opener, Path... extraDirs) {
        return DataDirectories.open(
                DataDirectoryConfig.of(main, CLUSTER, 1, 2),
                List.of(extraDirs),
                new DirectoryDependencies(PartitionDependencies.NONE, reported::add),
                opener);
    }

    /// Opens the directories, registers the node and assigns both partitions.
    private DataDirectories start(Path... extraDirs) {
        return serving(open(DataDirectory::open, extraDirs));
    }

    private DataDirectories serving(DataDirectories node) {
        node.onRegistered(++offset);
        node.partitions()
                .apply(offset, assigned(MAIN, node.startupState().directories().getLast()));
        return node;
    }

    private static List<ReplicaAssignmentChange> assigned(UUID... directories) {
        return IntStream.range(0, directories.length)
                .<ReplicaAssignmentChange>mapToObj(
                        p -> {
                            var replica =
                                    new AssignedReplica(1, new UUID(9, 1), directories[p], true);
                            return new ReplicaAssignmentChange.Assigned(
                                    new TopicIdPartition(TOPIC, p),
                                    AssignmentBuilder.of(replica).build(),
                                    PartitionConfig.DEFAULT,
                                    LogConfig.DEFAULT);
                        })
                .toList();
    }

    private static Partition partition(DataDirectories node, int partition) {
        return node.partitions().find(new TopicIdPartition(TOPIC, partition)).orElseThrow();
    }

    private static ProduceOutcome produce(DataDirectories node, int partition) {
        var result = new CompletableFuture<ProduceOutcome>();
        partition(node, partition)
                .produce(TestBatches.command(TestBatches.of("a"), Acks.ALL), result::complete);
        return result.orTimeout(20, TimeUnit.SECONDS).join();
    }

    private static Path files(Path directory, int partition) {
        return directory.resolve(new TopicIdPartition(TOPIC, partition).directoryName());
    }

    @Test
    void replicaThatWasAddedAgainInSkippedImagesChangesItsDirectory() {
        try (var node = start(extra)) {
            assertThat(produce(node, 1)).isInstanceOf(ProduceOutcome.Accepted.class);
            var id = new TopicIdPartition(TOPIC, 1);
            var assignment =
                    AssignmentBuilder.of(
                                    new AssignedReplica(2, new UUID(8, 2), new UUID(7, 2), true),
                                    new AssignedReplica(1, new UUID(9, 1), MAIN, true))
                            .replicationFactor(1)
                            .isr(List.of(2))
                            .epochs(3, 3)
                            .build();

            node.partitions()
                    .apply(
                            ++offset,
                            List.of(
                                    new ReplicaAssignmentChange.Assigned(
                                            id,
                                            assignment,
                                            PartitionConfig.DEFAULT,
                                            LogConfig.DEFAULT)));

            assertThat(node.partitions().all()).hasSize(2);
            assertThat(partition(node, 1).status().logEndOffset()).isZero();
        }
    }

    @Test
    void placesPartitionsInAssignedDirectories() {
        try (var node = start(extra)) {
            assertThat(produce(node, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(produce(node, 1)).isInstanceOf(ProduceOutcome.Accepted.class);

            assertThat(node.partitions().all()).hasSize(2);
            assertThat(files(main, 0)).isDirectory();
            assertThat(files(main, 1)).doesNotExist();
            assertThat(files(extra, 1)).isDirectory();
        }
        try (var again = start(extra)) {
            assertThat(partition(again, 1).status().logEndOffset()).isEqualTo(1);
            assertThat(again.startupState().stale()).isEmpty();
            assertThat(again.startupState().offline()).isEmpty();
            assertThat(again.startupState().isSameBoot()).isTrue();
        }
    }

    @Test
    void diskFailureAffectsOnlyItsPartitions() {
        var disk = new SimulatedDisk();
        DataDirectory.format(
                disk,
                extra,
                extra.resolve("metadata"),
                new LogDirectoryIdentity(CLUSTER, 1, UUID.randomUUID()));
        DirectoryOpener opener =
                (config, ports, incarnation) ->
                        DataDirectory.open(
                                config,
                                new DataDirectory.Environment(
                                        config.path().equals(extra) ? disk : new RealDisk(),
                                        BootId.ofThisMachine(),
                                        Clocks.SYSTEM,
                                        incarnation,
                                        ports));
        try (var node = serving(open(opener, extra))) {
            disk.inject(
                    operation ->
                            operation.path().startsWith(extra)
                                    ? new DiskFault.IoError()
                                    : new DiskFault.None());

            assertThat(produce(node, 1)).isInstanceOf(ProduceOutcome.LogDirOffline.class);

            assertThat(produce(node, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(node.failedCount()).isEqualTo(1);
            assertThat(reported).containsExactly(node.startupState().directories().getLast());
        }

        // The disk rejected all writes, including the failure marker.
        disk.inject(_ -> new DiskFault.None());
        assertThat(disk.exists(extra.resolve(DiskFailureMarker.FILE))).isFalse();
        try (var repaired = open(opener, extra)) {
            assertThat(repaired.startupState().unverified())
                    .containsExactly(repaired.startupState().directories().getLast());
        }
    }

    @Test
    void failedDirectoryWithoutSpaceForItsMarkerStaysFailedAndIsUnlocked() {
        UUID id;
        try (var node = start(extra)) {
            id = node.startupState().directories().getLast();
        }
        new ExtraDirectoriesFile(new RealDisk(), main).markFailed(id);
        var full =
                new ForwardingDisk(new RealDisk()) {
                    @Override
                    public DiskFile create(Path file) {
                        if (file.endsWith(DiskFailureMarker.UNVERIFIED_FILE)) {
                            throw new LogException.DiskFullException(file, 0, null);
                        }
                        return disk.create(file);
                    }
                };
        DirectoryOpener opener =
                (config, ports, incarnation) ->
                        DataDirectory.open(
                                config,
                                new DataDirectory.Environment(
                                        full,
                                        BootId.ofThisMachine(),
                                        Clocks.SYSTEM,
                                        incarnation,
                                        ports));

        try (var node = serving(open(opener, extra))) {
            assertThat(node.shortages()).hasSize(1);
        }

        try (var node = start(extra)) {
            assertThat(node.startupState().unverified()).containsExactly(id);
        }
    }

    @Test
    void emptyKnownDirectoryIsOfflineUntilRestoredOrRemoved() throws IOException {
        UUID id;
        try (var node = start(extra)) {
            id = node.startupState().directories().getLast();
            produce(node, 1);
        }
        var disk = extra.resolveSibling("unmounted");
        Files.move(extra, disk);
        Files.createDirectory(extra);

        try (var without = start(extra)) {
            assertThat(without.startupState().directories()).containsExactly(MAIN, id);
            assertThat(without.startupState().offline()).containsExactly(id);
            assertThat(produce(without, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(produce(without, 1)).isInstanceOf(ProduceOutcome.LogDirOffline.class);
            assertThat(partition(without, 1).status().offlineReason().orElseThrow())
                    .contains(extra + " is empty", "mount");
        }
        try (var notNamed = start()) {
            assertThat(notNamed.startupState().offline()).containsExactly(id);
        }

        Files.delete(extra);
        Files.move(disk, extra);
        try (var back = start(extra)) {
            assertThat(back.startupState().stale()).containsExactly(id);
            assertThat(partition(back, 1).status().logEndOffset()).isEqualTo(1);
        }

        Files.delete(main.resolve(ExtraDirectoriesFile.FILE));
        try (var removed = open(DataDirectory::open)) {
            assertThat(removed.startupState().directories()).containsExactly(MAIN);
        }
    }

    @Test
    void reportsStaleCopyOfDirectory() throws IOException {
        start(extra).close();
        var marker = extra.resolve("running-marker");
        var earlier = Files.readAllBytes(marker);
        start(extra).close();
        start(extra).close();
        Files.write(marker, earlier);

        try (var node = open(DataDirectory::open, extra)) {
            assertThat(node.startupState().stale())
                    .containsExactly(node.startupState().directories().getLast());
        }
    }

    @Test
    void keepsPartitionFilesFoundInTwoDirectories() throws IOException {
        try (var node = start(extra)) {
            produce(node, 1);
        }
        Files.createDirectory(files(main, 1));
        var nowMs = new long[1];
        var clocks = new Clocks(Clock.of(() -> nowMs[0] * 1_000_000, System::currentTimeMillis));
        var opened = new ArrayList<DataDirectory>();
        DirectoryOpener opener =
                (config, ports, incarnation) -> {
                    opened.add(
                            DataDirectory.open(
                                    config,
                                    new DataDirectory.Environment(
                                            new RealDisk(),
                                            BootId.ofThisMachine(),
                                            clocks,
                                            incarnation,
                                            ports)));
                    return opened.getLast();
                };

        try (var node = serving(open(opener, extra))) {
            opened.getFirst()
                    .strays()
                    .recordOrigin(TimelineHistory.NONE.branch(new UUID(7, 7), 0), 2);
            assertThat(node.orphans()).isEmpty();
            nowMs[0] = StrayPartitionTracker.DELETE_DELAY_MS;
            ((DirectoryPartitionRegistry) opened.getFirst().partitions()).removeStrays();

            assertThat(partition(node, 1).status().logEndOffset()).isEqualTo(1);
            assertThat(files(main, 1)).isDirectory();
        }
    }

    @Test
    void ignoresDirectoryWithDuplicateId() throws IOException {
        start(extra).close();
        var copy = extra.resolveSibling("copy");
        Files.createDirectory(copy);
        Files.copy(extra.resolve("meta.properties"), copy.resolve("meta.properties"));

        try (var node = start(extra, copy)) {
            assertThat(node.startupState().directories()).hasSize(2);
            assertThat(node.startupState().offline()).isEmpty();
            assertThat(node.failedCount()).isEqualTo(1);
        }
    }
}
