// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

/// Tests how [LinkIdleTimeouts] adapts the idle timeout of replication streams.
class LinkIdleTimeoutsTest {

    private static final ReplicationStream.Peer PEER =
            new ReplicationStream.Peer(2, ReplicationLane.IN_SYNC);

    private long nowMs;
    private long extensionMs;
    private final LinkIdleTimeouts timeouts = new LinkIdleTimeouts(() -> extensionMs, () -> nowMs);

    @Test
    void doublesWhileStreamsKeepExpiringAndRecovers() {
        assertThat(LongStream.range(0, 6).map(_ -> idleUntilExpiryMs(true)).toArray())
                .containsExactly(1_200, 1_200, 2_400, 4_800, 9_600, 9_600);

        nowMs += LinkIdleTimeouts.BACKOFF_RESET_MS;
        assertThat(idleUntilExpiryMs(true)).isEqualTo(1_200);
    }

    @Test
    void failedHandshakesDoNotAffectEstablishedStreams() {
        for (int i = 0; i < 5; i++) {
            idleUntilExpiryMs(false);
        }

        assertThat(idleUntilExpiryMs(true)).isEqualTo(1_200);
    }

    @Test
    void starvedProcessWaitsLonger() {
        extensionMs = 2_000;

        assertThat(idleUntilExpiryMs(true)).isEqualTo(3_200);
    }

    private long idleUntilExpiryMs(boolean isEstablished) {
        long idleMs = 0;
        do {
            idleMs += ReplicationStream.TICK_MS;
            nowMs += ReplicationStream.TICK_MS;
        } while (!timeouts.checkExpired(PEER, isEstablished, idleMs));
        return idleMs;
    }
}
