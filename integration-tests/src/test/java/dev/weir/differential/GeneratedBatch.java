// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import com.fasterxml.jackson.databind.JsonNode;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.Crc32C;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;

/// A generated record batch, which is encoded separately for each broker because producer ids
/// differ.
///
/// @param producerId a number or a symbol; -1 if the producer is not idempotent
record GeneratedBatch(
        String codec,
        List<SimpleRecord> records,
        JsonNode producerId,
        int producerEpoch,
        int baseSequence,
        Defect defect) {

    private static final int LENGTH_OFFSET = 8;
    private static final int LEADER_EPOCH_OFFSET = 12;
    private static final int MAGIC_OFFSET = 16;
    private static final int CRC_OFFSET = 17;
    private static final int ATTRIBUTES_OFFSET = 21;
    private static final int LAST_OFFSET_DELTA_OFFSET = 23;
    private static final int MAX_TIMESTAMP_OFFSET = 35;
    private static final int PRODUCER_ID_OFFSET = 43;
    private static final int PRODUCER_EPOCH_OFFSET = 51;
    private static final int BASE_SEQUENCE_OFFSET = 53;
    private static final int COUNT_OFFSET = 57;
    private static final int HEADER_BYTES = 61;

    /// A deviation from the batch that Kafka's producer would send.
    enum Defect {
        NONE,
        NO_BYTES,
        TRUNCATED_HEADER,
        TRUNCATED_RECORDS,
        TRAILING_BYTES,
        TWO_BATCHES,
        WRONG_CRC,
        NEGATIVE_LENGTH,
        MAGIC_1,
        MAGIC_3,
        UNKNOWN_CODEC,
        CONTROL,
        TRANSACTIONAL,
        LOG_APPEND_TIME,
        BASE_OFFSET_SET,
        LEADER_EPOCH_SET,
        COUNT_ZERO,
        COUNT_TOO_HIGH,
        LAST_OFFSET_DELTA_TOO_HIGH,
        MAX_TIMESTAMP_UNSET,
        MAX_TIMESTAMP_TOO_HIGH,
        GARBAGE_RECORDS
    }

    ByteBuffer encode(SymbolTable symbols) {
        byte magic = (byte) (defect == Defect.MAGIC_1 ? 1 : 2);
        var builder =
                MemoryRecords.builder(
                        ByteBuffer.allocate(1024),
                        magic,
                        Compression.of(magic == 1 ? "none" : codec).build(),
                        TimestampType.CREATE_TIME,
                        0);
        for (var record : records) {
            builder.append(magic == 1 ? new SimpleRecord(0, record.key(), record.value()) : record);
        }
        var bytes = builder.build().buffer();
        if (magic == 1) {
            return bytes;
        }
        bytes.putLong(PRODUCER_ID_OFFSET, symbols.resolve(producerId).asLong())
                .putShort(PRODUCER_EPOCH_OFFSET, (short) producerEpoch)
                .putInt(BASE_SEQUENCE_OFFSET, baseSequence);
        alterFields(bytes);
        bytes.putInt(
                CRC_OFFSET,
                (int) Crc32C.compute(bytes, ATTRIBUTES_OFFSET, bytes.limit() - ATTRIBUTES_OFFSET));
        int size = bytes.limit();
        return switch (defect) {
            case NO_BYTES -> bytes.limit(0);
            case TRUNCATED_HEADER -> bytes.limit(HEADER_BYTES / 2);
            case TRUNCATED_RECORDS -> bytes.limit(size - 1);
            case TRAILING_BYTES -> ByteBuffer.allocate(size + 3).put(bytes).clear();
            case TWO_BATCHES ->
                    ByteBuffer.allocate(2 * size).put(bytes.duplicate()).put(bytes).flip();
            case WRONG_CRC -> bytes.putInt(CRC_OFFSET, ~bytes.getInt(CRC_OFFSET));
            default -> bytes;
        };
    }

    private void alterFields(ByteBuffer bytes) {
        short attributes = bytes.getShort(ATTRIBUTES_OFFSET);
        int count = records.size();
        switch (defect) {
            case NEGATIVE_LENGTH -> bytes.putInt(LENGTH_OFFSET, -1);
            case MAGIC_3 -> bytes.put(MAGIC_OFFSET, (byte) 3);
            case UNKNOWN_CODEC -> bytes.putShort(ATTRIBUTES_OFFSET, (short) (attributes | 0x07));
            case LOG_APPEND_TIME -> bytes.putShort(ATTRIBUTES_OFFSET, (short) (attributes | 0x08));
            case TRANSACTIONAL -> bytes.putShort(ATTRIBUTES_OFFSET, (short) (attributes | 0x10));
            case CONTROL -> bytes.putShort(ATTRIBUTES_OFFSET, (short) (attributes | 0x20));
            case BASE_OFFSET_SET -> bytes.putLong(0, 7);
            case LEADER_EPOCH_SET -> bytes.putInt(LEADER_EPOCH_OFFSET, 7);
            case COUNT_ZERO -> bytes.putInt(COUNT_OFFSET, 0).putInt(LAST_OFFSET_DELTA_OFFSET, -1);
            case COUNT_TOO_HIGH ->
                    bytes.putInt(COUNT_OFFSET, count + 1).putInt(LAST_OFFSET_DELTA_OFFSET, count);
            case LAST_OFFSET_DELTA_TOO_HIGH -> bytes.putInt(LAST_OFFSET_DELTA_OFFSET, count);
            case MAX_TIMESTAMP_UNSET -> bytes.putLong(MAX_TIMESTAMP_OFFSET, -1);
            case MAX_TIMESTAMP_TOO_HIGH ->
                    bytes.putLong(MAX_TIMESTAMP_OFFSET, bytes.getLong(MAX_TIMESTAMP_OFFSET) + 1);
            case GARBAGE_RECORDS -> {
                for (int at = HEADER_BYTES; at < bytes.limit(); at++) {
                    bytes.put(at, (byte) 0x7f);
                }
            }
            default -> {}
        }
    }

    @Override
    public String toString() {
        var entries =
                records.stream()
                        .map(
                                record ->
                                        "%d:%s/%s"
                                                .formatted(
                                                        record.timestamp(),
                                                        size(record.key()),
                                                        size(record.value())))
                        .toList();
        return "%s %s producer=%s/%d/%d timestamp:key/value=%s"
                .formatted(
                        codec, defect, producerId.asText(), producerEpoch, baseSequence, entries);
    }

    private static String size(@Nullable ByteBuffer bytes) {
        return bytes == null ? "null" : bytes.remaining() + "B";
    }
}
