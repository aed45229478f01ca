// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.recovery.RecoveryReport;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// Tests log recovery on files that were changed by a crash, by disk corruption or by an operator.
class LogRecoveryTest {

    /// The position of the second byte of a batch's length field.
    private static final int LENGTH_OFFSET = 9;

    private static final int BATCH_BYTES = batch("aa", 1).remaining();

    private SimulatedDisk disk;
    private LogFixture fixture;
    private LogDirectory directory;
    private PartitionLog log;

    @BeforeEach
    void openLog() {
        disk = new SimulatedDisk();
        fixture = LogFixture.formatted(disk, Path.of("/data"));
        directory = fixture.open();
        log = LogFixture.log(directory);
    }

    private void appendRecords(int count) {
        for (var i = 0; i < count; i++) {
            log.append(batch("%02d".formatted(log.logEndOffset()), 1), 1, 0);
        }
    }

    /// Simulates a crash that preserves everything written.
    private void crash() {
        disk = disk.crashed(CrashPolicy.all());
        fixture = fixture.on(disk);
    }

    private void reopen() {
        directory = fixture.open();
        log = LogFixture.log(directory);
    }

    private Path file(long base, String suffix) {
        return fixture.partitionPath().resolve(SegmentFileNames.of(base, suffix));
    }

    private void overwrite(Path path, long position, byte... bytes) {
        try (var file = disk.open(path)) {
            file.write(position, ByteBuffer.wrap(bytes));
        }
    }

    private List<String> rules() {
        return log.recoveryReport().findings().stream().map(RecoveryReport.Finding::rule).toList();
    }

    private void expectRecords(long count) {
        assertThat(log.logEndOffset()).isEqualTo(count);
        assertThat(log.durableEndOffset()).isEqualTo(count);
        assertThat(LogFixture.batches(log, 0, 10_000)).hasSize((int) count);
        // The recovered log accepts appends.
        log.append(batch("on", 1), 9, 0);
        assertThat(LogFixture.batches(log, 0, 10_000)).hasSize((int) count + 1);
    }

    @Test
    void keepsUnflushedActiveSegmentAndMakesItDurable() {
        appendRecords(30);
        // Simulate a process crash: no data is lost, but none is durable.
        directory.close();
        reopen();
        assertThat(rules()).contains("INTACT_ACTIVE");

        // The recovered records survive an immediate power loss.
        disk = disk.crashed(CrashPolicy.none());
        fixture = fixture.on(disk);
        reopen();

        expectRecords(30);
    }

    @Test
    void truncatesTornTail() {
        appendRecords(5);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 5L * BATCH_BYTES, new byte[] {1, 2, 3});
        reopen();

