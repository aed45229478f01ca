// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import java.util.function.IntPredicate;

/// Finds the highest rate that a system sustains, with few trials.
public final class RateSearch {

    private static final double PRECISION = 1.1;

    private RateSearch() {}

    /// Doubles or halves the rate until the result changes, and then bisects.
    ///
    /// @param minRate the lowest rate to try, at least 10
    /// @param firstRate the first rate to try
    /// @param isSustained runs a trial; it must fail at some rate below 2^30
    /// @return a rate that was sustained and is within a tenth of one that was not, or 0 if none
    ///   was sustained
    public static int highest(int minRate, int firstRate, IntPredicate isSustained) {
        int sustained = 0;
        int missed = Integer.MAX_VALUE;
        int rate = firstRate;
        while (rate >= minRate && missed > sustained * PRECISION) {
            if (isSustained.test(rate)) {
                sustained = rate;
            } else {
                missed = rate;
            }
            rate = missed == Integer.MAX_VALUE ? 2 * rate : (sustained + missed) / 2;
        }
        return sustained;
    }
}
