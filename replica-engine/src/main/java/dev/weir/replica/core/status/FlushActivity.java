// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.status;

/// A snapshot of the flushes that are in progress on a disk, and of its recent slow flushes.
/// Immutable.
///
/// @param oldestRunningMs the age of the oldest flush in progress; 0 if there is none
/// @param slowCount the number of flushes that took at least [#SLOW_MS] and ended in the last
///   [#WINDOW_MS]
/// @param slowMeanMs the mean duration of those slow flushes; 0 if there are none
/// @param slowBusyMs the time during which at least one of those slow flushes was running
public record FlushActivity(
        long oldestRunningMs, long slowCount, long slowMeanMs, long slowBusyMs) {
    public static final long WINDOW_MS = 10_000;

    /// Group commit keeps even a fast disk busy, so shorter flushes are not counted.
    public static final long SLOW_MS = 20;

    public static final FlushActivity NONE = new FlushActivity(0, 0, 0, 0);

    /// Returns the oldest flush of two disks, and the slow flushes of the busier one.
    public FlushActivity max(FlushActivity other) {
        var busier = slowBusyMs >= other.slowBusyMs ? this : other;
        return new FlushActivity(
                Math.max(oldestRunningMs, other.oldestRunningMs),
                busier.slowCount,
                busier.slowMeanMs,
                busier.slowBusyMs);
    }
}
