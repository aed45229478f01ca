// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.shell.TestBatches;
import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests a data directory with more partitions than the open file limit, and more than it opens
/// eagerly at startup.
class ManyPartitionsTest {

    private static final int PARTITIONS = DirectoryPartitionRegistry.EAGER_OPEN_LIMIT + 100;
    private static final int MAX_OPEN_FILES = 20;
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    @TempDir private Path temporary;
    private LogConfig logConfig = LogConfig.DEFAULT;

    @BeforeEach
    void format() {
        DataDirectory.format(
                path(),
                path().resolve("metadata"),
                new LogDirectoryIdentity(CLUSTER, 1, DIRECTORY));
    }

    private Path path() {
        return temporary.resolve("data");
    }

    @Test
    void lazyPartitionsServeRecordsAfterRestartWithinFileLimit() {
        try (var directory = open(1)) {
            assertThat(directory.openFiles()).isZero();
            var produced = produceToEach(directory, "a");
            assertThat(directory.openFiles()).isBetween(1, MAX_OPEN_FILES);
            assertThat(produced).allMatch(outcome -> isAcceptedAt(outcome, 0));
        }
        try (var directory = open(2)) {
            var last = partition(directory, PARTITIONS - 1);
            assertThat(last.isUnopened()).isTrue();
            // The first request opens the partition. Requests that arrive meanwhile keep their
            // order.
            var order = new ArrayList<CompletableFuture<ProduceOutcome>>();
            for (var i = 0; i < 10; i++) {
                order.add(produce(last, "b" + i));
            }
            for (var i = 0; i < order.size(); i++) {
                assertThat(order.get(i).join()).matches(new AcceptedAt(i + 1));
            }
            for (var p = 0; p < PARTITIONS; p += 7) {
                assertThat(firstValue(partition(directory, p))).isEqualTo("a");
            }
            assertThat(last.isUnopened()).isFalse();
            assertThat(directory.openFiles()).isLessThanOrEqualTo(MAX_OPEN_FILES);
        }
    }

    @Test
    void removesPartitionWhileItIsOpening() {
        try (var directory = open(1)) {
            produceToEach(directory, "a").forEach(outcome -> assertThat(outcome).isNotNull());
        }
        try (var directory = open(2)) {
            var last = partition(directory, PARTITIONS - 1);
            var call = produce(last, "b");
            directory
                    .partitions()
                    .apply(3, List.of(new ReplicaAssignmentChange.Removed(last.id())));

            assertThat(call.join()).isNotNull();
            assertThat(directory.partitions().find(last.id())).isEmpty();
            directory.partitions().apply(4, List.of(assigned(PARTITIONS - 1, 4)));
            assertThat(produce(partition(directory, PARTITIONS - 1), "c").join())
                    .matches(new AcceptedAt(0));
        }
    }

    @Test
    void partitionWithMaxCompactionLagIsOpenedAtStartup() {
        try (var directory = open(1)) {
            produce(partition(directory, PARTITIONS - 1), "a").join();
        }
        logConfig =
                new LogConfig(
                        1 << 20,
                        Long.MAX_VALUE,
                        4 << 10,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, 60_000));

        try (var directory = open(2)) {
            assertThat(partition(directory, PARTITIONS - 1).isUnopened()).isFalse();
        }
    }

    @Test
    void lostFilesAreReportedWithoutRequest() throws IOException {
        try (var directory = open(1)) {
            produce(partition(directory, PARTITIONS - 1), "a").join();
            produce(partition(directory, PARTITIONS - 2), "a").join();
        }
        Files.move(path().resolve(TOPIC + "-" + (PARTITIONS - 1)), temporary.resolve("moved"));
        Files.delete(
                path().resolve(TOPIC + "-" + (PARTITIONS - 2)).resolve("00000000000000000000.log"));

        try (var directory = open(2)) {
            assertThat(partition(directory, PARTITIONS - 1).fault())
                    .contains(PartitionStatus.Fault.LOST);
            await("the background open")
                    .until(() -> partition(directory, PARTITIONS - 2).fault().isPresent());
        }
    }

    /// A node is stopped before it has recovered all logs after a crash, and records a clean
    /// shutdown (KAFKA-15375).
    @Test
    void shutdownAfterCrashIsNotCleanWhileLogsAreUnopened() throws IOException {
        var marker = path().resolve(ShutdownStateMarker.FILE);
        byte[] running;
        try (var _ = open(1)) {
            running = Files.readAllBytes(marker);
        }
        Files.write(marker, running);
        for (int p = 0; p < PARTITIONS; p++) {
            Files.createDirectory(path().resolve(TOPIC + "-" + p));
        }

        open(2).close();

        try (var directory = open(3)) {
            assertThat(directory.startupState().lastShutdown())
                    .isEqualTo(LastShutdown.PROCESS_CRASH);
        }
    }

    private record AcceptedAt(long offset) implements java.util.function.Predicate<ProduceOutcome> {

        @Override
        public boolean test(ProduceOutcome outcome) {
            return isAcceptedAt(outcome, offset);
        }
    }

    private static boolean isAcceptedAt(ProduceOutcome outcome, long offset) {
        return outcome instanceof ProduceOutcome.Accepted(var receipt)
                && receipt.baseOffset() == offset;
    }

    private DataDirectory open(int epoch) {
        var directory =
                DataDirectory.open(
                        DataDirectoryConfig.of(path(), CLUSTER, 1, 2)
                                .withBudgets(
                                        LogDirectoryConfig.DEFAULT.withMaxOpenFiles(
                                                MAX_OPEN_FILES)),
                        DirectoryDependencies.NONE,
                        UUID.randomUUID());
        directory.onRegistered(epoch);
        directory
                .partitions()
                .apply(
                        epoch,
                        IntStream.range(0, PARTITIONS).mapToObj(p -> assigned(p, epoch)).toList());
        return directory;
    }

    private ReplicaAssignmentChange assigned(int partition, int epoch) {
        return new ReplicaAssignmentChange.Assigned(
                new TopicIdPartition(TOPIC, partition),
                AssignmentBuilder.of(new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true))
                        .epochs(epoch, epoch)
                        .build(),
                PartitionConfig.DEFAULT,
                logConfig);
    }

    private static Partition partition(DataDirectory directory, int partition) {
        return directory.partitions().find(new TopicIdPartition(TOPIC, partition)).orElseThrow();
    }

    private static List<ProduceOutcome> produceToEach(DataDirectory directory, String value) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(p -> produce(partition(directory, p), value))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
    }

    private static CompletableFuture<ProduceOutcome> produce(Partition partition, String value) {
        var result = new CompletableFuture<ProduceOutcome>();
        partition.produce(TestBatches.command(TestBatches.of(value), Acks.ALL), result::complete);
        return result.orTimeout(20, TimeUnit.SECONDS);
    }

    private static String firstValue(Partition partition) {
        var result = new CompletableFuture<FetchOutcome>();
        partition.fetch(
                new FetchParams(
                        0, 1 << 20, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                result::complete);
        var data = (FetchOutcome.Data) result.orTimeout(20, TimeUnit.SECONDS).join();
        try {
            return TestBatches.values(data.slice().buffer()).getFirst();
        } finally {
            data.slice().release();
        }
    }
}
