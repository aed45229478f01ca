// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.LogSlice;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Removes the batches of aborted transactions from the result of a log read.
///
/// A reader computes its next offset from the last batch that it receives, so the result must still
/// end at the same offset. Transaction markers are therefore kept, and an aborted batch at the end
/// of the result is replaced by an empty batch. Otherwise, a read that found only aborted batches
/// would return nothing, and the reader would never advance.
final class AbortedBatchFilter {

    /// The marker offset of each aborted transaction, by producer id and first offset.
    private final Map<Long, NavigableMap<Long, Long>> markerOffsets = new HashMap<>();

    AbortedBatchFilter(List<AbortedTransaction> aborted) {
        for (var transaction : aborted) {
            markerOffsets
                    .computeIfAbsent(transaction.producerId(), _ -> new TreeMap<>())
                    .put(transaction.firstOffset(), transaction.markerOffset());
        }
    }

    /// Returns whether a batch holds records of one of the aborted transactions.
    private boolean isAborted(RecordBatch batch) {
        if (!batch.isTransactional() || batch.isControl()) {
            return false;
        }
        var ofProducer = markerOffsets.get(batch.producerId());
        var transaction = ofProducer == null ? null : ofProducer.floorEntry(batch.baseOffset());
        return transaction != null && batch.baseOffset() < transaction.getValue();
    }

    /// Returns the batches that are not aborted, with the same next offset. They are copied only if
    /// a batch is removed.
    ///
    /// @param slice not released by this method
    /// @return a slice that the caller must release
    LogSlice apply(LogSlice slice) {
        var kept = new ArrayList<ByteBuffer>();
        var sizeBytes = 0;
        var isChanged = false;
        for (var batch : RecordBatches.in(slice.buffer())) {
            var isAborted = isAborted(batch);
            isChanged |= isAborted;
            if (!isAborted || batch.nextOffset() == slice.nextOffset()) {
                kept.add(isAborted ? RecordBatchFilter.placeholderFor(batch) : batch.bytes());
                sizeBytes += kept.getLast().remaining();
            }
        }
        if (!isChanged) {
            slice.retain();
            return slice;
        }
        var batches = ByteBuffer.allocate(sizeBytes);
        kept.forEach(batches::put);
        batches.flip();
        return new HeapLogSlice(
                batches, RecordBatch.at(batches, 0).baseOffset(), slice.nextOffset());
    }
}
