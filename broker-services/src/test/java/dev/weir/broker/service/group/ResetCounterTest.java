// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;

/// Tests where a series of offset resets begins and ends.
class ResetCounterTest {
    private static final long PAUSE_MS = ResetCounter.PAUSE.toMillis();

    private final ResetCounter counter = new ResetCounter();

    @Test
    void seriesBelongsToOneGroupAndConnectionAndEndsAfterAPause() {
        assertThat(reset("a", 1, 0)).isEqualTo(1);
        assertThat(reset("b", 1, 0)).isEqualTo(1);
        assertThat(reset("a", 2, 0)).isEqualTo(1);
        assertThat(reset("a", 1, PAUSE_MS - 1)).isEqualTo(2);
        assertThat(reset("a", 1, PAUSE_MS)).isEqualTo(3);
        assertThat(reset("a", 1, 2 * PAUSE_MS)).isEqualTo(1);
    }

    @Test
    void evictsTheLeastRecentlyActiveSeries() {
        for (int port = 1; port <= ResetCounter.MAX_SERIES; port++) {
            assertThat(reset("active", 1, 0)).isEqualTo(port);
            assertThat(reset("idle", port, 0)).isEqualTo(1);
        }

        assertThat(reset("active", 1, 0)).isGreaterThan(1);
        assertThat(reset("idle", 1, 0)).isEqualTo(1);
    }

    private long reset(String group, int port, long nowMs) {
        return counter.increment(group, InetSocketAddress.createUnresolved("client", port), nowMs);
    }
}
