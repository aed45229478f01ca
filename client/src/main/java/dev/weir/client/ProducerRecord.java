// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.List;

/// A record to send with a [Producer]. The key and value arrays are not copied until `send` is
/// called, and can be reused after it returns.
///
/// @param topic the topic name
/// @param partition the partition, or `null` to let the producer's [Partitioner] choose
/// @param key the key, or `null` for none
/// @param value the value, or `null` for none (a tombstone in a compacted topic)
/// @param headers the headers, in the order in which they are stored
/// @param timestampMs the timestamp in milliseconds since the Unix epoch, or `null` for the time of
///   the `send` call
@SuppressWarnings("ArrayRecordComponent") // A defensive copy would double the cost of sending.
public record ProducerRecord(
        String topic,
        @Nullable Integer partition,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<RecordHeader> headers,
        @Nullable Long timestampMs) {

    /// Returns a record without an explicit partition, headers or timestamp.
    public static ProducerRecord of(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        return new ProducerRecord(topic, null, key, value, List.of(), null);
    }

    /// Returns a record with a UTF-8 encoded value and no key.
    public static ProducerRecord ofUtf8(String topic, String value) {
        return of(topic, null, value.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns a copy that is sent to the given partition.
    public ProducerRecord withPartition(int newPartition) {
        return new ProducerRecord(topic, newPartition, key, value, headers, timestampMs);
    }

    /// Shows the sizes of the key and the value, because their contents may be confidential.
    @Override
    public String toString() {
        return "ProducerRecord[topic=%s, partition=%s, key=%s, value=%s, headers=%s, timestampMs=%s]"
                .formatted(topic, partition, sizeText(key), sizeText(value), headers, timestampMs);
    }

    private static String sizeText(byte @Nullable [] bytes) {
        return bytes == null ? "null" : bytes.length + " bytes";
    }
}
