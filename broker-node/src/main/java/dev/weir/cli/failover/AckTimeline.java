// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import java.util.Arrays;
import java.util.OptionalLong;

/// Records the arrival times of produce acknowledgements and derives the failover time from them.
/// All times are nanoseconds on one monotonic clock.
///
/// Thread-safe.
final class AckTimeline {

    private static final int CAPACITY = 1024;

    private long[] timesNs = new long[CAPACITY];
    private int count;

    /// Records an acknowledgement.
    ///
    /// @param atNs must not be earlier than that of the previous call
    synchronized void add(long atNs) {
        if (count == timesNs.length) {
            timesNs = Arrays.copyOf(timesNs, 2 * count);
        }
        timesNs[count++] = atNs;
    }

    synchronized int count() {
        return count;
    }

    /// Returns the time of the last acknowledgement, or empty if there was none.
    synchronized OptionalLong lastNs() {
        return count == 0 ? OptionalLong.empty() : OptionalLong.of(timesNs[count - 1]);
    }

    /// Returns the time from a failure to the end of the longest gap between acknowledgements that
    /// ends after it. The gap may begin before the failure.
    ///
    /// @return empty if no acknowledgement arrived after the failure
    synchronized OptionalLong failoverNs(long failureNs) {
        var longestNs = -1L;
        var endNs = 0L;
        for (var i = 0; i < count; i++) {
            if (timesNs[i] - failureNs <= 0) {
                continue;
            }
            var beforeNs = i == 0 ? failureNs : timesNs[i - 1];
            if (timesNs[i] - beforeNs > longestNs) {
                longestNs = timesNs[i] - beforeNs;
                endNs = timesNs[i];
            }
        }
        return longestNs < 0 ? OptionalLong.empty() : OptionalLong.of(endNs - failureNs);
    }
}
