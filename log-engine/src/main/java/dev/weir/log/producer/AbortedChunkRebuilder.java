// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import java.util.LinkedHashMap;

/// Rebuilds a corrupt chunk of a log's index of aborted transactions ([AbortedChunk]) by scanning
/// the log.
///
/// The rebuilt chunk omits transactions whose batches retention or compaction has removed. A read
/// in progress may have fetched those batches before their removal. If that read used the rebuilt
/// chunk, it would treat aborted records as committed. The result is therefore a separate chunk: a
/// read that still refers to the corrupt chunk fails instead of returning wrong data.
///
/// Not thread-safe.
public final class AbortedChunkRebuilder {

    private final AbortedChunk corrupt;
    private final long previousMarkerOffset;

    /// The first offsets of the open transactions by producer ID, ascending.
    private final LinkedHashMap<Long, Long> firstOffsets = new LinkedHashMap<>();

    private AbortedEntries entries = AbortedEntries.EMPTY;

    /// @param previousMarkerOffset the last marker offset of the preceding chunk, or -1
    AbortedChunkRebuilder(AbortedChunk corrupt, long previousMarkerOffset) {
        this.corrupt = corrupt;
        this.previousMarkerOffset = previousMarkerOffset;
    }

    /// Returns the start of the offsets whose batches are needed, inclusive.
    public long fromOffset() {
        return corrupt.bounds().minFirstOffset();
    }

    /// Returns the end of the offsets whose batches are needed, exclusive.
    public long endOffset() {
        return corrupt.lastMarkerOffset() + 1;
    }

    /// Applies the next batch of that range. A marker must be complete.
    public void add(RecordBatch batch) {
        if (batch.isControl()) {
            EndMarker.decode(batch).ifPresent(marker -> end(marker, batch.baseOffset()));
        } else if (batch.isTransactional()) {
            firstOffsets.putIfAbsent(batch.producerId(), batch.baseOffset());
        }
    }

    private void end(EndMarker marker, long offset) {
        var firstOffset = firstOffsets.remove(marker.producerId());
        if (firstOffset != null && !marker.isCommit() && offset > previousMarkerOffset) {
            entries =
                    entries.with(
                            new AbortedTransaction(marker.producerId(), firstOffset, offset),
                            firstOffsets.isEmpty()
                                    ? offset + 1
                                    : firstOffsets.firstEntry().getValue());
        }
    }

    /// Attaches the result to the corrupt chunk, for [ProducerStates#installRebuiltChunks].
    public void finish() {
        corrupt.onRebuilt(entries);
    }
}
