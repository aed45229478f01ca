// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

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

/// The process's Netty buffer allocator, which also lets gRPC send existing direct memory without
/// copying it ([#lend]).
///
/// gRPC normally copies a message into buffers from the connection's allocator. To avoid that, the
/// writer registers its memory here as a thread-local loan and triggers an allocation. gRPC then
/// receives the lent memory as a buffer that is already full.
///
/// Thread-safe.
public final class ZeroCopyAllocator extends PooledByteBufAllocator {

    /// Gives chunks of 2 MiB, like gRPC's own allocator.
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

    /// Writes a message without copying its body. It must be the first write while gRPC drains a
    /// message of unknown length.
    ///
    /// @param target the stream that gRPC supplied for draining
    /// @param prefix the bytes before the body, which are copied
    /// @param body direct memory that must not change until `onSent` runs
    /// @param onSent run once, on any thread, when the kernel has the bytes or the connection has
    ///   closed; never run if this method returns `false` or throws
    /// @return `false` if nothing was written because the target supports only copying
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
            // Set this first, because the next line allocates from the same allocator.
            isTaken = true;
            var first = allocator.directBuffer(prefix.remaining(), prefix.remaining());
            first.writeBytes(prefix);
            return new LentBuffer(allocator, first, Unpooled.wrappedBuffer(body), onSent);
        }
    }

    /// Has no limit on components, because Netty may append more and would copy them all into one
    /// buffer at the limit.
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
