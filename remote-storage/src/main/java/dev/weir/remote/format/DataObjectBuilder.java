// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Assembles one data object from the results of consecutive log reads, without copying their
/// batches. Not thread-safe.
public final class DataObjectBuilder {

    /// The usual limit of the batches in a chunk. A larger batch gets a chunk of its own.
    public static final int CHUNK_BYTES = 1 << 20;

    private final long startOffset;
    private final int chunkBytes;
    private final List<ByteBuffer> content = new ArrayList<>();
    private final List<ChunkEntry> chunks = new ArrayList<>();
    private long endOffset;
    private long sizeBytes;
    private int lastLeaderEpoch = -1;
    private OpenChunk open;

    /// The chunk that receives the next batch.
    private static final class OpenChunk {
        final long startOffset;
        final int position;
        final List<ByteBuffer> batches = new ArrayList<>();
        final NavigableMap<Long, AbortedRange> abortedByFirstOffset = new TreeMap<>();
        int batchesBytes;
        long maxTimestampMs = RemoteRange.NO_TIMESTAMP;

        OpenChunk(long startOffset, int position) {
            this.startOffset = startOffset;
            this.position = position;
        }
    }

    /// @param startOffset the end of the remote log, or the start of a new one
    /// @param chunkBytes [#CHUNK_BYTES], or less in tests
    public DataObjectBuilder(long startOffset, int chunkBytes) {
        this.startOffset = startOffset;
        this.chunkBytes = chunkBytes;
        endOffset = startOffset;
        open = new OpenChunk(startOffset, 0);
    }

    /// Adds the result of a read from [#endOffset].
    ///
    /// @param batches whole batches between the position and the limit, which do not change. The
    ///   memory must stay valid until the object is uploaded.
    /// @param aborted at least the aborted transactions that have a batch in `batches`
    /// @throws IllegalArgumentException if a batch does not follow the previous one
    public void add(ByteBuffer batches, List<AbortedRange> aborted) {
        var abortedByProducer = new HashMap<Long, NavigableMap<Long, AbortedRange>>();
        for (var range : aborted) {
            abortedByProducer
                    .computeIfAbsent(range.producerId(), _ -> new TreeMap<>())
                    .put(range.firstOffset(), range);
        }
        var from = batches.position();
        for (var batch : RecordBatches.in(batches)) {
            if (open.batchesBytes > 0 && batch.sizeBytes() > chunkBytes - open.batchesBytes) {
                open.batches.add(batches.slice(from, batch.position() - from));
                from = batch.position();
                closeChunk();
            }
            count(batch);
            var ofProducer =
                    batch.isTransactional() ? abortedByProducer.get(batch.producerId()) : null;
            var latest = ofProducer == null ? null : ofProducer.floorEntry(batch.baseOffset());
            if (latest != null && batch.baseOffset() <= latest.getValue().markerOffset()) {
                open.abortedByFirstOffset.put(latest.getKey(), latest.getValue());
            }
        }
        open.batches.add(batches.slice(from, batches.limit() - from));
    }

    /// Returns the offset after the last added batch, or the start offset if there is none.
    public long endOffset() {
        return endOffset;
    }

    /// Returns the size of the added batches.
    public long sizeBytes() {
        return sizeBytes;
    }

    public boolean isEmpty() {
        return sizeBytes == 0;
    }

    /// Completes the object, which must not be [empty][#isEmpty]. Call it only once.
    public DataObject build(ObjectId id, long uploadTimeMs) {
        closeChunk();
        var index = new ChunkIndex(chunks).encode();
        content.add(ByteBuffer.wrap(index));
        var maxTimestampMs =
                chunks.stream().mapToLong(ChunkEntry::maxTimestampMs).max().orElseThrow();
        var entry =
                new DataEntry(
                        id,
                        startOffset,
                        endOffset,
                        lastLeaderEpoch,
                        sizeBytes,
                        open.position,
                        index.length,
                        maxTimestampMs,
                        uploadTimeMs);
        return new DataObject(entry, List.copyOf(content));
    }

    private void count(RecordBatch batch) {
        // The start offset lies inside the first batch if records were deleted up to there.
        if ((isEmpty() ? batch.lastOffset() : batch.baseOffset()) < endOffset) {
            throw new IllegalArgumentException(
                    "cannot add offsets %d to %d to a data object that ends at %d"
                            .formatted(batch.baseOffset(), batch.lastOffset(), endOffset));
        }
        endOffset = batch.nextOffset();
        lastLeaderEpoch = batch.leaderEpoch();
        sizeBytes += batch.sizeBytes();
        open.batchesBytes += batch.sizeBytes();
        open.maxTimestampMs = Math.max(open.maxTimestampMs, batch.maxTimestampMs());
    }

    private void closeChunk() {
        var trailer =
                Chunk.trailer(
                        open.startOffset,
                        open.batches,
                        List.copyOf(open.abortedByFirstOffset.values()));
        var lengthBytes = open.batchesBytes + trailer.remaining();
        chunks.add(
                new ChunkEntry(
                        open.startOffset,
                        endOffset,
                        open.position,
                        lengthBytes,
                        open.maxTimestampMs));
        content.addAll(open.batches);
        content.add(trailer);
        open = new OpenChunk(endOffset, Math.addExact(open.position, lengthBytes));
    }
}
