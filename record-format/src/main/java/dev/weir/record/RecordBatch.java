// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// A view of one record batch inside a buffer: no copy, absolute reads only, so the buffer's
/// position and limit stay as they are and several views may share it.
///
/// Getting a view checks sizes, nothing else: [BatchValidator] says whether the content can be
/// trusted. The buffer must stay unchanged (but for [#stamp]) and mapped while the view is used.
/// Field layout: [RecordBatchFormat].
public final class RecordBatch {

    private final ByteBuffer buffer;
    private final int position;

    private RecordBatch(ByteBuffer buffer, int position) {
        this.buffer = buffer;
        this.position = position;
    }

    /// A view of the complete batch that begins at an index.
    ///
    /// @param buffer big-endian
    /// @param position absolute index of the batch's first byte
    /// @throws CorruptBatchException if the header or the length it names reaches beyond the
    ///   buffer's limit
    public static RecordBatch at(ByteBuffer buffer, int position) {
        var batch = peek(buffer, position);
        int available = buffer.limit() - position;
        int batchLength = batch.batchLength();
        if (batchLength < HEADER_BYTES - LENGTH_PREFIX_BYTES
                || batchLength > available - LENGTH_PREFIX_BYTES) {
            throw new CorruptBatchException(
                    "batchLength " + batchLength + " with " + available + " bytes at hand");
        }
        return batch;
    }

    /// A view of which only the header's [RecordBatchFormat#HEADER_BYTES] bytes need be in the
    /// buffer: every method but [#computeCrc] and [#records] works, and nothing is known about the
    /// values yet.
    ///
    /// @param buffer big-endian
    /// @param position absolute index of the batch's first byte
    /// @throws CorruptBatchException if fewer than the header's bytes lie before the buffer's limit
    public static RecordBatch peek(ByteBuffer buffer, int position) {
        if (buffer.order() != ByteOrder.BIG_ENDIAN) {
            throw new IllegalArgumentException("buffer is not big-endian");
        }
        if (position < 0 || position > buffer.limit() - HEADER_BYTES) {
            throw new CorruptBatchException(
                    "no batch header at "
                            + position
                            + ": "
                            + (buffer.limit() - position)
                            + " bytes, "
                            + HEADER_BYTES
                            + " needed");
        }
        return new RecordBatch(buffer, position);
    }

    /// Writes the two fields that a leader gives a batch. They are outside the CRC.
    ///
    /// @param position absolute index of the batch's first byte
    /// @param baseOffset offset of its first record
    /// @param leaderEpoch epoch of the leader that appends
    public static void stamp(ByteBuffer buffer, int position, long baseOffset, int leaderEpoch) {
        buffer.putLong(position + BASE_OFFSET_POSITION, baseOffset);
        buffer.putInt(position + LEADER_EPOCH_POSITION, leaderEpoch);
    }

    /// Writes a producer's identity into a batch and computes its CRC anew.
    ///
    /// @param position absolute index of the batch's first byte; the whole batch is in the buffer
    /// @param producerId -1 for none, then the other two are -1 as well
    /// @param baseSequence sequence of the first record
    public static void stampProducer(
            ByteBuffer buffer,
            int position,
            long producerId,
            short producerEpoch,
            int baseSequence) {
        buffer.putLong(position + PRODUCER_ID_POSITION, producerId);
        buffer.putShort(position + PRODUCER_EPOCH_POSITION, producerEpoch);
        buffer.putInt(position + BASE_SEQUENCE_POSITION, baseSequence);
        buffer.putInt(position + CRC_POSITION, RecordBatch.at(buffer, position).computeCrc());
    }

    /// Writes `maxTimestampMs` and the timestamp type into the header and recomputes the CRC. The
    /// records are not changed. The whole batch must be in the buffer, which must be writable.
    public void stampMaxTimestamp(TimestampType type, long maxTimestampMs) {
        int flag = type == TimestampType.LOG_APPEND_TIME ? LOG_APPEND_TIME_MASK : 0;
        buffer.putShort(
                position + ATTRIBUTES_POSITION,
                (short) ((attributes() & ~LOG_APPEND_TIME_MASK) | flag));
        buffer.putLong(position + MAX_TIMESTAMP_POSITION, maxTimestampMs);
        buffer.putInt(position + CRC_POSITION, computeCrc());
    }

    /// The buffer that this view looks into.
    public ByteBuffer buffer() {
        return buffer;
    }

