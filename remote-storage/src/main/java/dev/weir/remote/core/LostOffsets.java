// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

/// The offsets of a remote log that cannot be read.
///
/// @param startOffset the start of the first range, inclusive
/// @param endOffset the end of the first range, exclusive
/// @param reason why the first range is unreadable
/// @param rangeCount the number of ranges, including the first
/// @param isRecoverable whether putting an object back would restore one of the ranges
public record LostOffsets(
        long startOffset, long endOffset, String reason, long rangeCount, boolean isRecoverable) {

    /// Adds other ranges.
    public LostOffsets plus(LostOffsets other) {
        var first = startOffset <= other.startOffset ? this : other;
        return new LostOffsets(
                first.startOffset,
                first.endOffset,
                first.reason,
                rangeCount + other.rangeCount,
                isRecoverable || other.isRecoverable);
    }
}
