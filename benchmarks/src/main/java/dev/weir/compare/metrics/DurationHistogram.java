// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

/// Counts durations in buckets whose width is under 1 % of their value, in memory that does not
/// grow. The buckets are those that `weir bench` has, so that both products are rounded alike. Any
/// thread may record.
public final class DurationHistogram {

    private static final int SUB_BITS = 8;
    private static final int SUB_COUNT = 1 << SUB_BITS;
    private static final int BUCKETS = (Long.SIZE - SUB_BITS) * SUB_COUNT;
    private static final double NS_PER_MS = 1e6;

    private final long[] counts = new long[BUCKETS];
    private long total;
    private long maxNs;

    /// Counts one.
    ///
    /// @param durationNs negative counts as 0
    public synchronized void record(long durationNs) {
        var value = Math.max(0, durationNs);
        var power = Long.SIZE - Long.numberOfLeadingZeros(value | (SUB_COUNT - 1)) - SUB_BITS;
        counts[(power << SUB_BITS) + (int) (value >>> power)]++;
        total++;
        maxNs = Math.max(maxNs, value);
    }

    /// How many were recorded.
    public synchronized long count() {
        return total;
    }

    /// The upper end of the first bucket such that `fraction` of all durations are at or below it,
    /// in milliseconds; 0 when nothing was recorded.
    ///
    /// @param fraction 0 exclusive to 1 inclusive
    public synchronized double percentileMs(double fraction) {
        var rank = Math.max(1, (long) Math.ceil(fraction * total));
        var seen = 0L;
        for (var bucket = 0; bucket < BUCKETS && total > 0; bucket++) {
            seen += counts[bucket];
            if (seen >= rank) {
                var power = bucket >> SUB_BITS;
                var upperEndNs = (((bucket & (SUB_COUNT - 1)) + 1L) << power) - 1;
                return Math.min(maxNs, upperEndNs) / NS_PER_MS;
            }
        }
        return 0;
    }

    /// The longest, in milliseconds; 0 when nothing was recorded.
    public synchronized double maxMs() {
        return maxNs / NS_PER_MS;
    }
}
