// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.Optional;

/// A range of complete batches between two index entries of a segment, used to detect corruption.
/// The entries' chained checksums verify the bytes of the range, including the offsets and leader
/// epochs that the batch CRCs do not cover.
///
/// @param from the entry at the start of the first batch
/// @param to the entry at the end of the last batch
public record ChecksummedBatchRange(Entry from, Entry to) {

    /// The most bits in which a corrupt CRC field may differ from the original. The CRCs of
    /// unrelated batches differ in about 16 bits.
    private static final int MAX_FLIPPED_BITS = 3;

    /// Returns the smallest range that contains the given byte positions, limited to the segment's
    /// settled data (see [LogSegment#settle]). Thread-safe; may block on disk I/O.
    ///
    /// @param fromPosition the start position, inclusive
    /// @param toPosition the end position, exclusive; above `fromPosition`
    /// @return empty if `fromPosition` is not within the settled data
    public static Optional<ChecksummedBatchRange> covering(
            LogSegment segment, int fromPosition, int toPosition) {
        var snapshot = segment.settledIndex();
        if (snapshot == null || fromPosition >= snapshot.end().position()) {
            return Optional.empty();
        }
        int endPosition = Math.min(toPosition, snapshot.end().position());
        var complete =
                segment.withStoredEntries(
                        snapshot,
                        entry -> entry.position() > fromPosition,
                        endPosition - fromPosition);
        return Optional.of(covering(complete, fromPosition, endPosition));
    }

    static ChecksummedBatchRange covering(
            LogSegment.IndexSnapshot snapshot, int fromPosition, int toPosition) {
        var entries = snapshot.entries();
        return covering(entries, fromPosition, toPosition)
                .orElseGet(
                        () ->
                                new ChecksummedBatchRange(
                                        entries.get(entries.indexAt(fromPosition)),
                                        snapshot.end()));
    }

    private static Optional<ChecksummedBatchRange> covering(
            SegmentIndex.View entries, int fromPosition, int toPosition) {
        var from = entries.get(entries.indexAt(fromPosition));
        var last = entries.indexAt(toPosition);
        var to = entries.get(last).position() >= toPosition ? last : last + 1;
        return to < entries.count()
                ? Optional.of(new ChecksummedBatchRange(from, entries.get(to)))
                : Optional.empty();
    }

    /// Returns the size of the range in bytes.
    public int sizeBytes() {
        return to.position() - from.position();
    }

    /// Returns whether the bytes between the buffer's position and limit are exactly those that
    /// were written to this range.
    public boolean isIntact(ByteBuffer bytes) {
        return isIntactFrom(Long.MIN_VALUE, bytes);
    }

    /// Like [#isIntact], but ignores the records of batches that end at or below `startOffset`.
    /// They are deleted, so no reader gets them and no replica serves a copy of them.
    public boolean isIntactFrom(long startOffset, ByteBuffer bytes) {
        return bytes.remaining() == sizeBytes() && matches(bytes.slice(), startOffset);
    }

    /// Corrects one flipped bit in the headers of the deleted batches at the start of `bytes`, if
    /// that makes the range intact from `startOffset`. Otherwise leaves `bytes` unchanged.
    ///
    /// The chained checksum verifies the remaining batches only together with these headers, and no
    /// replica serves a copy of them.
    ///
    /// @param bytes the content of this range, at position 0
    /// @param deletedBytes the size of the batches that end at or below `startOffset`
    public void restoreDeletedHeader(long startOffset, ByteBuffer bytes, int deletedBytes) {
        if (isIntactFrom(startOffset, bytes)) {
            return;
        }
        for (var at = 0; at <= deletedBytes - RecordBatchFormat.HEADER_BYTES; ) {
            for (var bit = 0; bit < RecordBatchFormat.HEADER_BYTES * Byte.SIZE; bit++) {
                int position = at + bit / Byte.SIZE;
                byte stored = bytes.get(position);
                bytes.put(position, (byte) (stored ^ 1 << bit % Byte.SIZE));
                // The first test is much cheaper, and rejects nearly all candidates.
                if (hasIntactHeaders(bytes) && isIntactFrom(startOffset, bytes)) {
                    return;
                }
                bytes.put(position, stored);
            }
            if (!(BatchValidator.checkStoredHeader(bytes, at, deletedBytes - at)
                    instanceof BatchValidationResult.Valid(var batch))) {
                return;
            }
            at += batch.sizeBytes();
        }
    }

    /// Returns whether the index has the correct maximum timestamp for `batches`, the content of
    /// this range.
    public boolean hasMaxTimestampOf(ByteBuffer batches) {
        long maxTimestampMs = from.maxTimestampMs();
        for (var batch : RecordBatches.in(batches)) {
            maxTimestampMs = Math.max(maxTimestampMs, batch.maxTimestampMs());
        }
        return maxTimestampMs == to.maxTimestampMs();
    }

    /// Returns whether the batch headers in `bytes` match the chained checksum. If so, each batch
    /// with a valid CRC is intact, even if others in the range are not. If not, an offset or a
    /// leader epoch may be corrupt.
    boolean hasIntactHeaders(ByteBuffer bytes) {
        return matches(bytes, Long.MAX_VALUE);
    }

    /// Returns whether another replica's `copy` has the same batches as `stored`, apart from a few
    /// flipped bits in their CRC fields. This identifies a correct copy that does not match the
    /// index because the index was built from a corrupt CRC field.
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
