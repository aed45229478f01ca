// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Function;

/// How values of a type become bytes, and back. Stateless, or at least good for any thread. Absent
/// keys and values never come here.
///
/// Those given here write and read the same bytes as Kafka's serializers of these types. A type of
/// one's own takes two functions: [#of].
///
/// @param <T> what programs work with
public interface Serde<T> {

    /// The bytes as they are. The array is not copied.
    Serde<byte[]> BYTES = of(bytes -> bytes, bytes -> bytes);

    /// Text in UTF-8.
    Serde<String> STRING =
            of(
                    text -> text.getBytes(StandardCharsets.UTF_8),
                    bytes -> new String(bytes, StandardCharsets.UTF_8));

    /// 2 bytes, most significant first.
    Serde<Short> SHORT =
            of(
                    number -> ByteBuffer.allocate(Short.BYTES).putShort(number).array(),
                    bytes -> wrapExactly(bytes, Short.BYTES).getShort());

    /// 4 bytes, most significant first.
    Serde<Integer> INTEGER =
            of(
                    number -> ByteBuffer.allocate(Integer.BYTES).putInt(number).array(),
                    bytes -> wrapExactly(bytes, Integer.BYTES).getInt());

    /// 8 bytes, most significant first.
    Serde<Long> LONG =
            of(
                    number -> ByteBuffer.allocate(Long.BYTES).putLong(number).array(),
                    bytes -> wrapExactly(bytes, Long.BYTES).getLong());

    /// 8 bytes in the layout of IEEE 754, most significant first.
    Serde<Double> DOUBLE =
            of(
                    number -> ByteBuffer.allocate(Double.BYTES).putDouble(number).array(),
                    bytes -> wrapExactly(bytes, Double.BYTES).getDouble());

    /// The 36 characters that people write.
    Serde<UUID> UUID = of(id -> STRING.serialize(id.toString()), Serde::uuid);

    byte[] serialize(T value);

    /// @throws IllegalArgumentException if the bytes are no such value
    T deserialize(byte[] bytes);

    /// Two functions. The second throws an [IllegalArgumentException] for bytes that mean nothing.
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

    /// Messages of Protocol Buffers, nothing before or after them.
    ///
    /// @param parser of the message's type: `Order.parser()`
    static <T extends MessageLite> Serde<T> protobuf(Parser<T> parser) {
        return of(
                MessageLite::toByteArray,
                bytes -> {
                    try {
                        return parser.parseFrom(bytes);
                    } catch (InvalidProtocolBufferException e) {
                        throw new IllegalArgumentException("no such message: " + e.getMessage(), e);
                    }
                });
    }

    private static UUID uuid(byte[] bytes) {
        return java.util.UUID.fromString(STRING.deserialize(bytes));
    }

    private static ByteBuffer wrapExactly(byte[] bytes, int sizeBytes) {
        if (bytes.length != sizeBytes) {
            throw new IllegalArgumentException(
                    bytes.length + " bytes where a number has " + sizeBytes);
        }
        return ByteBuffer.wrap(bytes);
    }
}
