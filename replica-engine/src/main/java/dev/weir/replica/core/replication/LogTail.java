// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import dev.weir.log.epoch.LeaderEpochHistory;

import java.util.stream.Stream;

/// The end of a replica's log, with enough of its leader epochs to compare it with another replica.
/// Immutable.
///
/// @param endOffset the log end offset, exclusive
/// @param highWatermark the end of the records that the replica knows to be committed, exclusive
/// @param epochs the leader epochs of the records in both tiers, limited to the latest
///   [#MAX_EPOCHS]
public record LogTail(long endOffset, long highWatermark, LeaderEpochHistory epochs) {

    /// Bounds the size of a response about many partitions.
    public static final int MAX_EPOCHS = 16;

    public LogTail {
        var all = epochs.entries();
        epochs =
                new LeaderEpochHistory(
                        all.subList(Math.max(0, all.size() - MAX_EPOCHS), all.size()));
    }

    /// Returns the last leader epoch in the log, or -1 if it has none.
    public int lastEpoch() {
        return epochs.latestEpoch().orElse(-1);
    }

    /// Returns the offset at which the first later epoch starts, or else the log end offset. For an
    /// epoch before those in [#epochs], this is an upper bound of its end.
    public long endOfEpoch(int leaderEpoch) {
        return epochs.entries().stream()
                .filter(entry -> entry.leaderEpoch() > leaderEpoch)
                .mapToLong(LeaderEpochHistory.Entry::startOffset)
                .reduce(endOffset, Math::min);
    }

    /// Returns the number of offsets below this high watermark that `other` lacks, because it ends
    /// before them or has records of another epoch there. A divergence is found only where both
    /// epoch lists reach, so the result is a lower bound.
    public long committedOffsetsMissingFrom(LogTail other) {
        long firstMissing =
                Stream.concat(epochs.entries().stream(), other.epochs.entries().stream())
                        .mapToLong(LeaderEpochHistory.Entry::startOffset)
                        .filter(offset -> differsAt(offset, other))
                        .reduce(other.endOffset, Math::min);
        return Math.max(0, highWatermark - firstMissing);
    }

    private boolean differsAt(long offset, LogTail other) {
        var own = epochs.epochAt(offset);
        var others = other.epochs.epochAt(offset);
        return own.isPresent() && others.isPresent() && !own.equals(others);
    }
}
