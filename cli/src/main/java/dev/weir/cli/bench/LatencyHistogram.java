// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.bench;

import dev.weir.cli.output.JsonBuilder;

import org.HdrHistogram.Histogram;

import java.util.concurrent.TimeUnit;

/// A fixed-size latency histogram with a relative error below 1%. Thread-safe.
final class LatencyHistogram {

    private static final int SIGNIFICANT_DIGITS = 2;

    private final Histogram durationsNs = new Histogram(Long.MAX_VALUE, SIGNIFICANT_DIGITS);

    /// The exact maximum. [Histogram] rounds its own up to the end of a bucket.
    private long maxNs;

    /// Records a duration. A negative one counts as 0.
    synchronized void record(long durationNs) {
        var value = Math.max(0, durationNs);
        durationsNs.recordValue(value);
        maxNs = Math.max(maxNs, value);
    }

    synchronized long count() {
        return durationsNs.getTotalCount();
    }

    /// Returns a percentile in milliseconds: the upper bound of the first bucket at or below which
    /// `fraction` of the durations lie, capped at the maximum. Returns 0 if nothing was recorded.
    ///
    /// @param fraction from 0 (exclusive) to 1 (inclusive)
    synchronized double percentileMs(double fraction) {
        return toMs(Math.min(maxNs, durationsNs.getValueAtPercentile(100 * fraction)));
    }

    synchronized double maxMs() {
        return toMs(maxNs);
    }

    /// Returns the percentiles and the maximum, in milliseconds, for a benchmark's JSON output.
    JsonBuilder toJson() {
        return JsonBuilder.object()
                .put("p50", percentileMs(0.50))
                .put("p99", percentileMs(0.99))
                .put("p999", percentileMs(0.999))
                .put("max", maxMs());
    }

    private static double toMs(long ns) {
        return ns / (double) TimeUnit.MILLISECONDS.toNanos(1);
    }
}
