// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Iterates over the keys and values of a batch that a producer has sent, before the batch has been
/// validated. Unlike [RecordReader], it creates no objects per record, and limits the decompressed
/// size of each record. It does not verify the CRC or the offsets.
///
/// Not thread-safe. The scanner uses a per-thread decompression buffer, so a thread must close the
/// scanner before it scans, validates or filters another batch.
public final class RecordScanner implements AutoCloseable {

    private final RecordCursor cursor;
    private int remainingRecords;

    /// The cursor's buffer, which decompression can replace.
    private ByteBuffer source;

    /// A duplicate of `source` that is returned for every key and value.
    private ByteBuffer view;

    /// Opens a batch before its first record.
    ///
    /// @param bytes exactly one batch, from index 0 to the limit
    /// @param maxBatchBytes as for [BatchValidator#checkForAppend]
    /// @throws RecordFormatException if the batch is too large or its header is malformed
    public RecordScanner(ByteBuffer bytes, int maxBatchBytes) {
        if (!(BatchValidator.checkFraming(bytes, 0, maxBatchBytes)
                        instanceof BatchValidationResult.Valid valid)
                || valid.batch().sizeBytes() != bytes.limit()) {
            throw new CorruptBatchException(
                    "expected exactly one batch of at most " + maxBatchBytes + " bytes");
        }
        this.remainingRecords = valid.batch().recordCount();
        this.cursor =
                RecordCursor.scanning(valid.batch(), RecordLimits.maxRecordBytes(maxBatchBytes));
        this.source = cursor.buffer();
        this.view = source.duplicate();
    }

    /// Moves to the next record, and returns `false` if there is none.
    ///
    /// @throws RecordFormatException if a record cannot be read, or bytes follow the last one
    public boolean advance() {
        if (remainingRecords <= 0) {
            if (cursor.hasMore()) {
                throw new CorruptBatchException("unexpected bytes after the last record");
            }
            return false;
        }
        remainingRecords--;
        try {
            cursor.advance();
        } catch (RecordTooLargeException e) {
            throw new CorruptBatchException("a decompressed record is too large", e);
        }
        return true;
    }

    /// Returns the decompressed size of the current record, in bytes.
    public int sizeBytes() {
        return cursor.sizeBytes();
    }

    /// Returns the key between a buffer's position and limit, or null. The caller may change both.
    /// The buffer is valid until the next call of this method, [#value] or [#advance].
    public @Nullable ByteBuffer key() {
        return cursor.hasKey() ? select(cursor.keyPosition(), cursor.keyLength()) : null;
    }

    /// Like [#key], for the value.
    public @Nullable ByteBuffer value() {
        return cursor.hasValue() ? select(cursor.valuePosition(), cursor.valueLength()) : null;
    }

    /// Returns the value of the last header with a name, or null if it is null or there is none.
    /// The buffer is valid until the next [#advance].
    ///
    /// @param name in UTF-8; not modified
    public @Nullable ByteBuffer lastHeader(ByteBuffer name) {
        return cursor.lastHeader(name);
    }

    @SuppressWarnings("ReferenceEquality")
    private ByteBuffer select(int position, int lengthBytes) {
        if (source != cursor.buffer()) {
            source = cursor.buffer();
            view = source.duplicate();
        }
        return view.order(ByteOrder.BIG_ENDIAN).limit(position + lengthBytes).position(position);
    }

    /// Releases the decompressor. Idempotent.
    @Override
    public void close() {
        cursor.close();
    }
}
