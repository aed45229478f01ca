// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.core.PushedBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/// What a turn has just appended, still in the memory it came in: a follower that stands right
/// before it is pushed these very bytes, and the log is not read.
///
/// They are only borrowed: the turn forgets them at its end, and a push keeps them until its frame
/// is written. Nobody writes to them after the append. The produce that brought them counts them no
/// more by then, so they are counted here while a push has them.
///
/// @param baseOffset the log's end before them
/// @param endOffset the log's end behind them
/// @param bytes whole batches as the log has them, offsets and epoch stamped
/// @param onBytesHeld as in [dev.weir.replica.PartitionPorts]
/// @param references that have them now
record JustAppendedBatches(
        long baseOffset,
        long endOffset,
        ByteBuffer bytes,
        LongConsumer onBytesHeld,
        AtomicInteger references)
        implements PushedBatches {

    /// Several batches are put together up to here: one push costs more than such a copy.
    static final int MAX_COALESCED_BYTES = 64 << 10;

    /// Allows for the header of a request with a single batch.
    private static final int ARRAY_SLACK_BYTES = 1024;

    /// @param batches as appended, in order
    /// @return null if they are too many to be put together: the log has them too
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

    /// Lends them to one more push, which [releases][#release] them.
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
