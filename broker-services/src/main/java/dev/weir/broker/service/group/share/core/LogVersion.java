// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;
import dev.weir.replica.core.replication.LogTail;

import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/// Identifies the log that a share group's offsets in one partition refer to.
///
/// After an unclean election, the new leader can have other records at offsets that the group has
/// already passed. The group finds the first such offset as a follower does (KIP-279): two logs are
/// equal up to the end of the latest leader epoch that both contain. The last epoch alone is not
/// enough, because a former leader can return with more records of an earlier one. Immutable.
///
/// A quorum recovery can reuse leader epochs, so equal epochs do not prove that the records are the
/// same. After such a recovery, the group uses a checksum to check that the leader has the last
/// batch that the group scanned. If the leader lacks that batch, the group starts again at the log
/// start offset.
///
/// @param leaderEpoch the epoch of the leader that had this log, or -1 if it is unknown
/// @param epochs the log's latest [LogTail#MAX_EPOCHS] epochs, and `leaderEpoch` even if it had no
///   records yet; empty until a leader has reported them
/// @param lastBatch the last batch with records that the group has scanned, or else the one before
///   its position
public record LogVersion(int leaderEpoch, LeaderEpochHistory epochs, Optional<Batch> lastBatch) {

    /// A stored batch and its checksum.
    public record Batch(long baseOffset, int crc) {}

    /// Returns a version of which only the leader epoch is known.
    ///
    /// A reset of the group's offsets stores such a version. The logs then count as equal only up
    /// to the end of that epoch, so that no record written after the reset is skipped.
    public static LogVersion inEpoch(int leaderEpoch) {
        return new LogVersion(leaderEpoch, LeaderEpochHistory.empty(), Optional.empty());
    }

    /// Returns the version of a leader's log, which stays valid for the whole of its epoch.
    public static LogVersion of(int leaderEpoch, LogTail tail) {
        return new LogVersion(
                leaderEpoch, tail.epochs().assign(leaderEpoch, tail.endOffset()), Optional.empty());
    }

    /// Returns a copy with another last batch.
    public LogVersion withLastBatch(Optional<Batch> batch) {
        return new LogVersion(leaderEpoch, epochs, batch);
    }

    /// Returns whether the leader of this epoch reported this version, and so need not compare it.
    public boolean isReportedIn(int currentEpoch) {
        return epochs.latestEpoch().orElse(-1) == currentEpoch;
    }

    /// Returns the offset below which the current leader's log is known to equal this one. If there
    /// is no evidence of any common records, the result is at most `logStartOffset`.
    ///
    /// @param endOfEpoch looks up an epoch in the leader's log, as `OffsetForLeaderEpoch` does
    /// @param hasBatch returns whether the leader's log has a batch
    public long commonEndOffset(
            int currentEpoch,
            long logStartOffset,
            IntFunction<EpochEnd> endOfEpoch,
            Predicate<Batch> hasBatch) {
        // The lost and the recovered metadata may have given one epoch to two leaders (ADR 0045).
        if (leaderEpoch < RecoveredLeaderEpochs.firstSinceRecovery(currentEpoch)
                && lastBatch.isPresent()
                && lastBatch.get().baseOffset() >= logStartOffset
                && !hasBatch.test(lastBatch.get())) {
            return logStartOffset;
        }
        if (epochs.entries().isEmpty()) {
            return endOfEpoch.apply(leaderEpoch < 0 ? currentEpoch : leaderEpoch).endOffset();
        }
        long ownEndOffset = Long.MAX_VALUE;
        for (var own : epochs.entries().reversed()) {
            var end = endOfEpoch.apply(own.leaderEpoch());
            if (end.leaderEpoch() == own.leaderEpoch()) {
                return Math.min(ownEndOffset, end.endOffset());
            }
            ownEndOffset = own.startOffset();
        }
        return Math.min(ownEndOffset, logStartOffset);
    }
}
