// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;

/// A record decoded from a batch, with its offset, timestamp, key, value and headers.
///
/// The key and the value are the bytes between the position and the limit of their buffers. They
/// share memory with the batch or with its decompressed form, are valid only as long as that memory
/// is, and must not be modified. The accessors return the same buffer each time, so use absolute
/// reads or a duplicate.
///
/// @param offset the offset in the partition
/// @param timestampMs the timestamp in milliseconds since the Unix epoch
/// @param key the key, or `null` if there is none
/// @param value the value, or `null` if there is none (a tombstone in a compacted topic)
/// @param headers the headers, in the order in which they were written
@SuppressWarnings("JavaLangClash") // "Record" is the standard Kafka term.
public record Record(
        long offset,
        long timestampMs,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value,
        List<RecordHeader> headers) {

    /// Returns a copy of the key, or `null` if there is none.
    public byte @Nullable [] keyBytes() {
        return copy(key);
    }

    /// Returns a copy of the value, or `null` if there is none.
    public byte @Nullable [] valueBytes() {
        return copy(value);
    }

    static byte @Nullable [] copy(@Nullable ByteBuffer from) {
        if (from == null) {
            return null;
        }
        var to = new byte[from.remaining()];
        from.get(from.position(), to);
        return to;
    }

    /// Shows the sizes of the key and the value, because their contents may be confidential.
    @Override
    public String toString() {
        return "Record[offset=%s, timestampMs=%s, key=%s, value=%s, headers=%s]"
                .formatted(offset, timestampMs, sizeText(key), sizeText(value), headers);
    }

    static String sizeText(@Nullable ByteBuffer bytes) {
        return bytes == null ? "null" : bytes.remaining() + " bytes";
    }
}
