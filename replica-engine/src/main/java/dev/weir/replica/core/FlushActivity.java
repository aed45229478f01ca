// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// The running and the recent flushes of a disk. Immutable.
///
/// @param oldestMs the age of the oldest flush in progress; 0 if there is none
/// @param recentCount the number of flushes that ended in the last [#WINDOW_MS]
/// @param recentTotalMs the sum of their durations, which exceeds the window if they overlapped
public record FlushActivity(long oldestMs, long recentCount, long recentTotalMs) {
    public static final long WINDOW_MS = 10_000;

    public static final FlushActivity NONE = new FlushActivity(0, 0, 0);

    /// Returns the mean duration of the recent flushes; 0 if there are none.
    public long recentMeanMs() {
        return recentCount == 0 ? 0 : recentTotalMs / recentCount;
    }

    /// Returns the oldest flush of two disks, and the recent flushes of the busier one.
    public FlushActivity max(FlushActivity other) {
        var busier = recentTotalMs >= other.recentTotalMs ? this : other;
        return new FlushActivity(
                Math.max(oldestMs, other.oldestMs), busier.recentCount, busier.recentTotalMs);
    }
}
