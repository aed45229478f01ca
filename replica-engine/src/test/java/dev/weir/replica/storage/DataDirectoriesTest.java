// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.DirectoryIdentity;
import dev.weir.log.checkpoint.FailedMarker;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.sim.Fault;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionPorts;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.AssignedReplica;
import dev.weir.replica.core.Assignment;
import dev.weir.replica.core.PartitionConfig;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.shell.Batches;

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

/// A node with a main directory and a further one; partition 0 is in the first, 1 in the other.
class DataDirectoriesTest {

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID MAIN = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    private final List<UUID> reported = new CopyOnWriteArrayList<>();
    private Path main;
    private Path further;
    private long offset;

    @BeforeEach
    void format(@TempDir Path directory) {
        main = directory.resolve("main");
        further = directory.resolve("further");
        DataDirectory.format(
                main, main.resolve("metadata"), new DirectoryIdentity(CLUSTER, 1, MAIN));
    }

    private DataDirectories open(DirectoryOpener opener, Path... logDirs) {
        return DataDirectories.open(
                DataDirectoryConfig.of(main, CLUSTER, 1, 2),
                List.of(logDirs),
                new DirectoryPorts(PartitionPorts.NONE, reported::add),
                opener);
    }

    /// Registered, and with both partitions.
    private DataDirectories start(Path... logDirs) {
        return serving(open(DataDirectory::open, logDirs));
    }

    private DataDirectories serving(DataDirectories node) {
        node.registered(++offset);
        node.partitions().apply(offset, assigned(MAIN, node.start().directories().getLast()));
        return node;
    }

    private static List<ReplicaChange> assigned(UUID... directories) {
        return IntStream.range(0, directories.length)
                .<ReplicaChange>mapToObj(
                        p -> {
                            var replica =
                                    new AssignedReplica(1, new UUID(9, 1), directories[p], true);
                            return new ReplicaChange.Assigned(
                                    new TopicIdPartition(TOPIC, p),
                                    new Assignment(
                                            1,
                                            1,
                                            1,
                                            List.of(replica),
                                            List.of(1),
                                            List.of(),
                                            false,
                                            DeletionBoundary.NONE),
                                    PartitionConfig.DEFAULT,
                                    LogConfig.DEFAULT);
                        })
                .toList();
    }

    private static Partition partition(DataDirectories node, int partition) {
        return node.partitions().find(new TopicIdPartition(TOPIC, partition)).orElseThrow();
    }

    private static ProduceOutcome produce(DataDirectories node, int partition) {
        var answer = new CompletableFuture<ProduceOutcome>();
        partition(node, partition)
                .produce(Batches.command(Batches.of("a"), Acks.ALL), answer::complete);
        return answer.orTimeout(20, TimeUnit.SECONDS).join();
    }

    private static Path files(Path directory, int partition) {
        return directory.resolve(new TopicIdPartition(TOPIC, partition).directoryName());
    }

