// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

class TrickleDetectorTest {
    private long nowMs;
    private final TrickleDetector detector =
            new TrickleDetector(Clock.of(() -> TimeUnit.MILLISECONDS.toNanos(nowMs), () -> 0));

    /// Returns the number of the first piece that is detected, or -1.
    private int feed(int pieces, int bytes, long intervalMs) {
        for (int i = 1; i <= pieces; i++, nowMs += intervalMs) {
            if (detector.onPiece(bytes)) {
                return i;
            }
        }
        return -1;
    }

    @Test
    void detectsOneByteASecondAfterTenSeconds() {
        assertThat(feed(100, 1, 1_000)).isEqualTo(11);
    }

    @Test
    void ignoresSlowLinksBurstsAndCompleteMessages() {
        assertThat(feed(100, 536, 1_000)).isEqualTo(-1);
        assertThat(feed(100, 1, 1)).isEqualTo(-1);
        for (int i = 0; i < 100; i++) {
            detector.onComplete();
            assertThat(feed(2, 17, 10_000)).isEqualTo(-1);
        }
    }
}
