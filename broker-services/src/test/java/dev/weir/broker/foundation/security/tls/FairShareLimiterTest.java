// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.InetAddress;
import java.util.HashMap;

class FairShareLimiterTest {
    private static final InetAddress A = InetAddress.ofLiteral("10.0.0.1");
    private static final InetAddress B = InetAddress.ofLiteral("10.0.0.2");
    private static final InetAddress C = InetAddress.ofLiteral("10.0.0.3");

    @Test
    void refusesAnAddressAtItsLimitUntilAHandshakeEnds() {
        var limiter = new FairShareLimiter<String>(10, 1);
        limiter.add(A, "a1");

        assertThat(limiter.add(A, "a2")).contains("a2");
        assertThat(limiter.add(B, "b1")).isEmpty();
        limiter.remove(A, "a2");
        assertThat(limiter.add(A, "a3")).contains("a3");
        limiter.remove(A, "a1");
        assertThat(limiter.add(A, "a4")).isEmpty();
    }

    @Test
    void replacesAConnectionOfTheSameAddressOnRequest() {
        var limiter = new FairShareLimiter<String>(3, 10);
        limiter.add(B, "b1");
        limiter.add(A, "a1");
        limiter.add(A, "a2");

        assertThat(limiter.addReplacing(A, "a3")).contains("a2");
        assertThat(limiter.addReplacing(A, "a4")).contains("a3");
    }

    @Test
    void replacesAConnectionAtTheLimitOfItsAddressOnRequest() {
        var limiter = new FairShareLimiter<String>(10, 2);
        limiter.add(B, "b1");
        limiter.add(A, "a1");
        limiter.add(A, "a2");

        assertThat(limiter.addReplacing(A, "a3")).contains("a2");
        assertThat(limiter.addReplacing(B, "b2")).isEmpty();
    }

    /// Each login takes as long as the arrival of four times the limit.
    @ParameterizedTest
    @ValueSource(ints = {1, 4, 50, 5_000})
    void slowLoginsCompleteWhileManyClientsReconnect(int addresses) {
        int limit = 32;
        int loginSteps = 4 * limit;
        int arrivals = 10 * loginSteps;
        var limiter = new FairShareLimiter<Integer>(limit, Integer.MAX_VALUE);
        var pending = new HashMap<Integer, InetAddress>();
        int completed = 0;

        for (int i = 0; i < arrivals; i++) {
            var finished = pending.remove(i - loginSteps);
            if (finished != null) {
                limiter.remove(finished, i - loginSteps);
                completed++;
            }
            int host = i % addresses;
            var address = InetAddress.ofLiteral("10.0." + host / 256 + "." + host % 256);
            pending.put(i, address);
            limiter.addReplacing(address, i).ifPresent(pending::remove);
        }

        assertThat(completed).isGreaterThan(2 * limit);
    }

    @Test
    void evictsTheOldestHandshakeOfTheBusiestAddressAtTheTotalLimit() {
        var limiter = new FairShareLimiter<String>(3, 3);
        limiter.add(B, "b1");
        limiter.add(A, "a1");
        limiter.add(A, "a2");

        assertThat(limiter.add(A, "a3")).contains("a3");
        assertThat(limiter.add(C, "c1")).contains("a1");
        assertThat(limiter.add(InetAddress.ofLiteral("10.0.0.4"), "d1")).contains("b1");
    }
}
