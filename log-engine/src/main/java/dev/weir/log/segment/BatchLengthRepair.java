// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static dev.weir.record.RecordBatchFormat.BATCH_LENGTH_POSITION;
import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;

import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// Repairs the length field of a stored batch when both that field and the records are corrupt.
///
/// The batch's CRC cannot confirm a repaired length in that case, so the segment's index is used
/// instead. The index stores a running checksum over the batches, which matches only if the
/// repaired length points to the true start of the next batch. The records stay corrupt until they
/// are repaired from another replica.
public final class BatchLengthRepair {

    /// The size of the fields that a batch's length does not count.
    private static final int PREFIX_BYTES = BATCH_LENGTH_POSITION + Integer.BYTES;

    private BatchLengthRepair() {}

    /// Restores at most one length between any two index entries. Reads the segment's settled data.
    /// Durable on return.
    ///
    /// @return whether any length was restored
    public static boolean repair(SegmentContext context, LogSegment segment) {
        var isRepaired = false;
        for (var position = 0; ; ) {
            var range =
                    ChecksummedBatchRange.covering(segment, position, position + 1).orElse(null);
            if (range == null) {
                return isRepaired;
            }
            var bytes = ByteBuffer.allocate(range.sizeBytes());
            segment.file().read(range.from().position(), bytes);
            var restored = restoreLength(range, bytes.flip());
            if (restored.isPresent()) {
                int field = restored.getAsInt();
                try (var file = context.disk().open(segment.path())) {
                    file.write(range.from().position() + field, bytes.slice(field, Integer.BYTES));
                    file.flush();
                }
                isRepaired = true;
            }
            position = range.to().position();
        }
    }

    /// Corrects a length in `bytes` and returns the position of that field.
    private static OptionalInt restoreLength(ChecksummedBatchRange range, ByteBuffer bytes) {
        if (range.hasIntactHeaders(bytes)) {
            return OptionalInt.empty();
        }
        for (var at = 0; at <= bytes.limit() - HEADER_BYTES; ) {
            int field = at + BATCH_LENGTH_POSITION;
            int stored = bytes.getInt(field);
            if (!(BatchValidator.checkStored(bytes, at, bytes.limit() - at)
                    instanceof BatchValidationResult.Valid)) {
                for (int end = at + HEADER_BYTES; end <= bytes.limit(); end++) {
                    if ((end == bytes.limit() || hasHeaderAt(bytes, end))
                            && range.hasIntactHeaders(
                                    bytes.putInt(field, end - at - PREFIX_BYTES))) {
                        return OptionalInt.of(field);
                    }
                }
                if (!hasHeaderAt(bytes.putInt(field, stored), at)) {
                    break;
                }
            }
            at += PREFIX_BYTES + stored;
        }
        return OptionalInt.empty();
    }

    private static boolean hasHeaderAt(ByteBuffer bytes, int at) {
        return BatchValidator.checkStoredHeader(bytes, at, bytes.limit() - at)
                instanceof BatchValidationResult.Valid;
    }
}
