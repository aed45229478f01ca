// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.*;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// A zero-copy view of one Kafka record batch in a buffer. [RecordBatchFormat] describes its
/// fields.
///
/// The view uses only absolute access, so it does not change the buffer's position or limit, and
/// several views can share a buffer. Creating a view checks only sizes; use [BatchValidator] to
/// check the content. While the view is in use, the buffer must remain mapped and must not be
/// modified, except by the `stamp` methods.
public final class RecordBatch {

    private final ByteBuffer buffer;
    private final int position;

    private RecordBatch(ByteBuffer buffer, int position) {
        this.buffer = buffer;
        this.position = position;
    }

    /// Returns a view of the complete batch that starts at `position`.
    ///
    /// @param buffer a big-endian buffer
    /// @param position the absolute index of the batch's first byte
    /// @throws CorruptBatchException if the batch length is invalid or the batch extends beyond the
    ///   buffer's limit
    public static RecordBatch at(ByteBuffer buffer, int position) {
        var batch = peek(buffer, position);
        int available = buffer.limit() - position;
        int batchLength = batch.batchLength();
        if (batchLength < HEADER_BYTES - LENGTH_PREFIX_BYTES
                || batchLength > available - LENGTH_PREFIX_BYTES) {
            throw new CorruptBatchException(
                    "invalid batchLength "
                            + batchLength
                            + " with "
                            + available
                            + " bytes available");
        }
        return batch;
    }

    /// Returns a view of a batch of which only the header ([RecordBatchFormat#HEADER_BYTES] bytes)
    /// has to be in the buffer. No field is validated. Methods that access the whole batch, such as
    /// [#computeCrc], [#records] and [#bytes], must not be called unless it is present.
    ///
    /// @param buffer a big-endian buffer
    /// @param position the absolute index of the batch's first byte
    /// @throws CorruptBatchException if the header extends beyond the buffer's limit
    public static RecordBatch peek(ByteBuffer buffer, int position) {
        if (buffer.order() != ByteOrder.BIG_ENDIAN) {
            throw new IllegalArgumentException("buffer is not big-endian");
        }
        if (position < 0 || position > buffer.limit() - HEADER_BYTES) {
            throw new CorruptBatchException(
                    "incomplete batch header at position "
                            + position
                            + ": "
                            + (buffer.limit() - position)
                            + " bytes available, "
                            + HEADER_BYTES
                            + " needed");
        }
        return new RecordBatch(buffer, position);
    }

    /// Writes the base offset and the leader epoch, which the leader assigns on append. The CRC
    /// does not cover these fields.
    ///
    /// @param position the absolute index of the batch's first byte
    public static void stamp(ByteBuffer buffer, int position, long baseOffset, int leaderEpoch) {
        buffer.putLong(position + BASE_OFFSET_POSITION, baseOffset);
        buffer.putInt(position + LEADER_EPOCH_POSITION, leaderEpoch);
    }

    /// Writes the producer ID, epoch and base sequence into a batch and recomputes its CRC. The
    /// whole batch must be in the buffer.
    ///
    /// @param position the absolute index of the batch's first byte
    /// @param producerId the producer ID, or -1 for none, in which case the epoch and the sequence
    ///   must also be -1
    /// @param baseSequence the sequence number of the first record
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

    /// Returns the underlying buffer, which may also contain other data.
    public ByteBuffer buffer() {
        return buffer;
    }

    /// Returns the absolute index of the batch's first byte in [#buffer].
    public int position() {
        return position;
    }

    /// Returns the first offset of the batch. Compaction may have removed the record at this
    /// offset.
    public long baseOffset() {
        return buffer.getLong(position + BASE_OFFSET_POSITION);
    }

    /// Returns the `batchLength` field: the number of bytes that follow that field.
    public int batchLength() {
        return buffer.getInt(position + BATCH_LENGTH_POSITION);
    }

    /// Returns the total size of the batch in bytes, according to its header.
    public int sizeBytes() {
        return Math.addExact(batchLength(), LENGTH_PREFIX_BYTES);
    }

    public int leaderEpoch() {
        return buffer.getInt(position + LEADER_EPOCH_POSITION);
    }

    public byte magic() {
        return buffer.get(position + MAGIC_POSITION);
    }

    /// Returns the CRC-32C stored in the header.
    public int crc() {
        return buffer.getInt(position + CRC_POSITION);
    }

    public short attributes() {
        return buffer.getShort(position + ATTRIBUTES_POSITION);
    }

    /// Returns the compression codec of the records.
    ///
    /// @throws CorruptBatchException if the codec is unknown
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

    /// Returns whether this is a control batch (a transaction marker). Control batches occupy
    /// offsets but are never delivered to consumers.
    public boolean isControl() {
        return (attributes() & CONTROL_MASK) != 0;
    }

    public int lastOffsetDelta() {
        return buffer.getInt(position + LAST_OFFSET_DELTA_POSITION);
    }

    /// Returns the last offset of the batch, inclusive.
    public long lastOffset() {
        return baseOffset() + lastOffsetDelta();
    }

    /// Returns [#lastOffset] + 1, the lowest offset at which the next batch can start.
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

    /// Returns the sequence number of the last record, or -1 if the batch has no sequence. Sequence
    /// numbers wrap around from 2^31-1 to 0.
    public int lastSequence() {
        int first = baseSequence();
        return first == NO_SEQUENCE
                ? NO_SEQUENCE
                : ProducerSequences.plus(first, lastOffsetDelta());
    }

    public int recordCount() {
        return buffer.getInt(position + RECORD_COUNT_POSITION);
    }

    /// Computes the CRC-32C of the batch. The whole batch must be in the buffer.
    public int computeCrc() {
        var crc = new CRC32C();
        crc.update(buffer.slice(position + CRC_RANGE_START, sizeBytes() - CRC_RANGE_START));
        return (int) crc.getValue();
    }

    /// Returns the records section as it is stored, possibly compressed. The result shares memory
    /// with the batch.
    public ByteBuffer records() {
        return buffer.slice(position + HEADER_BYTES, sizeBytes() - HEADER_BYTES);
    }

    /// Returns the whole batch, including its header. The result shares memory with the batch.
    public ByteBuffer bytes() {
        return buffer.slice(position, sizeBytes());
    }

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