        assertThat(rules()).containsExactly("TRUNCATE_TORN_TAIL");
        expectRecords(5);
    }

    @Test
    void failedWriteInEarlierSegmentTruncatesNothing() {
        appendRecords(60);
        var end = log.segments().getFirst().endOffset();
        assertThat(log.segments()).hasSizeGreaterThan(2);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), end * BATCH_BYTES, new byte[] {1, 2, 3});
        reopen();

        assertThat(rules()).containsOnly("INTACT_ACTIVE");
        expectRecords(60);
    }

    @Test
    void truncatesAtNonDurableBatchWithBadCrc() {
        appendRecords(5);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 4L * BATCH_BYTES - 1, (byte) 99);
        reopen();

        assertThat(rules()).containsExactly("TRUNCATE_BAD_CRC");
        expectRecords(3);
    }

    @Test
    void neverOverwritesTornTail() {
        appendRecords(5);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 5L * BATCH_BYTES, new byte[] {1, 2, 3});
        reopen();
        log.append(batch("on", 1), 9, 0);

        assertThat(log.segments()).extracting(SegmentInfo::baseOffset).containsExactly(0L, 5L);
        try (var segment = disk.open(file(0, SegmentFileNames.LOG))) {
            var tail = ByteBuffer.allocate(3);
            segment.read(5L * BATCH_BYTES, tail);
            assertThat(tail.array()).containsExactly(1, 2, 3);
        }
    }

    @Test
    void rejectsCorruptDurableBytesWithoutModifyingFiles() {
        appendRecords(5);
        LogFixture.flush(log);
        directory.checkpoint();
        appendRecords(2);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 2L * BATCH_BYTES + LENGTH_OFFSET, (byte) 99);
        disk.delete(file(0, SegmentFileNames.SIDECAR));
        var before = disk.list(fixture.partitionPath());

        assertThatThrownBy(this::reopen)
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("DURABLE_BYTES_CORRUPT");
        assertThat(disk.list(fixture.partitionPath())).isEqualTo(before);
    }

    @Test
    void opensWithCorruptDurableBatchAndServesOthers() {
        appendRecords(5);
        LogFixture.flush(log);
        directory.checkpoint();
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 3L * BATCH_BYTES - 1, (byte) 99);

        reopen();

        assertThat(log.logEndOffset()).isEqualTo(5);
        assertThatThrownBy(() -> log.read(2, 1, 5, true))
                .isInstanceOf(LogException.CorruptLogException.class);
        assertThat(log.read(3, 1, 5, true)).isInstanceOf(ReadResult.Batches.class);
    }

    @Test
    void rejectsMissingTailBelowRecoveryPoint() {
        appendRecords(5);
        LogFixture.flush(log);
        directory.checkpoint();
        crash();
        try (var segment = disk.open(file(0, SegmentFileNames.LOG))) {
            segment.trimTo(4L * BATCH_BYTES);
        }

        assertThatThrownBy(this::reopen).isInstanceOf(LogException.CorruptLogException.class);
    }

    @Test
    void rejectsMissingDurablePartitionDirectory() {
        appendRecords(5);
        LogFixture.flush(log);
        directory.checkpoint();
        crash();
        disk.list(fixture.partitionPath()).forEach(disk::delete);
        disk.delete(fixture.partitionPath());

        assertThatThrownBy(this::reopen).isInstanceOf(LogException.CorruptLogException.class);
    }

    @Test
    void rebuildsAMissingSidecar() {
        appendRecords(40);
        log.close();
        directory.close();
        crash();
        disk.delete(file(0, SegmentFileNames.SIDECAR));
        reopen();

        assertThat(rules()).contains("INTACT_SIDECAR_REBUILT");
        expectRecords(40);
    }

    @Test
    void rebuildsCorruptSidecar() {
        appendRecords(40);
        log.close();
        directory.close();
        crash();
        overwrite(file(0, SegmentFileNames.SIDECAR), 20, (byte) 99);
        reopen();

        assertThat(rules()).contains("INTACT_SIDECAR_REBUILT");
        expectRecords(40);
    }

    @Test
    void rejectsSidecarOfAnotherPartition() {
        appendRecords(5);
        var other = new TopicIdPartition(new UUID(8, 8), 0);
        try (var foreign = PartitionLog.open(directory, other, LogFixture.SMALL, 0)) {
            foreign.append(batch("zz", 1), 1, 0);
        }
        crash();
        var foreignSidecar =
                fixture.partitionPath()
                        .resolveSibling(other.directoryName())
                        .resolve(SegmentFileNames.of(0, SegmentFileNames.SIDECAR));
        disk.rename(foreignSidecar, file(0, SegmentFileNames.SIDECAR));

        assertThatThrownBy(this::reopen)
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("FOREIGN_SIDECAR");
    }

    @Test
    void ignoresStaleSidecarOfEarlierSegment() {
        appendRecords(3);
        LogFixture.flush(log);
        log.truncateTo(2);
        var stale = sidecarBytes();
        log.truncateTo(0);
        appendRecords(9);
        crash();
        disk.delete(file(0, SegmentFileNames.SIDECAR));
        try (var sidecar = disk.create(file(0, SegmentFileNames.SIDECAR))) {
            sidecar.write(0, stale);
        }
        // Make the batches differ from those that the stale sidecar describes.
        overwriteEpochs();
        reopen();

        assertThat(rules()).containsExactly("INTACT_SIDECAR_REBUILT");
        expectRecords(9);
    }

    // The batch CRC does not cover the leader epoch, but the sidecar's chained checksum does.
    private void overwriteEpochs() {
        for (var i = 0; i < 9; i++) {
            overwrite(file(0, SegmentFileNames.LOG), (long) i * BATCH_BYTES + 15, (byte) 2);
        }
    }

    private ByteBuffer sidecarBytes() {
        try (var sidecar = disk.open(file(0, SegmentFileNames.SIDECAR))) {
            var bytes = ByteBuffer.allocate((int) sidecar.sizeBytes());
            sidecar.read(0, bytes);
            return bytes.flip();
        }
    }

    @Test
    void detectsBatchesThatContradictSidecar() {
        appendRecords(30);
        log.close();
        directory.close();
        crash();
        // Change a leader epoch: the batch stays valid but no longer matches the sidecar.
        overwrite(file(0, SegmentFileNames.LOG), 3L * BATCH_BYTES + 15, (byte) 6);
        disk.delete(fixture.partitionPath().resolve("leader-epochs"));

        assertThatThrownBy(this::reopen)
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("DURABLE_BYTES_CORRUPT");
    }

    @Test
    void rejectsUncertainLeaderEpoch() {
        appendRecords(5);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 3L * BATCH_BYTES + 15, (byte) 6);

        assertThatThrownBy(this::reopen)
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("EPOCH_UNCERTAIN");
    }

    @Test
    void truncatesWhereOffsetDecreases() {
        appendRecords(5);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 3L * BATCH_BYTES + 7, (byte) 0);
        reopen();

        assertThat(rules()).containsExactly("TRUNCATE_OFFSET_DECREASED");
        expectRecords(3);
    }

    @Test
    void dropsSegmentsAboveTruncationPoint() {
        appendRecords(60);
        assertThat(log.segments()).hasSizeGreaterThan(2);
        crash();
        overwrite(file(0, SegmentFileNames.LOG), 2L * BATCH_BYTES - 1, (byte) 99);
        reopen();

        assertThat(rules()).startsWith("TRUNCATE_BAD_CRC", "ABOVE_TRUNCATION");
        expectRecords(1);
    }

    @Test
    void dropsSegmentsAboveALostTailThatEndsAtABatchBoundary() {
        appendRecords(30);
        var bases = log.segments().stream().map(SegmentInfo::baseOffset).toList();
        assertThat(bases).hasSizeGreaterThan(1);
        crash();
        try (var segment = disk.open(file(0, SegmentFileNames.LOG))) {
            segment.trimTo((bases.get(1) - 1) * BATCH_BYTES);
        }
        reopen();

        assertThat(rules()).contains("LOST_TAIL_BELOW");
        expectRecords(bases.get(1) - 1);
    }

    @Test
    void dropsWhatFollowsAMissingSegment() {
        appendRecords(60);
        var second = log.segments().get(1).baseOffset();
        crash();
        disk.delete(file(second, SegmentFileNames.LOG));
        reopen();

        assertThat(rules()).contains("LOST_TAIL_BELOW");
        expectRecords(second);
    }

    @Test
    void rejectsMissingDurableSegment() {
        appendRecords(60);
        LogFixture.flush(log);
        directory.checkpoint();
        var second = log.segments().get(1).baseOffset();
        var third = log.segments().get(2).baseOffset();
        crash();
        disk.delete(file(second, SegmentFileNames.LOG));

        assertThatThrownBy(this::reopen)
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("DURABLE_SEGMENT_MISSING")
                .hasMessageContaining("no segment holds offsets %d to %d", second, third - 1)
                .hasMessageNotContaining(file(third, SegmentFileNames.LOG).toString());
    }

    @Test
    void ignoresBatchesAboveNextSegmentBaseOffset() {
        appendRecords(8);
        log.truncateTo(5);
        log.append(batch("on", 1), 2, 0);
        LogFixture.flush(log);
        var before = LogFixture.batches(log, 0, 10_000);
        crash();
        // Without the sidecar, only the next base offset shows where the first segment was
        // truncated.
        disk.delete(file(0, SegmentFileNames.SIDECAR));
        reopen();

        assertThat(LogFixture.batches(log, 0, 10_000)).isEqualTo(before);
        expectRecords(6);
    }

    @Test
    void doesNotRestoreTruncatedRecords() {
        appendRecords(8);
        LogFixture.flush(log);
        log.truncateTo(5);
        disk = disk.crashed(CrashPolicy.none());
        fixture = fixture.on(disk);
        reopen();

        expectRecords(5);
    }

    @Test
    void removesLeftovers() {
        appendRecords(3);
        crash();
        var partition = fixture.partitionPath();
        for (var name :
                List.of(
                        "00000000000000000007.log.00ff.gone",
                        "00000000000000000009.sidecar",
                        "0000000000000abc.prepared",
                        "leader-epochs.tmp")) {
            if (!disk.exists(partition.resolve(name))) {
                disk.create(partition.resolve(name)).close();
            }
        }
        reopen();

        assertThat(rules()).filteredOn("LEFTOVER_REMOVED"::equals).hasSizeGreaterThanOrEqualTo(4);
        expectRecords(3);
    }

    @Test
    void keepsUnknownFiles() {
        appendRecords(3);
        crash();
        var foreign = fixture.partitionPath().resolve("notes.txt");
        disk.create(foreign).close();
        reopen();

        assertThat(disk.exists(foreign)).isTrue();
    }

    @Test
    void scansOnlyAboveRecoveryPoint() {
        appendRecords(200);
        LogFixture.flush(log);
        directory.checkpoint();
        crash();
        reopen();

        assertThat(log.recoveryReport().scannedBytes())
                .isLessThanOrEqualTo(LogFixture.SMALL.segmentBytes());
        expectRecords(200);
    }

    @Test
    void rebuildsMissingEpochHistory() {
        appendRecords(3);
        log.append(batch("bb", 1), 4, 0);
        log.append(batch("cc", 1), 7, 0);
        var epochs = log.epochs();
        log.close();
        directory.close();
        crash();
        disk.delete(fixture.partitionPath().resolve("leader-epochs"));
        reopen();

        assertThat(log.epochs()).isEqualTo(epochs);
    }

    @Test
    void replaysProducersFromTheNewestSnapshot() {
        for (var i = 0; i < 60; i++) {
            log.append(LogFixture.batchOf(5, i, "p" + i), 1, 0);
        }
        LogFixture.flush(log);
        log.append(LogFixture.batchOf(5, 60, "last"), 1, 0);
        crash();
        reopen();

        assertThat(log.checkSequence(5, (short) 0, 61, 1, 0))
                .isInstanceOf(SequenceCheck.InOrder.class);
        assertThat(log.checkSequence(5, (short) 0, 60, 1, 0))
                .isEqualTo(new SequenceCheck.Duplicate(60, 60, 1_000));
    }
}
