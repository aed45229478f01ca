// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.Iterator;
import java.util.NoSuchElementException;

/// The records of one batch, in order.
///
/// Records of an uncompressed batch share the batch's memory. A compressed batch is decompressed
/// piece by piece, as its records are asked for: who lets go of records has little in memory,
/// however large the batch becomes. The CRC is not checked here: [BatchValidator#checkStored] does
/// that. Control batches are read like any other; leaving them out is the caller's part. One thread
/// at a time.
///
/// `next` throws a [RecordFormatException] where the bytes stop being records, or are more than
/// [RecordLimits#MAX_BATCH_BYTES]; the records returned before stand. Who stops before the last
/// record closes the reader; otherwise it closes itself.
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

    /// Opens a complete batch.
    ///
    /// @throws CorruptBatchException if magic, codec or count are none
    public static RecordReader open(RecordBatch batch) {
        return open(batch, RecordLimits.MAX_BATCH_BYTES);
    }

    static RecordReader open(RecordBatch batch, int maxBatchBytes) {
        if (batch.magic() != RecordBatchFormat.MAGIC) {
            throw new CorruptBatchException("magic " + batch.magic());
        }
        if (batch.recordCount() < 0) {
            throw new CorruptBatchException("recordCount " + batch.recordCount());
        }
        var reader = new RecordReader(batch, RecordCursor.retaining(batch, maxBatchBytes));
        reader.closeIfExhausted();
        return reader;
    }

    /// The batch that is read.
    public RecordBatch batch() {
        return batch;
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
        try {
            advance();
        } catch (RuntimeException | Error e) {
            cursor.close();
            throw e;
        }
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

    private void advance() {
        cursor.advance();
        if (cursor.offsetDelta() <= offsetDelta || cursor.offsetDelta() > lastOffsetDelta) {
            throw new CorruptBatchException(
                    "offsetDelta "
                            + cursor.offsetDelta()
                            + " after "
                            + offsetDelta
                            + " with lastOffsetDelta "
                            + lastOffsetDelta);
        }
        offsetDelta = cursor.offsetDelta();
        recordsRead++;
    }

    private void closeIfExhausted() {
        if (recordsRead < recordCount) {
            return;
        }
        try (cursor) {
            if (cursor.hasMore()) {
                throw new CorruptBatchException(
                        "more bytes after the last of " + recordCount + " records");
            }
        }
    }

    /// Gives back what decompressing takes. Records that were returned stay good. A second call
    /// does nothing.
    @Override
    public void close() {
        cursor.close();
    }
}
