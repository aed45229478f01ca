// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.record.RecordBatch;

/// An aborted transaction in a partition's log. It consists of the producer's transactional batches
/// from `firstOffset` up to `markerOffset`.
///
/// @param firstOffset the base offset of its first batch
/// @param markerOffset the offset of the abort marker
public record AbortedTransaction(long producerId, long firstOffset, long markerOffset) {

    /// Returns whether a batch holds records of this transaction. Reads only the batch's header.
    public boolean contains(RecordBatch batch) {
        return batch.producerId() == producerId
                && batch.isTransactional()
                && batch.baseOffset() >= firstOffset
                && batch.baseOffset() < markerOffset;
    }
}
