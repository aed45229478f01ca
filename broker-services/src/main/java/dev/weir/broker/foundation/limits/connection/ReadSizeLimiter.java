// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

import java.util.function.IntUnaryOperator;

/// Lets a protocol handler limit the size of each read from its socket. Bytes for which the node
/// has no memory then stay in the kernel's receive buffer.
///
/// Not thread-safe: its state is confined to the connection's event loop.
@SuppressWarnings("deprecation") // Netty's current interfaces extend the deprecated Handle.
public final class ReadSizeLimiter implements MaxMessagesRecvByteBufAllocator {

    private final MaxMessagesRecvByteBufAllocator allocator;
    private IntUnaryOperator limit = IntUnaryOperator.identity();
    private int lastBufferBytes;

    private ReadSizeLimiter(MaxMessagesRecvByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /// Wraps the connection's allocator, unless it is wrapped already. The first call must precede
    /// the first read, or the limit has no effect.
    public static ReadSizeLimiter of(Channel connection) {
        MaxMessagesRecvByteBufAllocator current = connection.config().getRecvByteBufAllocator();
        if (current instanceof ReadSizeLimiter installed) {
            return installed;
        }
        var limiter = new ReadSizeLimiter(current);
        connection.config().setRecvByteBufAllocator(limiter);
        return limiter;
    }

    /// @param newLimit maps the size that a read would have to the size that it gets
    void setLimit(IntUnaryOperator newLimit) {
        limit = newLimit;
    }

    /// Returns the capacity of the latest buffer.
    int lastBufferBytes() {
        return lastBufferBytes;
    }

    @Override
    public int maxMessagesPerRead() {
        return allocator.maxMessagesPerRead();
    }

    @Override
    public MaxMessagesRecvByteBufAllocator maxMessagesPerRead(int maxMessages) {
        allocator.maxMessagesPerRead(maxMessages);
        return this;
    }

    @Override
    public RecvByteBufAllocator.Handle newHandle() {
        return new LimitedHandle((RecvByteBufAllocator.ExtendedHandle) allocator.newHandle());
    }

    private final class LimitedHandle extends RecvByteBufAllocator.DelegatingHandle
            implements RecvByteBufAllocator.ExtendedHandle {

        private final RecvByteBufAllocator.ExtendedHandle handle;

        LimitedHandle(RecvByteBufAllocator.ExtendedHandle handle) {
            super(handle);
            this.handle = handle;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator buffers) {
            lastBufferBytes = limit.applyAsInt(guess());
            return buffers.ioBuffer(lastBufferBytes);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return handle.continueReading(maybeMoreData);
        }
    }
}
