// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.Iterator;
import java.util.NoSuchElementException;

/// Iterates over the records of one batch in offset order, decompressing them as needed.
///
/// Records of an uncompressed batch share the batch's memory. A compressed batch is decompressed
/// incrementally, so a caller that does not keep the records needs little memory, regardless of the
/// size of the batch. The reader does not verify the CRC (see [BatchValidator#checkStored]) and
/// does not skip control batches.
///
/// `next` throws [RecordFormatException] if a record is corrupt or the decompressed size exceeds
/// [RecordLimits#MAX_BATCH_BYTES]; records returned earlier remain valid. The reader closes itself
/// after the last record. A caller that stops earlier must close it.
///
/// Not thread-safe.
public final class RecordReader implements Iterator<Record>, AutoCloseable {

    private final RecordBatch batch;
    private final RecordCursor cursor;
    private final int recordCount;
    private final long baseOffset;
    private final long baseTimestampMs;
    private final boolean isLogAppendTime;
    private final int lastOffsetDelta;
    private int recordsRead;
    private int offsetDelta = -1;

    private RecordReader(RecordBatch batch, RecordCursor cursor) {
        this.batch = batch;
        this.cursor = cursor;
        this.recordCount = batch.recordCount();
        this.baseOffset = batch.baseOffset();
        this.baseTimestampMs = batch.baseTimestampMs();
        this.isLogAppendTime = batch.timestampType() == TimestampType.LOG_APPEND_TIME;
        this.lastOffsetDelta = batch.lastOffsetDelta();
    }

    /// Opens a reader for a batch, which must be completely in its buffer.
    ///
    /// @throws CorruptBatchException if the magic byte, the codec or the record count is invalid
    public static RecordReader open(RecordBatch batch) {
        return open(batch, RecordLimits.MAX_BATCH_BYTES);
    }

    static RecordReader open(RecordBatch batch, int maxBatchBytes) {
        if (batch.magic() != RecordBatchFormat.MAGIC) {
            throw new CorruptBatchException("unsupported magic " + batch.magic());
        }
        if (batch.recordCount() < 0) {
            throw new CorruptBatchException("invalid recordCount " + batch.recordCount());
        }
        var reader = new RecordReader(batch, RecordCursor.retaining(batch, maxBatchBytes));
        reader.closeIfExhausted();
        return reader;
    }

    @Override
    public boolean hasNext() {
        return recordsRead < recordCount;
    }

    @Override
    public Record next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        advance();
        long timestampMs =
                isLogAppendTime
                        ? batch.maxTimestampMs()
                        : baseTimestampMs + cursor.timestampDelta();
        var record =
                new Record(
                        baseOffset + offsetDelta,
                        timestampMs,
                        cursor.key(),
                        cursor.value(),
                        cursor.headers());
        closeIfExhausted();
        return record;
    }

    /// Passes over records below `offset` without creating objects for them. If compaction has left
    /// gaps in the batch, some of them may remain. Throws like [#next].
    ///
    /// @return the approximate decompressed size of the skipped records, in bytes
    public long skipBelow(long offset) {
        long endOffset = batch.nextOffset();
        long skippedBytes = 0;
        // Each later record needs an offset of its own, which bounds that of the next record.
        while (hasNext() && endOffset - (recordCount - recordsRead) < offset) {
            advance();
            skippedBytes += cursor.messageBytes();
            closeIfExhausted();
        }
        return skippedBytes;
    }

    private void advance() {
        try {
            cursor.advance();
            offsetDelta = cursor.checkedOffsetDelta(offsetDelta, lastOffsetDelta);
        } catch (RuntimeException | Error e) {
            cursor.close();
            throw e;
        }
        recordsRead++;
    }

    private void closeIfExhausted() {
        if (recordsRead < recordCount) {
            return;
        }
        try (cursor) {
            if (cursor.hasMore()) {
                throw new CorruptBatchException(
                        "unexpected bytes after the last of " + recordCount + " records");
            }
        }
    }

    /// Returns the approximate memory that decompression currently takes, in bytes, or 0 for an
    /// uncompressed batch. It includes the last record, and can far exceed the size of the batch.
    public long memoryBytes() {
        return cursor.memoryBytes();
    }

    /// Releases the decompressor. Records that were already returned remain valid. Idempotent.
    @Override
    public void close() {
        cursor.close();
    }
}
