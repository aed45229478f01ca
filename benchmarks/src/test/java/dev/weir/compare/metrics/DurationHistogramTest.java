// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

/// Tests the accuracy and edge cases of [DurationHistogram].
class DurationHistogramTest {

    private static final long US = 1_000;

    private final DurationHistogram histogram = new DurationHistogram();

    @Test
    void percentileIsAccurateToOnePercent() {
        for (var us = 1; us <= 10_000; us++) {
            histogram.record(us * US);
        }

        assertThat(histogram.count()).isEqualTo(10_000);
        assertThat(histogram.percentileMs(0.5)).isCloseTo(5.0, within(0.05));
        assertThat(histogram.percentileMs(0.99)).isCloseTo(9.9, within(0.099));
        assertThat(histogram.percentileMs(1)).isEqualTo(10);
        assertThat(histogram.maxMs()).isEqualTo(10);
    }

    @Test
    void recordsNegativeAndHugeDurations() {
        histogram.record(-1);
        histogram.record(Long.MAX_VALUE);

        assertThat(histogram.percentileMs(0.5)).isZero();
        assertThat(histogram.maxMs()).isEqualTo(Long.MAX_VALUE / 1e6);
    }

    @Test
    void emptyHistogramReturnsZero() {
        assertThat(histogram.percentileMs(0.99)).isZero();
    }
}
