// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.overload.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.controller.core.GcPressure;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;

/// Tests the thresholds and recovery times of [GcOverloadDetector] with simulated garbage
/// collection pauses.
class GcOverloadDetectorTest {

    private long nowMs = -5_000;
    private long pausedMs = 700;
    private final GcOverloadDetector detector = new GcOverloadDetector(pausedMs, nowMs);

    @Test
    void detectsContinuousCollectionsWithinSixSeconds() {
        run(60, 1);

        assertThat(run(5, 95)).isEqualTo(GcPressure.ELEVATED);
        assertThat(run(1, 95)).isEqualTo(GcPressure.OVERLOADED);
    }

    @Test
    void toleratesBusyCollectorAndSingleLongPause() {
        assertThat(run(600, 45)).isEqualTo(GcPressure.ELEVATED);
        assertThat(run(10, 5)).isEqualTo(GcPressure.NORMAL);

        nowMs += 4_000;
        pausedMs += 4_000;

        assertThat(run(1, 5)).isEqualTo(GcPressure.ELEVATED);
        assertThat(run(20, 5)).isEqualTo(GcPressure.NORMAL);
    }

    @Test
    void measuresPausesAtStartupAgainstWholeWindow() {
        assertThat(run(1, 100)).isEqualTo(GcPressure.NORMAL);
        assertThat(detector.pausePercent()).isEqualTo(10);
    }

    @Test
    void doesNotCountSuspendedProcessAsCollection() {
        nowMs += 60_000;

        assertThat(run(1, 0)).isEqualTo(GcPressure.NORMAL);
    }

    @Test
    void staysOverloadedWhileShareSwingsAroundThreshold() {
        run(10, 90);

        for (int i = 0; i < 20; i++) {
            assertThat(run(20, 5)).isEqualTo(GcPressure.OVERLOADED);
            assertThat(run(10, 30)).isEqualTo(GcPressure.OVERLOADED);
        }
    }

    @Test
    void doublesRecoveryTimeWithEachRelapseUpToLimit() {
        var recoverySeconds = new ArrayList<Integer>();

        for (int i = 0; i < 6; i++) {
            run(10, 100);
            recoverySeconds.add(secondsToRecover());
        }

        // Each recovery time includes the 8 s that the pause percentage needs to fall below 20%.
        assertThat(recoverySeconds).containsExactly(38, 68, 128, 248, 488, 488);
    }

    @Test
    void resetsRecoveryTimeAfterTenQuietMinutes() {
        run(10, 100);
        secondsToRecover();
        run(10, 100);
        secondsToRecover();
        run(600, 0);

        run(10, 100);

        assertThat(secondsToRecover()).isEqualTo(38);
    }

    private int secondsToRecover() {
        int seconds = 1;
        while (run(1, 0) == GcPressure.OVERLOADED && seconds < 1_000) {
            seconds++;
        }
        return seconds;
    }

    private GcPressure run(int seconds, int pausePercent) {
        for (int i = 0; i < seconds; i++) {
            nowMs += 1_000;
            pausedMs += 10L * pausePercent;
            detector.sample(pausedMs, nowMs);
        }
        return detector.pressure();
    }
}
