// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.log.recovery.RecoveryFixture.BATCH_BYTES;
import static dev.weir.log.recovery.RecoveryFixture.batch;
import static dev.weir.log.recovery.RecoveryFixture.batches;
import static dev.weir.log.recovery.RecoveryFixture.ranges;
import static dev.weir.log.recovery.RecoveryFixture.rules;
import static dev.weir.log.recovery.RecoveryMode.KEEP_ALL;
import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;
import static dev.weir.record.RecordBatchFormat.LAST_OFFSET_DELTA_POSITION;
import static dev.weir.record.RecordBatchFormat.MAGIC_POSITION;
import static dev.weir.record.RecordBatchFormat.RECORD_COUNT_POSITION;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogFixture;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.List;

/// Tests how log recovery handles a segment whose batches contradict its index file (the *sidecar*)
/// or the log's history of leader epochs. The tests check which batches recovery keeps or repairs,
/// and when it rejects the segment as corrupt.
class SegmentRecoveryScannerTest {

    /// The position of the lowest byte of a batch's base offset.
    private static final int OFFSET_BYTE = Long.BYTES - 1;

    private final RecoveryFixture log = new RecoveryFixture();

    private LogRecovery.Result recover(long recoveryPoint) {
        return log.recover(recoveryPoint, KEEP_ALL);
    }

    private void assertCorrupt(long recoveryPoint) {
        assertThatThrownBy(() -> log.recoverWithFullScan(recoveryPoint))
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("DURABLE_BYTES_CORRUPT");
    }

    private static SegmentIndex.Entry moved(SegmentIndex.Entry entry, int offsets, int bytes) {
        return new SegmentIndex.Entry(
                entry.offset() + offsets,
                entry.position() + bytes,
                entry.maxTimestampMs(),
                entry.chain());
    }

    // ---- the sidecar

    @Test
    void nextSegmentEndsASealedSegmentBeforeItsRecordedEnd() {
        log.writeEpochs();
        log.writeSealed(0, batches(0, 1, 2, 3));
        log.writeSealed(2, batches(2, 3));

        assertThat(ranges(recover(4))).containsExactly("0-2", "2-4");
    }

    @Test
    void rejectsSealedSegmentThatLostItsEnd() {
        log.writeEpochs();
        log.writeSealed(0, batches(0, 1, 2, 3));
        log.trim(log.files.log(0), 2L * BATCH_BYTES);

        assertThatThrownBy(() -> recover(4)).isInstanceOf(LogException.CorruptLogException.class);
    }

    @Test
    void repairsOffsetOfTheBatchAtWhichTheScanWouldStart() {
        log.writeEpochs();
        log.writeActive(0, batches(0, 1, 2, 3));
        log.flip(2 * BATCH_BYTES + OFFSET_BYTE, 0x10);

        var result = recover(3);

        assertThat(rules(result)).contains("HEADER_REPAIRED");
        assertThat(result.logEndOffset()).isEqualTo(4);
    }

