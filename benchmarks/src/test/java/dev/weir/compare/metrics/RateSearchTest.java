// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the search for the highest rate, against systems with a known capacity.
class RateSearchTest {

    @Test
    void findsEveryCapacityToWithinATenth() {
        for (int each = 50; each < 1_000_000; each += each / 20) {
            int capacity = each;

            assertThat(RateSearch.highest(50, 3_200, rate -> rate <= capacity))
                    .isBetween((int) (capacity / 1.1), capacity);
        }
    }

    @Test
    void capacityBelowTheLowestRateIsZero() {
        assertThat(RateSearch.highest(50, 3_200, rate -> rate < 50)).isZero();
    }
}
