// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.ForwardingDisk;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.replica.Clocks;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.JournalQueue;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.shell.TestBatches;
import dev.weir.time.Clock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/// Tests that idle partitions cause no work, and that periodic tasks still run for them when
/// needed.
class IdlePartitionsTest {
    private static final int MANY = FileCheckScheduler.MAX_PARTITIONS_WITHOUT_WATCHER + 8;
    private static final long MINUTE_MS = 60_000;
    private static final long CHECK_MS = 5_000;
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    @TempDir private Path root;
    private final ManualExecutor threads = new ManualExecutor();
    private final ObservedDisk disk = new ObservedDisk();
    private final List<LocalPartition> partitions = new ArrayList<>();
    private Path path;
    private DataDirectory directory;
    private int epoch;

    @BeforeEach
    void open() {
        path = root.resolve("data");
        DataDirectory.format(
                path, path.resolve("metadata"), new LogDirectoryIdentity(CLUSTER, 1, DIRECTORY));
        var clocks =
                new Clocks(
                        Clock.of(
                                () -> threads.nowMs() * 1_000_000,
                                () -> TestBatches.WALL_MS + threads.nowMs()));
        var t = threads;
        directory =
                DataDirectory.open(
                        DataDirectoryConfig.of(path, CLUSTER, 1, 2),
                        new DataDirectory.Environment(
                                disk,
                                BootId.ofThisMachine(),
                                clocks,
                                UUID.randomUUID(),
                                DirectoryDependencies.NONE),
                        new StorageExecutors(
                                t, t, t, t, t, t, t, t, t, t, t, t, t, t, JournalQueue.Timer.NONE),
                        new AtomicLong()::incrementAndGet);
        directory.onRegistered(0);
    }

    @AfterEach
    void close() {
        directory.close();
    }

    @Test
    void idlePartitionsCauseNoTurnsTicksOrWrites() {
        createIdle(
                MANY,
                config(24 * 60 * MINUTE_MS, new CompactionConfig(true, 0, 0, 60 * MINUTE_MS)));
        // The scrubber reads each segment once, and the files are closed a minute later.
        threads.advance(2 * MINUTE_MS);
        long tasks = threads.executedCount();
        long timers = threads.timerCount();
        disk.opened = 0;
        disk.statusCalls = 0;

        threads.advance(2 * MINUTE_MS);

        assertThat(directory.partitions().active()).isEmpty();
        assertThat(threads.executedCount() - tasks).as("turns and flushes").isZero();
        assertThat(disk.opened).as("opened files").isZero();
        assertThat(directory.openFiles()).isZero();
        assertThat(threads.timerCount() - timers).as("timers in 120 s").isLessThan(180);
        assertThat(disk.statusCalls)
                .isEqualTo(
                        24
                                * (disk.isWatched
                                        ? FileCheckScheduler.WATCHED_SEGMENTS_PER_ROUND
                                        : MANY));
        assertThat(directory.scrubber().scannedBytes())
                .isEqualTo(partitions.stream().mapToLong(Partition::openLogBytes).sum());
    }

    @Test
    void writeActivatesOnlyItsPartitionAndIsCheckpointedAndScrubbed() {
        createIdle(3, LogConfig.DEFAULT);
        threads.advance(MINUTE_MS);
        var written = partitions.get(1);

        produce(written);

        assertThat(directory.partitions().active()).containsExactly(written);
        createIdle(1, LogConfig.DEFAULT);
        produce(written);
        threads.advance(MINUTE_MS);
        assertThat(directory.partitions().active()).isEmpty();
        assertThat(OffsetCheckpoint.highWatermarks(disk, path).read().orEmpty().values())
                .containsExactly(1L, 3L, 1L, 1L);
        assertThat(OffsetCheckpoint.recoveryPoints(disk, path).read().orEmpty().values())
                .containsExactly(1L, 3L, 1L, 1L);
        assertThat(directory.scrubber().scannedBytes())
                .isEqualTo(4 * partitions.getFirst().openLogBytes());
    }

