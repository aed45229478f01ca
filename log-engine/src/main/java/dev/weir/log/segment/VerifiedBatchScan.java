// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Reads the batches of a segment for a caller that must be able to rely on their headers, and on
/// the content of transaction markers, even if the segment is corrupt.
///
/// A batch that fails its CRC check marks the segment as corrupt, for the scrubber to repair. If
/// one flipped bit in its header, or anywhere in a marker, explains the failure, the caller gets a
/// corrected copy. Otherwise a data batch with a consistent header is assumed to have corrupt
/// records, and anything else is an error.
///
/// A transactional flag is consistent only with a transactional producer ID. If the two disagree,
/// either may be corrupt: in a log without transactions the flag is cleared, and in any other log
/// it is an error.
///
/// Never writes to the file. Blocks on disk I/O.
public final class VerifiedBatchScan {

    private VerifiedBatchScan() {}

    /// Passes the batches of a range to `visitor`, in order.
    ///
    /// @param fromOffset batches that lie entirely below this offset are skipped
    /// @param endOffset iteration stops before the first batch that extends beyond this offset
    /// @param hasTransactions whether the log has transactions before the current batch
    /// @throws LogException.CorruptLogException if a header or a marker cannot be determined
    public static void forEach(
            LogSegment segment,
            long fromOffset,
            long endOffset,
            BooleanSupplier hasTransactions,
            Consumer<RecordBatch> visitor) {
        var window = new BufferedBatchReader(segment.file(), segment.sizeBytes());
        var first = segment.index().view().floorOffset(fromOffset);
        long nextOffset = first.offset();
        // Stops at the end offset without reading on, because an append may be in progress there.
        for (int position = first.position();
                position < segment.sizeBytes() && nextOffset < endOffset; ) {
            var batch =
                    window.batchAt(position) instanceof BatchValidationResult.Valid(var valid)
                            ? valid
                            : recover(segment, window, position, hasTransactions.getAsBoolean());
            // The CRC does not cover the base offset, so it is checked against its neighbors.
            if (batch.baseOffset() < nextOffset || batch.nextOffset() > segment.endOffset()) {
                throw corrupt(segment, position, batch.toString());
            }
            nextOffset = batch.nextOffset();
            if (nextOffset > endOffset) {
                return;
            }
            position += batch.sizeBytes();
            if (nextOffset > fromOffset) {
                visitor.accept(batch);
            }
        }
    }

    private static RecordBatch recover(
            LogSegment segment, BufferedBatchReader window, int position, boolean hasTransactions) {
        segment.markCorrupt();
        int maxBytes =
                Math.min(BufferedBatchReader.MAX_BATCH_BYTES, segment.sizeBytes() - position);
        var header =
                window.copy(position, RecordBatchFormat.HEADER_BYTES)
                        .orElse(ByteBuffer.allocate(0));
        var framing = BatchValidator.checkFraming(header, 0, maxBytes);
        if (!(framing instanceof BatchValidationResult.Valid(var framed))) {
            throw corrupt(segment, position, framing.toString());
        }
        var batch = RecordBatch.at(window.copy(position, framed.sizeBytes()).orElseThrow(), 0);
        if (correctOneBit(batch)) {
            return batch;
        }
        if (!hasTransactions && isTransactionalWithOtherId(batch)) {
            batch = RecordBatchFilter.withoutTransactionalFlag(batch);
        }
        if (hasConsistentDataHeader(batch)) {
            return batch;
        }
        throw corrupt(segment, position, "a batch with a wrong CRC");
    }

    /// Flips the one bit that makes the CRC match, and returns whether there is one.
    private static boolean correctOneBit(RecordBatch batch) {
        var bytes = batch.buffer();
        int end =
                batch.sizeBytes() == EndMarker.SIZE_BYTES
                        ? EndMarker.SIZE_BYTES
                        : RecordBatchFormat.HEADER_BYTES;
        for (int at = RecordBatchFormat.CRC_POSITION; at < end; at++) {
            byte stored = bytes.get(at);
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                bytes.put(at, (byte) (stored ^ (1 << bit)));
                if (batch.computeCrc() == batch.crc()) {
                    return true;
                }
            }
            bytes.put(at, stored);
        }
        return false;
    }

    /// Corruption that spans a header's fields and the records also hits the record count, which
    /// lies between them. A compacted batch cannot be checked this way, but it is not
    /// transactional.
    private static boolean hasConsistentDataHeader(RecordBatch batch) {
        return !batch.isControl()
                && !isTransactionalWithOtherId(batch)
                && (!batch.hasProducerId() || batch.baseSequence() >= 0)
                && batch.recordCount() > 0
                && (batch.isTransactional()
                        ? batch.recordCount() - 1 == batch.lastOffsetDelta()
                        : batch.recordCount() - 1 <= batch.lastOffsetDelta());
    }

    private static boolean isTransactionalWithOtherId(RecordBatch batch) {
        return batch.isTransactional()
                && batch.producerId() < RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    }

    private static LogException corrupt(LogSegment segment, int position, String actual) {
        segment.markCorrupt();
        return new LogException.CorruptLogException(
                segment.path(),
                position,
                "a valid batch, to determine the outcome of transactions",
                actual);
    }
}
