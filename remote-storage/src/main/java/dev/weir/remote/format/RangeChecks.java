// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import java.util.List;

/// Checks the invariants of [RemoteRange], and throws `IllegalArgumentException` for a violation.
final class RangeChecks {

    private RangeChecks() {}

    static void checkOffsets(long startOffset, long endOffset) {
        if (startOffset < 0 || endOffset <= startOffset) {
            throw new IllegalArgumentException(
                    "invalid range from offset " + startOffset + " to " + endOffset);
        }
    }

    static void checkConsecutive(List<? extends RemoteRange> ranges) {
        for (var i = 1; i < ranges.size(); i++) {
            var end = ranges.get(i - 1).endOffset();
            var start = ranges.get(i).startOffset();
            if (start != end) {
                throw new IllegalArgumentException(
                        "a range ends at offset " + end + ", but the next starts at " + start);
            }
        }
    }
}
