// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Function;

/// A serializer and deserializer for record keys or values of type `T`. Implementations must be
/// thread-safe. They are never called with a `null` key or value.
///
/// The built-in instances use the same formats as Kafka's serializers for these types. Use [#of]
/// for a custom type.
///
/// @param <T> the application's key or value type
public interface Serde<T> {

    /// Passes byte arrays through without copying them.
    Serde<byte[]> BYTES = of(bytes -> bytes, bytes -> bytes);

    /// Encodes strings as UTF-8.
    Serde<String> STRING =
            of(
                    text -> text.getBytes(StandardCharsets.UTF_8),
                    bytes -> new String(bytes, StandardCharsets.UTF_8));

    /// Encodes a `short` as 2 big-endian bytes.
    Serde<Short> SHORT =
            of(
                    number -> ByteBuffer.allocate(Short.BYTES).putShort(number).array(),
                    bytes -> wrapExactly(bytes, Short.BYTES).getShort());

    /// Encodes an `int` as 4 big-endian bytes.
    Serde<Integer> INTEGER =
            of(
                    number -> ByteBuffer.allocate(Integer.BYTES).putInt(number).array(),
                    bytes -> wrapExactly(bytes, Integer.BYTES).getInt());

    /// Encodes a `long` as 8 big-endian bytes.
    Serde<Long> LONG =
            of(
                    number -> ByteBuffer.allocate(Long.BYTES).putLong(number).array(),
                    bytes -> wrapExactly(bytes, Long.BYTES).getLong());

    /// Encodes a `double` as 8 big-endian bytes in IEEE 754 format.
    Serde<Double> DOUBLE =
            of(
                    number -> ByteBuffer.allocate(Double.BYTES).putDouble(number).array(),
                    bytes -> wrapExactly(bytes, Double.BYTES).getDouble());

    /// Encodes a UUID as its 36-character string form.
    Serde<UUID> UUID = of(id -> STRING.serialize(id.toString()), Serde::uuid);

    /// Serializes a non-null value.
    byte[] serialize(T value);

    /// Deserializes a value.
    ///
    /// @throws IllegalArgumentException if the bytes are not a valid encoding
    T deserialize(byte[] bytes);

    /// Returns a serde that delegates to two functions. `deserializer` should throw
    /// [IllegalArgumentException] for invalid bytes.
    static <T> Serde<T> of(Function<T, byte[]> serializer, Function<byte[], T> deserializer) {
        return new Serde<>() {
            @Override
            public byte[] serialize(T value) {
                return serializer.apply(value);
            }

            @Override
            public T deserialize(byte[] bytes) {
                return deserializer.apply(bytes);
            }
        };
    }

    /// Returns a serde for a Protocol Buffers message type, without framing or a schema registry
    /// prefix.
    ///
    /// @param parser the parser of the message type, such as `Order.parser()`
    static <T extends MessageLite> Serde<T> protobuf(Parser<T> parser) {
        return of(
                MessageLite::toByteArray,
                bytes -> {
                    try {
                        return parser.parseFrom(bytes);
                    } catch (InvalidProtocolBufferException e) {
                        throw new IllegalArgumentException(
                                "invalid protobuf message: " + e.getMessage(), e);
                    }
                });
    }

    private static UUID uuid(byte[] bytes) {
        return java.util.UUID.fromString(STRING.deserialize(bytes));
    }

    private static ByteBuffer wrapExactly(byte[] bytes, int sizeBytes) {
        if (bytes.length != sizeBytes) {
            throw new IllegalArgumentException(
                    "cannot deserialize a number: expected "
                            + sizeBytes
                            + " bytes, but got "
                            + bytes.length);
        }
        return ByteBuffer.wrap(bytes);
    }
}
