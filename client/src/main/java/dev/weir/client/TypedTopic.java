// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// A topic name with serdes for its keys and values. It serializes records for a [Producer] and
/// deserializes the records that a [Consumer] or [Reader] returns.
///
/// @param <K> the key type
/// @param <V> the value type
/// @param name the topic name
/// @param keys the serde for keys
/// @param values the serde for values
public record TypedTopic<K, V>(String name, Serde<K> keys, Serde<V> values) {

    /// Serializes a key and value into a record for this topic, without an explicit partition,
    /// headers or timestamp.
    ///
    /// @param key the key, or `null` for none
    /// @param value the value, or `null` for none (a tombstone in a compacted topic)
    public ProducerRecord record(@Nullable K key, @Nullable V value) {
        return new ProducerRecord(
                name,
                null,
                key == null ? null : keys.serialize(key),
                value == null ? null : values.serialize(value),
                List.of(),
                null);
    }

    /// Deserializes a record's key. The result is not cached.
    ///
    /// @return the key, or `null` if the record has none
    /// @throws IllegalArgumentException if the key cannot be deserialized
    public @Nullable K key(ConsumerRecord fetched) {
        var bytes = fetched.record().keyBytes();
        return bytes == null ? null : keys.deserialize(bytes);
    }

    /// Deserializes a record's value. The result is not cached.
    ///
    /// @return the value, or `null` if the record has none
    /// @throws IllegalArgumentException if the value cannot be deserialized
    public @Nullable V value(ConsumerRecord fetched) {
        var bytes = fetched.record().valueBytes();
        return bytes == null ? null : values.deserialize(bytes);
    }

    @Override
    public String toString() {
        return "TypedTopic[" + name + "]";
    }
}
