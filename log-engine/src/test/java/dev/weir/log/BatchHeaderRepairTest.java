// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.record.RecordBatchFormat.ATTRIBUTES_POSITION;
import static dev.weir.record.RecordBatchFormat.BATCH_LENGTH_POSITION;
import static dev.weir.record.RecordBatchFormat.CRC_POSITION;
import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;
import static dev.weir.record.RecordBatchFormat.LEADER_EPOCH_POSITION;
import static dev.weir.record.RecordBatchFormat.MAGIC_POSITION;
import static dev.weir.record.RecordBatchFormat.MAX_TIMESTAMP_POSITION;
import static dev.weir.record.RecordBatchFormat.PRODUCER_ID_POSITION;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;

/// Tests recovery from bit flips in the batch header fields that the CRC does not cover: base
/// offset, length, leader epoch and magic. Most tests flip a bit on a simulated disk after a
/// process crash and then reopen the log.
class BatchHeaderRepairTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final int BATCHES = 12;

    /// The number of batches below the recovery point on the `flushed` disk.
    private static final int CHECKPOINTED_BATCHES = 4;

    private static final int BATCH_BYTES = LogFixture.batch("00", 2).remaining();
    private static final int BITS = CRC_POSITION * Byte.SIZE;

    private final SimulatedDisk liveDisk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(liveDisk, DIRECTORY);
    private List<ByteBuffer> written = List.of();
    private SimulatedDisk checkpointed = liveDisk;
    private SimulatedDisk flushed = liveDisk;

    /// Writes batches in three leader epochs. The last epoch has only two batches.
    @BeforeEach
    void simulateProcessCrash() {
        try (var directory = fixture.open();
                var log = LogFixture.log(directory)) {
            for (var i = 0; i < BATCHES; i++) {
                if (i == CHECKPOINTED_BATCHES) {
                    LogFixture.flush(log);
                    directory.checkpoint();
                }
                log.append(LogFixture.batch("%02d".formatted(i), 2), i / 5, 0);
            }
            LogFixture.flush(log);
            flushed = liveDisk.crashed(CrashPolicy.all());
            directory.checkpoint();
            checkpointed = liveDisk.crashed(CrashPolicy.all());
            written = LogFixture.batches(log, 0, 10_000);
        }
    }

    @Test
    void repairsEveryHeaderBitBelowRecoveryPoint() {
        for (var batch = 0; batch < BATCHES; batch++) {
            for (var bit = 0; bit < BITS; bit++) {
                assertThat(recoverAndRead(flipped(checkpointed, batch, bit)))
                        .as("bit %d of batch %d", bit, batch)
                        .isEqualTo(written);
            }
        }
    }

    @Test
    void neverTruncatesOrChangesEpochAboveRecoveryPoint() {
        var rejected = 0;
        for (var batch = 0; batch < BATCHES; batch++) {
            for (var bit = 0; bit < BITS; bit++) {
                if (batch == BATCHES - 1 && isPlausible(bit)) {
                    continue;
                }
                var disk = flipped(flushed, batch, bit);
                try {
                    assertThat(recoverAndRead(disk))
                            .as("bit %d of batch %d", bit, batch)
                            .isEqualTo(written);
                } catch (LogException.CorruptLogException e) {
                    assertThat(e).hasMessageContaining("EPOCH_UNCERTAIN");
                    rejected++;
                }
            }
        }
        // If the last two batches disagree on the epoch, recovery cannot determine the correct
        // value.
        assertThat(rejected).isLessThanOrEqualTo(2 * Integer.SIZE);
    }

    /// Returns whether flipping `bit` in the last batch could give a valid header: a base offset
    /// after a compaction gap, or the epoch of a new leader. No later batch can contradict it.
    private static boolean isPlausible(int bit) {
        var at = bit / Byte.SIZE;
        return at < BATCH_LENGTH_POSITION || (at >= LEADER_EPOCH_POSITION && at < MAGIC_POSITION);
    }

    @Test
    void epochHistoryRestoresEpochOfCorruptBatch() {
        var raised = flipped(checkpointed, 3, LEADER_EPOCH_POSITION * Byte.SIZE + 3);
        flip(raised, 4 * BATCH_BYTES - 1, 0);
        try (var directory = fixture.on(raised).open();
                var log = LogFixture.log(directory)) {
            assertThat(log.logEndOffset()).isEqualTo(2 * BATCHES);
            assertThat(LogFixture.batches(log, 8, 10_000)).isEqualTo(written.subList(4, BATCHES));
            assertThatThrownBy(() -> log.read(6, 1, 8, true))
                    .isInstanceOf(LogException.CorruptLogException.class);
        }
    }

    @Test
    void corruptBatchNextToCorruptLengthLosesNoOtherBatch() {
        var disk = flipped(checkpointed, 5, BATCH_LENGTH_POSITION * Byte.SIZE + 7);
        flip(disk, 5 * BATCH_BYTES - 1, 0);
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            assertThat(log.logEndOffset()).isEqualTo(2 * BATCHES);
            assertThat(LogFixture.batches(log, 10, 10_000)).isEqualTo(written.subList(5, BATCHES));
        }
    }

    /// With a wrong length, the batch could never be repaired, and it would hide the flushed
    /// batches that follow it. The second flip hits a value, a record's length or the compression
    /// codec.
    @Test
    void corruptBatchAtRecoveryPointIsKeptOnlyWithItsOriginalLength() {
        for (int at : List.of(BATCH_BYTES - 2, HEADER_BYTES, ATTRIBUTES_POSITION + 1)) {
            for (var bit = 2 * Byte.SIZE; bit < Integer.SIZE; bit++) {
                // Without readable records, a final zero byte looks like preallocated space.
                if (at == BATCH_BYTES - 2 || bit != 3 * Byte.SIZE) {
                    assertOpenFails(checkpointed, BATCHES - 1, bit, at);
                }
                assertOpenFails(flushed, CHECKPOINTED_BATCHES - 1, bit, at);
            }
        }
        var disk = flipped(checkpointed, BATCHES - 1, (BATCH_BYTES - 2) * Byte.SIZE);
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            assertThat(log.logEndOffset()).isEqualTo(2 * BATCHES);
        }
    }

    private void assertOpenFails(SimulatedDisk intact, int batch, int lengthBit, int otherByte) {
        var disk = flipped(intact, batch, BATCH_LENGTH_POSITION * Byte.SIZE + lengthBit);
        flip(disk, batch * BATCH_BYTES + otherByte, 0);
        try (var directory = fixture.on(disk).open()) {
            assertThatThrownBy(
                            () -> LogFixture.log(directory).close(),
                            "length bit %d and byte %d of batch %d",
                            lengthBit,
                            otherByte,
                            batch)
                    .isInstanceOf(LogException.CorruptLogException.class);
        }
    }

    @Test
    void readResumesAfterBatchWithCorruptBaseOffset() {
        var disk = checkpointed.crashed(CrashPolicy.all());
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            flip(disk, 2 * BATCH_BYTES + Long.BYTES - 1, 5);

            assertThatThrownBy(() -> log.read(4, 1, 2 * BATCHES, true))
                    .isInstanceOfSatisfying(
                            LogException.CorruptLogException.class,
                            corruption -> assertThat(corruption.nextOffset()).hasValue(6));
        }
    }

    @Test
    void truncatesOpenLogAfterBatchWithCorruptLength() {
        var disk = checkpointed.crashed(CrashPolicy.all());
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            // Corrupt the last batch before the truncation point, so that no index entry lies
            // between them.
            flip(disk, 6 * BATCH_BYTES + BATCH_LENGTH_POSITION, 7);

            assertThat(log.truncateTo(14)).isEqualTo(14);
            assertThat(LogFixture.batches(log, 0, 10_000)).isEqualTo(written.subList(0, 7));
        }
    }

    @Test
    void truncatesOpenLogNextToBatchWithCorruptLengthAndRecords() {
        for (int batch = 6; batch <= 7; batch++) {
            for (int bit = 0; bit < Integer.SIZE; bit++) {
                var disk = checkpointed.crashed(CrashPolicy.all());
                try (var directory = fixture.on(disk).open();
                        var log = LogFixture.log(directory)) {
                    int length = batch * BATCH_BYTES + BATCH_LENGTH_POSITION;
                    flip(disk, length + bit / Byte.SIZE, bit % Byte.SIZE);
                    flip(disk, (batch + 1) * BATCH_BYTES - 2, 0);

                    assertThat(log.truncateTo(14)).isEqualTo(14);

                    // Undoing the second flip stands in for the repair from another replica.
                    flip(disk, (batch + 1) * BATCH_BYTES - 2, 0);
                    assertThat(LogFixture.batches(log, 0, 10_000)).isEqualTo(written.subList(0, 7));
                }
            }
        }
    }

    @Test
    void truncationEndsAtRequestedOffsetDespiteCorruptHeaderOnEitherSide() {
        for (int batch = 6; batch <= 7; batch++) {
            for (int bit = 0; bit < HEADER_BYTES * Byte.SIZE; bit++) {
                var disk = checkpointed.crashed(CrashPolicy.all());
                try (var directory = fixture.on(disk).open();
                        var log = LogFixture.log(directory)) {
                    flip(disk, batch * BATCH_BYTES + bit / Byte.SIZE, bit % Byte.SIZE);

                    assertThat(log.truncateTo(14))
                            .as("bit %d of batch %d", bit, batch)
                            .isEqualTo(14);

                    if (batch == 7 || bit < BITS) {
                        assertThat(LogFixture.batches(log, 0, 10_000))
                                .isEqualTo(written.subList(0, 7));
                    } else {
                        assertThatThrownBy(() -> log.read(12, 1, 14, true))
                                .isInstanceOf(LogException.CorruptLogException.class);
                    }
                }
            }
        }
    }

    @Test
    void recoveryPointIsNotRecordedBeforeFirstEpochHistoryIsDurable() {
        var disk = new SimulatedDisk();
        var fresh = LogFixture.formatted(disk, DIRECTORY);
        try (var directory = fresh.open();
                var log = LogFixture.log(directory)) {
            log.append(LogFixture.batch("00", 2), 0, 0);
            LogFixture.flush(log);
            directory.checkpoint();
            var afterPowerLoss = disk.crashed(CrashPolicy.none());

            flip(afterPowerLoss, LEADER_EPOCH_POSITION, 3);

            assertThat(recoverAndRead(afterPowerLoss))
                    .isEqualTo(LogFixture.batches(log, 0, 10_000));
        }
    }

    @Test
    void producerStatesAreRebuiltPastCorruptOffsetDeltaOrRecordCount() {
        for (int field :
                List.of(
                        RecordBatchFormat.LAST_OFFSET_DELTA_POSITION,
                        RecordBatchFormat.RECORD_COUNT_POSITION)) {
            for (int bit = 0; bit < Integer.SIZE; bit++) {
                var disk = new SimulatedDisk();
                try (var directory = LogFixture.formatted(disk, DIRECTORY).open();
                        var log = LogFixture.log(directory)) {
                    // Truncating the second producer's only batch forces a rebuild of the producer
                    // state.
                    for (int sequence = 0; sequence < 3; sequence++) {
                        log.append(LogFixture.batchOf(1, sequence, "a"), 0, 0);
                    }
                    log.append(LogFixture.batchOf(2, 0, "a"), 0, 0);
                    LogFixture.flush(log);
                    directory.checkpoint();
                    flip(disk, field + bit / Byte.SIZE, bit % Byte.SIZE);

                    assertThat(log.truncateTo(3)).isEqualTo(3);

                    assertThat(LongStream.range(0, 100).filter(log.producers().lastOffsets()))
                            .as("bit %d at %d", bit, field)
                            .containsExactly(2L);
                }
            }
        }
    }

    @Test
    void retryOfBatchWithCorruptLastOffsetIsDuplicate() {
        int field = RecordBatchFormat.LAST_OFFSET_DELTA_POSITION;
        for (int at = field; at < field + Integer.BYTES; at++) {
            assertRetriesAreDuplicates(0x01, at);
            assertRetriesAreDuplicates(0xff, at);
            assertRetriesAreDuplicates(0xff, at, HEADER_BYTES + 6);
        }
    }

    @Test
    void retryOfBatchWithFlippedBitInProducerFieldsIsDuplicate() {
        for (int at = PRODUCER_ID_POSITION; at < HEADER_BYTES; at++) {
            assertRetriesAreDuplicates(0x01, at);
            assertRetriesAreDuplicates(0x80, at);
        }
    }

    /// Corrupts each of a producer's batches in turn, and rebuilds the state with a truncation.
    private void assertRetriesAreDuplicates(int mask, int... positions) {
        long batchBytes = LogFixture.batchOf(1, 0, "a").remaining();
        for (int batch = 0; batch < 3; batch++) {
            var disk = new SimulatedDisk();
            try (var directory = LogFixture.formatted(disk, DIRECTORY).open();
                    var log = LogFixture.log(directory)) {
                for (int sequence = 0; sequence < 3; sequence++) {
                    log.append(LogFixture.batchOf(1, sequence, "a"), 0, 0);
                }
                log.append(LogFixture.batchOf(2, 0, "a"), 0, 0);
                LogFixture.flush(log);
                directory.checkpoint();
                for (int at : positions) {
                    assertThat(
                                    disk.corrupt(
                                            segment(),
                                            Math.toIntExact(batch * batchBytes + at),
                                            mask))
                            .isTrue();
                }

                assertThat(log.truncateTo(3)).isEqualTo(3);

                assertThat(log.checkSequence(1, (short) 0, batch, 1, 0))
                        .as("mask %d at %d of batch %d", mask, positions[0], batch)
                        .isEqualTo(new SequenceCheck.Duplicate(batch, batch, 1_000));
                assertThat(log.scrub().isCorrupt()).isTrue();
            }
        }
    }

    @Test
    void corruptDurableBatchTruncatesNothingAboveRecoveryPoint() {
        var recovered = flushed.crashed(CrashPolicy.all());
        try (var directory = fixture.on(recovered).open();
                var _ = LogFixture.log(directory)) {
            // The sidecar now covers all batches, but the recovery point has not advanced.
            assertCorruptionTruncatesNothing(recovered.crashed(CrashPolicy.all()));
        }
    }

    private void assertCorruptionTruncatesNothing(SimulatedDisk sealed) {
        for (var batch = 0; batch < CHECKPOINTED_BATCHES; batch++) {
            for (var field : List.of(MAX_TIMESTAMP_POSITION, CRC_POSITION, PRODUCER_ID_POSITION)) {
                var disk = flipped(sealed, batch, field * Byte.SIZE);
                flip(disk, (batch + 1) * BATCH_BYTES - 1, 0);
                try (var directory = fixture.on(disk).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(log.logEndOffset()).isEqualTo(2 * BATCHES);
                }
            }
        }
    }

    @Test
    void repairsFramingInSegmentThatRecoverySkips() {
        var closed = checkpointed.crashed(CrashPolicy.all());
        recoverAndRead(closed);
        for (var batch = 0; batch < BATCHES; batch++) {
            for (var bit :
                    List.of(
                            BATCH_LENGTH_POSITION * Byte.SIZE + 8,
                            MAGIC_POSITION * Byte.SIZE + 1)) {
                assertThat(recoverAndRead(flipped(closed, batch, bit)))
                        .as("bit %d of batch %d", bit, batch)
                        .isEqualTo(written);
            }
        }
    }

    /// No later batch in the segment shows the correct offset, so the repair uses the next segment.
    @Test
    void repairsBaseOffsetOfSingleBatchSegment() {
        var disk = new SimulatedDisk();
        var segments = LogFixture.formatted(disk, DIRECTORY);
        List<ByteBuffer> all;
        try (var directory = segments.open();
                var log = LogFixture.log(directory)) {
            // Each batch fills a segment.
            for (var text : List.of("a", "b", "c")) {
                log.append(LogFixture.batch(text.repeat(1_500), 1), 0, 0);
            }
            LogFixture.flush(log);
            directory.checkpoint();
            all = LogFixture.batches(log, 0, 10_000);
        }
        for (var bit = 0; bit < BATCH_LENGTH_POSITION * Byte.SIZE; bit++) {
            var changed = disk.crashed(CrashPolicy.all());
            var file =
                    segments.partitionPath().resolve(SegmentFileNames.of(1, SegmentFileNames.LOG));
            // Recovery scans the segment only if its sidecar is missing.
            changed.delete(file.resolveSibling(SegmentFileNames.of(1, SegmentFileNames.SIDECAR)));
            assertThat(changed.corrupt(file, bit / Byte.SIZE, 1 << bit % Byte.SIZE)).isTrue();
            try (var directory = segments.on(changed).open();
                    var log = LogFixture.log(directory)) {
                assertThat(LogFixture.batches(log, 0, 10_000)).as("bit %d", bit).isEqualTo(all);
            }
        }
    }

    /// The recovery point is written only periodically, but the sealing of a segment is persisted
    /// with its flush.
    @Test
    void sealedSegmentCorruptionIsNotTreatedAsTornTail() {
        var disk = new SimulatedDisk();
        var segments = LogFixture.formatted(disk, DIRECTORY);
        try (var directory = segments.open();
                var log = LogFixture.log(directory)) {
            for (var text : List.of("a", "b", "c")) {
                log.append(LogFixture.batch(text.repeat(1_500), 1), 0, 0);
            }
            LogFixture.flush(log);
            var changed = disk.crashed(CrashPolicy.all());
            var file =
                    segments.partitionPath().resolve(SegmentFileNames.of(1, SegmentFileNames.LOG));
            changed.corrupt(file, BATCH_LENGTH_POSITION + 3, 1 << 5);
            changed.corrupt(file, 500, 1);

            assertThatThrownBy(() -> LogFixture.log(segments.on(changed).open()))
                    .isInstanceOf(LogException.CorruptLogException.class)
                    .hasMessageContaining("DURABLE_BYTES_CORRUPT");
        }
    }

    @Test
    void headerRepairIsDurable() {
        var disk = flipped(checkpointed, 3, MAGIC_POSITION * Byte.SIZE);

        assertThat(recoverAndRead(disk)).isEqualTo(written);
        // The repair survives an immediate power loss.
        var after = disk.crashed(CrashPolicy.none());

        try (var file = after.open(segment());
                var intact = checkpointed.open(segment())) {
            assertThat(bytes(file)).isEqualTo(bytes(intact));
        }
    }

    private static ByteBuffer bytes(DiskFile file) {
        var bytes = ByteBuffer.allocate(BATCHES * BATCH_BYTES);
        file.read(0, bytes);
        return bytes.flip();
    }

    private List<ByteBuffer> recoverAndRead(SimulatedDisk disk) {
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            return LogFixture.batches(log, 0, 10_000);
        }
    }

    private Path segment() {
        return fixture.partitionPath().resolve(SegmentFileNames.of(0, SegmentFileNames.LOG));
    }

    private SimulatedDisk flipped(SimulatedDisk intact, int batch, int bit) {
        var disk = intact.crashed(CrashPolicy.all());
        flip(disk, batch * BATCH_BYTES + bit / Byte.SIZE, bit % Byte.SIZE);
        return disk;
    }

    private void flip(SimulatedDisk disk, int position, int bit) {
        assertThat(disk.corrupt(segment(), position, 1 << bit)).isTrue();
    }
}
