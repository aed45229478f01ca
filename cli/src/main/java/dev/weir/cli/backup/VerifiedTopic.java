// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TopicBackup;

/// A topic whose backup has been read completely and found intact.
///
/// @param records the number of records at or above their partition's log start offset
/// @param retainedBytes the size of the batches that contain these records
/// @param maxPartitionBytes that size for the largest partition
/// @param maxBatchBytes the size of the largest batch
/// @param oldestTimestampMs the lowest maximum timestamp of any batch, in milliseconds since the
///   Unix epoch; `Long.MAX_VALUE` if there are no batches
public record VerifiedTopic(
        TopicBackup topic,
        long records,
        long retainedBytes,
        long maxPartitionBytes,
        int maxBatchBytes,
        long oldestTimestampMs) {

    /// Returns the size of the batches in the backup's segments, or in the bucket for a tiered
    /// topic.
    long sizeBytes() {
        return topic.isTiered() ? retainedBytes : topic.sizeBytes();
    }

    VerifiedTopic plus(VerifiedTopic other) {
        return new VerifiedTopic(
                topic,
                records + other.records,
                retainedBytes + other.retainedBytes,
                Math.max(maxPartitionBytes, other.maxPartitionBytes),
                Math.max(maxBatchBytes, other.maxBatchBytes),
                Math.min(oldestTimestampMs, other.oldestTimestampMs));
    }
}
