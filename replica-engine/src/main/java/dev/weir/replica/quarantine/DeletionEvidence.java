// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.quarantine;

import java.util.Optional;

/// A reason why a replica can safely delete records, for example that they were never committed or
/// that their topic was deleted.
///
/// If a replica must remove records from its log without such a reason, it may hold the last copy
/// of them. [RecordDisposer] then quarantines the records: it keeps them on disk outside the log.
/// Neither the age of the records nor a lack of disk space counts as a reason.
///
/// A replica that a reassignment removes while its node is down never compares its log with the
/// leader's. Unless it has missed an unclean election, its whole log is deleted, including records
/// that a truncation would have kept as presumed uncommitted.
sealed interface DeletionEvidence {

    /// The records were never committed. They are above the replica's high watermark, and a leader
    /// lacks them although every leader since they were written had all committed records.
    record NeverCommitted(int recordEpoch, int uncleanEpoch) implements DeletionEvidence {}

    /// A leader that had read its log from disk lacked the records, which were above the replica's
    /// high watermark. They were never committed, unless every disk whose log was compared before
    /// that leader committed anything had lost them too. Nobody has claimed them since.
    record LogsCompared() implements DeletionEvidence {}

    /// The current leader has every committed record of the log, except those that retention or
    /// compaction removed, because no unclean epoch began after the log last matched a leader's.
    /// The leader's copy may have corruption that nobody has noticed, so a replica that reads it
    /// anyway keeps its old log until it has done so.
    record HeldByLeader(int reconciledEpoch, int uncleanEpoch) implements DeletionEvidence {}

    /// The metadata that assigned the replica has since deleted its topic.
    record TopicDeleted() implements DeletionEvidence {}

    /// The directory has no segment data.
    record NoRecords() implements DeletionEvidence {}

    /// An operator has asked for the deletion of these files.
    record DiscardedByOperator() implements DeletionEvidence {}

    /// Returns the evidence for truncating the records that a leader lacks.
    ///
    /// @param offset the first offset to remove
    /// @param recordEpoch the leader epoch in which that offset was written
    /// @param uncleanEpoch the partition's last unclean leader epoch, or 0
    static Optional<DeletionEvidence> forTruncation(
            long offset, int recordEpoch, long highWatermark, int uncleanEpoch) {
        return offset >= highWatermark && recordEpoch >= uncleanEpoch
                ? Optional.of(new NeverCommitted(recordEpoch, uncleanEpoch))
                : Optional.empty();
    }

    /// Returns the evidence for deleting a whole log that other replicas have replaced.
    ///
    /// @param reconciledEpoch see [dev.weir.log.PartitionLog#reconciledEpoch]
    static Optional<DeletionEvidence> forReplacedLog(int reconciledEpoch, int uncleanEpoch) {
        return reconciledEpoch >= uncleanEpoch
                ? Optional.of(new HeldByLeader(reconciledEpoch, uncleanEpoch))
                : Optional.empty();
    }
}
