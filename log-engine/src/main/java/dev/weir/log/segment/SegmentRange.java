// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Whole batches between two places that a segment's index knows, and with them the means to tell
/// whether bytes are the ones that were written there: also the offsets and epochs that lie outside
/// a batch's own checksum.
///
/// @param from where the first batch begins
/// @param to where the last one ends
public record SegmentRange(Entry from, Entry to) {

    /// Checksums of two batches that have nothing to do with each other differ in 16 bits or so.
    private static final int MAX_FLIPPED_BITS = 3;

    /// The smallest part that has these positions of a segment. *Any thread.*
    ///
    /// @param fromPosition in its batches
    /// @param toPosition exclusive, above `fromPosition`
    /// @return empty above what was not written just now
    public static Optional<SegmentRange> covering(
            LogSegment segment, int fromPosition, int toPosition) {
        var snapshot = segment.settledIndex();
        return snapshot == null || fromPosition >= snapshot.end().position()
                ? Optional.empty()
                : Optional.of(
                        covering(
                                snapshot,
                                fromPosition,
                                Math.min(toPosition, snapshot.end().position())));
    }

    static SegmentRange covering(
            LogSegment.IndexSnapshot snapshot, int fromPosition, int toPosition) {
        var entries = snapshot.entries();
        return covering(entries, fromPosition, toPosition)
                .orElseGet(
                        () ->
                                new SegmentRange(
                                        entries.get(entries.indexAt(fromPosition)),
                                        snapshot.end()));
    }

    private static Optional<SegmentRange> covering(
            SegmentIndex.View entries, int fromPosition, int toPosition) {
        var from = entries.get(entries.indexAt(fromPosition));
        var last = entries.indexAt(toPosition);
        var to = entries.get(last).position() >= toPosition ? last : last + 1;
        return to < entries.count()
                ? Optional.of(new SegmentRange(from, entries.get(to)))
                : Optional.empty();
    }

    /// Length of its batches in bytes.
    public int sizeBytes() {
        return to.position() - from.position();
    }

    /// Whether these bytes, from position to limit, are what was written.
    public boolean isIntact(ByteBuffer bytes) {
        return isIntactFrom(Long.MIN_VALUE, bytes);
    }

    /// Like [#isIntact], but ignores the records of batches that end at or below `startOffset`.
    /// They are deleted, so no reader gets them and no replica serves a copy of them.
    public boolean isIntactFrom(long startOffset, ByteBuffer bytes) {
        return bytes.remaining() == sizeBytes() && matches(bytes.slice(), startOffset);
    }

    /// Returns whether the index has the largest timestamp of `batches`, which are this part's.
    public boolean hasMaxTimestampOf(ByteBuffer batches) {
        long maxTimestampMs = from.maxTimestampMs();
        for (var batch : RecordBatches.in(batches)) {
            maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        }
        return maxTimestampMs == to.maxTimestampMs();
    }

    /// Whether the headers in these bytes are what was written: then so is each batch that fits its
    /// own checksum, whatever lies around it. Otherwise an offset or an epoch may have changed,
    /// which are in no batch's checksum.
    boolean hasIntactHeaders(ByteBuffer bytes) {
        return matches(bytes, Long.MAX_VALUE);
    }

    /// Whether another replica's copy is of the batches that are stored here, though the index does
    /// not say so. That may be where a batch's own checksum was damaged when the index was made:
    /// the copy has it whole then. All else that tells batches apart is the same.
    public boolean matchesExceptChecksums(ByteBuffer stored, ByteBuffer copy) {
        if (stored.remaining() != sizeBytes() || copy.remaining() != sizeBytes()) {
            return false;
        }
        for (var at = 0; at < copy.limit(); ) {
            if (!(BatchValidator.checkStored(copy, at, copy.limit() - at)
                            instanceof BatchValidationResult.Valid(var intact))
                    || !(BatchValidator.checkStoredHeader(stored, at, stored.limit() - at)
                            instanceof BatchValidationResult.Valid(var corrupt))
                    || intact.sizeBytes() != corrupt.sizeBytes()
                    || intact.baseOffset() != corrupt.baseOffset()
                    || intact.leaderEpoch() != corrupt.leaderEpoch()
                    || Integer.bitCount(intact.crc() ^ corrupt.crc()) > MAX_FLIPPED_BITS) {
                return false;
            }
            at += intact.sizeBytes();
        }
        return true;
    }

    /// Checks all headers, and the CRCs of the batches that end above `checkedFromOffset`.
    private boolean matches(ByteBuffer bytes, long checkedFromOffset) {
        var checksum = new ChainedChecksum();
        var chain = from.chain();
        for (var at = 0; at < bytes.limit(); ) {
            if (!(BatchValidator.checkStoredHeader(bytes, at, bytes.limit() - at)
                            instanceof BatchValidationResult.Valid(var batch))
                    || (batch.nextOffset() > checkedFromOffset
                            && batch.computeCrc() != batch.crc())) {
                return false;
            }
            chain = checksum.next(chain, batch);
            at += batch.sizeBytes();
        }
        return chain == to.chain();
    }
}
