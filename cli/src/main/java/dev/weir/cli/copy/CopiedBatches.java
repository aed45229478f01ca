// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import static dev.weir.record.RecordBatchFormat.*;

import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.List;

/// Prepares record batches for an [dev.weir.client.OffsetPreservingWriter], which requires batches
/// that have no producer id and that leave no gaps between their offsets. Stateless.
public final class CopiedBatches {
    /// The attribute that Kafka's cleaner sets on a batch with tombstones whose base timestamp
    /// holds the delete horizon. The flag is cleared, but the base timestamp is kept because record
    /// timestamps are relative to it.
    private static final int DELETE_HORIZON_MASK = 0x40;

    private CopiedBatches() {}

    /// Covers the empty offsets from `from` (inclusive) to `to` (exclusive) by extending the last
    /// batch or adding empty batches.
    public static void fillGap(List<ByteBuffer> copies, long from, long to) {
        long next = from;
        if (next < to && !copies.isEmpty()) {
            var last = copies.getLast();
            long base = last.getLong(0);
            long delta = to - 1 - base;
            if (delta < Integer.MAX_VALUE) {
                last.putInt(LAST_OFFSET_DELTA_POSITION, (int) delta);
                return;
            }
        }
        while (next < to) {
            int count = (int) Math.min(to - next, Integer.MAX_VALUE - 1);
            copies.add(empty(next, count));
            next += count;
        }
    }

    private static ByteBuffer empty(long baseOffset, int offsets) {
        return ByteBuffer.allocate(HEADER_BYTES)
                .putLong(0, baseOffset)
                .putInt(BATCH_LENGTH_POSITION, HEADER_BYTES - LENGTH_PREFIX_BYTES)
                .put(MAGIC_POSITION, MAGIC)
                .putInt(LAST_OFFSET_DELTA_POSITION, offsets - 1)
                .putLong(BASE_TIMESTAMP_POSITION, -1)
                .putLong(MAX_TIMESTAMP_POSITION, -1);
    }

    /// Returns a writable copy of a batch without its transaction and delete horizon flags. It must
    /// be passed to [#finalizeBatch] before it is sent.
    public static ByteBuffer copyOf(RecordBatch batch) {
        var copy =
                ByteBuffer.allocate(batch.sizeBytes())
                        .put(0, batch.buffer(), batch.position(), batch.sizeBytes());
        int attributes =
                copy.getShort(ATTRIBUTES_POSITION) & ~(TRANSACTIONAL_MASK | DELETE_HORIZON_MASK);
        return copy.putShort(ATTRIBUTES_POSITION, (short) attributes);
    }

    /// Returns the offset that follows a batch.
    public static long nextOffset(ByteBuffer copy) {
        return RecordBatch.peek(copy, 0).nextOffset();
    }

    /// Clears the producer id, epoch and sequence, and recomputes the CRC. The target cluster
    /// assigns the same producer ids to its own producers, whose batches would look like
    /// duplicates.
    public static void finalizeBatch(ByteBuffer copy) {
        copy.putLong(PRODUCER_ID_POSITION, -1)
                .putShort(PRODUCER_EPOCH_POSITION, (short) -1)
                .putInt(BASE_SEQUENCE_POSITION, -1);
        copy.putInt(CRC_POSITION, RecordBatch.peek(copy, 0).computeCrc());
    }
}
