// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.log.recovery.RecoveryFixture.BATCH_BYTES;
import static dev.weir.log.recovery.RecoveryFixture.batches;
import static dev.weir.log.recovery.RecoveryFixture.ranges;
import static dev.weir.log.recovery.RecoveryMode.KEEP_ALL;
import static dev.weir.log.recovery.RecoveryMode.KEEP_VALID_PREFIX;
import static dev.weir.log.recovery.RecoveryMode.REJECT_TORN_TAIL;
import static dev.weir.log.recovery.RecoveryMode.TRUNCATE_AMBIGUOUS_GAP;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogFixture;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// Tests what each [RecoveryMode] keeps, discards and rejects in a log of several segments.
class RecoveryModeTest {

    private final RecoveryFixture log = new RecoveryFixture();

    RecoveryModeTest() {
        log.writeEpochs();
    }

    private void assertRejected(long recoveryPoint, RecoveryMode mode, String reason) {
        var before = log.disk.list(log.files.directory());
        assertThatThrownBy(() -> log.recover(recoveryPoint, mode))
                .isInstanceOf(LogException.CorruptLogException.class)
                .hasMessageContaining(reason);
        assertThat(log.disk.list(log.files.directory())).isEqualTo(before);
    }

    @Test
    void rejectsMissingDurableSegment() {
        log.writeSealed(0, batches(0, 1));
        log.writeSealed(4, batches(4, 5));
        assertRejected(6, KEEP_VALID_PREFIX, "DURABLE_SEGMENT_MISSING");
    }

    @Test
    void rejectsDeletedSegmentThatOnlyItsSealedSidecarShowsToBeDurable() {
        log.writeSealed(0, batches(0, 1));
        log.writeActive(2, batches(2));
        log.disk.delete(log.files.log(0));

        assertRejected(0, KEEP_ALL, "DURABLE_SEGMENT_MISSING");
    }

    @Test
    void sidecarOfAnInterruptedCopyDoesNotShowThatAGapWasDurable() {
        log.writeSealed(0, batches(0, 1));
        log.writeSealed(2, batches(2, 3));
        log.writeActive(4, batches(4));
        log.disk.rename(log.files.log(2), TailRewriter.temporaryPath(log.files.log(2)));

        assertThat(ranges(log.recover(2, KEEP_ALL))).containsExactly("0-2");
    }

    @Test
    void sidecarOfAnExpiredSegmentDoesNotShowThatALaterGapWasDurable() {
        log.writeSealed(0, batches(0, 1));
        log.writeSealed(2, batches(2, 3));
        log.writeActive(6, batches(6));
        log.files.writeLogStart(2);
        log.disk.delete(log.files.log(0));

        assertThat(ranges(log.recover(4, KEEP_ALL))).containsExactly("2-4");
    }

    @Test
    void rejectsMissingDurableTail() {
        log.writeSealed(0, batches(0, 1));
        assertRejected(6, KEEP_VALID_PREFIX, "batches up to offset 6");
    }

    @Test
    void rejectsForeignSegment() {
        log.writeSealed(0, batches(0, 1));
        var index = log.writeBatches(2, batches(2, 3));
        var foreign = new SegmentIdentity(new UUID(8, 8), 0, new UUID(9, 9), 1, 2);
        SegmentSidecar.replace(log.disk, log.files.sidecar(2), foreign, List.of(), index.end())
                .close();
        assertRejected(2, KEEP_VALID_PREFIX, "FOREIGN_SIDECAR");
    }

    @Test
    void rejectsDurableSegmentWithoutValidBatch() {
        log.writeSealed(0, batches(0, 1));
        log.trim(log.files.log(0), BATCH_BYTES / 2);
        assertRejected(2, KEEP_VALID_PREFIX, "DURABLE_BYTES_CORRUPT");
    }

    /// A segment is sealed only after its flush, so later records may have been acknowledged.
    @Test
    void rejectsCorruptSealedSegmentAboveRecoveryPoint() {
        log.writeSealed(0, batches(0, 1, 2, 3));
        log.writeActive(4, batches(4));
        log.corruptValue(3);
        assertRejected(2, KEEP_ALL, "DURABLE_BYTES_CORRUPT");
        assertRejected(2, KEEP_VALID_PREFIX, "DURABLE_BYTES_CORRUPT");
    }

    @Test
    void rejectsSealedSegmentWithoutValidBatchAboveRecoveryPoint() {
        log.writeSealed(0, batches(0, 1));
        log.writeSealed(2, batches(2, 3));
        log.writeActive(4, batches(4));
        log.trim(log.files.log(2), BATCH_BYTES / 2);
        assertRejected(2, KEEP_ALL, "DURABLE_BYTES_CORRUPT");
        assertRejected(2, KEEP_VALID_PREFIX, "DURABLE_BYTES_CORRUPT");
    }

