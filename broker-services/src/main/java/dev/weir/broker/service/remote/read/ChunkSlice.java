// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.remote.format.AbortedRange;
import dev.weir.replica.RemoteReader;

import io.netty.buffer.ByteBuf;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// Some batches of a cached chunk. It keeps the whole chunk in memory, even after its eviction, and
/// reports that size so that the consumer's fetch memory counts it.
///
/// Thread-safe.
final class ChunkSlice implements LogSlice {

    private final ByteBuf memory;
    private final int memoryBytes;
    private final ByteBuffer batches;
    private final long baseOffset;
    private final long nextOffset;
    private final Consumer<ChunkSlice> onUsed;
    private final AtomicInteger references = new AtomicInteger(1);
    private volatile boolean isUsed;

    private ChunkSlice(
            ByteBuf memory, ByteBuffer batches, long nextOffset, Consumer<ChunkSlice> onUsed) {
        this.memory = memory.retain();
        this.memoryBytes = memory.capacity();
        this.batches = batches;
        this.baseOffset = RecordBatch.at(batches, 0).baseOffset();
        this.nextOffset = nextOffset;
        this.onUsed = onUsed;
    }

    /// Returns the batches of a chunk that a request selects, or empty if there are none.
    ///
    /// @param onUsed called after the last release, if the bytes were accessed. A reader that
    ///   cannot send a slice releases it without an access, and reads it again later
    static Optional<RemoteReader.Batches> select(
            DownloadResult.Records records,
            RemoteReader.Request request,
            Consumer<ChunkSlice> onUsed) {
        var all = records.chunk().batches();
        int position = 0;
        int sizeBytes = 0;
        long nextOffset = 0;
        for (var batch : RecordBatches.in(all)) {
            if (batch.nextOffset() > request.endOffset()
                    || (sizeBytes > 0 && batch.sizeBytes() > request.maxBytes() - sizeBytes)) {
                break;
            }
            if (sizeBytes > 0
                    || (batch.nextOffset() > request.offset()
                            && batch.maxTimestampMs() >= request.minTimestampMs())) {
                sizeBytes += batch.sizeBytes();
                nextOffset = batch.nextOffset();
            } else {
                position += batch.sizeBytes();
            }
        }
        if (sizeBytes == 0) {
            return Optional.empty();
        }
        var slice =
                new ChunkSlice(
                        records.memory(), all.slice(position, sizeBytes), nextOffset, onUsed);
        return Optional.of(
                new RemoteReader.Batches(slice, slice.overlapping(records.chunk().aborted())));
    }

    /// A Kafka consumer drops a listed producer's batches until it sees the abort marker. A
    /// transaction that ended before the slice would therefore hide that producer's committed
    /// records.
    private List<AbortedTransaction> overlapping(List<AbortedRange> aborted) {
        return aborted.stream()
                .filter(
                        each ->
                                each.markerOffset() >= baseOffset
                                        && each.firstOffset() < nextOffset)
                .map(
                        each ->
                                new AbortedTransaction(
                                        each.producerId(), each.firstOffset(), each.markerOffset()))
                .toList();
    }

    @Override
    public ByteBuffer buffer() {
        isUsed = true;
        return batches.asReadOnlyBuffer();
    }

    @Override
    public int sizeBytes() {
        return batches.limit();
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
        references.incrementAndGet();
    }

    @Override
    public void release() {
        int remaining = references.decrementAndGet();
        if (remaining < 0) {
            throw new IllegalStateException("the slice has already been released");
        }
        if (remaining == 0) {
            memory.release();
            if (isUsed) {
                onUsed.accept(this);
            }
        }
    }
}
