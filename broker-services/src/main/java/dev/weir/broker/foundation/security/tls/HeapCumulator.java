// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;

/// Makes Netty collect a connection's incoming TLS bytes in a heap buffer, where they are cheaper
/// to decrypt. The JDK's AES-GCM works only on byte arrays. With a direct buffer, it would copy
/// each TLS record to a temporary array and back.
///
/// A large read may end with an incomplete TLS record, which keeps the whole heap buffer allocated
/// until the rest arrives. To release that buffer, the caller passes empty input. This class then
/// moves the incomplete record into a direct buffer that is just large enough.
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
