// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// The range of offsets that consumers can read from a partition.
///
/// @param logStartOffset the start of the range, inclusive
/// @param highWatermark the end of the range, exclusive
public record LogBounds(long logStartOffset, long highWatermark) {

    /// Returns the number of readable offsets from a committed offset to the high watermark.
    public long lag(long committedOffset) {
        return Math.max(0, highWatermark - Math.max(committedOffset, logStartOffset));
    }
}
