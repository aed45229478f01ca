// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import org.HdrHistogram.Histogram;

/// A fixed-size latency histogram with a relative error below 1%. It uses the same buckets as `weir
/// bench`, so that the results for Kafka and Weir are rounded identically. Thread-safe.
public final class DurationHistogram {

    private static final int SIGNIFICANT_DIGITS = 2;
    private static final double NS_PER_MS = 1e6;

    private final Histogram durationsNs = new Histogram(Long.MAX_VALUE, SIGNIFICANT_DIGITS);

    /// The exact maximum. [Histogram] rounds its own up to the end of a bucket.
    private long maxNs;

    /// Records a duration. A negative one counts as 0.
    public synchronized void record(long durationNs) {
        var value = Math.max(0, durationNs);
        durationsNs.recordValue(value);
        maxNs = Math.max(maxNs, value);
    }

    /// Returns the number of recorded durations.
    public synchronized long count() {
        return durationsNs.getTotalCount();
    }

    /// Returns a percentile in milliseconds: the upper bound of the first bucket at or below which
    /// `fraction` of the durations lie, capped at the maximum. Returns 0 if nothing was recorded.
    ///
    /// @param fraction from 0 (exclusive) to 1 (inclusive)
    public synchronized double percentileMs(double fraction) {
        return Math.min(maxNs, durationsNs.getValueAtPercentile(100 * fraction)) / NS_PER_MS;
    }

    /// Returns the longest duration in milliseconds, or 0 if nothing was recorded.
    public synchronized double maxMs() {
        return maxNs / NS_PER_MS;
    }
}
