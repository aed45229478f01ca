// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.error.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordBatchFormat;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Reads the batches of a possibly corrupt segment, for callers that need reliable batch headers
/// and transaction markers but not the records of data batches.
///
/// If a batch fails its CRC check, the scan flags the segment for background repair, and handles
/// the batch as follows:
///
/// - If changing one bit, the last offset or the record count makes the CRC match, the caller gets
///   a corrected copy.
/// - Otherwise, if it is a data batch whose header fields are consistent, the scan assumes that
///   only the records are corrupt, and passes the batch on. If the batch may belong to a
///   transaction, the scan's result warns the caller that the header is unverified.
/// - If the header has the transactional flag, but its producer ID is outside the range reserved
///   for transactional producers, one of the two fields is corrupt. If the log has no transactions,
///   the scan clears the flag. Otherwise it cannot tell which field is wrong, and throws.
///
/// Never writes to the file. Blocks on disk I/O.
public final class VerifiedBatchScan {

    /// The CRC-32C polynomial, with its bits reversed.
    private static final int POLYNOMIAL = 0x82f63b78;

    private final LogSegment segment;
    private final BatchHeaderReader headers;
    private final Visitor visitor;
    private @Nullable BufferedBatchReader window;
    private Optional<LogException> unverified = Optional.empty();

    /// Receives the batches of a scan, in order.
    @FunctionalInterface
    public interface Visitor {

        /// Receives a view that is valid during the call.
        void accept(RecordBatch batch);

        /// Returns whether the log may have transactions before the next batch.
        default boolean hasTransactions() {
            return true;
        }

        /// Returns whether the earlier batches confirm the producer fields of a header in a log
        /// without transactions. [#accept] then gets only the header, and the records are not read.
        default boolean expects(RecordBatch header) {
            return false;
        }
    }

    private VerifiedBatchScan(LogSegment segment, BatchHeaderReader headers, Visitor visitor) {
        this.segment = segment;
        this.headers = headers;
        this.visitor = visitor;
    }

    /// Passes the batches of a range to `visitor`.
    ///
    /// @param fromOffset batches that lie entirely below this offset are skipped
    /// @param endOffset iteration stops before the first batch that extends beyond this offset
    /// @return the corruption of a batch that may be transactional and whose header is only
    ///   presumed to be intact, or that was skipped because its last offset is unknown
    /// @throws LogException.CorruptLogException if a header or a marker cannot be determined
    public static Optional<LogException> forEach(
            SegmentContext context,
            LogSegment segment,
            long fromOffset,
            long endOffset,
            Visitor visitor) {
        try (var headers =
                BatchHeaderReader.channel(segment.path(), segment.file(), context.buffers())) {
            var scan = new VerifiedBatchScan(segment, headers, visitor);
            scan.run(fromOffset, endOffset);
            return scan.unverified;
        }
    }

    private void run(long fromOffset, long endOffset) {
        var first = segment.index().view().floorOffset(fromOffset);
        long nextOffset = first.offset();
        // Stops at the end offset without reading on, because an append may be in progress there.
        for (int position = first.position();
                position < segment.sizeBytes() && nextOffset < endOffset; ) {
            var batch = read(position);
            if (batch == null) {
                position += headers.framedAt(position, segment.sizeBytes()).sizeBytes();
                continue;
            }
            // The CRC does not cover the base offset, so it is checked against its neighbors.
            if (batch.baseOffset() < nextOffset || batch.nextOffset() > segment.endOffset()) {
                throw corrupt(position, batch.toString());
            }
            nextOffset = batch.nextOffset();
            if (nextOffset > endOffset) {
                return;
            }
            position += batch.sizeBytes();
            if (nextOffset > fromOffset) {
                visitor.accept(batch);
            } else {
                unverified = Optional.empty();
            }
        }
    }

    /// Returns null if the batch must be skipped.
    private @Nullable RecordBatch read(int position) {
        if (!visitor.hasTransactions()) {
            var header = headers.framedAt(position, segment.sizeBytes());
            if (!header.isTransactional()
                    && !header.isControl()
                    && hasRecordAtEveryOffset(header)
                    && visitor.expects(header)) {
                return header;
            }
        }
        if (window == null) {
            window = new BufferedBatchReader(segment.file(), segment.sizeBytes());
        }
        if (window.batchAt(position) instanceof BatchValidationResult.Valid(var valid)) {
            return valid;
        }
        segment.markCorrupt();
        var batch = copy(window, position);
        return correctOneBit(batch) || correctCountOrLastOffset(batch)
                ? batch
                : presume(batch, position);
    }

