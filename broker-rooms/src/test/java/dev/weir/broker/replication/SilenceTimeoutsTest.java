// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.Lane;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

class SilenceTimeoutsTest {

    private static final LinkStream.Peer PEER = new LinkStream.Peer(2, Lane.IN_SYNC);

    private long nowMs;
    private long extensionMs;
    private final SilenceTimeouts timeouts = new SilenceTimeouts(() -> extensionMs, () -> nowMs);

    @Test
    void doublesWhileStreamsKeepExpiringAndRecovers() {
        assertThat(LongStream.range(0, 6).map(_ -> silenceUntilExpiryMs(true)).toArray())
                .containsExactly(1_200, 1_200, 2_400, 4_800, 9_600, 9_600);

        nowMs += SilenceTimeouts.MEMORY_MS;
        assertThat(silenceUntilExpiryMs(true)).isEqualTo(1_200);
    }

    @Test
    void failedHandshakesDoNotAffectEstablishedStreams() {
        for (int i = 0; i < 5; i++) {
            silenceUntilExpiryMs(false);
        }

        assertThat(silenceUntilExpiryMs(true)).isEqualTo(1_200);
    }

    @Test
    void starvedProcessWaitsLonger() {
        extensionMs = 2_000;

        assertThat(silenceUntilExpiryMs(true)).isEqualTo(3_200);
    }

    private long silenceUntilExpiryMs(boolean isEstablished) {
        long silenceMs = 0;
        do {
            silenceMs += LinkStream.TICK_MS;
            nowMs += LinkStream.TICK_MS;
        } while (!timeouts.expires(PEER, isEstablished, silenceMs));
        return silenceMs;
    }
}
