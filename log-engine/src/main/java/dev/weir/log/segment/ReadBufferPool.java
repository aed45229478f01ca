// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// A pool of direct buffers, in power-of-two size classes, for reading segments through file
/// channels.
///
/// The pool bounds its idle buffers but not the borrowed ones; the caller's limit on bytes in
/// flight bounds those. Callers that can serve a read from a memory mapping instead check
/// [#hasCapacity] first.
///
/// Thread-safe.
public final class ReadBufferPool {

    /// Small, because one fetch can hold a single record from each of thousands of partitions.
    private static final int SMALLEST_SHIFT = 10;

    private static final int LARGEST_SHIFT = 21;

    /// Each size class keeps this many idle buffers, or [#POOLED_BYTES_PER_CLASS] if that is more.
    private static final int POOLED_PER_CLASS = 16;

    private static final int POOLED_BYTES_PER_CLASS = 256 << 10;

    /// Slow consumers hold their buffers for a long time. Above this total, reads are served from
    /// memory mappings where possible.
    static final long MAX_BORROWED_BYTES = 32L << 20;

    private final List<ArrayBlockingQueue<ByteBuffer>> sizeClasses =
            IntStream.rangeClosed(SMALLEST_SHIFT, LARGEST_SHIFT)
                    .map(shift -> Math.max(POOLED_PER_CLASS, POOLED_BYTES_PER_CLASS >> shift))
                    .mapToObj(ArrayBlockingQueue<ByteBuffer>::new)
                    .toList();
    private final AtomicLong borrowedBytes = new AtomicLong();

    /// Returns whether less than [#MAX_BORROWED_BYTES] is currently borrowed.
    boolean hasCapacity() {
        return borrowedBytes.get() < MAX_BORROWED_BYTES;
    }

    /// Returns a cleared buffer with a capacity of at least `bytes`.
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

    /// Returns a buffer to the pool. It must not be used afterwards.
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
