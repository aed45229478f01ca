// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.clock.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.OptionalLong;

/// Tests the detection of forward clock jumps and of skew between nodes, using explicit clock
/// readings.
class ClockAnomalyDetectorTest {

    private static final long NOON = 1_790_000_000_000L;
    private static final long MINUTE = 60_000;
    private static final long MONTH = Duration.ofDays(30).toMillis();

    private final ClockAnomalyDetector detector =
            new ClockAnomalyDetector(OptionalLong.of(NOON), 0);

    @Test
    void trustsSteadyClock() {
        for (long now = 0; now < 600 * MINUTE; now += MINUTE) {
            assertThat(detector.check(NOON + now, now)).isEmpty();
        }
        assertThat(detector.trustedWallMs()).isEqualTo(NOON + 599 * MINUTE);
    }

    @Test
    void forwardJumpAtStartupSuspendsExpiryForOneHour() {
        assertThat(detector.check(NOON + MONTH, 0))
                .get()
                .extracting(ClockAnomaly::description)
                .asString()
                .contains("jumped forward by 30 days");
        assertThat(detector.check(NOON + MONTH + 59 * MINUTE, 59 * MINUTE)).isPresent();
        assertThat(detector.trustedWallMs())
                .as("the reference time for the next start")
                .isEqualTo(NOON);

        assertThat(detector.check(NOON + MONTH + 60 * MINUTE, 60 * MINUTE)).isEmpty();
    }

    @Test
    void trustsCorrectedClockImmediately() {
        assertThat(detector.check(NOON + MINUTE, MINUTE)).isEmpty();
        assertThat(detector.check(NOON + MONTH, 2 * MINUTE)).isPresent();

        assertThat(detector.check(NOON + 3 * MINUTE, 3 * MINUTE)).isEmpty();
    }

    @Test
    void trustsClockWithoutStoredTime() {
        assertThat(new ClockAnomalyDetector(OptionalLong.empty(), 0).check(NOON + MONTH, 0))
                .isEmpty();
    }

    @Test
    void onlyOutlierOfThreeNodesReportsSkew() {
        detector.onPeerTime(2, NOON, 0);
        detector.onPeerTime(3, NOON + MONTH, 0);
        assertThat(detector.check(NOON, 0)).as("agrees with one of two peers").isEmpty();

        detector.onPeerTime(2, NOON + MONTH, 0);
        assertThat(detector.check(NOON, 0))
                .as("disagrees with both peers")
                .get()
                .extracting(ClockAnomaly::description)
                .asString()
                .contains("node 2's is 30 days ahead, node 3's is 30 days ahead");
    }

    @Test
    void bothOfTwoDisagreeingNodesReportSkew() {
        detector.onPeerTime(2, NOON - MONTH, 0);

        assertThat(detector.check(NOON, 0)).get().isInstanceOf(ClockAnomaly.PeerSkew.class);
        // The local clock is corrected. The next check detects this from the stored peer sample.
        assertThat(detector.check(NOON - MONTH + MINUTE, MINUTE)).isEmpty();
    }

    @Test
    void ignoresExpiredPeerSample() {
        detector.onPeerTime(2, NOON + MONTH, 0);
        assertThat(detector.check(NOON, 0)).isPresent();

        assertThat(detector.check(NOON + 11 * MINUTE, 11 * MINUTE)).isEmpty();
    }
}
