// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the median, minimum and maximum of a [MeasurementSeries].
class MeasurementSeriesTest {

    @Test
    void medianOfOddCountIsMiddleValue() {
        assertThat(new MeasurementSeries(List.of(9.0, 1.0, 4.0)).median()).isEqualTo(4);
    }

    @Test
    void medianOfEvenCountIsMeanOfMiddleValues() {
        assertThat(new MeasurementSeries(List.of(9.0, 1.0, 4.0, 2.0)).median()).isEqualTo(3);
    }

    @Test
    void minAndMaxIgnoreRunOrder() {
        var series = new MeasurementSeries(List.of(4.0, 9.0, 1.0));

        assertThat(series.min()).isEqualTo(1);
        assertThat(series.max()).isEqualTo(9);
        assertThat(series.values()).containsExactly(4.0, 9.0, 1.0);
    }

    @Test
    void rejectsEmptySeries() {
        assertThatIllegalArgumentException().isThrownBy(() -> new MeasurementSeries(List.of()));
    }
}
