// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the one-minute window of [WriteRateMeter].
class WriteRateMeterTest {

    private static final long NOW_MS = 1_700_000_000_000L;

    private final WriteRateMeter meter = new WriteRateMeter();

    @Test
    void rateCoversOnlyLastMinute() {
        meter.add(60_000, NOW_MS);
        meter.add(60_000, NOW_MS + 25_000);
        assertThat(meter.bytesPerSecond(NOW_MS + 25_000)).isEqualTo(2_000);
        assertThat(meter.bytesPerSecond(NOW_MS + 65_000)).isEqualTo(1_500);
        assertThat(meter.bytesPerSecond(NOW_MS + 70_000)).isEqualTo(1_000);
        assertThat(meter.bytesPerSecond(NOW_MS + 90_000)).isZero();

        meter.add(6_000, NOW_MS + 600_000);
        assertThat(meter.bytesPerSecond(NOW_MS + 600_000)).isEqualTo(100);
        assertThat(meter.lastWriteMs()).hasValue(NOW_MS + 600_000);
    }

    @Test
    void steadyRateIsExactThroughoutASlot() {
        for (int second = 0; second < 150; second++) {
            long nowMs = NOW_MS + second * 1_000L;
            if (second >= 60) {
                assertThat(meter.bytesPerSecond(nowMs)).as("second %d", second).isEqualTo(5_000);
            }
            meter.add(5_000, nowMs);
        }
    }

    @Test
    void reportsZeroWithoutWrites() {
        assertThat(meter.bytesPerSecond(NOW_MS)).isZero();
        assertThat(meter.lastWriteMs()).isEmpty();
    }
}