    /// The base offset 5 differs from the expected offset 1 in one bit.
    @ParameterizedTest
    @CsvSource({"0, 1", "6, 6"})
    void lastBatchAfterAnAmbiguousGapIsKeptOnlyBelowRecoveryPoint(long recoveryPoint, long end) {
        log.writeActive(0, batches(0, 5));

        var result = log.recover(recoveryPoint, TRUNCATE_AMBIGUOUS_GAP);

        assertThat(result.logEndOffset()).isEqualTo(end);
    }

    @Test
    void keepsAmbiguousGapThatALaterBatchConfirms() {
        log.writeActive(0, batches(0, 5, 6));

        assertThat(ranges(log.recover(0, TRUNCATE_AMBIGUOUS_GAP))).containsExactly("0-7");
    }

    @Test
    void keepsAmbiguousGapThatALaterSegmentConfirms() {
        log.writeActive(0, batches(0, 5));
        log.writeActive(6, batches(6));

        assertThat(ranges(log.recover(0, TRUNCATE_AMBIGUOUS_GAP))).containsExactly("0-6", "6-7");
    }

    @Test
    void gapAfterSegmentWithoutRecordedEndIsAcceptedOnlyBelowRecoveryPoint() {
        log.writeBatches(0, batches(0, 1));
        log.writeActive(4, batches(4, 5));
        assertRejected(3, KEEP_ALL, "DURABLE_SEGMENT_MISSING");

        assertThat(ranges(log.recover(4, KEEP_ALL))).containsExactly("0-2", "4-6");
    }

    @Test
    void completesInterruptedDeletionBelowLogStart() {
        log.writeSealed(0, batches(0, 1));
        log.writeSealed(2, batches(2, 3));
        log.writeSealed(4, batches(4, 5));

        log.files.writeLogStart(3);
        assertThat(ranges(log.recover(6, KEEP_ALL))).containsExactly("2-4", "4-6");
        log.files.writeLogStart(6);
        assertThat(log.recover(6, KEEP_ALL).logEndOffset()).isEqualTo(6);

        assertThat(log.files.segmentBaseOffsets()).isEmpty();
    }

    @Test
    void removesCompactedSegmentThatWasNotInstalled() {
        log.writeSealed(0, batches(0, 1));
        var cleaned = Path.of(log.files.log(0) + ".00ff" + SegmentFileNames.CLEANED);
        log.disk.create(cleaned).close();

        assertThat(ranges(log.recover(2, KEEP_ALL))).containsExactly("0-2");
        assertThat(log.disk.exists(cleaned)).isFalse();
    }

    @Test
    void replacesSidecarThatEndsInAnIncompleteRecord() {
        log.writeSealed(0, batches(0, 1));
        var sidecar = log.files.sidecar(0);
        log.overwrite(sidecar, log.sizeBytes(sidecar), ByteBuffer.allocate(5));

        assertThat(ranges(log.recover(2, KEEP_ALL))).containsExactly("0-2");
        assertThat(SegmentSidecar.read(log.disk, sidecar).orElseThrow().isIntact()).isTrue();
    }

    @Test
    void sealsFlushedActiveSegmentAfterAnIoError() {
        log.writeActive(0, batches(0, 1));

        assertThat(ranges(log.recover(2, KEEP_VALID_PREFIX))).containsExactly("0-2");

        var afterPowerLoss = log.disk.crashed(CrashPolicy.none());
        assertThat(SegmentSidecar.read(afterPowerLoss, log.files.sidecar(0)).orElseThrow().end())
                .isNotNull();
    }

    /// After a failed flush, the sidecar may be only in the page cache.
    @Test
    void replacesIntactSidecarOfTheLastSegmentOnlyAfterAnIoError() {
        var identity = log.writeSealed(0, batches(0, 1));

        assertThat(log.recover(2, KEEP_ALL).segments().getLast().identity()).isEqualTo(identity);
        assertThat(log.recover(2, KEEP_VALID_PREFIX).segments().getLast().identity())
                .isNotEqualTo(identity);
    }

    @Test
    void copiesNothingIfOnlyRemovedOffsetsAreAboveRecoveryPoint() {
        var index = log.writeBatches(0, batches(0, 1, 2));
        var end = index.end();
        log.writeSidecar(
                0,
                index.entries(),
                new SegmentIndex.Entry(9, end.position(), end.maxTimestampMs(), end.chain()));

        assertThat(ranges(log.recover(3, KEEP_VALID_PREFIX))).containsExactly("0-9");
    }

