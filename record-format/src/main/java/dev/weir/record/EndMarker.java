// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import static dev.weir.record.RecordBatchFormat.ATTRIBUTES_POSITION;
import static dev.weir.record.RecordBatchFormat.CONTROL_MASK;
import static dev.weir.record.RecordBatchFormat.NO_SEQUENCE;
import static dev.weir.record.RecordBatchFormat.TRANSACTIONAL_MASK;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/// The marker that ends a producer's transaction in a partition: a control batch with one record,
/// byte for byte as Kafka writes it (KIP-98).
///
/// The record's key is a version (2 bytes, 0) and a type (2 bytes: 0 abort, 1 commit). Its value is
/// a version (2 bytes, 0) and Kafka's coordinator epoch (4 bytes), which Weir sets to 0.
///
/// @param epoch the producer's epoch after the transaction
/// @param isCommit whether the transaction was committed, rather than aborted
public record EndMarker(long producerId, short epoch, boolean isCommit) {

    /// The size of an encoded marker, including the batch header.
    public static final int SIZE_BYTES = 78;

    private static final int KEY_BYTES = 4;
    private static final int VALUE_BYTES = 6;
    private static final int TYPE_POSITION = 2;
    private static final short ABORT = 0;
    private static final short COMMIT = 1;

    /// Encodes a marker.
    ///
    /// @param timestampMs the time in milliseconds since the Unix epoch
    /// @return a writable batch from index 0 to the limit, without an offset or a leader epoch yet
    /// @throws IllegalArgumentException if the producer ID or the epoch is negative
    public static ByteBuffer encode(
            long producerId, short epoch, boolean isCommit, long timestampMs) {
        if (producerId < 0 || epoch < 0) {
            throw new IllegalArgumentException(
                    "invalid marker: producer id " + producerId + ", epoch " + epoch);
        }
        var key = ByteBuffer.allocate(KEY_BYTES).putShort(TYPE_POSITION, isCommit ? COMMIT : ABORT);
        var builder = new RecordBatchBuilder(Compression.NONE, SIZE_BYTES);
        builder.tryAppend(timestampMs, key, ByteBuffer.allocate(VALUE_BYTES), List.of());
        var batch = builder.build();
        batch.putShort(ATTRIBUTES_POSITION, (short) (TRANSACTIONAL_MASK | CONTROL_MASK));
        RecordBatch.stampProducer(batch, 0, producerId, epoch, NO_SEQUENCE);
        return batch;
    }

    /// Decodes a marker. The whole batch must be in its buffer. Does not verify the CRC.
    ///
    /// @return empty for any other batch, including a control batch of another type, one that is
    ///   malformed, and one whose record Kafka's compaction has removed
    public static Optional<EndMarker> decode(RecordBatch batch) {
        if (!batch.isControl()
                || batch.recordCount() != 1
                || batch.producerId() < 0
                || batch.producerEpoch() < 0) {
            return Optional.empty();
        }
        try (var cursor = RecordCursor.scanning(batch, Integer.MAX_VALUE)) {
            cursor.advance();
            var key = cursor.key();
            if (key == null || key.remaining() < KEY_BYTES) {
                return Optional.empty();
            }
            short type = key.getShort(key.position() + TYPE_POSITION);
            return type == ABORT || type == COMMIT
                    ? Optional.of(
                            new EndMarker(
                                    batch.producerId(), batch.producerEpoch(), type == COMMIT))
                    : Optional.empty();
        } catch (RecordFormatException e) {
            return Optional.empty();
        }
    }
}
