// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;

/// Identifies the last record batch in a partition's backup. A later backup run compares it with
/// the cluster's batch at the same offset, to detect whether the log has diverged from the backup.
///
/// @param endOffset the batch's last offset plus one
public record BatchFingerprint(
        long baseOffset, long endOffset, int leaderEpoch, int recordCount, int crc) {

    /// How the cluster's log relates to the backed-up batches.
    public enum Continuity {
        /// The log continues from the batch.
        CONTINUES,
        /// The log has other records at the batch's offsets.
        DIVERGED,
        /// Compaction has removed the batch, and a later leader wrote the next one.
        UNKNOWN
    }

    /// Returns the fingerprint of a batch. It ignores the transactional flag, which compaction
    /// clears.
    public static BatchFingerprint of(RecordBatch batch) {
        return new BatchFingerprint(
                batch.baseOffset(),
                batch.nextOffset(),
                batch.leaderEpoch(),
                batch.recordCount(),
                batch.isTransactional()
                        ? RecordBatchFilter.withoutTransactionalFlag(batch).crc()
                        : batch.crc());
    }

    /// Compares this batch with the first one that the cluster returns for its last offset.
    ///
    /// A leader never truncates its own log, so two logs that have a batch of the same leader epoch
    /// at an offset are equal up to that offset (KIP-101). Compaction keeps a batch's offset range
    /// and epoch, and only removes records.
    public Continuity compareWith(BatchFingerprint found) {
        if (found.baseOffset >= endOffset) {
            return found.leaderEpoch == leaderEpoch ? Continuity.CONTINUES : Continuity.UNKNOWN;
        }
        boolean isSameBatch =
                found.baseOffset == baseOffset
                        && found.endOffset == endOffset
                        && found.leaderEpoch == leaderEpoch
                        && (found.recordCount != recordCount
                                || recordCount == 0
                                || found.crc == crc);
        return isSameBatch ? Continuity.CONTINUES : Continuity.DIVERGED;
    }
}
