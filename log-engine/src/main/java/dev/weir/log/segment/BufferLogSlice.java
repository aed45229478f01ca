// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/// A [LogSlice] over a byte buffer. When the last reference is released, a callback returns the
/// buffer to its pool or releases its memory mapping.
final class BufferLogSlice implements LogSlice {

    private final ByteBuffer bytes;
    private final int memoryBytes;
    private final long baseOffset;
    private final long nextOffset;
    private final Runnable onReleased;
    private final AtomicInteger references = new AtomicInteger(1);

    BufferLogSlice(
            ByteBuffer bytes,
            int memoryBytes,
            long baseOffset,
            long nextOffset,
            Runnable onReleased) {
        this.bytes = bytes;
        this.memoryBytes = memoryBytes;
        this.baseOffset = baseOffset;
        this.nextOffset = nextOffset;
        this.onReleased = onReleased;
    }

    static LogSlice empty(long offset) {
        return new BufferLogSlice(
                ByteBuffer.allocate(0).asReadOnlyBuffer(), 0, offset, offset, () -> {});
    }

    @Override
    public ByteBuffer buffer() {
        if (references.get() <= 0) {
            throw new IllegalStateException("the log slice has already been released");
        }
        return bytes.duplicate();
    }

    @Override
    public int sizeBytes() {
        return bytes.limit();
    }

    @Override
    public int memoryBytes() {
        return memoryBytes;
    }

    @Override
    public long baseOffset() {
        return baseOffset;
    }

    @Override
    public long nextOffset() {
        return nextOffset;
    }

    @Override
    public void retain() {
        if (references.getAndIncrement() <= 0) {
            references.decrementAndGet();
            throw new IllegalStateException("the log slice has already been released");
        }
    }

    @Override
    public void release() {
        var remaining = references.decrementAndGet();
        if (remaining < 0) {
            throw new IllegalStateException(
                    "the log slice was released more often than it was retained");
        }
        if (remaining == 0) {
            onReleased.run();
        }
    }
}
