// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.ParsedRequestLimits;

import org.apache.kafka.common.protocol.ByteBufferAccessor;

import java.nio.ByteBuffer;

/// Reads a request and limits the number of its parts (numbers, strings and lists), because two
/// bytes on the wire can become objects of several hundred.
///
/// **Threading:** not thread-safe.
final class BoundedRequestReader extends ByteBufferAccessor {

    /// The estimated heap for a request in flight, apart from its parts.
    private static final int REQUEST_BYTES = 512;

    private final int maxParts;
    private int parts;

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
                    "a request of more than " + maxParts + " parts; send several");
        }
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

    /// Lists are made as long as they say they are if no more bytes than this are left.
    @Override
    public int remaining() {
        return Math.min(super.remaining(), ParsedRequestLimits.MAX_PART_LIMIT - parts);
    }
}
