// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

/// A non-empty range of offsets.
///
/// @param from inclusive
/// @param to exclusive
public record OffsetRange(long from, long to) {

    /// Rejects a range that is empty or negative.
    public OffsetRange {
        if (from < 0 || to <= from) {
            throw new IllegalArgumentException(
                    "the offset range from " + from + " to " + to + " is empty or negative");
        }
    }
}