    @ParameterizedTest
    @CsvSource({"2, 3", "2, 4", "3, 4"})
    void copyOfTheTailKeepsCorruptBatchBelowTheRecoveryPoint(int corrupt, int recoveryPoint) {
        log.writeActive(0, batches(0, 1, 2, 3, 4));
        log.corruptValue(corrupt);

        assertThat(ranges(log.recover(recoveryPoint, KEEP_VALID_PREFIX)))
                .containsExactly("0-" + recoveryPoint, recoveryPoint + "-5");
        assertThat(log.recover(5, KEEP_ALL).logEndOffset()).isEqualTo(5);
    }

    @Test
    void copyOfTheTailRejectsBatchOfUnknownExtentAndLeaksNoFile() {
        log.writeActive(0, batches(0, 1, 2, 3, 4));
        log.overwrite(log.files.log(0), 3L * BATCH_BYTES, ByteBuffer.allocate(BATCH_BYTES));
        int openFiles = log.disk.openFiles();

        assertRejected(4, KEEP_VALID_PREFIX, "the valid batch that the recovery scan found");

        assertThat(log.disk.openFiles()).isEqualTo(openFiles);
    }

    @Test
    void copyOfTheTailRejectsCorruptBatchBeforeAnInvalidHeader() {
        log.writeActive(0, batches(0, 1, 2, 3, 4));
        log.corruptValue(2);
        log.overwrite(log.files.log(0), 3L * BATCH_BYTES, ByteBuffer.allocate(BATCH_BYTES));

        assertRejected(4, KEEP_VALID_PREFIX, "crc");
    }

    @Test
    void copyOfTheTailRejectsCorruptBatchWhoseOffsetsTheNextBatchDoesNotContinue() {
        log.writeActive(0, batches(0, 1, 2, 3, 4));
        log.corruptValue(2);
        log.flip(2 * BATCH_BYTES + Long.BYTES - 1, 2);

        assertRejected(4, KEEP_VALID_PREFIX, "the valid batch that the recovery scan found");
    }

    /// With a downsampled index, the copy would have to read the destroyed second batch.
    @Test
    void copyOfTheTailStartsNearTheRecoveryPointDespiteTheIndexMemoryLimit() {
        var limited = new RecoveryFixture(LogFixture.BUDGETS.withMaxSegmentHeapBytes(1));
        limited.writeEpochs();
        limited.writeSealed(0, batches(0, 1, 2, 3, 4, 5, 6, 7, 8));
        limited.writeSealed(9, batches(9, 10, 11));
        limited.writeActive(12, batches(12));
        limited.overwrite(limited.files.log(0), BATCH_BYTES, ByteBuffer.allocate(BATCH_BYTES));

        assertThat(ranges(limited.recover(6, KEEP_VALID_PREFIX)))
                .containsExactly("0-6", "6-9", "9-12", "12-13");
    }

    @Test
    void failedCopyOfTheTailLeaksNoFile() {
        int failures = 0;
        for (boolean isFailing = true; isFailing; ) {
            var attempt = new RecoveryFixture();
            attempt.writeEpochs();
            attempt.writeActive(0, batches(0, 1, 2, 3));
            int openFiles = attempt.disk.openFiles();
            long failing = attempt.disk.operations() + failures + 1;
            attempt.disk.inject(
                    operation ->
                            operation.number() == failing
                                    ? new DiskFault.IoError()
                                    : new DiskFault.None());
            try {
                attempt.recover(2, KEEP_VALID_PREFIX);
                isFailing = false;
            } catch (LogException e) {
                failures++;
                assertThat(attempt.disk.openFiles()).as("%s", e).isEqualTo(openFiles);
            }
        }
        assertThat(failures).isGreaterThan(10);
    }

    @Test
    void tornTailIsRejectedRepeatedlyUntilAnotherModeTruncatesIt() {
        log.writeActive(0, batches(0, 1, 2, 3));
        log.corruptValue(3);

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> log.recover(2, REJECT_TORN_TAIL))
                    .isInstanceOf(TornTailException.class);
        }
        assertThat(log.recover(2, KEEP_ALL).logEndOffset()).isEqualTo(3);
    }

    @Test
    void validBatchesAndAnEmptyLastSegmentAreNoTornTail() {
        log.writeActive(0, batches(0, 1, 2, 3));
        log.disk.create(log.files.log(4)).close();

        assertThat(log.recover(2, REJECT_TORN_TAIL).logEndOffset()).isEqualTo(4);
    }
}