    @Test
    void eachPartitionIsInTheDirectoryThatTheMetadataSay() {
        try (var node = start(further)) {
            assertThat(produce(node, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(produce(node, 1)).isInstanceOf(ProduceOutcome.Accepted.class);

            assertThat(node.partitions().all()).hasSize(2);
            assertThat(files(main, 0)).isDirectory();
            assertThat(files(main, 1)).doesNotExist();
            assertThat(files(further, 1)).isDirectory();
        }
        try (var again = start(further)) {
            assertThat(partition(again, 1).status().logEndOffset()).isEqualTo(1);
            assertThat(again.start().older()).isEmpty();
            assertThat(again.start().offline()).isEmpty();
            assertThat(again.start().isSameBoot()).isTrue();
        }
    }

    @Test
    void aDiskThatFailsTakesOnlyItsPartitionsOut() {
        var disk = new SimulatedDisk();
        DataDirectory.format(
                disk,
                further,
                further.resolve("metadata"),
                new DirectoryIdentity(CLUSTER, 1, UUID.randomUUID()));
        DirectoryOpener opener =
                (at, ports, incarnation) ->
                        DataDirectory.open(
                                at,
                                new DataDirectory.Environment(
                                        at.path().equals(further) ? disk : new RealDisk(),
                                        BootId.ofThisMachine(),
                                        Clocks.SYSTEM,
                                        incarnation,
                                        ports));
        try (var node = serving(open(opener, further))) {
            disk.inject(
                    operation ->
                            operation.path().startsWith(further)
                                    ? new Fault.IoError()
                                    : new Fault.None());

            assertThat(produce(node, 1)).isInstanceOf(ProduceOutcome.LogDirOffline.class);

            assertThat(produce(node, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(node.failed()).isEqualTo(1);
            assertThat(reported).containsExactly(node.start().directories().getLast());
        }

        // The disk took nothing any more, not even a mark of its failure.
        disk.inject(_ -> new Fault.None());
        assertThat(disk.exists(further.resolve(FailedMarker.FILE))).isFalse();
        try (var mended = open(opener, further)) {
            assertThat(mended.start().unproven())
                    .containsExactly(mended.start().directories().getLast());
        }
    }

    @Test
    void oneThatIsEmptyNowIsOfflineUntilItIsBackOrGivenUp() throws IOException {
        UUID id;
        try (var node = start(further)) {
            id = node.start().directories().getLast();
            produce(node, 1);
        }
        var disk = further.resolveSibling("unmounted");
        Files.move(further, disk);
        Files.createDirectory(further);

        try (var without = start(further)) {
            assertThat(without.start().directories()).containsExactly(MAIN, id);
            assertThat(without.start().offline()).containsExactly(id);
            assertThat(produce(without, 0)).isInstanceOf(ProduceOutcome.Accepted.class);
            assertThat(produce(without, 1)).isInstanceOf(ProduceOutcome.LogDirOffline.class);
            assertThat(partition(without, 1).status().offlineReason().orElseThrow())
                    .contains(further + " is empty", "mount");
        }
        try (var notNamed = start()) {
            assertThat(notNamed.start().offline()).containsExactly(id);
        }

        Files.delete(further);
        Files.move(disk, further);
        try (var back = start(further)) {
            assertThat(back.start().older()).containsExactly(id);
            assertThat(partition(back, 1).status().logEndOffset()).isEqualTo(1);
        }

        Files.delete(main.resolve(KnownDirectories.FILE));
        try (var givenUp = open(DataDirectory::open)) {
            assertThat(givenUp.start().directories()).containsExactly(MAIN);
        }
    }

    @Test
    void anOlderCopyOfOneIsReportedAsSuch() throws IOException {
        start(further).close();
        var marker = further.resolve("running-marker");
        var earlier = Files.readAllBytes(marker);
        start(further).close();
        start(further).close();
        Files.write(marker, earlier);

        try (var node = open(DataDirectory::open, further)) {
            assertThat(node.start().older()).containsExactly(node.start().directories().getLast());
        }
    }

    @Test
    void filesOfAPartitionThatAreInTwoDirectoriesStay() throws IOException {
        try (var node = start(further)) {
            produce(node, 1);
        }
        Files.createDirectory(files(main, 1));
        var nowMs = new long[1];
        var clocks = new Clocks(() -> nowMs[0] * 1_000_000, System::currentTimeMillis);
        var opened = new ArrayList<DataDirectory>();
        DirectoryOpener opener =
                (at, ports, incarnation) -> {
                    opened.add(
                            DataDirectory.open(
                                    at,
                                    new DataDirectory.Environment(
                                            new RealDisk(),
                                            BootId.ofThisMachine(),
                                            clocks,
                                            incarnation,
                                            ports)));
                    return opened.getLast();
                };

        try (var node = serving(open(opener, further))) {
            opened.getFirst().strays().recordOrigin(new UUID(7, 7), 2, () -> 2);
            assertThat(node.orphans()).isEmpty();
            nowMs[0] = Strays.PATIENCE_MS;
            ((LocalPartitions) opened.getFirst().partitions()).removeStrays();

            assertThat(partition(node, 1).status().logEndOffset()).isEqualTo(1);
            assertThat(files(main, 1)).isDirectory();
        }
    }

    @Test
    void aCopyOfAnotherDirectoryIsNotUsed() throws IOException {
        start(further).close();
        var copy = further.resolveSibling("copy");
        Files.createDirectory(copy);
        Files.copy(further.resolve("meta.properties"), copy.resolve("meta.properties"));

        try (var node = start(further, copy)) {
            assertThat(node.start().directories()).hasSize(2);
            assertThat(node.start().offline()).isEmpty();
            assertThat(node.failed()).isEqualTo(1);
        }
    }
}
