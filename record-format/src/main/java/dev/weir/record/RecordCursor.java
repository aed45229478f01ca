// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Parses the records of one batch in order, decompressing them as needed and checking every length
/// before it is used.
///
/// Advancing creates no objects per record; only the accessors for keys, values and headers do. Not
/// thread-safe.
final class RecordCursor implements AutoCloseable {

    private static final int ABSENT = -1;
    private static final int MAX_VARINT_BYTES = 5;

    /// The maximum overhead of a record header in a protobuf message, for tags and lengths.
    private static final int HEADER_MESSAGE_BYTES = 8;

    /// The maximum overhead of a record in a protobuf message, for tags, lengths, the offset and
    /// the timestamp.
    private static final int RECORD_MESSAGE_BYTES = 48;

    private final @Nullable DecompressionWindow window;
    private ByteBuffer buffer;
    private int end;
    private int next;
    private int recordPosition;
    private int messageBytes;

    private long timestampDelta;
    private int offsetDelta;
    private int keyPosition;
    private int keyLength;
    private int valuePosition;
    private int valueLength;
    private int headersPosition;
    private int headerCount;

    private RecordCursor(
            @Nullable DecompressionWindow window, ByteBuffer buffer, int from, int end) {
        this.window = window;
        this.buffer = buffer;
        this.next = from;
        this.end = end;
    }

    /// Creates a cursor, positioned before the first record, whose records remain valid after it
    /// advances. Uncompressed records are valid as long as the batch's memory is; decompressed
    /// records as long as they are referenced.
    ///
    /// @param maxBatchBytes the maximum decompressed size of the batch's records
    static RecordCursor retaining(RecordBatch batch, int maxBatchBytes) {
        return batch.compression() == Compression.NONE
                ? uncompressed(batch)
                : new RecordCursor(DecompressionWindow.retaining(batch, maxBatchBytes));
    }

    /// Creates a cursor for a single pass, positioned before the first record. [#advance] may
    /// overwrite the previous record. A thread may have only one such cursor open at a time.
    ///
    /// @param maxRecordBytes the maximum decompressed size of a record in a compressed batch
    static RecordCursor scanning(RecordBatch batch, int maxRecordBytes) {
        return batch.compression() == Compression.NONE
                ? uncompressed(batch)
                : new RecordCursor(DecompressionWindow.scanning(batch, maxRecordBytes));
    }

    private RecordCursor(DecompressionWindow window) {
        this(window, window.bytes(), 0, 0);
    }

    private static RecordCursor uncompressed(RecordBatch batch) {
        int at = batch.position();
        return new RecordCursor(
                null, batch.buffer(), at + RecordBatchFormat.HEADER_BYTES, at + batch.sizeBytes());
    }

    /// Returns whether any bytes follow the current record.
    ///
    /// @throws RecordFormatException if the following bytes cannot be decompressed
    boolean hasMore() {
        if (window != null && next == end) {
            fill(window, 1);
        }
        return next < end;
    }

    /// Returns an upper bound on the size of the current record as a protobuf message, in bytes.
    int messageBytes() {
        return messageBytes;
    }

    /// Returns the encoded current record, including its length field.
    ByteBuffer bytes() {
        return buffer.slice(recordPosition, next - recordPosition);
    }

    /// See [RecordReader#memoryBytes].
    long memoryBytes() {
        return window == null ? 0 : window.memoryBytes();
    }

    /// Releases the decompressor, if any. Idempotent.
    @Override
    public void close() {
        if (window != null) {
            window.close();
        }
    }

    long timestampDelta() {
        return timestampDelta;
    }

    int offsetDelta() {
        return offsetDelta;
    }

    /// Like [#offsetDelta], but throws [CorruptBatchException] unless it is in `(previous, last]`.
    int checkedOffsetDelta(int previous, int last) {
        if (offsetDelta <= previous || offsetDelta > last) {
            throw new CorruptBatchException(
                    "invalid offsetDelta "
                            + offsetDelta
                            + ": it must be above the previous one ("
                            + previous
                            + ") and at most lastOffsetDelta "
                            + last);
        }
        return offsetDelta;
    }

    /// Moves to the next record.
    ///
    /// @throws CorruptBatchException if the next bytes are not a complete record or cannot be
    ///   decompressed
    /// @throws DecompressedSizeExceededException if the decompressed batch is too large
    /// @throws RecordTooLargeException if the decompressed record is too large
    void advance() {
        if (window != null) {
            fillRecord(window);
        }
        recordPosition = next;
        int length = readVarint(end, "length");
        if (length < 0 || length > end - next) {
            throw new CorruptBatchException(
                    "invalid record length "
                            + length
                            + " with "
                            + (end - next)
                            + " bytes left in the batch");
        }
        int recordEnd = next + length;
        if (length == 0) {
            throw new CorruptBatchException("invalid record length 0");
        }
        next++; // Skip the unused attributes byte.
        timestampDelta = readVarlong(recordEnd);
        offsetDelta = readVarint(recordEnd, "offsetDelta");
        keyLength = readLength(recordEnd, "keyLength");
        keyPosition = next;
        next += Math.max(keyLength, 0);
        valueLength = readLength(recordEnd, "valueLength");
        valuePosition = next;
        next += Math.max(valueLength, 0);
        headerCount = readVarint(recordEnd, "headerCount");
        // A header takes at least two bytes. Reject an impossible count before it is used to size
        // an allocation.
        if (headerCount < 0 || headerCount > (recordEnd - next) / 2) {
            throw new CorruptBatchException(
                    "invalid headerCount "
                            + headerCount
                            + " with "
                            + (recordEnd - next)
                            + " bytes left in the record");
        }
        headersPosition = next;
        messageBytes = (int) Math.min(Integer.MAX_VALUE, length + (long) RECORD_MESSAGE_BYTES);
        for (int i = 0; i < headerCount; i++) {
            skipHeader(recordEnd);
        }
        if (next != recordEnd) {
            throw new CorruptBatchException(
                    (recordEnd - next) + " unexpected bytes after the end of a record");
        }
    }

