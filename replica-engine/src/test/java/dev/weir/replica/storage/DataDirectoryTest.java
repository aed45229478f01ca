// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedChunk;
import dev.weir.log.quarantine.QuarantinedLogs;
import dev.weir.log.recovery.AbortedChunkFiles;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.Clocks;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.clock.core.ClockAnomaly;
import dev.weir.replica.clock.core.ClockAnomalyDetector;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.TestBatches;
import dev.weir.replica.storage.DirectoryStartupState.LastShutdown;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests the life cycle of a [DataDirectory] with real threads: formatting, restarts, partition
/// removal, and stray and orphaned partitions.
class DataDirectoryTest {

    private static final TimelineHistory TIMELINES = TimelineHistory.NONE.branch(new UUID(7, 7), 0);
    private static final TimelineHistory FORMED_AGAIN =
            TimelineHistory.NONE.branch(new UUID(8, 8), 0);

    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 2);
    private static final LogDirectoryIdentity IDENTITY =
            new LogDirectoryIdentity(CLUSTER, 1, DIRECTORY);
    private static final UUID TOPIC = new UUID(3, 3);
    private static final BootId BOOT = new BootId("boot-1");

    @TempDir private Path temporary;
    private final Disk disk = new RealDisk();
    private int incarnations;

    private Path path() {
        return temporary.resolve("data");
    }

    private static TopicIdPartition id(int partition) {
        return new TopicIdPartition(TOPIC, partition);
    }

    private DataDirectory open() {
        return open(disk, path(), BOOT, Clocks.SYSTEM);
    }

    private DataDirectory open(Disk on, Path path, BootId boot, Clocks clocks) {
        return DataDirectory.open(
                DataDirectoryConfig.of(path, CLUSTER, 1, 2),
                new DataDirectory.Environment(
                        on, boot, clocks, new UUID(9, ++incarnations), DirectoryDependencies.NONE));
    }

    private DataDirectory formatted() {
        format();
        return open();
    }

    private void format() {
        DataDirectory.format(path(), path().resolve("metadata"), IDENTITY);
    }

    private static ReplicaAssignmentChange assigned(int partition, int epoch) {
        return new ReplicaAssignmentChange.Assigned(
                id(partition),
                AssignmentBuilder.of(new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true))
                        .epochs(epoch, epoch)
                        .build(),
                PartitionConfig.DEFAULT,
                LogConfig.DEFAULT);
    }

    private static List<ReplicaAssignmentChange> assigned(int partitions, int epoch, int from) {
        return IntStream.range(from, partitions).mapToObj(p -> assigned(p, epoch)).toList();
    }

    private static Partition partition(DataDirectory directory, int partition) {
        return directory.partitions().find(id(partition)).orElseThrow();
    }

    private static ProduceOutcome produce(Partition partition, String... values) {
        var result = new CompletableFuture<ProduceOutcome>();
        partition.produce(TestBatches.command(TestBatches.of(values), Acks.ALL), result::complete);
        return result.orTimeout(20, TimeUnit.SECONDS).join();
    }

    private static ProduceReceipt accepted(Partition partition, String... values) {
        return ((ProduceOutcome.Accepted) produce(partition, values)).receipt();
    }

    /// Reads all committed values from `offset`. First waits for the partition's published state,
    /// which reflects a metadata image only after the next mailbox turn.
    private static List<String> read(Partition partition, long offset) {
        await().until(
                        () ->
                                partition.status().leading()
                                        || partition.status().offlineReason().isPresent());
        var values = new ArrayList<String>();
        var next = offset;
        while (next < partition.status().highWatermark()) {
            var result = new CompletableFuture<FetchOutcome>();
            partition.fetch(
                    new FetchParams(
                            next,
                            1 << 20,
                            OptionalInt.empty(),
                            true,
                            IsolationLevel.READ_COMMITTED),
                    result::complete);
            var data = (FetchOutcome.Data) result.orTimeout(20, TimeUnit.SECONDS).join();
            values.addAll(TestBatches.values(data.slice().buffer()));
            next = data.slice().nextOffset();
            data.slice().release();
        }
        return values;
    }

    @Test
    void recordsSurviveACleanStop() {
        try (var first = formatted()) {
            assertThat(first.startupState().lastShutdown()).isEqualTo(LastShutdown.NEW);
            first.onRegistered(5);
            first.partitions().apply(5, assigned(8, 1, 0));
            for (var p = 0; p < 8; p++) {
                assertThat(accepted(partition(first, p), "a" + p, "b" + p).baseOffset()).isZero();
            }
        }

        try (var second = open()) {
            assertThat(second.startupState().lastShutdown()).isEqualTo(LastShutdown.CLEAN);
            assertThat(second.startupState().directoryId()).isEqualTo(DIRECTORY);
            second.onRegistered(9);
            second.partitions().apply(9, assigned(8, 2, 0));
            for (var p = 0; p < 8; p++) {
                assertThat(read(partition(second, p), 0)).containsExactly("a" + p, "b" + p);
                assertThat(accepted(partition(second, p), "c").baseOffset()).isEqualTo(2);
            }
        }
    }

    @Test
    void scrubberRebuildsAnAbortedFileThatAReadFindsMissing() throws IOException {
        var batches = new ArrayList<ByteBuffer>();
        for (short epoch = 0; epoch < AbortedChunk.TRANSACTIONS; epoch++) {
            var builder = new RecordBatchBuilder(Compression.NONE, 100);
            builder.tryAppend(0, null, new byte[1], List.of());
            batches.add(builder.producer(1, epoch, 0).transactional().build());
            batches.add(EndMarker.encode(1, (short) (epoch + 1), false, 0));
        }
        try (var directory = formatted()) {
            directory.onRegistered(5);
            directory.partitions().apply(5, assigned(1, 1, 0));
            accepted(partition(directory, 0), "a");
        }
        try (var directory =
                        LogDirectory.open(
                                disk,
                                path(),
                                LogDirectoryConfig.DEFAULT,
                                Runnable::run,
                                System::nanoTime);
                var log = PartitionLog.open(directory, id(0), LogConfig.DEFAULT, 0)) {
            log.append(batches, 1, 0);
        }
        try (var directory = open()) {
            directory.onRegistered(9);
            directory.partitions().apply(9, assigned(1, 2, 0));
            var partition = (LocalPartition) partition(directory, 0);
            accepted(partition, "b");
            try (var files = Files.list(path().resolve(id(0).directoryName()))) {
                Files.delete(files.filter(AbortedChunkFiles::isChunkFile).findAny().orElseThrow());
            }

            var result = new CompletableFuture<FetchOutcome>();
            partition.fetch(
                    new FetchParams(1, 1, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                    result::complete);

            var data = (FetchOutcome.Data) result.orTimeout(20, TimeUnit.SECONDS).join();
            assertThat(RecordBatch.at(data.slice().buffer(), 0).recordCount()).isZero();
            assertThat(partition.log().scrub().isCorrupt()).isFalse();
        }
    }

    @Test
    void acceptsEventsAndCompletesRequestsAfterClose() {
        LocalPartition partition;
        try (var directory = formatted()) {
            directory.onRegistered(5);
            directory.partitions().apply(5, assigned(1, 1, 0));
            partition = (LocalPartition) partition(directory, 0);
        }

        partition.onIsrResponse(1, new AlterIsrOutcome.Unknown());
        partition.onLinkBroken(2, ReplicationLane.IN_SYNC);

        assertThat(produce(partition, "late")).isEqualTo(new ProduceOutcome.Closed(false));
        assertThat(partition.report()).succeedsWithin(Duration.ofSeconds(60));
    }

    @Test
    void stopIsCleanAlthoughAWriteWaitsForAStoppedFollower() {
        var replicas =
                List.of(
                        new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true),
                        new AssignedReplica(2, new UUID(8, 2), new UUID(7, 2), true));
        var assignment = AssignmentBuilder.of(replicas).leader(1).isr(List.of(1, 2)).build();
        var result = new CompletableFuture<ProduceOutcome>();
        try (var directory = formatted()) {
            directory.onRegistered(5);
            var change =
                    new ReplicaAssignmentChange.Assigned(
                            id(0), assignment, PartitionConfig.DEFAULT, LogConfig.DEFAULT);
            directory.partitions().apply(5, List.of(change));
            partition(directory, 0)
                    .produce(TestBatches.command(TestBatches.of("a"), Acks.ALL), result::complete);
        }

        assertThat(result).isCompletedWithValue(new ProduceOutcome.Closed(true));
        try (var reopened = open()) {
            assertThat(reopened.startupState().lastShutdown()).isEqualTo(LastShutdown.CLEAN);
        }
    }

    @Test
    void rejectsUnformattedForeignOrLockedDirectory() {
        assertThatThrownBy(this::open).isInstanceOf(StorageException.NotFormatted.class);
        format();
        assertThatThrownBy(this::format).isInstanceOf(StorageException.AlreadyFormatted.class);

        assertThatThrownBy(
                        () ->
                                DataDirectory.open(
                                        DataDirectoryConfig.of(path(), new UUID(8, 8), 1, 2),
                                        DirectoryDependencies.NONE,
                                        UUID.randomUUID()))
                .isInstanceOf(StorageException.ForeignDirectory.class)
                .hasMessageContaining(CLUSTER.toString());
        assertThatThrownBy(
                        () ->
                                DataDirectory.open(
                                        DataDirectoryConfig.of(path(), CLUSTER, 2, 2),
                                        DirectoryDependencies.NONE,
                                        UUID.randomUUID()))
                .isInstanceOf(StorageException.ForeignDirectory.class);
        try (var _ = open()) {
            assertThatThrownBy(this::open)
                    .isInstanceOf(LogException.DirectoryLockedException.class);
        }
    }

    @Test
    void formatRejectsNonEmptyDirectory() throws IOException {
        Files.createDirectories(path().resolve("orders-0"));

        assertThatThrownBy(this::format)
                .isInstanceOf(StorageException.NotEmpty.class)
                .hasMessageContaining("orders-0");
        assertThatThrownBy(this::open).isInstanceOf(StorageException.NotFormatted.class);
    }

    @Test
    void formatIsRejectedUntilTheLockIsReleased() throws IOException {
        try (var _ = new RealDisk().lock(Files.createDirectories(path()))) {
            assertThatThrownBy(this::format)
                    .isInstanceOf(LogException.DirectoryLockedException.class);
        }

        format();

        assertThat(DataDirectory.identityOf(path())).contains(IDENTITY);
    }

    @Test
    void formatKeepsTheIdentityOfAConcurrentFormat() {
        var other = new LogDirectoryIdentity(IDENTITY.clusterId(), 2, UUID.randomUUID());
        var slowDisk =
                new ForwardingDisk(new RealDisk()) {
                    @Override
                    public DiskFile create(Path file) {
                        return disk.create(file);
                    }

                    @Override
                    public Lock lock(Path directory) {
                        format();
                        return super.lock(directory);
                    }
                };

        assertThatThrownBy(
                        () ->
                                DataDirectory.format(
                                        slowDisk, path(), path().resolve("metadata"), other))
                .isInstanceOf(StorageException.AlreadyFormatted.class);
        assertThat(DataDirectory.identityOf(path())).contains(IDENTITY);
    }

    @Test
    void formatIgnoresLostAndFoundAndMetadataDirectory() throws IOException {
        Files.createDirectories(path().resolve("lost+found"));
        Files.createDirectories(path().resolve("metadata"));

        try (var directory = formatted()) {
            assertThat(directory.startupState().directoryId()).isEqualTo(DIRECTORY);
        }
    }

    @Test
    void rejectsImageBeforeOrOlderThanRegistration() {
        try (var directory = formatted()) {
            assertThatThrownBy(() -> directory.partitions().apply(5, assigned(1, 1, 0)))
                    .isInstanceOf(IllegalStateException.class);
            directory.onRegistered(6);
            assertThatThrownBy(() -> directory.partitions().apply(5, assigned(1, 1, 0)))
                    .isInstanceOf(IllegalStateException.class);
            directory.partitions().apply(6, assigned(1, 1, 0));
            assertThat(directory.partitions().all()).hasSize(1);
        }
    }

    @Test
    void distinguishesProcessCrashFromMachineCrash() {
        var simulated = new SimulatedDisk();
        var path = Path.of("/data");
        DataDirectory.format(simulated, path, path.resolve("metadata"), IDENTITY);
        simulated.syncDirectory(Path.of("/"));
        var first = open(simulated, path, BOOT, Clocks.SYSTEM);
        first.onRegistered(1);
        var crashed = simulated.crashed(CrashPolicy.all());
        first.close();

        // Neither start registers, so both report the same last shutdown.
        for (var attempt = 0; attempt < 2; attempt++) {
            var sameBoot = open(crashed, path, BOOT, Clocks.SYSTEM);
            assertThat(sameBoot.startupState().lastShutdown())
                    .isEqualTo(LastShutdown.PROCESS_CRASH);
            sameBoot.close();
        }
        var otherBoot = open(crashed, path, new BootId("boot-2"), Clocks.SYSTEM);
        assertThat(otherBoot.startupState().lastShutdown()).isEqualTo(LastShutdown.SYSTEM_CRASH);
        otherBoot.close();
    }

    @ParameterizedTest
    @CsvSource({"false, SYSTEM_CRASH", "true, CLEAN"})
    void stopAfterACrashIsCleanOnlyOnceAnImageIsApplied(boolean isApplied, LastShutdown expected) {
        var simulated = new SimulatedDisk();
        var path = Path.of("/data");
        DataDirectory.format(simulated, path, path.resolve("metadata"), IDENTITY);
        SimulatedDisk crashed;
        try (var first = open(simulated, path, BOOT, Clocks.SYSTEM)) {
            first.onRegistered(1);
            crashed = simulated.crashed(CrashPolicy.all());
        }

        try (var second = open(crashed, path, BOOT, Clocks.SYSTEM)) {
            second.onRegistered(2);
            if (isApplied) {
                second.onImageApplied(TimelineHistory.NONE, 2, _ -> false, () -> {});
            }
        }

        try (var rebooted = open(crashed, path, new BootId("boot-2"), Clocks.SYSTEM)) {
            assertThat(rebooted.startupState().lastShutdown()).isEqualTo(expected);
        }
    }

    @Test
    void removedPartitionIsClosedAndDeleted() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            accepted(partition(directory, 0), "a");
            var removed = partition(directory, 0);

            directory.partitions().apply(2, List.of(new ReplicaAssignmentChange.Removed(id(0))));

            assertThat(directory.partitions().find(id(0))).isEmpty();
            assertThat(directory.partitions().find(id(1))).isPresent();
            assertThat(produce(removed, "late")).isInstanceOf(ProduceOutcome.Closed.class);
            await().until(() -> !disk.exists(path().resolve(id(0).directoryName())));
            await().until(
                            () ->
                                    disk.list(path()).stream()
                                            .map(Path::toString)
                                            .noneMatch(
                                                    name ->
                                                            name.endsWith(
                                                                    SegmentFileNames.DELETED)));
        }
    }

    private static final AssignedReplica OTHER_NODE =
            new AssignedReplica(2, new UUID(8, 2), new UUID(7, 2), true);

    /// Returns the change with which a reassignment adds this node to a partition of node 2.
    private static ReplicaAssignmentChange added(int partition) {
        return new ReplicaAssignmentChange.Assigned(
                id(partition),
                AssignmentBuilder.of(
                                OTHER_NODE, new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true))
                        .replicationFactor(1)
                        .isr(List.of(2))
                        .epochs(3, 3)
                        .build(),
                PartitionConfig.DEFAULT,
                LogConfig.DEFAULT);
    }

    private static ReplicaAssignmentChange reassigned(int partition) {
        return new ReplicaAssignmentChange.Removed(
                id(partition), Optional.of(AssignmentBuilder.of(OTHER_NODE).epochs(2, 2).build()));
    }

    /// Leaves a record in each of the partitions 0 and 1, and stops.
    private void writeTwoPartitions() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            directory.strays().recordOrigin(TIMELINES, 1);
            accepted(partition(directory, 0), "a");
            accepted(partition(directory, 1), "b");
        }
    }

    @Test
    void reassignedReplicaNamesTheNewLeaderAndIsDeleted() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(1, 1, 0));
            var removed = partition(directory, 0);
            accepted(removed, "a");
            var fetch =
                    new FetchParams(
                            1, 1_000, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED);
            var waiting = new CompletableFuture<FetchOutcome>();
            var late = new CompletableFuture<FetchOutcome>();
            var _ = removed.fetch(fetch, waiting::complete);

            directory.partitions().apply(2, List.of(reassigned(0)));
            await().until(() -> !disk.exists(path().resolve(id(0).directoryName())));
            var _ = removed.fetch(fetch, late::complete);

            var hint = new NotLeaderHint(2, 2);
            assertThat(waiting).isCompletedWithValue(new FetchOutcome.Rejected(hint));
            assertThat(late).isCompletedWithValue(new FetchOutcome.Rejected(hint));
            assertThat(produce(removed, "late"))
                    .isEqualTo(new ProduceOutcome.Rejected(hint, false));
        }
    }

    @Test
    void reassignedReplicaWithCommittedRecordsThatItsLeaderLacksIsQuarantined() {
        writeTwoPartitions();
        var opened = new CompletableFuture<ReplicaMessage.OpenSession>();
        var links =
                new ReplicaLinks() {
                    @Override
                    public void send(
                            int to, ReplicationLane lane, TopicIdPartition id, ReplicaMessage it) {
                        opened.complete((ReplicaMessage.OpenSession) it);
                    }

                    @Override
                    public boolean isWritable(int to, ReplicationLane lane, Runnable onWritable) {
                        return false;
                    }
                };
        var ports =
                new DirectoryDependencies(
                        new PartitionDependencies(links, ReplicaControllerChannel.NONE), _ -> {});
        try (var directory =
                DataDirectory.open(
                        DataDirectoryConfig.of(path(), CLUSTER, 1, 2), ports, new UUID(9, 9))) {
            directory.onRegistered(2);
            directory.partitions().apply(2, List.of(added(0)));
            var follower = (LocalPartition) partition(directory, 0);
            var open = opened.join();
            follower.receive(
                    2, open.lane(), new ReplicaMessage.Diverged(open.session(), 3, -1, 0, false));
            await().until(() -> follower.status().isAheadOfLeader());

            directory.partitions().apply(3, List.of(reassigned(0)));

            await().until(() -> !disk.exists(path().resolve(id(0).directoryName())));
            assertThat(directory.logs().quarantine().list()).hasSize(1);
        }
    }

    @Test
    void replicasThatAreAddedAgainDuringAFlushStartEmpty() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(16, 1, 0));
            for (int p = 0; p < 16; p++) {
                partition(directory, p)
                        .produce(TestBatches.command(TestBatches.of("a"), Acks.ALL), _ -> {});
            }

            directory
                    .partitions()
                    .apply(2, IntStream.range(0, 16).mapToObj(p -> reassigned(p)).toList());
            directory
                    .partitions()
                    .apply(3, IntStream.range(0, 16).mapToObj(p -> added(p)).toList());

            assertThat(directory.partitions().all())
                    .hasSize(16)
                    .extracting(Partition::status)
                    .allMatch(
                            status ->
                                    status.logEndOffset() == 0 && status.offlineReason().isEmpty());
        }
    }

    /// Replicas that moved while a broker was down stay on its disk:
    /// <https://github.com/apache/kafka/pull/7741>
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletesReassignedStrayWithoutDelayUnlessItIsAnOrphan(boolean isSameMetadata) {
        writeTwoPartitions();
        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, List.of());
            directory.strays().recordOrigin(isSameMetadata ? TIMELINES : FORMED_AGAIN, 2);

            directory.strays().deleteReassigned(id(0)::equals);

            assertThat(disk.exists(path().resolve(id(0).directoryName())))
                    .isEqualTo(!isSameMetadata);
            assertThat(path().resolve(id(1).directoryName())).isDirectory();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void quarantinesReassignedStrayOnlyIfItMissedTheUncleanEpoch(boolean hasMissed) {
        writeTwoPartitions();
        if (!hasMissed) {
            try (var directory = open()) {
                directory.onRegistered(2);
                var before = (ReplicaAssignmentChange.Assigned) assigned(0, 5);
                var unclean = AssignmentBuilder.from(before.assignment()).uncleanEpoch(5).build();
                var change =
                        new ReplicaAssignmentChange.Assigned(
                                id(0), unclean, before.config(), before.logConfig());
                directory.partitions().apply(2, List.of(change));
                await().until(() -> directory.logs().reconciledEpoch(id(0)) == 5);
            }
        }
        try (var directory = open()) {
            directory.onRegistered(3);
            directory.partitions().apply(3, List.of());
            directory.strays().setUncleanEpochs(_ -> OptionalInt.of(5));
            directory.strays().recordOrigin(TIMELINES, 3);

            directory.strays().deleteReassigned(id(0)::equals);

            assertThat(path().resolve(id(0).directoryName())).doesNotExist();
            assertThat(directory.logs().quarantine().list()).hasSize(hasMissed ? 1 : 0);
        }
    }

    @Test
    void newReplicaKeepsItsLogAcrossARestartButDoesNotReuseAStray() {
        writeTwoPartitions();
        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, List.of(added(0)));
            directory.strays().recordOrigin(TIMELINES, 2);

            directory.partitions().apply(3, List.of(added(1)));

            assertThat(partition(directory, 0).status().logEndOffset()).isEqualTo(1);
            assertThat(partition(directory, 1).status().logEndOffset()).isZero();
            var quarantine = new NodeQuarantine(List.of(directory));
            assertThat(quarantine.list()).hasSize(1);
            assertThat(quarantine.usage().entries()).isZero();
        }
        try (var directory = open()) {
            directory.onRegistered(4);
            directory.partitions().apply(4, List.of(added(0)));

            assertThat(new NodeQuarantine(List.of(directory)).usage().entries())
                    .as("after the reassignment was cancelled while the node was down")
                    .isEqualTo(1);
        }
    }

    @Test
    void clockJumpAtStartupSuspendsExpiryForOneHour() {
        long nowMs = System.currentTimeMillis();
        long monthMs = TimeUnit.DAYS.toMillis(30);
        var monotonicMs = new long[1];
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(1, 1, 0));
            accepted(partition(directory, 0), "a");
        }
        var ahead = new Clocks(Clock.of(() -> monotonicMs[0] * 1_000_000, () -> nowMs + monthMs));
        try (var directory = open(disk, path(), BOOT, ahead)) {
            assertThat(directory.clock().mayExpire()).isFalse();
            assertThat(directory.clock().anomaly())
                    .get()
                    .extracting(ClockAnomaly::description)
                    .asString()
                    .contains("jumped forward by 30 days");

            monotonicMs[0] = ClockAnomalyDetector.JUMP_GRACE_MS;
            assertThat(directory.clock().mayExpire()).isTrue();
        }
        // A restart with the correct, earlier time does not suspend expiry.
        try (var directory = open()) {
            assertThat(directory.clock().mayExpire()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void strayIsDeletedAfterADayOnlyIfItsTopicIsGone(boolean isTopicDeleted) {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            directory.strays().recordOrigin(TIMELINES, 1);
            accepted(partition(directory, 0), "a");
            accepted(partition(directory, 1), "b");
        }
        var nowMs = new long[1];
        var clocks = new Clocks(Clock.of(() -> nowMs[0] * 1_000_000, System::currentTimeMillis));
        var stray = path().resolve(id(0).directoryName()).toFile();
        try (var directory = open(disk, path(), BOOT, clocks)) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 1));
            directory.strays().recordOrigin(TIMELINES, 2);
            directory
                    .strays()
                    .setUncleanEpochs(
                            _ -> isTopicDeleted ? OptionalInt.empty() : OptionalInt.of(0));
            var partitions = (DirectoryPartitionRegistry) directory.partitions();

            nowMs[0] = StrayPartitionTracker.DELETE_DELAY_MS - 1;
            partitions.removeStrays();
            assertThat(stray).exists();
            nowMs[0] = StrayPartitionTracker.DELETE_DELAY_MS;
            partitions.removeStrays();

            assertThat(stray).doesNotExist();
            assertThat(directory.logs().quarantine().list()).hasSize(isTopicDeleted ? 0 : 1);
            assertThat(read(partition(directory, 1), 0)).containsExactly("b");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "reformatted",
                "rolled back",
                "rolled back and grown",
                "no timeline",
                "origin lost"
            })
    void keepsPartitionsOfOtherMetadataUntilTheyAreDeletedExplicitly(String fault)
            throws Exception {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(20, assigned(2, 1, 0));
            directory.strays().recordOrigin(TIMELINES, 20);
            accepted(partition(directory, 0), "a");
        }
        if (fault.equals("origin lost")) {
            Files.delete(path().resolve("metadata-origin"));
        }
        var timelines =
                switch (fault) {
                    case "reformatted" -> FORMED_AGAIN;
                    case "rolled back", "rolled back and grown" ->
                            TIMELINES.branch(new UUID(9, 9), 5);
                    case "no timeline" -> TimelineHistory.NONE;
                    default -> TIMELINES;
                };
        long firstRegistration = fault.equals("rolled back") ? 10 : 30;
        var files = path().resolve(id(0).directoryName());
        var nowMs = new long[1];
        var clocks = new Clocks(Clock.of(() -> nowMs[0] * 1_000_000, System::currentTimeMillis));
        for (long registration : List.of(firstRegistration, 40L)) {
            try (var directory = open(disk, path(), BOOT, clocks)) {
                directory.onRegistered(registration);
                directory.partitions().apply(registration, assigned(2, 2, 1));
                directory.strays().recordOrigin(timelines, registration);
                nowMs[0] += 30 * StrayPartitionTracker.DELETE_DELAY_MS;
                ((DirectoryPartitionRegistry) directory.partitions()).removeStrays();

                assertThat(files).isDirectory();
                assertThat(directory.strays().orphans())
                        .contains(new OrphanedPartition(id(0), files));
                if (registration == 40) {
                    directory.strays().deleteOrphan(id(0));
                    assertThat(files).doesNotExist();
                    assertThat(directory.strays().orphans()).isEmpty();
                }
            }
        }
    }

    @Test
    void presumedUncommittedRecordsExpireOnlyByATrustedClock() throws IOException {
        format();
        var entry = path().resolve(id(0).directoryName() + ".0.presumed-uncommitted");
        Files.createDirectory(entry);
        var monotonicMs = new long[1];
        var wallMs = new long[1];
        var clocks = new Clocks(Clock.of(() -> monotonicMs[0] * 1_000_000, () -> wallMs[0]));
        try (var directory = open(disk, path(), BOOT, clocks)) {
            directory.deleteExpired();
            wallMs[0] = TimeUnit.DAYS.toMillis(7);
            directory.deleteExpired();
            assertThat(entry).as("after a jump of the wall clock").exists();

            monotonicMs[0] = wallMs[0];
            directory.deleteExpired();

            assertThat(entry).doesNotExist();
        }
    }

    @Test
    void originFollowsLeaderChanges() {
        writeTwoPartitions();
        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 0));
            directory.strays().recordOrigin(TIMELINES, 2);
            directory.partitions().apply(3, assigned(2, 3, 0));
            directory.strays().recordOrigin(TIMELINES, 3);

            assertThat(directory.origin().map(DirectoryOrigin::position))
                    .isEqualTo(TIMELINES.position(3));
        }
    }

    @Test
    void rollbackIsDetectedWhenOriginWasWrittenWhileAnImageWasApplied() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(20, assigned(2, 1, 0));
            // The write queued by image 5 runs before image 20 is reported as applied.
            directory.strays().recordOrigin(TIMELINES, 5);
            accepted(partition(directory, 0), "a");
        }
        try (var directory = open()) {
            directory.onRegistered(10);
            directory.partitions().apply(10, assigned(2, 2, 1));
            directory.strays().recordOrigin(TIMELINES, 10);

            assertThat(directory.strays().orphans())
                    .contains(new OrphanedPartition(id(0), path().resolve(id(0).directoryName())));
        }
    }

    @Test
    void keepsPendingQuarantinedLogOfOrphanUntilItIsDiscarded() throws IOException {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            accepted(partition(directory, 0), "a");
        }
        var quarantined = new QuarantinedLogs(disk, path()).addPending(id(0), 1, 1);
        Files.createDirectory(path().resolve(id(0).directoryName()));
        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 1));
            directory.strays().recordOrigin(TIMELINES, 2);
            var partitions = (DirectoryPartitionRegistry) directory.partitions();

            partitions.removeStrays();
            assertThat(quarantined).isDirectory();

            directory.strays().deleteOrphan(id(0));
            partitions.removeStrays();
            assertThat(quarantined).isDirectory();

            new NodeQuarantine(List.of(directory)).list().forEach(NodeQuarantine.Item::discard);
            assertThat(quarantined).doesNotExist();
        }
    }

    @Test
    void neverDeletesAnOrphanThatANewReplicaReplaces() throws IOException {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            accepted(partition(directory, 0), "a");
        }
        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 1));
            directory.strays().recordOrigin(TIMELINES, 2);

            directory.strays().discardLeftovers(id(0), 0);
        }

        try (var entries = Files.list(path())) {
            assertThat(entries.map(entry -> entry.getFileName().toString()))
                    .filteredOn(name -> name.startsWith(id(0).directoryName()))
                    .singleElement()
                    .asString()
                    .endsWith(".orphaned");
        }
    }

    @Test
    void keepsStrayThatIsAssignedAgain() {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            directory.strays().recordOrigin(TIMELINES, 1);
            accepted(partition(directory, 0), "a");
        }
        var nowMs = new long[1];
        var clocks = new Clocks(Clock.of(() -> nowMs[0] * 1_000_000, System::currentTimeMillis));
        try (var directory = open(disk, path(), BOOT, clocks)) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 1));
            directory.strays().recordOrigin(TIMELINES, 2);
            directory.partitions().apply(3, List.of(assigned(0, 3)));
            nowMs[0] = StrayPartitionTracker.DELETE_DELAY_MS;
            ((DirectoryPartitionRegistry) directory.partitions()).removeStrays();

            assertThat(read(partition(directory, 0), 0)).containsExactly("a");
        }
    }

    @Test
    void unopenablePartitionIsOfflineWhileOthersServe() throws Exception {
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(2, 1, 0));
            accepted(partition(directory, 0), "a");
            accepted(partition(directory, 1), "b");
        }
        var segment = path().resolve(id(0).directoryName()).resolve("00000000000000000000.log");
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.setLength(10);
        }

        try (var directory = open()) {
            directory.onRegistered(2);
            directory.partitions().apply(2, assigned(2, 2, 0));
            var broken = partition(directory, 0);
            var outcomes = new ArrayList<FetchOutcome>();

            assertThat(read(partition(directory, 1), 0)).containsExactly("b");
            assertThat(broken.status().offlineReason()).isPresent();
            assertThat(produce(broken, "x")).isInstanceOf(ProduceOutcome.LogDirOffline.class);
            broken.fetch(
                    new FetchParams(0, 9, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                    outcomes::add);
            assertThat(outcomes.getFirst()).isInstanceOf(FetchOutcome.LogDirOffline.class);
            assertThat(directory.hasFailed()).isFalse();
        }
    }

    @Test
    void concurrentProducesOnManyPartitionsAreAllReadable() throws Exception {
        var partitions = 6;
        var each = 400;
        try (var directory = formatted()) {
            directory.onRegistered(1);
            directory.partitions().apply(1, assigned(partitions, 1, 0));
            var results = new ArrayList<CompletableFuture<ProduceOutcome>>();
            for (var i = 0; i < partitions * each; i++) {
                results.add(new CompletableFuture<>());
            }
            var threads = new ArrayList<Thread>();
            for (var t = 0; t < partitions; t++) {
                var index = t;
                threads.add(
                        Thread.ofPlatform()
                                .start(
                                        () -> {
                                            for (var i = index;
                                                    i < results.size();
                                                    i += partitions) {
                                                var to = partition(directory, i / each);
                                                to.produce(
                                                        TestBatches.command(
                                                                TestBatches.of("v" + i), Acks.ALL),
                                                        results.get(i)::complete);
                                            }
                                        }));
            }
            for (var thread : threads) {
                thread.join();
            }
            CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();

            for (var i = 0; i < results.size(); i++) {
                var receipt = ((ProduceOutcome.Accepted) results.get(i).join()).receipt();
                var values = read(partition(directory, i / each), receipt.baseOffset());
                assertThat(values).contains("v" + i);
                if (i % 97 != 0) {
                    continue;
                }
                assertThat(read(partition(directory, i / each), 0)).hasSize(each);
            }
        }
    }
}
