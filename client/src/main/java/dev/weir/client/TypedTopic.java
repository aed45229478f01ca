// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A topic whose keys and values are of known types: makes the records that a [Producer] sends, and
/// reads those that a [Consumer] or [Reader] returns.
///
/// @param name of the topic
/// @param keys how keys are written
/// @param values how values are written
public record TypedTopic<K, V>(String name, Serde<K> keys, Serde<V> values) {

    /// A record to send, stamped when it is sent.
    ///
    /// @param key `null`: none
    /// @param value `null`: none (a tombstone in a compacted topic)
    public ProducerRecord record(@Nullable K key, @Nullable V value) {
        return new ProducerRecord(
                name,
                null,
                key == null ? null : keys.serialize(key),
                value == null ? null : values.serialize(value),
                List.of(),
                null);
    }

    /// The key of a record, read from its bytes at each call.
    ///
    /// @return `null`: it has none
    /// @throws IllegalArgumentException if the bytes are no such key
    public @Nullable K key(ConsumerRecord fetched) {
        var bytes = fetched.record().keyBytes();
        return bytes == null ? null : keys.deserialize(bytes);
    }

    /// The value of a record, read from its bytes at each call.
    ///
    /// @return `null`: it has none
    /// @throws IllegalArgumentException if the bytes are no such value
    public @Nullable V value(ConsumerRecord fetched) {
        var bytes = fetched.record().valueBytes();
        return bytes == null ? null : values.deserialize(bytes);
    }
}