    @Test
    void lastBatchWhoseOffsetMayHaveAWrongBitIsKeptOnlyInASealedSegment() {
        log.writeEpochs();
        log.writeSealed(0, batches(0, 1, 6));
        assertThat(log.recover(0, RecoveryMode.TRUNCATE_AMBIGUOUS_GAP).logEndOffset()).isEqualTo(7);

        log.writeActive(7, batches(7, 24));
        assertThat(log.recover(7, RecoveryMode.TRUNCATE_AMBIGUOUS_GAP).logEndOffset()).isEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"1, 0, false", "0, -1, false", "1, 0, true", "0, -1, true"})
    void rejectsDurableBatchesThatContradictAnIndexEntry(
            int offsets, int bytes, boolean isAfterCorruptBatch) {
        var index = log.writeBatches(0, batches(0, 1, 2, 3));
        var entry = moved(index.entries().getFirst(), offsets, bytes);
        log.writeSidecar(0, List.of(entry), index.end());
        if (isAfterCorruptBatch) {
            log.corruptValue(1);
        }

        assertCorrupt(4);
    }

    @ParameterizedTest
    @CsvSource({"-1, 0", "0, -1"})
    void sidecarWhoseEndContradictsUnflushedBatchesIsRebuilt(int offsets, int bytes) {
        var index = log.writeBatches(0, batches(0, 1));
        log.writeSidecar(0, List.of(), moved(index.end(), offsets, bytes));
        assertCorrupt(3);

        var result = recover(0);

        assertThat(rules(result)).containsExactly("INTACT_SIDECAR_REBUILT");
        assertThat(result.logEndOffset()).isEqualTo(2);
    }

    @Test
    void rejectsUnflushedBatchesThatContradictAConfirmedSidecar() {
        log.writeActive(0, batches(0, 1, 2, 3, 4, 5));
        var other = LogFixture.copy(LogFixture.batch("others", 1));
        RecordBatch.stamp(other, 0, 3, 1);
        log.overwrite(log.files.log(0), 3L * BATCH_BYTES, other);

        assertThatThrownBy(() -> recover(0))
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining("CHECKSUM_MISMATCH");
    }

    // ---- compaction has removed the batch that ended at the recovery point

    @Test
    void keepsCompactedSegmentOnlyIfItIsExactlyAsWritten() {
        log.writeSealed(0, batches(0, 7));
        log.flip(MAGIC_POSITION, 1);
        assertCorrupt(2);

        log.flip(MAGIC_POSITION, 1);
        assertThat(ranges(recover(2))).containsExactly("0-8");
    }

    @Test
    void rejectsCompactedSegmentWhoseGapContainsTheNextSegment() {
        log.writeSealed(0, batches(0, 7));
        log.writeSealed(4, batches(4));

        assertCorrupt(2);
    }

    // ---- leader epochs

    @Test
    void rejectsDurableBatchesThatContradictTheEpochHistory() {
        log.writeEpochs();
        log.writeSealed(0, List.of(batch(0, 6), batch(1, 6)));

        assertCorrupt(2);
    }

    @Test
    void discardsEpochHistoryThatStartsBeyondTheBatchesWithAnOlderEpoch() {
        log.files.writeEpochs(LeaderEpochHistory.empty().assign(3, 10));
        log.writeActive(0, List.of(batch(0, 5), batch(1, 5)));

        recover(0);

        assertThat(log.files.readEpochs()).contains(LeaderEpochHistory.empty().assign(5, 0));
    }

    // ---- base offsets

    @Test
    void gapOfOneBitIsNotMistakenForACorruptOffset() {
        // Offsets 3 and 13 each differ from the expected offset in one bit.
        log.writeActive(0, batches(0, 3, 4));
        log.writeActive(5, batches(13));

        var result = recover(0);

        assertThat(ranges(result)).containsExactly("0-5", "5-14");
        assertThat(rules(result)).doesNotContain("HEADER_REPAIRED");
    }

    @Test
    void doesNotRepairATruncatedBatchIntoTheNextSegment() {
        log.writeActive(0, batches(0, 1, 3));
        log.writeActive(2, batches(2));

        var result = recover(0);

        assertThat(ranges(result)).containsExactly("0-2", "2-3");
        assertThat(rules(result)).doesNotContain("HEADER_REPAIRED");
    }

    @Test
    void doesNotRepairOffsetThatOnlyOneOfTwoFollowingBatchesConfirms() {
        log.writeActive(0, batches(0, 1, 2, 9));
        log.flip(BATCH_BYTES + OFFSET_BYTE, 2);

        assertCorrupt(10);
    }

    @Test
    void doesNotRepairOffsetOfBatchThatWouldStillOverlapTheNextSegment() {
        log.writeActive(0, List.of(batch(0, 1), batch(5, 1, 3)));
        log.writeActive(2, batches(2));

        assertCorrupt(3);
    }

    @Test
    void repairsOffsetOfLastBatchOfSegmentThatEndsAtRecoveryPoint() {
        log.writeActive(0, batches(0, 1));
        log.writeActive(2, batches(2));
        log.flip(BATCH_BYTES + OFFSET_BYTE, 1);

        assertThat(ranges(recover(2))).containsExactly("0-2", "2-3");
    }

    // ---- durable batches with a wrong CRC

    @Test
    void keepsCorruptBatchWhoseEpochFitsBetweenItsNeighbors() {
        log.writeBatches(0, List.of(batch(0, 1), batch(1, 2), batch(2, 3)));
        log.corruptValue(1);

        assertThat(recover(3).logEndOffset()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({
        // offset and epoch of the corrupt batch, offset of the next batch
        "0, 2, 2",
        "1, 1, 2",
        "1, 3, 2",
        "1, 2, 5",
    })
    void rejectsCorruptBatchThatItsNeighborsDoNotConfirm(long offset, int epoch, long nextOffset) {
        log.writeBatches(0, List.of(batch(0, 2), batch(offset, epoch), batch(nextOffset, 2)));
        log.corruptValue(1);

        assertCorrupt(nextOffset + 1);
    }

    @Test
    void keepsCorruptLastBatchOfSealedSegment() {
        log.writeSealed(0, batches(0, 1));
        log.corruptValue(1);

        assertThat(recover(2).logEndOffset()).isEqualTo(2);
    }

    @Test
    void keepsCorruptBatchAtRecoveryPointThatAGapFollows() {
        log.writeSealed(0, batches(0, 1, 9));
        log.corruptValue(1);

        assertThat(recover(2).logEndOffset()).isEqualTo(10);
    }

    /// The record's length is zero, or a varint that does not end.
    @ParameterizedTest
    @ValueSource(longs = {0, 0xFEFF_FFFF_FF00_0000L})
    void endOfFileConfirmsCorruptBatchWhoseRecordLengthIsInvalid(long bytes) {
        log.writeActive(0, batches(0));
        var length = ByteBuffer.allocate(Long.BYTES).putLong(0, bytes).limit(5);
        log.overwrite(log.files.log(0), HEADER_BYTES, length);

        assertThat(recover(1).logEndOffset()).isOne();
    }

    @Test
    void endOfFileConfirmsCompactedBatchWhoseRecordCountIsCorrupt() {
        var batch = batch(0, 1).putInt(LAST_OFFSET_DELTA_POSITION, 2);
        log.writeActive(0, List.of(batch.putInt(RECORD_COUNT_POSITION, 3)));

        assertThat(recover(3).logEndOffset()).isEqualTo(3);
    }
}
