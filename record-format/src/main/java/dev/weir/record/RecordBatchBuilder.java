// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/// Builds one record batch from individual records.
///
/// Call [#tryAppend] until it returns `false` or there are no more records, then call [#build]
/// once. Records are encoded directly into one array, without an object per record, and the header
/// is written last. The batch has base offset 0 and no leader epoch until a leader assigns them.
///
/// Not thread-safe.
public final class RecordBatchBuilder {

    private static final int INITIAL_BUFFER_BYTES = 4 * 1024;

    private final Compression compression;
    private int limitBytes;
    private byte[] buffer;
    private int size = HEADER_BYTES;
    private int recordCount;
    private long baseTimestampMs = NO_TIMESTAMP_MS;
    private long maxTimestampMs = NO_TIMESTAMP_MS;
    private long producerId = NO_PRODUCER_ID;
    private short producerEpoch = NO_PRODUCER_EPOCH;
    private int baseSequence = NO_SEQUENCE;
    private boolean isTransactional;
    private boolean isBuilt;

    /// Creates a builder that allocates its own buffer.
    ///
    /// @param limitBytes the maximum uncompressed size of the batch including its header, inclusive
    public RecordBatchBuilder(Compression compression, int limitBytes) {
        this(
                compression,
                limitBytes,
                new byte[Math.max(HEADER_BYTES, Math.min(limitBytes, INITIAL_BUFFER_BYTES))]);
    }

    /// Creates a builder that writes into the given array.
    ///
    /// @param limitBytes the maximum uncompressed size of the batch including its header, inclusive
    /// @param buffer the initial buffer, which the builder now owns and replaces with a larger one
    ///   when it is full
    public RecordBatchBuilder(Compression compression, int limitBytes, byte[] buffer) {
        if (limitBytes < HEADER_BYTES) {
            throw new IllegalArgumentException("limitBytes " + limitBytes + " < " + HEADER_BYTES);
        }
        this.compression = compression;
        this.limitBytes = limitBytes;
        this.buffer = buffer.length < HEADER_BYTES ? new byte[HEADER_BYTES] : buffer;
    }

    /// Returns the uncompressed size, in bytes, of a batch that contains only this record. If it
    /// exceeds a builder's limit, the record can never be appended.
    public static long singleRecordBatchBytes(
            byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers) {
        int body = bodyBytes(0L, 0, lengthOf(key), lengthOf(value), headers);
        return HEADER_BYTES + Varints.sizeOf(body) + (long) body;
    }

    /// Appends a record if it fits.
    ///
    /// @param timestampMs the timestamp in milliseconds since the Unix epoch
    /// @return `false`, with the batch unchanged, if the record would exceed the size limit
    public boolean tryAppend(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers) {
        int body = beginRecord(timestampMs, lengthOf(key), lengthOf(value), headers);
        if (body < 0) {
            return false;
        }
        put(key);
        put(value);
        endRecord(timestampMs, headers);
        return true;
    }

    /// Appends a record if it fits. Does not change the positions of the buffers.
    ///
    /// @param timestampMs the timestamp in milliseconds since the Unix epoch
    /// @return `false`, with the batch unchanged, if the record would exceed the size limit
    public boolean tryAppend(
            long timestampMs,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            List<RecordHeader> headers) {
        int body = beginRecord(timestampMs, lengthOf(key), lengthOf(value), headers);
        if (body < 0) {
            return false;
        }
        put(key);
        put(value);
        endRecord(timestampMs, headers);
        return true;
    }

    /// Returns the current uncompressed size of the batch in bytes, including its header. The
    /// result of [#build] is never larger.
    public int sizeBytes() {
        return size;
    }

    public int recordCount() {
        return recordCount;
    }

    public boolean isEmpty() {
        return recordCount == 0;
    }

    /// Copies the appended records into a larger array, whose length becomes the new size limit.
    ///
    /// @return the previous array, which the caller now owns
    /// @throws IllegalStateException if `larger` is not longer than the current array, or the batch
    ///   has been built
    public byte[] moveTo(byte[] larger) {
        if (larger.length <= buffer.length || isBuilt) {
            throw new IllegalStateException(
                    "cannot move the batch from a buffer of "
                            + buffer.length
                            + " bytes to one of "
                            + larger.length
                            + " bytes: it is not larger, or the batch is already built");
        }
        var before = buffer;
        System.arraycopy(before, 0, larger, 0, size);
        buffer = larger;
        limitBytes = larger.length;
        return before;
    }

    /// Sets the fields of an idempotent producer.
    ///
    /// @param baseSequence the sequence number of the first record
    public RecordBatchBuilder producer(long producerId, short producerEpoch, int baseSequence) {
        this.producerId = producerId;
        this.producerEpoch = producerEpoch;
        this.baseSequence = baseSequence;
        return this;
    }

    /// Marks the batch as transactional. A [#producer] must also be set.
    public RecordBatchBuilder transactional() {
        isTransactional = true;
        return this;
    }

