// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.QuarantinedLogs;
import dev.weir.record.RecordBatch;

import java.util.function.Consumer;

/// Keeps compaction from destroying records that the log marks as aborted, although their
/// transaction may really have committed. Before compaction removes such records, they are copied
/// to the *quarantine*, a directory from which an operator can restore them.
///
/// A partition can lose a commit marker, for example in an unclean election. The new leader then
/// sees an open transaction, and aborts it if the coordinator no longer knows the outcome. In the
/// log, this looks like any other abort. An abort is therefore treated as uncertain if both of
/// these hold:
///
/// - The records have a leader epoch below `firstCompleteEpoch` or below `reopenedEpoch`, so their
///   original marker may have been lost.
/// - The abort marker has a later leader epoch than the records.
///
/// Thread-safe. The methods may block on disk I/O.
///
/// @param firstCompleteEpoch the leader epoch since which every leader is known to have had all
///   committed records
/// @param reopenedEpoch the last leader epoch whose leader may have reloaded its log from disk,
///   which can lose markers unnoticed. Records that are uncertain only because of this epoch are
///   labeled "presumed uncommitted" in the quarantine.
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
