// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;

import org.apache.kafka.common.protocol.ByteBufferAccessor;

import java.nio.ByteBuffer;

/// The buffer from which a Kafka request is parsed. It limits the number of parsed parts (numbers,
/// strings and lists), because two bytes on the wire can become several hundred bytes of objects.
///
/// Not thread-safe.
final class BoundedRequestReader extends ByteBufferAccessor {

    /// The estimated heap for a request in flight, apart from its parts.
    private static final int REQUEST_BYTES = 512;

    private final int maxParts;
    private int parts;

    /// The position after the last single byte that was read.
    private int lastByteEnd = -1;

    BoundedRequestReader(ByteBuffer bytes, int maxParts) {
        super(bytes);
        this.maxParts = maxParts;
    }

    /// Estimates the heap that the request read so far takes in addition to its bytes.
    long objectBytes() {
        return REQUEST_BYTES + (long) parts * ParsedRequestLimits.PART_BYTES;
    }

    private void count() {
        if (++parts > maxParts) {
            throw new IllegalArgumentException(
                    "the request has more than "
                            + maxParts
                            + " fields and list elements; split it into several");
        }
    }

    /// Counts consecutive bytes, which can be the elements of a list. A lone flag creates no
    /// object.
    @Override
    public byte readByte() {
        if (buffer().position() == lastByteEnd) {
            count();
        }
        lastByteEnd = buffer().position() + 1;
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }

    /// Caps the reported size, because Kafka's parsers preallocate a list of any declared length up
    /// to this value.
    @Override
    public int remaining() {
        return Math.min(super.remaining(), ParsedRequestLimits.MAX_PART_LIMIT - parts);
    }
}
