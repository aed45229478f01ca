// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.OptionalInt;

/// The result of one read at a partition's leader. Immutable.
///
/// @param batches consecutive stored batches, each in a heap buffer of its own; empty if the
///   requested offset is outside the committed log
public record PartitionBatches(
        List<RecordBatch> batches, long logStartOffset, long highWatermark, int leaderEpoch) {

    /// Returns the offset below which the read has shown which records exist.
    public long nextOffset() {
        return batches.isEmpty() ? logStartOffset : batches.getLast().nextOffset();
    }

    /// Returns the epoch of the leader that appended the first batch, or empty without batches.
    public OptionalInt firstBatchEpoch() {
        return batches.stream().mapToInt(RecordBatch::leaderEpoch).findFirst();
    }

    /// Returns the stored size of the batches.
    public long sizeBytes() {
        return batches.stream().mapToLong(RecordBatch::sizeBytes).sum();
    }
}
