// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// The aborted transactions of a partition's log, ordered by marker offset. It corresponds to
/// Kafka's `.txnindex` files.
///
/// The newest entries are on the heap and in the producer snapshot. Older ones are in
/// [AbortedChunk]s, which the log keeps in files, so that the heap and the snapshots stay small
/// however many transactions abort.
///
/// Immutable, so readers on any thread can use the instance that the log's writer has published.
public final class AbortedIndex {

    /// The index of a log without aborted transactions.
    public static final AbortedIndex EMPTY = new AbortedIndex(List.of(), AbortedEntries.EMPTY);

    private final List<AbortedChunk> chunks;
    private final AbortedEntries newest;

    private AbortedIndex(List<AbortedChunk> chunks, AbortedEntries newest) {
        this.chunks = chunks;
        this.newest = newest;
    }

    /// Returns the transactions that overlap a range of offsets, ordered by marker offset. If
    /// [#mayBlock], this may read from the disk, and throws `CorruptLogException` if that fails.
    ///
    /// @param fromOffset the start of the range, inclusive
    /// @param toOffset the end of the range, exclusive
    public List<AbortedTransaction> overlapping(long fromOffset, long toOffset) {
        if ((newest.count() == 0 && chunks.isEmpty()) || fromOffset >= toOffset) {
            return List.of();
        }
        var found = new ArrayList<AbortedTransaction>();
        for (int i = chunksBelow(fromOffset); i < chunks.size(); i++) {
            var chunk = chunks.get(i);
            if (chunk.bounds().minFirstOffset() < toOffset) {
                chunk.entries().findOverlapping(fromOffset, toOffset, found);
            }
            if (chunk.bounds().laterFirstOffset() >= toOffset) {
                return found;
            }
        }
        newest.findOverlapping(fromOffset, toOffset, found);
        return found;
    }

    /// Returns whether a search that starts at this offset may read from the disk.
    public boolean mayBlock(long fromOffset) {
        return !chunks.isEmpty() && fromOffset <= chunks.getLast().lastMarkerOffset();
    }

    /// Returns whether a batch holds aborted records. Reads only the batch's header, and may block
    /// like [#overlapping].
    public boolean contains(RecordBatch batch) {
        for (var aborted : overlapping(batch.baseOffset(), batch.nextOffset())) {
            if (aborted.contains(batch)) {
                return true;
            }
        }
        return false;
    }

    /// Returns the chunks, oldest first.
    public List<AbortedChunk> chunks() {
        return chunks;
    }

    /// Returns whether the file of a chunk is known to be missing or corrupt.
    public boolean isCorrupt() {
        for (var chunk : chunks) {
            if (chunk.isCorrupt()) {
                return true;
            }
        }
        return false;
    }

    /// Returns a rebuilder for each corrupt chunk that has not been rebuilt yet.
    public List<AbortedChunkRebuilder> rebuilders() {
        var rebuilders = new ArrayList<AbortedChunkRebuilder>();
        long previousMarkerOffset = -1;
        for (var chunk : chunks) {
            if (chunk.isCorrupt() && chunk.rebuilt().isEmpty()) {
                rebuilders.add(new AbortedChunkRebuilder(chunk, previousMarkerOffset));
            }
            previousMarkerOffset = chunk.lastMarkerOffset();
        }
        return rebuilders;
    }

    /// Returns an index in which the rebuilt chunks replace the corrupt ones.
    AbortedIndex withRebuiltChunks() {
        return new AbortedIndex(
                chunks.stream().map(chunk -> chunk.rebuilt().orElse(chunk)).toList(), newest);
    }

    /// Returns an equal index that can be extended independently of this one.
    AbortedIndex fork() {
        return new AbortedIndex(chunks, newest.fork());
    }

    /// Returns an index with one more entry. May be called only once, unless this is a [#fork].
    ///
    /// @param laterFirstOffset the lowest offset at which a transaction that ends later can begin
    AbortedIndex with(AbortedTransaction aborted, long laterFirstOffset) {
        var extended = newest.with(aborted, laterFirstOffset);
        if (extended.count() < AbortedChunk.TRANSACTIONS) {
            return new AbortedIndex(chunks, extended);
        }
        var all = new ArrayList<>(chunks);
        all.add(new AbortedChunk(extended));
        return new AbortedIndex(List.copyOf(all), AbortedEntries.EMPTY);
    }

    /// Drops the transactions whose markers are below `offset`, except those that share a chunk
    /// with a later one. Returns this instance if that changes nothing.
    AbortedIndex from(long offset) {
        int removed = chunksBelow(offset);
        var remaining = newest.from(offset);
        return removed == 0 && remaining.count() == newest.count()
                ? this
                : new AbortedIndex(List.copyOf(chunks.subList(removed, chunks.size())), remaining);
    }

    private int chunksBelow(long markerOffset) {
        int low = 0;
        int high = chunks.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (chunks.get(middle).lastMarkerOffset() < markerOffset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    int encodedBytes() {
        return Integer.BYTES + chunks.size() * AbortedChunk.REFERENCE_BYTES + newest.encodedBytes();
    }

    void encode(ByteBuffer buffer) {
        buffer.putInt(chunks.size());
        chunks.forEach(chunk -> chunk.encodeReference(buffer));
        newest.encode(buffer);
    }

    static AbortedIndex decode(ByteBuffer buffer) {
        var chunks = new ArrayList<AbortedChunk>();
        for (int remaining = buffer.getInt(); remaining > 0; remaining--) {
            chunks.add(AbortedChunk.decodeReference(buffer));
        }
        return new AbortedIndex(List.copyOf(chunks), AbortedEntries.decode(buffer));
    }
}
