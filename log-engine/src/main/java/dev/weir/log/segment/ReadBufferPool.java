// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// Direct buffers for reads through channels, kept by size class.
///
/// Bounded in what it keeps, not in what it lends: the caller's budget of bytes in flight bounds
/// that, and who has another way asks [#hasCapacity] first.
///
/// **Threading:** any thread.
public final class ReadBufferPool {

    private static final int SMALLEST_SHIFT = 16;
    private static final int LARGEST_SHIFT = 21;
    private static final int POOLED_PER_CLASS = 16;

    /// Slow readers hold what they were lent: beyond it they are to hold mapped pages.
    static final long MAX_BORROWED_BYTES = 32L << 20;

    private final List<ArrayBlockingQueue<ByteBuffer>> sizeClasses =
            IntStream.rangeClosed(SMALLEST_SHIFT, LARGEST_SHIFT)
                    .mapToObj(_ -> new ArrayBlockingQueue<ByteBuffer>(POOLED_PER_CLASS))
                    .toList();
    private final AtomicLong borrowedBytes = new AtomicLong();

    /// Whether little enough is lent for those who could do without.
    boolean hasCapacity() {
        return borrowedBytes.get() < MAX_BORROWED_BYTES;
    }

    /// A cleared buffer of at least this many bytes.
    ByteBuffer acquire(int bytes) {
        var buffer = pollOrAllocate(bytes);
        borrowedBytes.addAndGet(buffer.capacity());
        return buffer;
    }

    private ByteBuffer pollOrAllocate(int bytes) {
        var shift = shiftFor(bytes);
        if (shift > LARGEST_SHIFT) {
            return ByteBuffer.allocateDirect(bytes);
        }
        var pooled = sizeClasses.get(shift - SMALLEST_SHIFT).poll();
        return pooled != null ? pooled.clear() : ByteBuffer.allocateDirect(1 << shift);
    }

    /// Takes a buffer back; nobody may use it any more.
    void release(ByteBuffer buffer) {
        borrowedBytes.addAndGet(-buffer.capacity());
        var shift = shiftFor(buffer.capacity());
        if (shift <= LARGEST_SHIFT && buffer.capacity() == 1 << shift) {
            var _ = sizeClasses.get(shift - SMALLEST_SHIFT).offer(buffer);
        }
    }

    private static int shiftFor(int bytes) {
        return Math.max(SMALLEST_SHIFT, Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1));
    }
}
