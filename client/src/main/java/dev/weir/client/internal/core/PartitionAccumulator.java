// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// Collects a producer's unsent records for one partition into batches, like Kafka's
/// `RecordAccumulator`. It holds a queue of full batches and one open batch.
///
/// A batch starts in a buffer as large as the previous batch needed, and moves to larger buffers up
/// to the batch size. Thousands of quiet partitions therefore use little memory, and a busy
/// partition avoids copying. The caller allocates the buffers: an append that needs one returns
/// `false` and changes nothing.
///
/// A batch stays open until it is polled, so it keeps filling while the partition cannot send.
///
/// Not thread-safe, except that [#pollFull] may be called concurrently if the queue of full batches
/// is thread-safe.
///
/// @param <C> the type of a record's completion callback
public final class PartitionAccumulator<C> {

    private static final int GROWTH_FACTOR = 8;
    private static final int MIN_BUFFER_BYTES = 4 * 1024;

    private final Settings settings;
    private final Queue<ProducerBatch<C>> fullBatches;
    private @Nullable ProducerBatch<C> openBatch;
    private int initialBufferBytes;

    /// The batching settings that all partitions of a producer share.
    ///
    /// @param batchBytes the size at which a batch is full; a larger record gets its own batch
    /// @param lingerNs how long a batch waits for more records
    /// @param deliveryTimeoutNs the time limit from a batch's first record to its acknowledgement
    public record Settings(
            Compression compression, int batchBytes, long lingerNs, long deliveryTimeoutNs) {}

    /// Creates an accumulator for single-threaded use.
    public PartitionAccumulator(Settings settings) {
        this(settings, new ArrayDeque<>());
    }

    /// Creates an accumulator with the given queue.
    ///
    /// @param fullBatches an empty queue that will hold full batches until they are polled
    public PartitionAccumulator(Settings settings, Queue<ProducerBatch<C>> fullBatches) {
        this.settings = settings;
        this.fullBatches = fullBatches;
        this.initialBufferBytes = Math.min(MIN_BUFFER_BYTES, settings.batchBytes());
    }

    /// Appends a record to the open batch if it fits.
    ///
    /// @return `false` if it does not; the caller must then pass a buffer of [#requiredBufferBytes]
    ///   to [#offerBuffer] and try again
    public boolean tryAppend(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers,
            C callback) {
        return openBatch != null && openBatch.tryAppend(timestampMs, key, value, headers, callback);
    }

    /// Returns the size of the buffer that is needed to append a record.
    ///
    /// @param singleBatchBytes the size of a batch that contains only the record
    ///   ([RecordBatchBuilder#singleRecordBatchBytes])
    public int requiredBufferBytes(int singleBatchBytes) {
        if (openBatch != null) {
            // The record's header and deltas can be a few bytes larger here than in a batch of its
            // own.
            long combinedBytes = (long) openBatch.sizeBytes() + singleBatchBytes;
            if (openBatch.buffer().length < settings.batchBytes()
                    && combinedBytes <= settings.batchBytes()) {
                return roundUpBufferSize((int) combinedBytes);
            }
        }
        return Math.max(
                roundUpBufferSize(singleBatchBytes),
                singleBatchBytes <= settings.batchBytes() ? initialBufferBytes : singleBatchBytes);
    }

    /// Supplies a buffer. The open batch moves into it if the batch can grow; otherwise that batch
    /// is queued as full and a new one starts in the buffer.
    ///
    /// @param buffer a buffer of at least [#requiredBufferBytes]
    /// @param singleBatchBytes the size of a batch that contains only the record
    /// @param nowNs the monotonic time
    /// @param flushEpoch the flush epoch of the new batch, if one is started
    /// @return the open batch's previous buffer if the batch moved, or `null` if a new batch was
    ///   started
    public byte @Nullable [] offerBuffer(
            byte[] buffer, int singleBatchBytes, long nowNs, long flushEpoch) {
        if (openBatch != null) {
            long combinedBytes = (long) openBatch.sizeBytes() + singleBatchBytes;
            if (buffer.length > openBatch.buffer().length
                    && combinedBytes <= buffer.length
                    && combinedBytes <= settings.batchBytes()) {
                initialBufferBytes = Math.max(initialBufferBytes, buffer.length);
                return openBatch.moveTo(buffer);
            }
            initialBufferBytes = initialBufferBytesAfter(openBatch);
            fullBatches.add(openBatch);
        }
        openBatch =
                new ProducerBatch<>(
                        settings.compression(),
                        buffer,
                        nowNs,
                        nowNs + settings.deliveryTimeoutNs(),
                        flushEpoch);
        return null;
    }

    /// Returns whether there are no batches.
    public boolean isEmpty() {
        return openBatch == null && fullBatches.isEmpty();
    }

    /// Returns when the next batch is ready: now if one is full, otherwise when the open batch's
    /// linger time ends.
    ///
    /// @return a monotonic time, or `Long.MAX_VALUE` if there are no records
    public long readyAtNs(long nowNs) {
        if (!fullBatches.isEmpty()) {
            return nowNs;
        }
        return openBatch == null || openBatch.recordCount() == 0
                ? Long.MAX_VALUE
                : openBatch.createdNs() + settings.lingerNs();
    }

    /// Removes and returns the oldest full batch, or `null` if there is none.
    ///
    /// @param onlyIfExpired whether to return the batch only if its delivery deadline has passed
    public @Nullable ProducerBatch<C> pollFull(long nowNs, boolean onlyIfExpired) {
        var oldest = fullBatches.peek();
        return oldest == null || (onlyIfExpired && !oldest.isExpired(nowNs))
                ? null
                : fullBatches.poll();
    }

    /// Removes and returns the oldest batch that is full or has finished lingering, or `null` if
    /// there is none.
    ///
    /// @param ignoreLinger whether to return an open batch immediately, for a flush or when memory
    ///   is low
    public @Nullable ProducerBatch<C> poll(long nowNs, boolean ignoreLinger) {
        if (!fullBatches.isEmpty()) {
            return fullBatches.poll();
        }
        if (openBatch == null
                || openBatch.recordCount() == 0
                || (!ignoreLinger && nowNs - readyAtNs(nowNs) < 0)) {
            return null;
        }
        return takeOpen();
    }

    /// Removes and returns the oldest batch if its delivery deadline has passed, and otherwise
    /// returns `null`.
    public @Nullable ProducerBatch<C> pollExpired(long nowNs) {
        if (!fullBatches.isEmpty()) {
            return pollFull(nowNs, true);
        }
        return openBatch == null || openBatch.recordCount() == 0 || !openBatch.isExpired(nowNs)
                ? null
                : takeOpen();
    }

    private @Nullable ProducerBatch<C> takeOpen() {
        var batch = openBatch;
        openBatch = null;
        if (batch != null) {
            // Size the next buffer from this batch, so that steady traffic needs no growth and
            // sparse traffic gets smaller buffers.
            initialBufferBytes = initialBufferBytesAfter(batch);
        }
        return batch;
    }

    private int initialBufferBytesAfter(ProducerBatch<C> last) {
        return Math.min(roundUpBufferSize(last.sizeBytes()), settings.batchBytes());
    }

    private int roundUpBufferSize(int bytes) {
        long step = MIN_BUFFER_BYTES;
        while (step < bytes) {
            step *= GROWTH_FACTOR;
        }
        return (int) Math.max(bytes, Math.min(step, settings.batchBytes()));
    }
}
