// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// The compaction settings of a log. Compaction keeps only the latest record of each key.
///
/// @param isEnabled whether the log is compacted (`cleanup.policy`)
/// @param deleteRetentionMs how long a tombstone is kept after the log up to it was compacted, so
///   that lagging consumers see it (`delete.retention.ms`)
/// @param minLagMs the minimum age of a record before it is compacted (`min.compaction.lag.ms`)
/// @param maxLagMs the time after its first append at which a segment is sealed and compacted,
///   regardless of the dirty ratio (`max.compaction.lag.ms`); [#NO_MAX_LAG] for no limit
public record CompactionConfig(
        boolean isEnabled, long deleteRetentionMs, long minLagMs, long maxLagMs) {

    /// The value of [#maxLagMs] that sets no deadline.
    public static final long NO_MAX_LAG = Long.MAX_VALUE;

    /// Compaction is disabled.
    public static final CompactionConfig OFF = new CompactionConfig(false, 0, 0, NO_MAX_LAG);

    /// Rejects negative times and a `maxLagMs` of 0 with an [IllegalArgumentException].
    public CompactionConfig {
        if (deleteRetentionMs < 0 || minLagMs < 0 || maxLagMs < 1) {
            throw new IllegalArgumentException(
                    "invalid compaction settings: deleteRetentionMs "
                            + deleteRetentionMs
                            + ", minLagMs "
                            + minLagMs
                            + ", maxLagMs "
                            + maxLagMs);
        }
    }

    /// Returns whether compaction is enabled and has a deadline.
    public boolean hasMaxLag() {
        return isEnabled && maxLagMs != NO_MAX_LAG;
    }
}
