// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

/// The offsets of a remote log that cannot be read. The ranges are summarized, because there can be
/// one for each object. A range is *recoverable* if putting an object back would restore it.
///
/// @param startOffset the start of the first range, inclusive
/// @param endOffset the end of the first range, exclusive
/// @param reason why the first range is unreadable
/// @param rangeCount the number of ranges, including the first
/// @param recoverableStartOffset the start of the first recoverable range, or [Long#MAX_VALUE]
/// @param recoverableEndOffset the end of the last recoverable range, or [Long#MIN_VALUE]
public record LostOffsets(
        long startOffset,
        long endOffset,
        String reason,
        long rangeCount,
        long recoverableStartOffset,
        long recoverableEndOffset) {

    /// Returns a single range.
    public static LostOffsets of(
            long startOffset, long endOffset, String reason, boolean isRecoverable) {
        return isRecoverable
                ? new LostOffsets(startOffset, endOffset, reason, 1, startOffset, endOffset)
                : new LostOffsets(
                        startOffset, endOffset, reason, 1, Long.MAX_VALUE, Long.MIN_VALUE);
    }

    /// Returns whether one of the ranges is recoverable.
    public boolean isRecoverable() {
        return recoverableStartOffset < recoverableEndOffset;
    }

    /// Returns whether an offset lies in a recoverable range, or between two.
    public boolean spans(long offset) {
        return offset >= recoverableStartOffset && offset < recoverableEndOffset;
    }

    /// Adds other ranges.
    public LostOffsets plus(LostOffsets other) {
        var first = startOffset <= other.startOffset ? this : other;
        return new LostOffsets(
                first.startOffset,
                first.endOffset,
                first.reason,
                rangeCount + other.rangeCount,
                Math.min(recoverableStartOffset, other.recoverableStartOffset),
                Math.max(recoverableEndOffset, other.recoverableEndOffset));
    }
}
