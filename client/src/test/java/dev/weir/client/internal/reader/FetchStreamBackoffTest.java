// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FetchStreamBackoffTest {
    private final FetchStreamBackoff backoff = new FetchStreamBackoff();

    /// Netty closes a connection after 200 resets in 30 seconds.
    @Test
    void refusingNodeGetsFewerStreamsThanTheResetLimit() {
        int streams = 0;
        for (long nowNs = 0; nowNs < 30_000_000_000L; nowNs += 1_000_000) {
            if (backoff.remainingMs("a", nowNs) == 0) {
                streams++;
                backoff.onRefused("a", nowNs);
            }
        }

        assertThat(streams).isBetween(100, 199);
    }

    @Test
    void delaysOnlyNodesWhoseLastStreamWasRefused() {
        backoff.onRefused("a", 0);
        backoff.onRefused("b", 0);
        backoff.onServed("b");

        assertThat(backoff.remainingMs("a", 0)).isPositive();
        assertThat(backoff.remainingMs("b", 0)).isZero();
    }
}
