// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

/// The range of offsets that consumers can read from a partition.
///
/// @param logStartOffset the start of the range, inclusive
/// @param highWatermark the end of the range for `READ_UNCOMMITTED`, exclusive
/// @param lastStableOffset the end of the range for `READ_COMMITTED`, exclusive
public record LogBounds(long logStartOffset, long highWatermark, long lastStableOffset) {

    /// Returns the number of readable offsets from a committed offset to the last stable offset.
    /// Records in or behind an open transaction are not lag, because the group cannot read them.
    public long lag(long committedOffset) {
        return Math.max(0, lastStableOffset - Math.max(committedOffset, logStartOffset));
    }
}