    /// An idle consumer of empty topics keeps the broker busy (redpanda-data/redpanda 4620).
    @Test
    void waitingConsumerDoesNotKeepAPartitionActive() {
        var partition = createIdle(1, LogConfig.DEFAULT);
        var outcomes = new ArrayList<FetchOutcome>();
        partition.fetch(
                new FetchParams(
                        1, 1 << 20, OptionalInt.empty(), true, IsolationLevel.READ_COMMITTED),
                outcomes::add);
        threads.advance(MINUTE_MS);
        assertThat(directory.partitions().active()).isEmpty();
        assertThat(outcomes).isEmpty();

        produce(partition);

        assertThat(outcomes)
                .singleElement()
                .isInstanceOfSatisfying(FetchOutcome.Data.class, data -> data.slice().release());
    }

    @Test
    void retentionDeletesTheActiveSegmentOfAnIdlePartition() {
        var log = createIdle(1, config(150_000, CompactionConfig.OFF)).log();
        threads.advance(2 * MINUTE_MS);
        assertThat(log.logStartOffset()).isZero();

        threads.advance(MINUTE_MS);

        assertThat(log.logStartOffset()).isEqualTo(1);
        assertThat(log.sizeBytes()).isZero();
        assertThat(directory.partitions().active()).isEmpty();
    }

    @Test
    void shorterRetentionAppliesToAnIdlePartition() {
        var log = createIdle(1, config(Long.MAX_VALUE, CompactionConfig.OFF)).log();

        assign(0, config(1, CompactionConfig.OFF));
        threads.advance(MINUTE_MS);

        assertThat(log.sizeBytes()).isZero();
    }

    /// A compacted topic receives no more records, so its active segment is never rolled
    /// (KAFKA-20664).
    @Test
    void maxCompactionLagRollsAndCompactsAnIdlePartition() {
        var partition = createIdle(1, config(-1, new CompactionConfig(true, 0, 0, 70_000)));
        assertCompactedAt(partition, 70_000);
    }

    @Test
    void idlePartitionIsCompactedWhenItsMinCompactionLagEnds() {
        var partition =
                createIdle(
                        1,
                        new LogConfig(
                                1 << 20,
                                1_000,
                                4 << 10,
                                true,
                                RetentionPolicy.FOREVER,
                                new CompactionConfig(true, 70_000, 70_000, Long.MAX_VALUE)));
        produce(partition);
        threads.advance(2_000);
        assertCompactedAt(partition, 70_000);
    }

    private void assertCompactedAt(LocalPartition partition, long atMs) {
        produce(partition);
        long sizeBytes = partition.openLogBytes();
        threads.advance(atMs - 1 - threads.nowMs());
        assertThat(directory.partitions().active()).isEmpty();
        assertThat(partition.openLogBytes()).isEqualTo(sizeBytes);

        threads.advance(3 * CHECK_MS);

        assertThat(partition.openLogBytes()).isLessThan(sizeBytes);
        threads.advance(MINUTE_MS);
        assertThat(directory.partitions().active()).isEmpty();
    }

    @Test
    void corruptionThatTheScrubberFindsKeepsAPartitionActive() throws IOException {
        var partition = createIdle(1, LogConfig.DEFAULT);
        try (var file = FileChannel.open(segment(0), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {-1}), partition.openLogBytes() - 2);
        }

        threads.advance(MINUTE_MS);

