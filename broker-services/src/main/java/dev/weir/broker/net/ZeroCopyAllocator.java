// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.internal.PlatformDependent;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// The network buffers of the process. Memory of others can go out as it is: [#lend].
///
/// gRPC copies what a message writes into buffers that it takes from the connection's allocator. So
/// the writer leaves a loan here and asks gRPC to take a buffer: it gets the lent memory, full
/// already.
///
/// **Threading:** any thread.
public final class ZeroCopyAllocator extends PooledByteBufAllocator {

    /// Chunks of 2 MiB, as gRPC's own allocator has them.
    private static final int MAX_ORDER = 8;

    private static final byte[] EMPTY = {};
    private static final ThreadLocal<@Nullable Loan> LOAN = new ThreadLocal<>();

    ZeroCopyAllocator() {
        super(
                PlatformDependent.directBufferPreferred(),
                defaultNumHeapArena(),
                defaultNumDirectArena(),
                defaultPageSize(),
                MAX_ORDER,
                defaultSmallCacheSize(),
                defaultNormalCacheSize(),
                defaultUseCacheForAllThreads());
    }

    /// Writes a message without copying its body. To be called by a message that gRPC drains and
    /// whose length it does not know before, before anything else is written.
    ///
    /// @param target what gRPC gave to write to
    /// @param prefix what comes before the body; copied
    /// @param body direct memory that does not change until `onSent`
    /// @param onSent run once, on any thread, when the kernel has the bytes or the connection is
    ///   over; never if this returns `false` or throws
    /// @return `false` if nothing was written: the target takes copies only
    public static boolean lend(
            OutputStream target, ByteBuffer prefix, ByteBuffer body, Runnable onSent)
            throws IOException {
        var loan = new Loan(prefix, body, onSent);
        LOAN.set(loan);
        try {
            target.write(EMPTY, 0, 0);
        } finally {
            LOAN.remove();
        }
        return loan.isTaken;
    }

    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        var loan = LOAN.get();
        return loan == null || loan.isTaken
                ? super.buffer(initialCapacity, maxCapacity)
                : loan.take(this);
    }

    private static final class Loan {

        private final ByteBuffer prefix;
        private final ByteBuffer body;
        private final Runnable onSent;
        private boolean isTaken;

        Loan(ByteBuffer prefix, ByteBuffer body, Runnable onSent) {
            this.prefix = prefix;
            this.body = body;
            this.onSent = onSent;
        }

        ByteBuf take(ByteBufAllocator allocator) {
            // First: it asks the same allocator.
            isTaken = true;
            var first = allocator.directBuffer(prefix.remaining(), prefix.remaining());
            first.writeBytes(prefix);
            return new LentBuffer(allocator, first, Unpooled.wrappedBuffer(body), onSent);
        }
    }

    /// Netty may add what follows to it: more parts than it allows would be copied into one.
    private static final class LentBuffer extends CompositeByteBuf {

        private final Runnable onSent;

        LentBuffer(ByteBufAllocator allocator, ByteBuf prefix, ByteBuf body, Runnable onSent) {
            super(allocator, true, Integer.MAX_VALUE);
            this.onSent = onSent;
            addComponent(true, prefix);
            addComponent(true, body);
        }

        @Override
        protected void deallocate() {
            super.deallocate();
            onSent.run();
        }
    }
}
