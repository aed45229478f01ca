// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that [SilenceTimer] counts only the silence that the client has caused.
class SilenceTimerTest {

    private final ManualScheduler time = new ManualScheduler();
    private long pausedNs;
    private boolean hasPendingRequest;
    private int timeouts;
    private final SilenceTimer timer =
            new SilenceTimer(
                    Clock.of(() -> time.monotonicNs() + pausedNs, () -> 0),
                    time,
                    () -> hasPendingRequest);

    @Test
    void expiresOnceAtTimeoutAfterLastRequest() {
        timer.start(9_000, () -> timeouts++);
        time.advance(1_234);
        timer.touch();

        time.advance(8_999);
        assertThat(timeouts).isZero();
        time.advance(1);

        assertThat(timeouts).isOne();
        assertThat(time.pendingTimers()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4_000, 8_999})
    void pauseOfNodeLeavesTimeToReadRequests(long pauseAtMs) {
        timer.start(9_000, () -> timeouts++);
        time.advance(pauseAtMs);

        pausedNs = 60_000_000_000L;
        time.advance(3_000);

        assertThat(timeouts).isZero();
        time.advance(9_000);
        assertThat(timeouts).isOne();
    }

    @Test
    void doesNotExpireWhileRequestWaitsForNode() {
        timer.start(9_000, () -> timeouts++);
        hasPendingRequest = true;
        time.advance(60_000);
        assertThat(timeouts).isZero();

        hasPendingRequest = false;
        time.advance(9_000);

        assertThat(timeouts).isOne();
    }
}
