// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.QuarantinedLogs;
import dev.weir.record.RecordBatch;

import java.util.function.Consumer;

/// Keeps compaction from destroying records that are marked as aborted although their transaction
/// may have committed. They are first copied to the quarantine, from which an operator can restore
/// them.
///
/// A leader can lose a commit marker, for example in an unclean election. If the coordinator no
/// longer knows the outcome, the leader then aborts the transaction. The log does not record why a
/// transaction was aborted. An abort therefore counts as uncertain whenever the transaction's
/// records were written before a possible loss of markers, and a later leader wrote the abort
/// marker.
///
/// Thread-safe. The methods may block on disk I/O.
///
/// @param firstCompleteEpoch the epoch from which every leader is known to have had all committed
///   records
/// @param reopenedEpoch the last epoch whose leader may have read its log from disk, and so may
///   have lost markers unnoticed. Records from before this epoch, but not from before
///   `firstCompleteEpoch`, are quarantined as "presumed uncommitted".
public record UncertainAborts(
        QuarantinedLogs quarantine,
        TopicIdPartition partition,
        LeaderEpochHistory epochs,
        int firstCompleteEpoch,
        int reopenedEpoch) {

    /// Returns whether a batch has such records.
    boolean contains(RecordBatch batch, AbortedIndex aborted) {
        int epoch = batch.leaderEpoch();
        return epoch < Math.max(firstCompleteEpoch, reopenedEpoch)
                && batch.isTransactional()
                && !batch.isControl()
                && batch.recordCount() > 0
                && aborted.overlapping(batch.baseOffset(), batch.nextOffset()).stream()
                        .filter(it -> it.contains(batch))
                        .anyMatch(it -> epochs.epochAt(it.markerOffset()).orElse(0) > epoch);
    }

    /// Adds batches to the quarantine; see [QuarantinedLogs#addBatches].
    ///
    /// @param firstEpoch the leader epoch of the first batch
    /// @throws dev.weir.log.error.LogException.DiskFullException if they do not fit, which ends the
    ///   pass
    void keep(long baseOffset, int firstEpoch, Consumer<Consumer<RecordBatch>> source, long nowMs) {
        var reason =
                firstEpoch < firstCompleteEpoch ? Reason.TRUNCATED : Reason.PRESUMED_UNCOMMITTED;
        quarantine.addBatches(partition, baseOffset, source, reason, nowMs);
    }
}
