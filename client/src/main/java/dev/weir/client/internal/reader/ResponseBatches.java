// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;

/// Iterates over the record batches of one fetch response, and can peek at the header of the next
/// batch.
///
/// Not thread-safe.
final class ResponseBatches {

    private final ByteBuffer buffer;
    private int position;

    /// @param buffer whole batches between its position and its limit
    ResponseBatches(ByteBuffer buffer) {
        this.buffer = buffer;
        this.position = buffer.position();
    }

    boolean hasNext() {
        return position < buffer.limit();
    }

    /// Returns the next batch.
    ///
    /// @throws dev.weir.record.RecordFormatException if it extends beyond the response
    RecordBatch next() {
        var batch = RecordBatch.at(buffer, position);
        position += batch.sizeBytes();
        return batch;
    }

    /// Skips the next batch if it is intact and has no records for the application, because it is a
    /// transaction marker or is empty.
    ///
    /// @return the skipped batch, or `null`
    @Nullable RecordBatch skipIfWithoutRecords() {
        if (buffer.limit() - position < RecordBatchFormat.HEADER_BYTES) {
            return null;
        }
        var header = RecordBatch.peek(buffer, position);
        boolean isSkipped =
                (header.isControl() || header.recordCount() == 0)
                        && header.sizeBytes() >= RecordBatchFormat.HEADER_BYTES
                        && header.sizeBytes() <= buffer.limit() - position
                        && header.computeCrc() == header.crc();
        return isSkipped ? next() : null;
    }
}
