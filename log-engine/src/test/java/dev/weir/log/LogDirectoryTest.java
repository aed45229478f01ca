// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.LogFixture.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.UUID;

/// Tests locking, partition listing, deletion, quarantine and recovery point checkpoints of a
/// [LogDirectory] on a simulated disk.
class LogDirectoryTest {

    private static final Path DATA = Path.of("/data");

    private SimulatedDisk disk;
    private LogFixture fixture;

    @BeforeEach
    void format() {
        disk = new SimulatedDisk();
        fixture = LogFixture.formatted(disk, DATA);
    }

    private static TopicIdPartition partition(int number) {
        return new TopicIdPartition(PARTITION.topicId(), number);
    }

    private static PartitionLog open(LogDirectory directory, int number) {
        return PartitionLog.open(directory, partition(number), LogFixture.SMALL, 0);
    }

    @Test
    void rejectsSecondOpenWhileLocked() {
        var directory = fixture.open();

        assertThatThrownBy(fixture::open).isInstanceOf(LogException.DirectoryLockedException.class);
        directory.close();
        fixture.open().close();
    }

    @Test
    void rejectsUnformattedDirectoryAndReleasesLock() {
        disk.createDirectories(Path.of("/empty"));

        for (var attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(
                            () ->
                                    LogDirectory.open(
                                            disk,
                                            Path.of("/empty"),
                                            LogDirectoryConfig.DEFAULT,
                                            Runnable::run))
                    .isInstanceOf(LogException.MissingFileException.class);
        }
    }

    @Test
    void readsDirectoryId() {
        assertThat(fixture.open().directoryId()).isEqualTo(LogFixture.DIRECTORY_ID);
    }

    @Test
    void listsOnlyPartitionsWithRecords() {
        var directory = fixture.open();
        open(directory, 2).append(batch("a", 1), 0, 0);
        open(directory, 1).append(batch("a", 1), 0, 0);
        var _ = open(directory, 3);
        disk.createDirectories(DATA.resolve("lost+found"));

        assertThat(directory.partitions()).containsExactly(partition(1), partition(2));
    }

    @Test
    void rejectsOpeningLogTwice() {
        var directory = fixture.open();
        var log = open(directory, 1);

        assertThatThrownBy(() -> open(directory, 1)).isInstanceOf(IllegalStateException.class);
        log.close();
        open(directory, 1).close();
    }

    @Test
    void partitionDeletionIsImmediateAndDurable() {
        var background = new ArrayDeque<Runnable>();
        var directory = fixture.open(LogFixture.BUDGETS, background::add);
        var log = open(directory, 1);
        log.append(batch("a", 1), 0, 0);
        LogFixture.flush(log);
        directory.checkpoint();

        directory.delete(partition(1));

        assertThat(directory.partitions()).isEmpty();
        var crashed = fixture.on(disk.crashed(CrashPolicy.none()));
        var later = crashed.open();
        assertThat(later.partitions()).isEmpty();
        assertThat(open(later, 1).logEndOffset()).isZero();
        drain(background);
        assertThat(disk.list(DATA)).noneMatch(path -> path.toString().endsWith(".gone"));
        assertThat(disk.list(DATA)).noneMatch(path -> disk.isDirectory(path));
    }

    @Test
    void latePreallocatedFileReleasesItsSpace() {
        var background = new ArrayDeque<Runnable>();
        var directory = fixture.open(LogFixture.BUDGETS, background::add);
        var log = open(directory, 1);
        // Create segments and request more preallocated files before the first request has run.
        while (log.segments().size() < 3 || log.segments().getLast().sizeBytes() < 1_500) {
            log.append(batch("v", 1), 0, 0);
        }

        drain(background);
        log.close();
        directory.close();
        drain(background);

        assertThat(directory.preallocatedBytes()).isZero();
        assertThat(disk.list(DATA.resolve(partition(1).directoryName())))
                .noneMatch(path -> path.toString().endsWith(SegmentFileNames.PREALLOCATED));
    }

    @Test
    void completesDeletionInterruptedByCrash() {
        var directory = fixture.open(LogFixture.BUDGETS, new ArrayDeque<Runnable>()::add);
        open(directory, 1).append(batch("a", 1), 0, 0);
        directory.delete(partition(1));
        var crashed = disk.crashed(CrashPolicy.all());

        fixture.on(crashed).open();

        assertThat(crashed.list(DATA)).noneMatch(crashed::isDirectory);
    }

    @Test
    void deletingUnknownPartitionDoesNothing() {
        fixture.open().delete(partition(5));
    }

    @Test
    void recreatedPartitionStartsEmpty() {
        var directory = fixture.open();
        open(directory, 1).append(batch("a", 3), 0, 0);
        directory.delete(partition(1));

        var log = open(directory, 1);

        assertThat(log.logEndOffset()).isZero();
        log.append(batch("b", 1), 0, 0);
        assertThat(log.logEndOffset()).isEqualTo(1);
    }

    @Test
    void quarantinedLogIsRetainedAndPartitionStartsEmpty() {
        var directory = fixture.open();
        var corrupt = open(directory, 1);
        corrupt.append(batch("a", 3), 0, 0);
        corrupt.close();
        directory.checkpoint();

        var quarantined = directory.quarantineLog(partition(1), 1_000);

        assertThat(directory.partitions()).isEmpty();
        assertThat(open(directory, 1).logEndOffset()).isZero();
        assertThat(disk.list(quarantined)).isNotEmpty();
        directory.deleteQuarantined(directory.quarantine().list().getFirst());
        assertThat(disk.isDirectory(quarantined)).isFalse();
    }

    @Test
    void recoveryPointNeverExceedsDurableEndOffset() {
        var directory = fixture.open();
        var log = open(directory, 1);
        log.append(batch("a", 1), 0, 0);
        LogFixture.flush(log);
        log.append(batch("b", 1), 0, 0);
        directory.checkpoint();

        assertThat(recoveryPointAfterACrash()).isEqualTo(1);
        log.truncateTo(0);
        assertThat(recoveryPointAfterACrash()).isZero();
    }

    private long recoveryPointAfterACrash() {
        var after = fixture.on(disk.crashed(CrashPolicy.none())).open();
        return open(after, 1).recoveryReport().recoveryPoint();
    }

    @Test
    void checkpointsDurableEndOffsetsOfClosedLogs() {
        var directory = fixture.open();
        var log = open(directory, 1);
        log.append(batch("a", 4), 0, 0);
        log.close();
        directory.close();

        assertThat(recoveryPointAfterACrash()).isEqualTo(4);
    }

    @Test
    void partitionDirectoryNameUsesTopicId() {
        var id = new TopicIdPartition(new UUID(1, 2), 3);

        assertThat(id.directoryName()).isEqualTo("00000000-0000-0001-0000-000000000002-3");
        assertThat(TopicIdPartition.ofDirectoryName(id.directoryName())).contains(id);
        for (var name :
                new String[] {
                    "",
                    "topic-3",
                    id.topicId() + "-",
                    id.topicId() + "--3",
                    id.topicId() + "-03",
                    id.topicId() + "-3.gone",
                    id.topicId() + "-99999999999",
                    "../" + id.directoryName()
                }) {
            assertThat(TopicIdPartition.ofDirectoryName(name)).as(name).isEmpty();
        }
    }

    private static void drain(Queue<Runnable> tasks) {
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }
}
