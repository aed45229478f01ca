// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// What can be read of a partition.
///
/// @param logStartOffset inclusive
/// @param highWatermark exclusive
public record LogBounds(long logStartOffset, long highWatermark) {

    /// Returns the number of readable offsets from a committed offset to the high watermark.
    public long lag(long committedOffset) {
        return Math.max(0, highWatermark - Math.max(committedOffset, logStartOffset));
    }
}