    boolean hasKey() {
        return keyLength != ABSENT;
    }

    boolean hasValue() {
        return valueLength != ABSENT;
    }

    /// Returns the buffer that contains the current record.
    ByteBuffer buffer() {
        return buffer;
    }

    int keyPosition() {
        return keyPosition;
    }

    int keyLength() {
        return keyLength;
    }

    int valuePosition() {
        return valuePosition;
    }

    int valueLength() {
        return valueLength;
    }

    /// See [RecordScanner#lastHeader].
    @Nullable ByteBuffer lastHeader(ByteBuffer name) {
        ByteBuffer found = null;
        int recordEnd = next;
        next = headersPosition;
        for (int i = 0; i < headerCount; i++) {
            int nameLength = readLength(recordEnd, "header key length");
            boolean matches =
                    nameLength == name.remaining() && buffer.slice(next, nameLength).equals(name);
            next += nameLength;
            int length = readLength(recordEnd, "header value length");
            if (matches) {
                found = length == ABSENT ? null : buffer.slice(next, length);
            }
            next += Math.max(length, 0);
        }
        return found;
    }

    /// Returns the size of [#bytes].
    int sizeBytes() {
        return next - recordPosition;
    }

    @Nullable ByteBuffer key() {
        return keyLength == ABSENT ? null : buffer.slice(keyPosition, keyLength);
    }

    @Nullable ByteBuffer value() {
        return valueLength == ABSENT ? null : buffer.slice(valuePosition, valueLength);
    }

    List<RecordHeader> headers() {
        if (headerCount == 0) {
            return List.of();
        }
        int resumePosition = next;
        int recordEnd = next;
        next = headersPosition;
        var headers = new ArrayList<RecordHeader>(headerCount);
        for (int i = 0; i < headerCount; i++) {
            int nameLength = readLength(recordEnd, "header key length");
            var name = new byte[nameLength];
            buffer.get(next, name);
            next += nameLength;
            int length = readLength(recordEnd, "header value length");
            headers.add(
                    new RecordHeader(
                            new String(name, StandardCharsets.UTF_8),
                            length == ABSENT ? null : buffer.slice(next, length)));
            next += Math.max(length, 0);
        }
        next = resumePosition;
        return List.copyOf(headers);
    }

    private void skipHeader(int recordEnd) {
        int nameLength = readLength(recordEnd, "header key length");
        if (nameLength < 0) {
            throw new CorruptBatchException("invalid header key length " + nameLength);
        }
        next += nameLength;
        int length = readLength(recordEnd, "header value length");
        next += Math.max(length, 0);
        // Each invalid UTF-8 byte in the name is decoded to a three-byte replacement character.
        messageBytes =
                (int)
                        Math.min(
                                Integer.MAX_VALUE,
                                2L * nameLength + HEADER_MESSAGE_BYTES + messageBytes);
    }

    /// Decompresses as much of the next record as the input contains. [#advance] reports a
    /// truncated record.
    private void fillRecord(DecompressionWindow source) {
        fill(source, MAX_VARINT_BYTES);
        int at = next;
        int length = end > next ? readVarint(end, "length") : 0;
        int lengthBytes = next - at;
        next = at;
        if (length > end - at - lengthBytes) {
            fill(source, (int) Math.min(Integer.MAX_VALUE, (long) lengthBytes + length));
        }
    }

    private void fill(DecompressionWindow source, int wantedBytes) {
        next = source.ensure(next, wantedBytes);
        buffer = source.bytes();
        end = source.end();
    }

    private int readLength(int limit, String field) {
        int length = readVarint(limit, field);
        if (length < ABSENT || length > limit - next) {
            throw new CorruptBatchException(
                    "invalid "
                            + field
                            + " "
                            + length
                            + " with "
                            + (limit - next)
                            + " bytes left in the record");
        }
        return length;
    }

    private int readVarint(int limit, String field) {
        int value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            if (next >= limit) {
                throw new CorruptBatchException(field + ": truncated varint");
            }
            byte b = buffer.get(next++);
            value |= (b & 0x7f) << shift;
            if (b >= 0) {
                return value >>> 1 ^ -(value & 1);
            }
        }
        throw new CorruptBatchException(field + ": varint longer than 5 bytes");
    }

    private long readVarlong(int limit) {
        long value = 0;
        for (int shift = 0; shift < 70; shift += 7) {
            if (next >= limit) {
                throw new CorruptBatchException("timestampDelta: truncated varint");
            }
            byte b = buffer.get(next++);
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value >>> 1 ^ -(value & 1);
            }
        }
        throw new CorruptBatchException("timestampDelta: varint longer than 10 bytes");
    }
}
