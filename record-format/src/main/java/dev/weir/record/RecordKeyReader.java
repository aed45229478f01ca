// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.nio.ByteBuffer;

/// Iterates over the keys of one batch in offset order, for log compaction. Unlike [RecordReader],
/// it creates no objects per record. Records without a key are skipped.
///
/// Not thread-safe. The reader uses a per-thread decompression buffer, so a thread must close the
/// reader before it scans, validates or filters another batch.
public final class RecordKeyReader implements AutoCloseable {

    private final RecordCursor cursor;
    private final long baseOffset;
    private final int lastOffsetDelta;
    private final int recordCount;
    private int index = -1;
    private int offsetDelta = -1;

    /// Opens a complete batch with a valid header, before its first record.
    ///
    /// @throws RecordFormatException if the records cannot be decompressed
    public RecordKeyReader(RecordBatch batch) {
        this.baseOffset = batch.baseOffset();
        this.lastOffsetDelta = batch.lastOffsetDelta();
        this.recordCount = batch.recordCount();
        this.cursor = RecordCursor.scanning(batch, Integer.MAX_VALUE);
    }

    /// Moves to the next record that has a key, and returns `false` if there is none.
    ///
    /// @throws RecordFormatException if a record cannot be read
    public boolean advance() {
        while (index + 1 < recordCount) {
            index++;
            cursor.advance();
            offsetDelta = cursor.checkedOffsetDelta(offsetDelta, lastOffsetDelta);
            if (cursor.hasKey()) {
                return true;
            }
        }
        return false;
    }

    /// Returns the number of records before the current one, including those without a key.
    public int index() {
        return index;
    }

    /// Returns the offset of the current record.
    public long offset() {
        return baseOffset + offsetDelta;
    }

    /// Returns whether the value of the current record is null.
    public boolean isTombstone() {
        return !cursor.hasValue();
    }

    /// Returns the big-endian buffer that contains the key until the next [#advance]. The caller
    /// may use only absolute reads.
    public ByteBuffer buffer() {
        return cursor.buffer();
    }

    /// Returns the index of the key in [#buffer].
    public int keyPosition() {
        return cursor.keyPosition();
    }

    /// Returns the length of the key, which may be 0.
    public int keyBytes() {
        return cursor.keyLength();
    }

    /// Releases the decompressor. Idempotent.
    @Override
    public void close() {
        cursor.close();
    }
}
