// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.record.RecordBatch;

/// A record batch as fetched from a partition. Its CRC has been verified, but its records have not
/// been decoded.
public interface FetchedBatch {

    /// Returns the topic and partition.
    TopicPartition partition();

    /// Returns the first requested offset, inclusive; the caller must skip the batch's records
    /// below it.
    long fromOffset();

    /// Returns the encoded batch; never a control batch. A batch without records stands for offsets
    /// that have none: transaction markers, aborted records, or records that compaction removed.
    RecordBatch batch();

    /// Wraps a batch without copying or verifying it.
    ///
    /// @param fromOffset the first offset to read, inclusive
    static FetchedBatch of(TopicPartition partition, long fromOffset, RecordBatch batch) {
        // The record is local because a member of an interface would be public.
        record FetchedBatchImpl(TopicPartition partition, long fromOffset, RecordBatch batch)
                implements FetchedBatch {

            @Override
            public String toString() {
                return "FetchedBatch[partition=%s, fromOffset=%s, batch=%s]"
                        .formatted(partition, fromOffset, batch);
            }
        }
        return new FetchedBatchImpl(partition, fromOffset, batch);
    }
}
