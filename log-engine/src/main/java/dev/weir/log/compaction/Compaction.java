// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

/// How a log is compacted: of the records of a key only the last one stays.
///
/// @param isOn whether it is; `cleanup.policy`
/// @param tombstoneMs how long a record without a value stays after everything before it was
///   compacted, so that readers on their way see it; `delete.retention.ms`
/// @param lagMs records younger than this stay as they are; `min.compaction.lag.ms`
/// @param maxLagMs a segment is sealed and compacted this long after its first append, however
///   little of the log is new; `max.compaction.lag.ms`; [#NO_MAX_LAG] for no limit
public record Compaction(boolean isOn, long tombstoneMs, long lagMs, long maxLagMs) {

    /// The value of [#maxLagMs] that sets no deadline.
    public static final long NO_MAX_LAG = Long.MAX_VALUE;

    /// Records stay.
    public static final Compaction OFF = new Compaction(false, 0, 0, NO_MAX_LAG);

    /// Refuses what has no meaning.
    public Compaction {
        if (tombstoneMs < 0 || lagMs < 0 || maxLagMs < 1) {
            throw new IllegalArgumentException(
                    "tombstoneMs " + tombstoneMs + ", lagMs " + lagMs + ", maxLagMs " + maxLagMs);
        }
    }

    /// Whether the log is compacted by a deadline.
    public boolean hasMaxLag() {
        return isOn && maxLagMs != NO_MAX_LAG;
    }
}
