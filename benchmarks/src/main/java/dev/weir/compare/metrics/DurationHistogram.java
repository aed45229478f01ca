// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

/// A fixed-size latency histogram with a relative error below 1%. It uses the same buckets as `weir
/// bench`, so that the results for Kafka and Weir are rounded identically. Thread-safe.
public final class DurationHistogram {

    private static final int SUB_BITS = 8;
    private static final int SUB_COUNT = 1 << SUB_BITS;
    private static final int BUCKETS = (Long.SIZE - SUB_BITS) * SUB_COUNT;
    private static final double NS_PER_MS = 1e6;

    private final long[] counts = new long[BUCKETS];
    private long total;
    private long maxNs;

    /// Records a duration. A negative one counts as 0.
    public synchronized void record(long durationNs) {
        var value = Math.max(0, durationNs);
        var power = Long.SIZE - Long.numberOfLeadingZeros(value | (SUB_COUNT - 1)) - SUB_BITS;
        counts[(power << SUB_BITS) + (int) (value >>> power)]++;
        total++;
        maxNs = Math.max(maxNs, value);
    }

    /// Returns the number of recorded durations.
    public synchronized long count() {
        return total;
    }

    /// Returns a percentile in milliseconds: the upper bound of the first bucket at or below which
    /// `fraction` of the durations lie, capped at the maximum. Returns 0 if nothing was recorded.
    ///
    /// @param fraction from 0 (exclusive) to 1 (inclusive)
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

    /// Returns the longest duration in milliseconds, or 0 if nothing was recorded.
    public synchronized double maxMs() {
        return maxNs / NS_PER_MS;
    }
}
