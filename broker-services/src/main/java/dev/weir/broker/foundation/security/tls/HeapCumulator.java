// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;

/// Collects a connection's encrypted input on the heap. The JDK decrypts a record in place, and its
/// AES-GCM works only on arrays: from a direct buffer, it copies each record out and back through
/// temporary arrays.
///
/// When this class is passed an empty buffer, it moves any incomplete TLS record into a direct
/// buffer that is just large enough. A connection that waits for the rest of the record then does
/// not retain the buffer of a large read.
enum HeapCumulator implements ByteToMessageDecoder.Cumulator {
    INSTANCE;

    @Override
    public ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf previous, ByteBuf read) {
        try {
            int sizeBytes = read.readableBytes();
            if (previous.hasArray() && sizeBytes > 0 && previous.writableBytes() >= sizeBytes) {
                return previous.writeBytes(read);
            }
            if (sizeBytes == 0) {
                if (!previous.isReadable() || previous.isDirect()) {
                    return previous;
                }
                var rest = allocator.directBuffer(previous.readableBytes()).writeBytes(previous);
                previous.release();
                return rest;
            }
            // The remainder of the previous read is usually less than one record.
            int totalBytes = previous.readableBytes() + sizeBytes;
            var merged =
                    allocator.heapBuffer(
                            allocator.calculateNewCapacity(totalBytes, Integer.MAX_VALUE));
            merged.writeBytes(previous).writeBytes(read);
            previous.release();
            return merged;
        } finally {
            read.release();
        }
    }
}