    /// Compresses the records, writes the header and returns the batch. The records stay
    /// uncompressed if compression does not make them smaller. The builder cannot be used
    /// afterwards.
    ///
    /// @return the batch, from index 0 to the limit, backed by an array with offset 0 that the
    ///   caller now owns
    /// @throws IllegalStateException if the batch is empty or has already been built
    public ByteBuffer build() {
        if (recordCount == 0 || isBuilt) {
            throw new IllegalStateException(
                    isBuilt
                            ? "the batch has already been built"
                            : "cannot build a batch without records");
        }
        isBuilt = true;
        var actual = Compression.NONE;
        if (compression != Compression.NONE) {
            var block = Codecs.compress(compression, buffer, HEADER_BYTES, size - HEADER_BYTES);
            if (block.length < size - HEADER_BYTES) {
                System.arraycopy(block, 0, buffer, HEADER_BYTES, block.length);
                size = HEADER_BYTES + block.length;
                actual = compression;
            }
        }
        var batch = ByteBuffer.wrap(buffer, 0, size);
        batch.putLong(BASE_OFFSET_POSITION, 0)
                .putInt(BATCH_LENGTH_POSITION, size - LENGTH_PREFIX_BYTES)
                .putInt(LEADER_EPOCH_POSITION, NO_LEADER_EPOCH)
                .put(MAGIC_POSITION, MAGIC)
                .putShort(
                        ATTRIBUTES_POSITION,
                        (short) (actual.id() | (isTransactional ? TRANSACTIONAL_MASK : 0)))
                .putInt(LAST_OFFSET_DELTA_POSITION, recordCount - 1)
                .putLong(BASE_TIMESTAMP_POSITION, baseTimestampMs)
                .putLong(MAX_TIMESTAMP_POSITION, maxTimestampMs)
                .putInt(RECORD_COUNT_POSITION, recordCount);
        RecordBatch.stampProducer(batch, 0, producerId, producerEpoch, baseSequence);
        return batch;
    }

    /// Writes the fields of a record that precede its key.
    ///
    /// @return the size of the record's body in bytes, or -1 if the record does not fit
    private int beginRecord(
            long timestampMs, int keyLength, int valueLength, List<RecordHeader> headers) {
        if (isBuilt) {
            throw new IllegalStateException("the batch has already been built");
        }
        long timestampDelta = timestampDelta(timestampMs);
        int body = bodyBytes(timestampDelta, recordCount, keyLength, valueLength, headers);
        if (!fits(body)) {
            return -1;
        }
        ensureCapacity(size + Varints.sizeOf(body) + body);
        int at = Varints.write(buffer, size, body);
        buffer[at++] = 0;
        at = Varints.write(buffer, at, timestampDelta);
        size = Varints.write(buffer, at, recordCount);
        return body;
    }

    private void endRecord(long timestampMs, List<RecordHeader> headers) {
        size = Varints.write(buffer, size, headers.size());
        for (int i = 0; i < headers.size(); i++) {
            var header = headers.get(i);
            put(header.key().getBytes(StandardCharsets.UTF_8));
            put(header.value());
        }
        if (recordCount == 0) {
            baseTimestampMs = timestampMs;
            maxTimestampMs = timestampMs;
        }
        maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
        recordCount++;
    }

    private long timestampDelta(long timestampMs) {
        return recordCount == 0 ? 0 : timestampMs - baseTimestampMs;
    }

    private boolean fits(int body) {
        return body >= 0 && (long) size + Varints.sizeOf(body) + body <= limitBytes;
    }

    private void ensureCapacity(int bytes) {
        if (bytes > buffer.length) {
            buffer =
                    Arrays.copyOf(
                            buffer,
                            (int) Math.max(bytes, Math.min(limitBytes, 2L * buffer.length)));
        }
    }

    private void put(byte @Nullable [] bytes) {
        if (bytes == null) {
            size = Varints.write(buffer, size, -1);
            return;
        }
        int at = Varints.write(buffer, size, bytes.length);
        System.arraycopy(bytes, 0, buffer, at, bytes.length);
        size = at + bytes.length;
    }

    private void put(@Nullable ByteBuffer bytes) {
        if (bytes == null) {
            size = Varints.write(buffer, size, -1);
            return;
        }
        int length = bytes.remaining();
        int at = Varints.write(buffer, size, length);
        bytes.get(bytes.position(), buffer, at, length);
        size = at + length;
    }

    private static int lengthOf(byte @Nullable [] bytes) {
        return bytes == null ? -1 : bytes.length;
    }

    private static int lengthOf(@Nullable ByteBuffer bytes) {
        return bytes == null ? -1 : bytes.remaining();
    }

    /// Returns the size in bytes of a record without its length field, or -1 if it overflows an
    /// `int`.
    private static int bodyBytes(
            long timestampDelta,
            int offsetDelta,
            int keyLength,
            int valueLength,
            List<RecordHeader> headers) {
        long bytes =
                1L
                        + Varints.sizeOf(timestampDelta)
                        + Varints.sizeOf(offsetDelta)
                        + fieldBytes(keyLength)
                        + fieldBytes(valueLength)
                        + Varints.sizeOf(headers.size());
        for (int i = 0; i < headers.size(); i++) {
            var header = headers.get(i);
            bytes +=
                    fieldBytes(header.key().getBytes(StandardCharsets.UTF_8).length)
                            + fieldBytes(lengthOf(header.value()));
        }
        return bytes > Integer.MAX_VALUE ? -1 : (int) bytes;
    }

    private static long fieldBytes(int length) {
        return Varints.sizeOf(length) + (long) Math.max(length, 0);
    }
}