    /// Absolute index of the batch's first byte in [#buffer].
    public int position() {
        return position;
    }

    /// Offset of the first record.
    public long baseOffset() {
        return buffer.getLong(position + BASE_OFFSET_POSITION);
    }

    /// Bytes that follow the length field, as the header says.
    public int batchLength() {
        return buffer.getInt(position + BATCH_LENGTH_POSITION);
    }

    /// Size of the whole batch in bytes, as the header says.
    public int sizeBytes() {
        return Math.addExact(batchLength(), LENGTH_PREFIX_BYTES);
    }

    public int leaderEpoch() {
        return buffer.getInt(position + LEADER_EPOCH_POSITION);
    }

    public byte magic() {
        return buffer.get(position + MAGIC_POSITION);
    }

    /// The CRC-32C that the header holds.
    public int crc() {
        return buffer.getInt(position + CRC_POSITION);
    }

    public short attributes() {
        return buffer.getShort(position + ATTRIBUTES_POSITION);
    }

    /// The codec of the records.
    ///
    /// @throws CorruptBatchException if the attributes name no known codec
    public Compression compression() {
        int id = attributes() & COMPRESSION_MASK;
        return Compression.forId(id)
                .orElseThrow(() -> new CorruptBatchException("unknown codec " + id));
    }

    public TimestampType timestampType() {
        return (attributes() & LOG_APPEND_TIME_MASK) == 0
                ? TimestampType.CREATE_TIME
                : TimestampType.LOG_APPEND_TIME;
    }

    public boolean isTransactional() {
        return (attributes() & TRANSACTIONAL_MASK) != 0;
    }

    /// Control batches (transaction markers) take offsets but are never given to consumers.
    public boolean isControl() {
        return (attributes() & CONTROL_MASK) != 0;
    }

    public int lastOffsetDelta() {
        return buffer.getInt(position + LAST_OFFSET_DELTA_POSITION);
    }

    /// Offset of the last record, inclusive.
    public long lastOffset() {
        return baseOffset() + lastOffsetDelta();
    }

    /// Offset after the last record: where the next batch may begin.
    public long nextOffset() {
        return lastOffset() + 1;
    }

    public long baseTimestampMs() {
        return buffer.getLong(position + BASE_TIMESTAMP_POSITION);
    }

    public long maxTimestampMs() {
        return buffer.getLong(position + MAX_TIMESTAMP_POSITION);
    }

    public long producerId() {
        return buffer.getLong(position + PRODUCER_ID_POSITION);
    }

    public boolean hasProducerId() {
        return producerId() != NO_PRODUCER_ID;
    }

    public short producerEpoch() {
        return buffer.getShort(position + PRODUCER_EPOCH_POSITION);
    }

    public int baseSequence() {
        return buffer.getInt(position + BASE_SEQUENCE_POSITION);
    }

    /// Sequence of the last record, inclusive; sequences go from 2^31-1 to 0.
    public int lastSequence() {
        int first = baseSequence();
        return first == NO_SEQUENCE
                ? NO_SEQUENCE
                : ProducerSequences.plus(first, lastOffsetDelta());
    }

    public int recordCount() {
        return buffer.getInt(position + RECORD_COUNT_POSITION);
    }

    /// CRC-32C over the bytes that the CRC covers. Reads the whole batch, which must be in the
    /// buffer.
    public int computeCrc() {
        var crc = new CRC32C();
        crc.update(buffer.slice(position + CRC_RANGE_START, sizeBytes() - CRC_RANGE_START));
        return (int) crc.getValue();
    }

    /// The block of records as it is in the batch, compressed or not. Shares the bytes.
    public ByteBuffer records() {
        return buffer.slice(position + HEADER_BYTES, sizeBytes() - HEADER_BYTES);
    }

    /// The whole batch. Shares the bytes.
    public ByteBuffer bytes() {
        return buffer.slice(position, sizeBytes());
    }

    /// The fields, for logs and tools.
    @Override
    public String toString() {
        return "RecordBatch[baseOffset="
                + baseOffset()
                + ", lastOffset="
                + lastOffset()
                + ", sizeBytes="
                + (batchLength() + (long) LENGTH_PREFIX_BYTES)
                + ", leaderEpoch="
                + leaderEpoch()
                + ", recordCount="
                + recordCount()
                + ", producerId="
                + producerId()
                + ", producerEpoch="
                + producerEpoch()
                + ", baseSequence="
                + baseSequence()
                + "]";
    }
}
