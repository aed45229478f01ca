// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Walks the records of one block and checks every length before it is used. Allocates nothing
/// until a record is asked for as an object. Compressed records are decompressed on the way.
final class RecordCursor implements AutoCloseable {

    private static final int ABSENT = -1;
    private static final int MAX_VARINT_BYTES = 5;

    /// A header as a message takes at most so much more than here: tags, and lengths.
    private static final int HEADER_MESSAGE_BYTES = 8;

    /// A record as a message takes at most so much more: tags, lengths, offset, time.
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

    /// A cursor before the first record. The records stay good as long as the batch's memory is,
    /// and decompressed ones for as long as somebody has them.
    ///
    /// @param maxBatchBytes largest size of compressed records when they are decompressed
    static RecordCursor retaining(RecordBatch batch, int maxBatchBytes) {
        return batch.compression() == Compression.NONE
                ? uncompressed(batch)
                : new RecordCursor(DecompressionWindow.retaining(batch, maxBatchBytes));
    }

    /// A cursor before the first record, for one look at each: [#advance] may write over the record
    /// before. One at a time in a thread.
    ///
    /// @param maxRecordBytes largest compressed record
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

    /// Whether there are bytes after the current record.
    ///
    /// @throws RecordFormatException if what comes next does not decompress
    boolean hasMore() {
        if (window != null && next == end) {
            fill(window, 1);
        }
        return next < end;
    }

    /// At most so many bytes has a message with the current record.
    int messageBytes() {
        return messageBytes;
    }

    /// The current record as it is stored, its length included.
    ByteBuffer bytes() {
        return buffer.slice(recordPosition, next - recordPosition);
    }

    /// Gives back what decompressing takes. A second call does nothing.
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

    /// Moves to the next record.
    ///
    /// @throws CorruptBatchException if the bytes there are not a whole record, or do not
    ///   decompress
    /// @throws DecompressedSizeExceededException if the batch is too large when decompressed
    /// @throws RecordTooLargeException if this record is
    void advance() {
        if (window != null) {
            fillRecord(window);
        }
        recordPosition = next;
        int length = readVarint(end, "length");
        if (length < 0 || length > end - next) {
            throw new CorruptBatchException(
                    "record length " + length + " with " + (end - next) + " bytes left");
        }
        int recordEnd = next + length;
        if (length == 0) {
            throw new CorruptBatchException("record length 0");
        }
        next++; // attributes, unused
        timestampDelta = readVarlong(recordEnd);
        offsetDelta = readVarint(recordEnd, "offsetDelta");
        keyLength = readLength(recordEnd, "keyLength");
        keyPosition = next;
        next += Math.max(keyLength, 0);
        valueLength = readLength(recordEnd, "valueLength");
        valuePosition = next;
        next += Math.max(valueLength, 0);
        headerCount = readVarint(recordEnd, "headerCount");
        // A header takes two bytes at least, so a count beyond the bytes is refused before it sizes
        // anything.
        if (headerCount < 0 || headerCount > (recordEnd - next) / 2) {
            throw new CorruptBatchException(
                    "headerCount "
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
                    (recordEnd - next) + " bytes after the end of a record");
        }
    }

    boolean hasKey() {
        return keyLength != ABSENT;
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
            throw new CorruptBatchException("header key length " + nameLength);
        }
        next += nameLength;
        int length = readLength(recordEnd, "header value length");
        next += Math.max(length, 0);
        // A byte that is not UTF-8 becomes a character of three.
        messageBytes =
                (int)
                        Math.min(
                                Integer.MAX_VALUE,
                                2L * nameLength + HEADER_MESSAGE_BYTES + messageBytes);
    }

    /// Has the next record in memory, as far as there is one: [#advance] says what is wrong.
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
                    field + " " + length + " with " + (limit - next) + " bytes left in the record");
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
