// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// A record batch and its records' callbacks, from the first append until the batch is acknowledged
/// or fails.
///
/// While the batch is open, records are encoded directly into its buffer. It is sealed when it is
/// first sent; after that, only its producer ID, epoch and sequence number can change.
///
/// @param <C> the type of a record's completion callback
public final class ProducerBatch<C> {

    private final RecordBatchBuilder builder;
    private final long createdNs;
    private final long deadlineNs;
    private final long flushEpoch;
    private final List<C> callbacks = new ArrayList<>();
    private byte[] buffer;
    private boolean isTransactional;
    private @Nullable ByteBuffer bytes;

    /// Creates an empty batch.
    ///
    /// @param buffer the buffer to encode into, whose length limits the batch size
    /// @param createdNs the monotonic time of creation
    /// @param deadlineNs the monotonic time at which the delivery timeout expires
    /// @param flushEpoch an opaque value that the caller uses to track flushes
    ProducerBatch(
            Compression compression,
            byte[] buffer,
            long createdNs,
            long deadlineNs,
            long flushEpoch) {
        this.builder = new RecordBatchBuilder(compression, buffer.length, buffer);
        this.buffer = buffer;
        this.createdNs = createdNs;
        this.deadlineNs = deadlineNs;
        this.flushEpoch = flushEpoch;
    }

    boolean tryAppend(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers,
            C callback) {
        if (!builder.tryAppend(timestampMs, key, value, headers)) {
            return false;
        }
        callbacks.add(callback);
        return true;
    }

    /// Moves the batch into a larger buffer and returns the previous one.
    byte[] moveTo(byte[] larger) {
        buffer = larger;
        return builder.moveTo(larger);
    }

    /// Sets the transactional attribute. The batch must not be sealed yet.
    void markTransactional() {
        isTransactional = true;
    }

    /// Writes the producer ID, epoch and base sequence into the batch. The first call seals the
    /// batch.
    ///
    /// @param identity `null` if the producer is not idempotent
    void setProducerState(@Nullable ProducerIdAndEpoch identity, int baseSequence) {
        if (bytes == null) {
            if (identity != null) {
                builder.producer(identity.producerId(), identity.producerEpoch(), baseSequence);
            }
            if (isTransactional) {
                builder.transactional();
            }
            bytes = builder.build();
        } else if (identity != null) {
            RecordBatch.stampProducer(
                    bytes, 0, identity.producerId(), identity.producerEpoch(), baseSequence);
        }
    }

    /// Returns a reader over the records. Seals the batch if it is still open.
    public RecordReader records() {
        if (bytes == null) {
            bytes = builder.build();
        }
        return RecordReader.open(RecordBatch.at(bytes, 0));
    }

    /// Returns the encoded batch.
    ///
    /// @throws IllegalStateException if the batch is not sealed
    public ByteBuffer bytes() {
        if (bytes == null) {
            throw new IllegalStateException("the batch is not sealed");
        }
        return bytes;
    }

    /// Returns the encoded size, or an upper bound while the batch is open.
    public int sizeBytes() {
        return bytes == null ? builder.sizeBytes() : bytes.limit();
    }

    public int recordCount() {
        return builder.recordCount();
    }

    /// Returns the callback of the record at a zero-based index.
    public C callback(int index) {
        return callbacks.get(index);
    }

    /// Returns the backing buffer, which counts against the producer's buffer memory until the
    /// batch completes.
    public byte[] buffer() {
        return buffer;
    }

    /// Returns the flush epoch that the batch was created with.
    public long flushEpoch() {
        return flushEpoch;
    }

    /// Returns the monotonic time of the first record.
    public long createdNs() {
        return createdNs;
    }

    /// Returns the monotonic time at which the delivery timeout expires.
    public long deadlineNs() {
        return deadlineNs;
    }

    /// Returns whether the delivery timeout has expired.
    public boolean isExpired(long nowNs) {
        return nowNs - deadlineNs >= 0;
    }
}
