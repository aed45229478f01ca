// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntPredicate;

/// Removes records from a stored batch, for log compaction.
///
/// Retained records keep their offsets, timestamps and bytes. The batch keeps its offset range,
/// leader epoch and producer sequence numbers.
public final class RecordBatchFilter {

    private RecordBatchFilter() {}

    /// Returns a batch that contains only the records that `predicate` accepts. It receives the
    /// index of each record in the batch, from 0. `batch` must be complete.
    ///
    /// @return a big-endian batch from index 0 to the limit, which may have no records; the
    ///   original bytes if all records are retained or the filtered batch would be larger
    /// @throws RecordFormatException if the records cannot be read
    public static ByteBuffer filter(RecordBatch batch, IntPredicate predicate) {
        return filter(batch, predicate, batch.sizeBytes());
    }

    /// Like [#filter(RecordBatch, IntPredicate)], but accepts a result of up to `maxBytes`.
    public static ByteBuffer filter(RecordBatch batch, IntPredicate predicate, int maxBytes) {
        var retained = new RetainedRecords(batch.sizeBytes());
        try (var cursor = RecordCursor.scanning(batch, Integer.MAX_VALUE)) {
            for (int i = 0; i < batch.recordCount(); i++) {
                cursor.advance();
                if (predicate.test(i)) {
                    retained.add(cursor.bytes(), cursor.timestampDelta());
                }
            }
        }
        if (retained.count == batch.recordCount()) {
            return batch.bytes();
        }
        var rebuilt = rebuild(batch, retained);
        return rebuilt.limit() > maxBytes ? batch.bytes() : rebuilt;
    }

    /// Returns a batch with the offset range of `batch`, but without records and without a
    /// producer. A reader that gets it in place of `batch` moves its position past these offsets.
    ///
    /// @return a big-endian batch from index 0 to the limit
    public static ByteBuffer placeholderFor(RecordBatch batch) {
        var result =
                ByteBuffer.allocate(HEADER_BYTES)
                        .put(0, batch.buffer(), batch.position(), HEADER_BYTES);
        result.putInt(BATCH_LENGTH_POSITION, HEADER_BYTES - LENGTH_PREFIX_BYTES)
                .putShort(ATTRIBUTES_POSITION, (short) 0)
                .putInt(RECORD_COUNT_POSITION, 0);
        RecordBatch.stampProducer(
                result,
                0,
                RecordBatchFormat.NO_PRODUCER_ID,
                RecordBatchFormat.NO_PRODUCER_EPOCH,
                RecordBatchFormat.NO_SEQUENCE);
        return result;
    }

    /// Returns a copy of a complete batch without its transactional flag. Readers and replicas
    /// treat its records as committed, whether or not a marker follows.
    public static RecordBatch withoutTransactionalFlag(RecordBatch batch) {
        var copy = ByteBuffer.allocate(batch.sizeBytes()).put(batch.bytes()).flip();
        copy.putShort(
                ATTRIBUTES_POSITION,
                (short) (batch.attributes() & ~RecordBatchFormat.TRANSACTIONAL_MASK));
        var result = RecordBatch.at(copy, 0);
        copy.putInt(CRC_POSITION, result.computeCrc());
        return result;
    }

    /// Returns a batch with the header of `batch` and no records. Does not read the records.
    public static RecordBatch withoutRecords(RecordBatch batch) {
        return RecordBatch.at(rebuild(batch, new RetainedRecords(HEADER_BYTES)), 0);
    }

    /// Accumulates the retained records, after space reserved for the batch header.
    private static final class RetainedRecords {

        byte[] bytes;
        int size = HEADER_BYTES;
        int count;
        long maxDelta = Long.MIN_VALUE;

        RetainedRecords(int initialBytes) {
            bytes = new byte[initialBytes];
        }

        void add(ByteBuffer record, long timestampDelta) {
            int length = record.remaining();
            if (length > bytes.length - size) {
                bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + length));
            }
            record.get(bytes, size, length);
            size += length;
            count++;
            maxDelta = Math.max(maxDelta, timestampDelta);
        }
    }

    private static ByteBuffer rebuild(RecordBatch batch, RetainedRecords retained) {
        var bytes = retained.bytes;
        int size = retained.size;
        var codec = retained.count == 0 ? Compression.NONE : batch.compression();
        if (codec != Compression.NONE) {
            var compressed = Codecs.compress(codec, bytes, HEADER_BYTES, size - HEADER_BYTES);
            if (compressed.length < size - HEADER_BYTES) {
                System.arraycopy(compressed, 0, bytes, HEADER_BYTES, compressed.length);
                size = HEADER_BYTES + compressed.length;
            } else {
                codec = Compression.NONE;
            }
        }
        batch.buffer().get(batch.position(), bytes, 0, HEADER_BYTES);
        var result = ByteBuffer.wrap(bytes, 0, size).slice();
        result.putInt(BATCH_LENGTH_POSITION, size - LENGTH_PREFIX_BYTES)
                .putShort(
                        ATTRIBUTES_POSITION,
                        (short) ((batch.attributes() & ~COMPRESSION_MASK) | codec.id()))
                .putInt(RECORD_COUNT_POSITION, retained.count);
        if (retained.count > 0 && batch.timestampType() == TimestampType.CREATE_TIME) {
            result.putLong(MAX_TIMESTAMP_POSITION, batch.baseTimestampMs() + retained.maxDelta);
        }
        return result.putInt(CRC_POSITION, RecordBatch.at(result, 0).computeCrc());
    }
}
