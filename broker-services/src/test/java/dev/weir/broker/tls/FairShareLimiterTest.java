// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.tls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;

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
    void replacesTheOldestConnectionOfTheSameAddressOnRequest() {
        var limiter = new FairShareLimiter<String>(3, 10);
        limiter.add(B, "b1");
        limiter.add(A, "a1");
        limiter.add(A, "a2");

        assertThat(limiter.addReplacing(A, "a3")).contains("a1");
        assertThat(limiter.addReplacing(A, "a4")).contains("a2");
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
