// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.core.replication.PushedBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/// The batches that the leader has just appended, still in their original buffer. They are pushed
/// directly to followers that are caught up, which avoids reading them back from the log.
///
/// The partition drops its reference at the end of the mailbox turn, and each push keeps one until
/// its frame is written. The buffer is not modified after the append. By then it no longer counts
/// against the produce request's memory, so it is accounted for here while a push references it.
///
/// @param baseOffset the log end offset before the append
/// @param endOffset the log end offset after the append
/// @param bytes whole batches as stored in the log, with their offsets and leader epoch set
/// @param onBytesHeld the memory accounting callback of [dev.weir.replica.PartitionDependencies]
/// @param references the number of pushes that reference the buffer
record JustAppendedBatches(
        long baseOffset,
        long endOffset,
        ByteBuffer bytes,
        LongConsumer onBytesHeld,
        AtomicInteger references)
        implements PushedBatches {

    /// The maximum total size of batches that are copied into one buffer. Up to this size, a copy
    /// is cheaper than an extra push.
    static final int MAX_COALESCED_BYTES = 64 << 10;

    /// Allows for the header of a request with a single batch.
    private static final int ARRAY_SLACK_BYTES = 1024;

    /// Wraps a single batch, or copies several into one buffer.
    ///
    /// @param batches the appended batches, in order
    /// @return `null` if several batches together exceed [#MAX_COALESCED_BYTES]; they must then be
    ///   read from the log
    static @Nullable JustAppendedBatches of(
            long baseOffset, long endOffset, List<ByteBuffer> batches, LongConsumer onBytesHeld) {
        if (batches.size() == 1) {
            return new JustAppendedBatches(
                    baseOffset,
                    endOffset,
                    detached(batches.getFirst()),
                    onBytesHeld,
                    new AtomicInteger());
        }
        var size = 0;
        for (var batch : batches) {
            size += batch.remaining();
            if (size > MAX_COALESCED_BYTES) {
                return null;
            }
        }
        var coalesced = ByteBuffer.allocate(size);
        batches.forEach(batch -> coalesced.put(batch.duplicate()));
        return new JustAppendedBatches(
                baseOffset, endOffset, coalesced.flip(), onBytesHeld, new AtomicInteger());
    }

    /// Copies a batch that is a small part of its array. It would otherwise keep a whole request
    /// for many partitions in memory, of which only the batch is counted.
    @SuppressWarnings("ByteBufferBackingArray") // Only the length of the array is used.
    private static ByteBuffer detached(ByteBuffer batch) {
        int size = batch.remaining();
        return batch.hasArray() && batch.array().length > 2L * size + ARRAY_SLACK_BYTES
                ? ByteBuffer.allocate(size).put(batch.duplicate()).flip()
                : batch;
    }

    /// Adds a reference for one more push, which must [#release] it.
    JustAppendedBatches retain() {
        if (references.getAndIncrement() == 0) {
            onBytesHeld.accept(sizeBytes());
        }
        return this;
    }

    @Override
    public ByteBuffer buffer() {
        // Several followers share the bytes, each with its own position.
        return bytes.duplicate();
    }

    @Override
    public int sizeBytes() {
        return bytes.remaining();
    }

    @Override
    public void release() {
        if (references.decrementAndGet() == 0) {
            onBytesHeld.accept(-sizeBytes());
        }
    }
}
