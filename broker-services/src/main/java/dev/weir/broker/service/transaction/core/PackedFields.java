// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A compact encoding of a sequence of numbers. To save heap, the transaction coordinator keeps the
/// state of a transactional id in this form between requests. Fields are read in the order in which
/// they were written. The bytes never leave the process, so the format may change freely.
///
/// Not thread-safe.
final class PackedFields {
    private byte[] bytes;
    private int position;

    /// Creates an empty sequence for writing.
    PackedFields() {
        this(new byte[128]);
    }

    /// Reads the result of [#toBytes].
    PackedFields(byte[] bytes) {
        this.bytes = bytes;
    }

    byte[] toBytes() {
        return Arrays.copyOf(bytes, position);
    }

    /// Writes a zigzag varint, which takes one byte from -64 to 63.
    void writeLong(long value) {
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7fL) != 0) {
            writeByte(rest | 0x80);
            rest >>>= 7;
        }
        writeByte(rest);
    }

    private void writeByte(long value) {
        if (position == bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * position);
        }
        bytes[position++] = (byte) value;
    }

    long readLong() {
        long zigzag = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes[position++];
            zigzag |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return (zigzag >>> 1) ^ -(zigzag & 1);
            }
        }
    }

    int readInt() {
        return (int) readLong();
    }

    void writeBoolean(boolean value) {
        writeByte(value ? 1 : 0);
    }

    boolean readBoolean() {
        return bytes[position++] != 0;
    }

    /// Writes a value that takes one byte if it is `usual`.
    void writeLongOr(long usual, long value) {
        writeBoolean(value != usual);
        if (value != usual) {
            writeLong(value);
        }
    }

    long readLongOr(long usual) {
        return readBoolean() ? readLong() : usual;
    }

    <T> void writeOptional(Optional<T> value, Consumer<T> writer) {
        writeBoolean(value.isPresent());
        value.ifPresent(writer);
    }

    <T> Optional<T> readOptional(Supplier<T> reader) {
        return readBoolean() ? Optional.of(reader.get()) : Optional.empty();
    }

    void writeUuid(UUID id) {
        writeLong(id.getMostSignificantBits());
        writeLong(id.getLeastSignificantBits());
    }

    UUID readUuid() {
        return new UUID(readLong(), readLong());
    }

    void writePartition(TopicIdPartition id) {
        writeUuid(id.topicId());
        writeLong(id.partition());
    }

    TopicIdPartition readPartition() {
        return new TopicIdPartition(readUuid(), readInt());
    }

    void writeIdentity(long usualProducerId, ProducerIdentity identity) {
        writeLongOr(usualProducerId, identity.producerId());
        writeLong(identity.epoch());
    }

    ProducerIdentity readIdentity(long usualProducerId) {
        return new ProducerIdentity(readLongOr(usualProducerId), (short) readLong());
    }
}
