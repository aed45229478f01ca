// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// How a log is compacted: of the records of a key only the last one stays.
///
/// @param isEnabled whether it is; `cleanup.policy`
/// @param deleteRetentionMs how long a record without a value stays after everything before it was
///   compacted, so that readers on their way see it; `delete.retention.ms`
/// @param minLagMs records younger than this stay as they are; `min.compaction.lag.ms`
/// @param maxLagMs a segment is sealed and compacted this long after its first append, however
///   little of the log is new; `max.compaction.lag.ms`; [#NO_MAX_LAG] for no limit
public record CompactionConfig(
        boolean isEnabled, long deleteRetentionMs, long minLagMs, long maxLagMs) {

    /// The value of [#maxLagMs] that sets no deadline.
    public static final long NO_MAX_LAG = Long.MAX_VALUE;

    /// Records stay.
    public static final CompactionConfig OFF = new CompactionConfig(false, 0, 0, NO_MAX_LAG);

    /// Refuses what has no meaning.
    public CompactionConfig {
        if (deleteRetentionMs < 0 || minLagMs < 0 || maxLagMs < 1) {
            throw new IllegalArgumentException(
                    "tombstoneMs "
                            + deleteRetentionMs
                            + ", lagMs "
                            + minLagMs
                            + ", maxLagMs "
                            + maxLagMs);
        }
    }

    /// Whether the log is compacted by a deadline.
    public boolean hasMaxLag() {
        return isEnabled && maxLagMs != NO_MAX_LAG;
    }
}
