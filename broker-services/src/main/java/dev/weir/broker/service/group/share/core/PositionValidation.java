// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.metadata.record.PartitionState;

/// Tracks whether a share group's position in a partition is valid for the current leader's log.
///
/// A new leader can have other records at offsets that the group has passed. After each change of
/// leader, a scan must therefore *validate* the position by comparing the logs. Four leader epochs
/// determine when that is due, and whether records may have been lost:
///
/// - The *current* epoch is the one in the coordinator's metadata.
/// - The *validated* epoch is that of the last successful scan, or -1 after a start or a reset. It
///   does not advance beyond the current epoch, whose metadata shows whether records were lost.
/// - The epoch of the *log* that the offsets refer to equals the validated epoch, except between a
///   reset and the next scan. It is then the epoch in which the offset was chosen.
/// - The *first intact* epoch is the lowest one whose records no unclean election or quorum
///   recovery can have replaced. It is 0 if there was neither.
///
/// Not thread-safe.
final class PositionValidation {

    private int currentEpoch;
    private int validatedEpoch;
    private LogVersion log;
    private int firstIntactEpoch;
    private boolean hasLeader;

    PositionValidation(ShareRecord.Header header) {
        validatedEpoch = header.leaderEpoch();
        log = header.log();
    }

    int validatedEpoch() {
        return validatedEpoch;
    }

    LogVersion log() {
        return log;
    }

    /// Applies the partition's metadata, and returns whether its leader has changed.
    boolean updateLeader(PartitionState state) {
        boolean hasChanged =
                state.leaderEpoch() != currentEpoch || state.leader().isPresent() != hasLeader;
        currentEpoch = state.leaderEpoch();
        hasLeader = state.leader().isPresent();
        firstIntactEpoch =
                Math.max(
                        state.uncleanEpoch(),
                        RecoveredLeaderEpochs.firstSinceRecovery(currentEpoch));
        return hasChanged;
    }

    void onValidated(LogVersion version) {
        log = version;
        validatedEpoch = version.leaderEpoch();
    }

    /// Returns whether records may be acquired or copied.
    boolean isReadable() {
        return hasLeader && validatedEpoch >= currentEpoch;
    }

    boolean isFormerLeader(int leaderEpoch) {
        return leaderEpoch < Math.max(currentEpoch, validatedEpoch);
    }

    /// Returns whether the coordinator's metadata has yet to report this leader's election.
    boolean isUnknownLeader(int leaderEpoch) {
        return leaderEpoch > currentEpoch;
    }

    /// Returns whether the position must be validated now. After a possible loss of records, that
    /// cannot wait for a reader, because the lag and backups also use the position.
    boolean isDue(boolean hasReader) {
        return hasReader
                ? validatedEpoch < currentEpoch
                : hasLeader && mayHaveLostRecordsSinceValidation();
    }

    /// Returns whether a new leader's log lacks committed records that the group has scanned,
    /// although the metadata shows no loss since then.
    ///
    /// The proof is a later epoch that starts below the group's position. A truncation alone is
    /// none: a reset can exceed the end of the log, and compaction can remove whole epochs.
    boolean provesUnrecordedLoss(LogVersion current, long nextOffset) {
        return validatedEpoch >= 0
                && !mayHaveLostRecordsSinceValidation()
                && current.epochs().entries().stream()
                        .anyMatch(
                                each ->
                                        each.leaderEpoch() > validatedEpoch
                                                && each.startOffset() < nextOffset);
    }

    private boolean mayHaveLostRecordsSinceValidation() {
        return log.leaderEpoch() >= 0 && mayHaveLostRecordsSince(log.leaderEpoch());
    }

    /// Returns whether an unclean election or a quorum recovery has followed this leader epoch.
    boolean mayHaveLostRecordsSince(int leaderEpoch) {
        return leaderEpoch < firstIntactEpoch;
    }
}
