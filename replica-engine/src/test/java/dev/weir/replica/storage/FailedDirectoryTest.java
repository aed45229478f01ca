// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.checkpoint.ShutdownStateMarker;
import dev.weir.log.error.LogException;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaSalvage;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.TestBatches;
import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;

import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests a data directory whose simulated disk returns I/O errors or runs out of space.
class FailedDirectoryTest {

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    /// A path that no other test uses, so log lines that contain it come from this test.
    private static final Path PATH = Path.of("/data-that-fails");

    private static final Path MARKER = PATH.resolve(DiskFailureMarker.FILE);

    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<UUID> reported = new CopyOnWriteArrayList<>();
    private int incarnations;

    private DataDirectory open() {
        return DataDirectory.open(
                DataDirectoryConfig.of(PATH, CLUSTER, 1, 2),
                new DataDirectory.Environment(
                        disk,
                        new BootId("boot-1"),
                        Clocks.SYSTEM,
                        new UUID(9, ++incarnations),
                        new DirectoryDependencies(PartitionDependencies.NONE, reported::add)));
    }

    private static List<ReplicaAssignmentChange> assigned(
            int partitions, int leader, List<Integer> isr) {
        return assigned(partitions, leader, isr, PartitionConfig.DEFAULT);
    }

    private static List<ReplicaAssignmentChange> assigned(
            int partitions, int leader, List<Integer> isr, PartitionConfig config) {
        var replicas =
                List.of(
                        new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true),
                        new AssignedReplica(2, new UUID(8, 1), new UUID(2, 3), true));
        var assignment =
                AssignmentBuilder.of(replicas)
                        .leader(leader)
                        .epochs(leader, leader)
                        .isr(isr)
                        .build();
        return IntStream.range(0, partitions)
                .<ReplicaAssignmentChange>mapToObj(
                        p ->
                                new ReplicaAssignmentChange.Assigned(
                                        new TopicIdPartition(TOPIC, p),
                                        assignment,
                                        config,
                                        LogConfig.DEFAULT))
                .toList();
    }

    private static Partition partition(DataDirectory directory, int partition) {
        return directory.partitions().find(new TopicIdPartition(TOPIC, partition)).orElseThrow();
    }

    private static ProduceOutcome produce(Partition partition, String... values) {
        var result = new CompletableFuture<ProduceOutcome>();
        partition.produce(TestBatches.command(TestBatches.of(values), Acks.ALL), result::complete);
        return result.orTimeout(20, TimeUnit.SECONDS).join();
    }

    private void format() {
        DataDirectory.format(
                disk,
                PATH,
                PATH.resolve("metadata"),
                new LogDirectoryIdentity(CLUSTER, 1, DIRECTORY));
    }

    /// Opens a directory with three partitions, each with one checkpointed record. Then writes a
    /// second record to partition 0 and makes its flush fail.
    private DataDirectory openAndFail() {
        format();
        var first = open();
        first.onRegistered(1);
        first.partitions().apply(1, assigned(3, 1, List.of(1)));
        for (var p = 0; p < 3; p++) {
            assertThat(produce(partition(first, p), "kept"))
                    .isInstanceOf(ProduceOutcome.Accepted.class);
        }
        first.close();
        var directory = open();
        directory.onRegistered(2);
        directory.partitions().apply(2, assigned(3, 1, List.of(1)));
        disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.FLUSH
                                        && operation.path().toString().endsWith(".log")
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        assertThat(produce(partition(directory, 0), "lost"))
                .isInstanceOf(ProduceOutcome.LogDirOffline.class);
        disk.inject(_ -> new DiskFault.None());
        return directory;
    }

    private DataDirectory reopenAfterClearingFailure() {
        var directory = openAndFail();
        await().until(() -> disk.exists(MARKER));
        directory.close();
        disk.delete(MARKER);
        var again = open();
        again.onRegistered(3);
        return again;
    }

    @Test
    void firstFailureStopsAllPartitionsAndIsReportedOnce() {
        var directory = openAndFail();

        assertThat(directory.hasFailed()).isTrue();
        for (var p = 0; p < 3; p++) {
            var each = partition(directory, p);
            await().until(() -> each.status().offlineReason().isPresent());
            assertThat(produce(each, "later")).isInstanceOf(ProduceOutcome.LogDirOffline.class);
            assertThat(each.status().highWatermark()).isEqualTo(1);
        }
        await().until(() -> disk.exists(MARKER));
        directory.close();
        assertThat(reported).containsExactly(DIRECTORY);
        assertThatThrownBy(this::open).isInstanceOf(LogException.PreviousFailureException.class);
        disk.delete(MARKER);
        var again = open();
        assertThat(again.startupState().lastShutdown()).isEqualTo(LastShutdown.PROCESS_CRASH);
        again.close();
    }

    @Test
    void logsOneErrorWithCauseAndRemedy() {
        var lines = new CopyOnWriteArrayList<String>();
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        var line = event.getFormattedMessage();
                        if (event.getLevel() == Level.ERROR && line.contains(PATH.toString())) {
                            lines.add(line);
                        }
                    }
                };
        var logger = (Logger) LoggerFactory.getLogger("dev.weir");
        appender.start();
        logger.addAppender(appender);
        try {
            var directory = openAndFail();
            for (var p = 0; p < 3; p++) {
                var each = partition(directory, p);
                await().until(() -> each.status().offlineReason().isPresent());
            }
            assertThat(lines)
                    .singleElement()
                    .asString()
                    .contains("failed: " + PATH, "Input/output error", "remove the file 'failed'");
            directory.close();
        } finally {
            logger.detachAppender(appender);
        }
    }

    @Test
    void nonIsrReplicaKeepsValidRecordsAfterFailure() {
        try (var directory = reopenAfterClearingFailure()) {
            assertThat(directory.startupState().unverified()).isTrue();
            directory.partitions().apply(3, assigned(3, 2, List.of(2)));

            assertThat(partition(directory, 0).status().logEndOffset()).isEqualTo(2);
            assertThat(disk.exists(PATH.resolve(DiskFailureMarker.UNVERIFIED_FILE))).isFalse();
        }
    }

    @Test
    void isrReplicaKeepsValidRecordsAfterFailure() {
        try (var directory = reopenAfterClearingFailure()) {
            directory.partitions().apply(3, assigned(3, 1, List.of(1)));

            assertThat(partition(directory, 0).status().logEndOffset()).isEqualTo(2);
            assertThat(produce(partition(directory, 0), "next"))
                    .isInstanceOf(ProduceOutcome.Accepted.class);
        }
    }

    @Test
    void staysUnverifiedUntilAllLogsAreRecovered() {
        try (var directory = reopenAfterClearingFailure()) {
            disk.limitTo(0);

            directory.partitions().apply(3, assigned(3, 1, List.of(1)));

            assertThat(partition(directory, 0).status().offlineReason()).isPresent();
            assertThat(disk.exists(PATH.resolve(DiskFailureMarker.UNVERIFIED_FILE))).isTrue();
            disk.limitTo(Long.MAX_VALUE);
        }
        try (var directory = open()) {
            directory.onRegistered(4);
            directory.partitions().apply(4, assigned(3, 1, List.of(1)));

            assertThat(partition(directory, 0).status().logEndOffset()).isEqualTo(2);
            assertThat(disk.exists(PATH.resolve(DiskFailureMarker.UNVERIFIED_FILE))).isFalse();
        }
    }

    @Test
    void becomesVerifiedWhenARetryOpensTheLastLog() {
        try (var directory = reopenAfterClearingFailure()) {
            disk.limitTo(0);
            directory.partitions().apply(3, assigned(3, 1, List.of(1)));
            assertThat(directory.logs().isUnverified()).isTrue();

            disk.limitTo(Long.MAX_VALUE);
            ((DirectoryPartitionRegistry) directory.partitions()).reopen();

            await().until(() -> !directory.logs().isUnverified());
            assertThat(partition(directory, 0).status().logEndOffset()).isEqualTo(2);
        }
    }

    @Test
    void onlyLostLogsStayUnverifiedUntilTheyAreSalvagedOrRestored() {
        var restored = new TopicIdPartition(TOPIC, 0);
        var salvaged = new TopicIdPartition(TOPIC, 2);
        try (var directory = reopenAfterClearingFailure()) {
            for (var id : List.of(restored, salvaged)) {
                renameFiles(id, ".log", ".away");
            }
            directory.partitions().apply(3, leaderless(3));
        }
        try (var directory = open()) {
            assertThat(directory.startupState().unverified()).isFalse();
            assertThat(directory.logs().isUnverified(restored)).isTrue();
            assertThat(directory.logs().isUnverified(salvaged)).isTrue();
            renameFiles(restored, ".away", ".log");
            directory.onRegistered(4);

            directory.partitions().apply(4, leaderless(3));
            salvage(directory.partitions().salvage(salvaged).orElseThrow());

            assertThat(((LocalPartition) partition(directory, 0)).log().recoveryReport().findings())
                    .anyMatch(finding -> finding.rule().equals("UNPROVEN_COPIED"));
            assertThat(directory.logs().isUnverified(restored)).isFalse();
            assertThat(directory.logs().isUnverified(salvaged)).isFalse();
        }
    }

    private void renameFiles(TopicIdPartition id, String suffix, String newSuffix) {
        for (var file : disk.list(PATH.resolve(id.directoryName()))) {
            if (file.toString().endsWith(suffix)) {
                disk.rename(file, Path.of(file.toString().replace(suffix, newSuffix)));
            }
        }
    }

    private static List<ReplicaAssignmentChange> leaderless(int partitions) {
        return assigned(partitions, 1, List.of(1)).stream()
                .map(ReplicaAssignmentChange.Assigned.class::cast)
                .<ReplicaAssignmentChange>map(
                        it ->
                                new ReplicaAssignmentChange.Assigned(
                                        it.id(),
                                        AssignmentBuilder.from(it.assignment())
                                                .leader(PartitionAssignment.NO_LEADER)
                                                .build(),
                                        it.config(),
                                        it.logConfig()))
                .toList();
    }

    private static void salvage(ReplicaSalvage replica) {
        var source = new SalvagePlan.Source(1, true, true, replica.scan().join().logs().getFirst());
        replica.rebuild(1, SalvagePlan.of(List.of(source)).orElseThrow(), _ -> replica).join();
    }

    @Test
    void shutdownIsUncleanWhenFinalFlushFails() {
        // given: with durability `replicated`, a record is acknowledged before it is flushed
        format();
        var first = open();
        first.onRegistered(1);
        var replicated =
                new PartitionConfig(
                        Durability.REPLICATED, 1, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS);
        first.partitions().apply(1, assigned(1, 1, List.of(1), replicated));
        disk.inject(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.SYNC_DIRECTORY
                            && operation.path().getParent().equals(PATH)) {
                        throw new LogException.DiskFullException(operation.path(), 0, null);
                    }
                    return new DiskFault.None();
                });
        assertThat(produce(partition(first, 0), "in memory"))
                .isInstanceOf(ProduceOutcome.Accepted.class);

        // when
        first.close();
        disk.inject(_ -> new DiskFault.None());

        // then
        var second = open();
        assertThat(second.startupState().lastShutdown()).isEqualTo(LastShutdown.PROCESS_CRASH);
        second.close();
    }

    @Test
    void checkpointIoErrorFailsDirectory() {
        // given
        format();
        var directory = open();
        directory.onRegistered(1);
        directory.partitions().apply(1, assigned(1, 1, List.of(1)));
        assertThat(produce(partition(directory, 0), "a"))
                .isInstanceOf(ProduceOutcome.Accepted.class);

        // when
        injectIoError(OffsetCheckpoint.HIGH_WATERMARK_FILE);
        // Forces another high watermark checkpoint, in case the first record's was already written.
        produce(partition(directory, 0), "b");

        // then
        await().until(directory::hasFailed);
        assertThat(produce(partition(directory, 0), "c"))
                .isInstanceOf(ProduceOutcome.LogDirOffline.class);
        directory.close();
        assertThat(reported).containsExactly(DIRECTORY);
    }

    @Test
    void runningMarkerIoErrorFailsDirectoryWithoutThrowing() {
        format();
        var directory = open();
        injectIoError(ShutdownStateMarker.FILE);

        directory.onRegistered(1);
        await().until(() -> disk.exists(MARKER));
        directory.partitions().apply(1, assigned(1, 1, List.of(1)));

        assertThat(directory.hasFailed()).isTrue();
        assertThat(reported).containsExactly(DIRECTORY);
        await().until(() -> partition(directory, 0).status().offlineReason().isPresent());
        assertThat(produce(partition(directory, 0), "a"))
                .isInstanceOf(ProduceOutcome.LogDirOffline.class);
        directory.close();
    }

    private void injectIoError(String file) {
        disk.inject(
                operation ->
                        operation.path().startsWith(PATH)
                                        && operation.path().getFileName().toString().contains(file)
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
    }
}
