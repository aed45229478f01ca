// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

/// The offsets of a partition that left the log before a consumer group had committed them, and
/// that no operator has acknowledged. An empty range remembers that everything below `endOffset` is
/// acknowledged. Immutable.
///
/// @param startOffset the first skipped offset
/// @param endOffset the end of the last gap, exclusive
/// @param records the number of skipped offsets, which is an upper bound on the number of records.
///   It is less than the range if the group read records between two gaps
public record SkippedRange(long startOffset, long endOffset, long records) {

    /// The range of a group that has missed nothing.
    public static final SkippedRange NONE = new SkippedRange(0, 0, 0);

    /// Returns whether there is nothing to report.
    public boolean isEmpty() {
        return records == 0;
    }

    /// Returns this range with the offsets from `from` to `to`, exclusive. Offsets that are already
    /// counted or acknowledged are not added again.
    public SkippedRange plus(long from, long to) {
        long first = Math.max(from, endOffset);
        return first >= to
                ? this
                : new SkippedRange(isEmpty() ? first : startOffset, to, records + to - first);
    }

    /// Returns what remains after an operator has acknowledged the offsets below `offset`.
    SkippedRange acknowledgedBelow(long offset) {
        if (offset >= endOffset) {
            return new SkippedRange(offset, offset, 0);
        }
        return offset <= startOffset
                ? this
                : new SkippedRange(offset, endOffset, Math.min(records, endOffset - offset));
    }

    /// Describes a range that is not empty, as in `offsets 10 to 59`. Both ends are inclusive.
    public String describe() {
        if (endOffset - startOffset == 1) {
            return "offset " + startOffset;
        }
        return (records < endOffset - startOffset ? "some of the offsets " : "offsets ")
                + startOffset
                + " to "
                + (endOffset - 1);
    }
}
