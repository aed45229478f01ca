// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

/// Tests how often the leader and the follower send keepalives on a replication stream. An idle
/// stream must send fewer keepalives, but still enough that neither side times out a healthy peer.
class KeepalivePolicyTest {
    private final KeepalivePolicy leader = new KeepalivePolicy(false);
    private final KeepalivePolicy follower = new KeepalivePolicy(true);

    @Test
    void quietStreamSendsFewerKeepalivesUntilItsNextMessage() {
        assertThat(count(leader, KeepalivePolicy.QUIET_TICKS - 1)).isEqualTo(19);
        assertThat(count(follower, KeepalivePolicy.QUIET_TICKS - 1)).isEqualTo(19);
        assertThat(count(leader, 60)).isEqualTo(30);
        assertThat(count(follower, 60)).isEqualTo(10);
        assertThat(follower.silentTicks()).isEqualTo(ReplicationStream.SILENT_TICKS);

        leader.onMessage();

        assertThat(count(leader, 5)).isEqualTo(5);
        assertThat(leader.silentTicks()).isEqualTo(ReplicationStream.SILENT_TICKS);
    }

    @Test
    void healthyFollowerNeverCountsAsSilent() {
        assertNeverSilent(follower, leader);
    }

    @Test
    void healthyLeaderNeverCountsAsSilent() {
        assertNeverSilent(leader, follower);
    }

    private static void assertNeverSilent(KeepalivePolicy sender, KeepalivePolicy receiver) {
        // The receiver has missed some ticks in a pause.
        count(sender, 5);
        for (int tick = 0, gapTicks = 1; tick < 100; tick++) {
            assertThat(gapTicks).isLessThan(receiver.silentTicks());
            gapTicks = sender.tick() ? 1 : gapTicks + 1;
            receiver.tick();
        }
    }

    private static long count(KeepalivePolicy policy, int ticks) {
        return IntStream.range(0, ticks).filter(_ -> policy.tick()).count();
    }
}