        assertThat(directory.partitions().active()).containsExactly(partition);
        assertThat(partition.fault()).contains(PartitionStatus.Fault.DAMAGED);
    }

    @Test
    void nextCheckFindsEveryKindOfLostFile() throws IOException {
        createIdle(MANY, LogConfig.DEFAULT);

        Files.delete(segment(30));
        Files.write(segment(31), new byte[0]);
        Files.move(
                Files.copy(segment(32), root.resolve("copy")),
                segment(32),
                StandardCopyOption.ATOMIC_MOVE);
        Files.move(segment(33).getParent(), root.resolve("moved"));
        disk.awaitedChanges = 4;
        threads.advance(CHECK_MS);

        assertThat(faulty()).containsExactlyInAnyOrder(30, 31, 32, 33);
    }

    /// The host has no inotify watches left, which is reported as "no space left on device"
    /// (kubernetes/kubernetes 8198).
    @Test
    void partitionsBeyondTheLimitOfWatchesArePolled() throws IOException {
        disk.freeWatches = 20;
        createIdle(MANY, LogConfig.DEFAULT);

        Files.delete(segment(30));
        threads.advance(CHECK_MS);

        assertThat(faulty()).containsExactly(30);
    }

    @Test
    void nextCheckFindsAnUnreportedLossOfAllFiles() {
        createIdle(MANY, LogConfig.DEFAULT);

        disk.hidesSegments = true;
        threads.advance(CHECK_MS);

        assertThat(faulty()).hasSize(MANY);
    }

    private List<Integer> faulty() {
        return directory.partitions().active().stream()
                .filter(partition -> partition.fault().isPresent())
                .map(partition -> partition.id().partition())
                .toList();
    }

    private Path segment(int partition) {
        return partitions.get(partition).log().segments().getFirst().file();
    }

    private static LogConfig config(long retentionMs, CompactionConfig compaction) {
        return new LogConfig(
                1 << 20,
                Long.MAX_VALUE,
                4 << 10,
                true,
                new RetentionPolicy(retentionMs, -1),
                compaction);
    }

    /// Adds partitions with one record each, lets 20 s pass, and returns the last one.
    private LocalPartition createIdle(int count, LogConfig config) {
        for (int i = 0; i < count; i++) {
            partitions.add(assign(partitions.size(), config));
            produce(partitions.getLast());
        }
        threads.advance(20_000);
        assertThat(directory.partitions().active()).isEmpty();
        return partitions.getLast();
    }

    private LocalPartition assign(int partition, LogConfig config) {
        var id = new TopicIdPartition(TOPIC, partition);
        var assignment =
                AssignmentBuilder.of(new AssignedReplica(1, new UUID(9, 1), DIRECTORY, true))
                        .epochs(1, ++epoch)
                        .build();
        directory
                .partitions()
                .apply(
                        epoch,
                        List.of(
                                new ReplicaAssignmentChange.Assigned(
                                        id, assignment, PartitionConfig.DEFAULT, config)));
        return (LocalPartition) directory.partitions().find(id).orElseThrow();
    }

    private static void produce(Partition partition) {
        var outcomes = new ArrayList<ProduceOutcome>();
        partition.produce(
                TestBatches.command(TestBatches.keyed("key", "value"), Acks.ALL), outcomes::add);
        assertThat(outcomes).singleElement().isInstanceOf(ProduceOutcome.Accepted.class);
    }

    /// Counts calls to the real disk, and lets a file check wait for the operating system's events.
    private static final class ObservedDisk extends ForwardingDisk {
        int opened;
        int statusCalls;
        int awaitedChanges;
        int freeWatches = Integer.MAX_VALUE;
        boolean isWatched;
        boolean hidesSegments;

        ObservedDisk() {
            super(new RealDisk());
        }

        @Override
        public DiskFile create(Path file) {
            opened++;
            return disk.create(file);
        }

        @Override
        public DiskFile open(Path file) {
            opened++;
            return disk.open(file);
        }

        @Override
        public Optional<FileStatus> status(Path file) {
            statusCalls++;
            return hidesSegments ? Optional.empty() : disk.status(file);
        }

        @Override
        public Optional<Watcher> watcher(Path parent) {
            return disk.watcher(parent).map(this::observe);
        }

        private Watcher observe(Watcher real) {
            isWatched = true;
            return new Watcher() {
                @Override
                public boolean tryWatch(Path subdirectory) {
                    return freeWatches-- > 0 && real.tryWatch(subdirectory);
                }

                @Override
                public void unwatch(Path subdirectory) {
                    real.unwatch(subdirectory);
                }

                @Override
                public List<Path> takeChanged() {
                    var changed = new ArrayList<>(real.takeChanged());
                    if (changed.size() < awaitedChanges) {
                        await("file events")
                                .until(
                                        () ->
                                                changed.addAll(real.takeChanged())
                                                        && changed.size() >= awaitedChanges);
                    }
                    return changed;
                }

                @Override
                public void close() {
                    real.close();
                }
            };
        }
    }
}
