// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.utils.internals.ByteUtils;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Serializes a Kafka message into a frame: length prefix, header and body. Large byte buffers,
/// which hold record batches, are referenced instead of copied.
///
/// Not thread-safe.
final class KafkaFrameWriter implements Writable {

    /// Buffers up to this size are copied, which is cheaper than sending them as a separate part.
    private static final int MAX_COPIED_BYTES = 8 << 10;

    /// Records up to this total size get their space in advance, because most of them are copied.
    private static final int MAX_RESERVED_BYTES = 2 * MAX_COPIED_BYTES;

    private final ByteBuf buffer;
    private final List<ByteBuf> parts = new ArrayList<>(1);
    private int partStart;

    private KafkaFrameWriter(ByteBuf buffer) {
        this.buffer = buffer;
    }

    /// Serializes a message and returns the parts of its frame in order.
    static List<ByteBuf> write(
            ByteBufAllocator allocator,
            ApiMessage header,
            short headerVersion,
            ApiMessage body,
            short version) {
        var cache = new ObjectSerializationCache();
        var size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, version);
        // Growing the buffer for each of many small batches would copy it again and again.
        int recordBytes = size.totalSize() - size.sizeExcludingZeroCopy();
        int reservedBytes = recordBytes <= MAX_RESERVED_BYTES ? recordBytes : 0;
        var frame =
                new KafkaFrameWriter(
                        allocator.ioBuffer(4 + size.sizeExcludingZeroCopy() + reservedBytes));
        try {
            frame.buffer.writeInt(size.totalSize());
            header.write(frame, cache, headerVersion);
            body.write(frame, cache, version);
            frame.endPart();
            return frame.parts;
        } catch (RuntimeException | Error e) {
            frame.parts.forEach(ByteBuf::release);
            throw e;
        } finally {
            frame.buffer.release();
        }
    }

    private void endPart() {
        int end = buffer.writerIndex();
        if (end > partStart) {
            parts.add(buffer.retainedSlice(partStart, end - partStart));
            partStart = end;
        }
    }

    @Override
    public void writeByteBuffer(ByteBuffer bytes) {
        if (bytes.remaining() <= MAX_COPIED_BYTES) {
            buffer.writeBytes(bytes.duplicate());
        } else {
            endPart();
            parts.add(Unpooled.wrappedBuffer(bytes.duplicate()));
        }
    }

    @Override
    public void writeByte(byte value) {
        buffer.writeByte(value);
    }

    @Override
    public void writeShort(short value) {
        buffer.writeShort(value);
    }

    @Override
    public void writeInt(int value) {
        buffer.writeInt(value);
    }

    @Override
    public void writeLong(long value) {
        buffer.writeLong(value);
    }

    @Override
    public void writeDouble(double value) {
        buffer.writeDouble(value);
    }

    @Override
    public void writeByteArray(byte[] bytes) {
        buffer.writeBytes(bytes);
    }

    @Override
    public void writeUnsignedVarint(int value) {
        var rest = value;
        while ((rest & ~0x7f) != 0) {
            buffer.writeByte((rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        buffer.writeByte(rest);
    }

    @Override
    public void writeVarint(int value) {
        writeUnsignedVarint((value << 1) ^ (value >> 31));
    }

    @Override
    public void writeVarlong(long value) {
        var bytes = ByteBuffer.allocate(10);
        ByteUtils.writeVarlong(value, bytes);
        buffer.writeBytes(bytes.flip());
    }
}