    private RecordBatch copy(BufferedBatchReader reader, int position) {
        int maxBytes =
                Math.min(BufferedBatchReader.MAX_BATCH_BYTES, segment.sizeBytes() - position);
        var header =
                reader.copy(position, RecordBatchFormat.HEADER_BYTES)
                        .orElse(ByteBuffer.allocate(0));
        var framing = BatchValidator.checkFraming(header, 0, maxBytes);
        if (!(framing instanceof BatchValidationResult.Valid(var framed))) {
            throw corrupt(position, framing.toString());
        }
        return RecordBatch.at(reader.copy(position, framed.sizeBytes()).orElseThrow(), 0);
    }

    /// Returns the probable header of a batch whose corruption cannot be located, or null.
    private @Nullable RecordBatch presume(RecordBatch stored, int position) {
        var corruption = corrupt(position, "a batch with a wrong CRC");
        boolean hasTransactions = visitor.hasTransactions();
        if (hasTransactions
                || stored.isTransactional()
                || stored.producerId() >= RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID) {
            unverified = Optional.of(corruption);
        }
        var batch =
                !hasTransactions && isTransactionalWithOtherId(stored)
                        ? RecordBatchFilter.withoutTransactionalFlag(stored)
                        : stored;
        if (hasTransactions
                || batch.isTransactional()
                || (stored.isTransactional() && stored.isControl())) {
            if (!hasConsistentDataHeader(batch)) {
                throw corruption;
            }
        } else if (!inferLastOffset(batch, position)) {
            unverified = Optional.of(corruption);
            return null;
        }
        return batch;
    }

    /// If the record count and the last offset disagree, the start of the next batch decides.
    /// Returns false if it supports neither, and compaction cannot explain them.
    private boolean inferLastOffset(RecordBatch batch, int position) {
        if (hasRecordAtEveryOffset(batch)) {
            return true;
        }
        int following = position + batch.sizeBytes();
        long limit =
                following < segment.sizeBytes()
                        ? headers.framedAt(following, segment.sizeBytes()).baseOffset()
                        : segment.endOffset();
        if (batch.baseOffset() + batch.recordCount() == limit) {
            batch.buffer()
                    .putInt(RecordBatchFormat.LAST_OFFSET_DELTA_POSITION, batch.recordCount() - 1);
        }
        return batch.lastOffsetDelta() >= 0
                && (batch.nextOffset() == limit
                        || (batch.nextOffset() < limit
                                && batch.recordCount() <= batch.lastOffsetDelta()));
    }

    private static boolean hasRecordAtEveryOffset(RecordBatch batch) {
        return batch.recordCount() > 0 && batch.recordCount() - 1 == batch.lastOffsetDelta();
    }

    /// Flips the one bit that makes the CRC match, and returns whether there is one.
    ///
    /// A CRC is linear, so the difference between the stored and the computed one depends only on
    /// the flipped bit. Running the CRC backward reduces it to that bit at the byte that has it.
    private static boolean correctOneBit(RecordBatch batch) {
        var bytes = batch.buffer();
        int difference = batch.computeCrc() ^ batch.crc();
        if (Integer.bitCount(difference) <= 1) {
            bytes.putInt(RecordBatchFormat.CRC_POSITION, batch.crc() ^ difference);
            return true;
        }
        for (int at = batch.sizeBytes() - 1; at >= RecordBatchFormat.ATTRIBUTES_POSITION; at--) {
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                difference =
                        difference < 0 ? ((difference ^ POLYNOMIAL) << 1) | 1 : difference << 1;
            }
            if ((difference >>> Byte.SIZE) == 0 && Integer.bitCount(difference) == 1) {
                bytes.put(at, (byte) (bytes.get(at) ^ difference));
                return true;
            }
        }
        return false;
    }

    /// Restores one of the two fields from the other, and returns whether the CRC confirms that.
    private static boolean correctCountOrLastOffset(RecordBatch batch) {
        return tryValue(
                        batch,
                        RecordBatchFormat.LAST_OFFSET_DELTA_POSITION,
                        batch.recordCount() - 1)
                || tryValue(
                        batch,
                        RecordBatchFormat.RECORD_COUNT_POSITION,
                        batch.lastOffsetDelta() + 1);
    }

    private static boolean tryValue(RecordBatch batch, int fieldPosition, int value) {
        int stored = batch.buffer().getInt(fieldPosition);
        batch.buffer().putInt(fieldPosition, value);
        if (batch.computeCrc() == batch.crc()) {
            return true;
        }
        batch.buffer().putInt(fieldPosition, stored);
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

    private LogException corrupt(int position, String actual) {
        segment.markCorrupt();
        return new LogException.CorruptLogException(
                segment.path(),
                position,
                "a valid batch, to determine the state of producers and transactions",
                actual);
    }
}
