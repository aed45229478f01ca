// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

import static dev.weir.metadata.timing.core.PauseHistory.JITTER_MS;
import static dev.weir.metadata.timing.core.PauseHistory.MAX_EXTENSION_MS;
import static dev.weir.metadata.timing.core.PauseHistory.WINDOW_MS;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests how [PauseHistory] detects process pauses from late ticks and extends timeouts.
class PauseHistoryTest {

    private static final long TICK_MS = 500;

    private long nowMs = -3_000;
    private final PauseHistory history = new PauseHistory(TICK_MS, nowMs);

    @Test
    void jitterIsNotAPause() {
        for (int i = 0; i < 10; i++) {
            pause(0);
        }

        assertThat(history.runningMs(nowMs)).isEqualTo(nowMs);
        assertThat(history.timeoutExtensionMs()).isZero();
    }

    @Test
    void pauseIsLeftOutBeforeAndAfterTheLateTick() {
        long startMs = nowMs;
        nowMs += TICK_MS + JITTER_MS + 20_000;

        for (int i = 0; i < 2; i++) {
            assertThat(history.runningMs(nowMs)).isEqualTo(startMs + TICK_MS + JITTER_MS);
            assertThat(history.pausedWithinMs(5_000, nowMs)).isEqualTo(5_000);
            assertThat(history.pausedWithinMs(60_000, nowMs)).isEqualTo(20_000);
            assertThat(history.recentPausesMs(3_000, nowMs)).isEqualTo(20_000);
            history.tick(nowMs);
        }
        run(3_500);
        assertThat(history.recentPausesMs(3_000, nowMs)).isZero();
        assertThat(history.pausedWithinMs(5_000, nowMs)).isEqualTo(1_500);
    }

    @Test
    void onlyRepeatedPausesExtendTimeoutsAndOnlyForAWhile() {
        pause(5_000);
        pause(400);
        assertThat(history.timeoutExtensionMs()).isZero();

        pause(300);
        assertThat(history.timeoutExtensionMs()).isEqualTo(1_200);

        run(WINDOW_MS);
        assertThat(history.timeoutExtensionMs()).isZero();
    }

    @Test
    void extensionIsBounded() {
        for (int i = 0; i < 3; i++) {
            pause(9_000);
        }

        assertThat(history.timeoutExtensionMs()).isEqualTo(MAX_EXTENSION_MS);
    }

    private void pause(long durationMs) {
        nowMs += TICK_MS + JITTER_MS + durationMs;
        history.tick(nowMs);
    }

    private void run(long durationMs) {
        for (long endMs = nowMs + durationMs; nowMs < endMs; ) {
            nowMs += TICK_MS;
            history.tick(nowMs);
        }
    }
}
