// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// The records of one partition that are not sent yet: full batches, and one that still takes
/// records.
///
/// A batch begins in memory as large as the last one needed, and moves to larger memory as it
/// fills, up to the batch size; so a thousand quiet partitions cost little, and a busy one copies
/// nothing twice. Memory comes from the caller: an append that needs some says so and changes
/// nothing.
///
/// A batch stays open until it is taken: while its partition cannot send, it fills.
///
/// **Threading:** one caller at a time. Where the queue of full batches is made for several
/// threads, [#pollFull] may be called beside the others.
///
/// @param <C> what a record's sender is told through
public final class PartitionAccumulator<C> {

    private static final int GROWTH_FACTOR = 8;
    private static final int MIN_BUFFER_BYTES = 4 * 1024;

    private final Settings settings;
    private final Queue<ProducerBatch<C>> fullBatches;
    private @Nullable ProducerBatch<C> openBatch;
    private int initialBufferBytes;

    /// What all partitions of a producer have in common.
    ///
    /// @param batchBytes size at which a batch is full; a larger record gets its own
    /// @param lingerNs how long a batch waits for more records
    /// @param deliveryTimeoutNs from a batch's first record to its answer
    public record Settings(
            Compression compression, int batchBytes, long lingerNs, long deliveryTimeoutNs) {}

    /// An accumulator without records.
    public PartitionAccumulator(Settings settings) {
        this(settings, new ArrayDeque<>());
    }

    /// An accumulator without records.
    ///
    /// @param fullBatches empty; keeps full batches until they are taken
    public PartitionAccumulator(Settings settings, Queue<ProducerBatch<C>> fullBatches) {
        this.settings = settings;
        this.fullBatches = fullBatches;
        this.initialBufferBytes = Math.min(MIN_BUFFER_BYTES, settings.batchBytes());
    }

    /// Adds a record if the open batch has room.
    ///
    /// @return `false` if it has none: [#requiredBufferBytes] says how much to bring to
    ///   [#offerBuffer]
    public boolean tryAppend(
            long timestampMs,
            byte @Nullable [] key,
            byte @Nullable [] value,
            List<RecordHeader> headers,
            C callback) {
        return openBatch != null && openBatch.tryAppend(timestampMs, key, value, headers, callback);
    }

    /// How much memory the next append of a record needs.
    ///
    /// @param singleBatchBytes size of a batch with this record alone
    ///   ([RecordBatchBuilder#singleRecordBatchBytes])
    public int requiredBufferBytes(int singleBatchBytes) {
        if (openBatch != null) {
            // Headers of the record and deltas may take a few bytes more than in a batch of its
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

    /// Brings memory: the open batch moves into it if it can grow, else it is full and a new one
    /// begins.
    ///
    /// @param buffer of a size that [#requiredBufferBytes] asked for
    /// @param singleBatchBytes size of a batch with the record alone
    /// @param nowNs monotonic time
    /// @param flushEpoch mark for the batch if one begins
    /// @return memory that is not needed any more; `null` if none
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

    /// Whether there is no record.
    public boolean isEmpty() {
        return openBatch == null && fullBatches.isEmpty();
    }

    /// When a batch may be taken: now if one is full, else when the open one has lingered.
    ///
    /// @return monotonic time; `Long.MAX_VALUE` without records
    public long readyAtNs(long nowNs) {
        if (!fullBatches.isEmpty()) {
            return nowNs;
        }
        return openBatch == null || openBatch.recordCount() == 0
                ? Long.MAX_VALUE
                : openBatch.createdNs() + settings.lingerNs();
    }

    /// Takes the oldest full batch.
    ///
    /// @param onlyIfExpired takes it only if its deadline has passed
    /// @return `null` if there is none
    public @Nullable ProducerBatch<C> pollFull(long nowNs, boolean onlyIfExpired) {
        var oldest = fullBatches.peek();
        return oldest == null || (onlyIfExpired && !oldest.isExpired(nowNs))
                ? null
                : fullBatches.poll();
    }

    /// Takes the oldest batch that is full or has lingered.
    ///
    /// @param ignoreLinger takes an open batch at once: a flush, or memory is short
    /// @return `null` if there is none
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

    /// Takes the oldest batch if its deadline has passed.
    ///
    /// @return `null` if it has not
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
            // The next one begins where this one ended, so steady traffic never grows and sparse
            // traffic shrinks.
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
