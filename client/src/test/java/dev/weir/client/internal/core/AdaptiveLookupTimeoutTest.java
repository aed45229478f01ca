// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import static dev.weir.client.internal.core.AdaptiveLookupTimeout.MAX_NS;
import static dev.weir.client.internal.core.AdaptiveLookupTimeout.MIN_NS;
import static dev.weir.client.internal.core.AdaptiveLookupTimeout.OBSERVATION_TTL_NS;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.stream.LongStream;

/// Tests how [AdaptiveLookupTimeout] adapts to timeouts and response times.
class AdaptiveLookupTimeoutTest {

    private final AdaptiveLookupTimeout timeout = new AdaptiveLookupTimeout();
    private long nowNs = -7 * MIN_NS;

    @Test
    void doublesWhileNoNodeResponds() {
        var seconds = LongStream.range(0, 8).map(i -> expire() / MIN_NS).toArray();

        assertThat(seconds).containsExactly(1, 1, 1, 2, 4, 8, 16, 16);
    }

    @Test
    void followsSlowResponsesAndIsRestoredByFastOne() {
        timeout.onResponse(3 * MIN_NS, nowNs);
        assertThat(timeout.timeoutNs(nowNs)).isEqualTo(6 * MIN_NS);

        timeout.onResponse(1_000, nowNs);
        assertThat(timeout.timeoutNs(nowNs)).isEqualTo(MIN_NS);
    }

    @Test
    void oneHungNodeAmongFastOnesDoesNotRaiseIt() {
        for (int i = 0; i < 10; i++) {
            assertThat(expire()).isEqualTo(MIN_NS);
            timeout.onResponse(1_000, nowNs);
        }
    }

    @Test
    void oldObservationsExpire() {
        timeout.onResponse(MAX_NS, nowNs);

        assertThat(timeout.timeoutNs(nowNs + OBSERVATION_TTL_NS)).isEqualTo(MIN_NS);
    }

    private long expire() {
        long timeoutNs = timeout.timeoutNs(nowNs);
        nowNs += timeoutNs;
        timeout.onTimeout(nowNs);
        return timeoutNs;
    }
}
