// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/// Tests which pending connections are exempt from the limits on their traffic.
class ProxyExemptionsTest {

    private static final InetAddress PROXY = InetAddress.ofLiteral("10.0.0.1");
    private static final InetAddress FORGER = InetAddress.ofLiteral("10.0.0.66");
    private static final InetAddress OTHER_FORGER = InetAddress.ofLiteral("10.0.0.67");

    private final List<String> evicted = new ArrayList<>();
    private final ProxyExemptions<String> exemptions =
            new ProxyExemptions<>(4, name -> name.startsWith("draining"), evicted::add);

    @Test
    void oneAddressNeitherBlocksNorDisplacesAnUnknownProxy() {
        assertThat(exemptions.tryAcquire(FORGER, "first")).isTrue();
        assertThat(exemptions.tryAcquire(FORGER, "second")).isFalse();
        assertThat(exemptions.tryAcquire(PROXY, "proxy")).isTrue();

        exemptions.release(FORGER, "first");
        assertThat(exemptions.tryAcquire(FORGER, "second")).isTrue();
        assertThat(evicted).isEmpty();
    }

    @Test
    void furtherUnknownAddressDisplacesTheOldest() {
        exemptForgers();

        assertThat(exemptions.tryAcquire(PROXY, "proxy")).isTrue();
        assertThat(evicted).containsExactly("oldest");
    }

    @Test
    void knownProxyGetsItsShareBesideUnknownOnes() {
        exemptForgers();

        exemptions.onForwardedLogin(PROXY);
        assertThat(exemptions.tryAcquire(PROXY, "first")).isTrue();
        assertThat(exemptions.tryAcquire(PROXY, "second")).isFalse();

        exemptions.release(PROXY, "first");
        assertThat(exemptions.tryAcquire(PROXY, "second")).isTrue();
        assertThat(evicted).isEmpty();
    }

    @Test
    void addressAtItsLimitDisplacesOnlyItsOwnDrainingConnection() {
        assertThat(exemptions.tryAcquire(FORGER, "draining elsewhere")).isTrue();
        assertThat(exemptions.tryAcquire(PROXY, "draining")).isTrue();

        assertThat(exemptions.tryAcquire(PROXY, "second")).isTrue();
        assertThat(exemptions.tryAcquire(PROXY, "third")).isFalse();
        assertThat(evicted).containsExactly("draining");
    }

    @Test
    void forgerWithALoginCannotHoldAllExemptions() {
        exemptions.onForwardedLogin(FORGER);
        for (var connection : List.of("first", "second", "third")) {
            assertThat(exemptions.tryAcquire(FORGER, connection)).isTrue();
        }
        assertThat(exemptions.tryAcquire(PROXY, "unknown")).isTrue();
        exemptions.release(PROXY, "unknown");

        exemptions.onForwardedLogin(PROXY);
        assertThat(exemptions.tryAcquire(PROXY, "known")).isTrue();
        exemptions.release(FORGER, "first");
        assertThat(exemptions.tryAcquire(FORGER, "fourth")).isFalse();
        assertThat(evicted).containsExactly("first");
    }

    @Test
    void addressWithoutAnExemptionDisplacesTheOldestIfKnownProxiesHoldAll() {
        for (int i = 1; i <= 4; i++) {
            var address = InetAddress.ofLiteral("10.0.1." + i);
            assertThat(exemptions.tryAcquire(address, "draining " + i)).isTrue();
            exemptions.onForwardedLogin(address);
            assertThat(exemptions.tryAcquire(address, "new " + i)).isTrue();
            exemptions.release(address, "draining " + i);
        }
        evicted.clear();

        assertThat(exemptions.tryAcquire(PROXY, "fifth")).isTrue();
        assertThat(evicted).containsExactly("new 1");
    }

    @Test
    void proxyThatBecomesKnownIsNoLongerDisplacedByUnknownAddresses() {
        assertThat(exemptions.tryAcquire(PROXY, "proxy")).isTrue();
        exemptions.onForwardedLogin(PROXY);

        exemptForgers();
        assertThat(exemptions.tryAcquire(InetAddress.ofLiteral("10.0.0.68"), "third")).isTrue();
        assertThat(evicted).containsExactly("oldest");
    }

    @Test
    void replacingADrainingConnectionClosesNoOther() {
        exemptions.onForwardedLogin(FORGER);
        assertThat(exemptions.tryAcquire(FORGER, "known")).isTrue();
        assertThat(exemptions.tryAcquire(PROXY, "proxy")).isTrue();
        assertThat(exemptions.tryAcquire(OTHER_FORGER, "draining")).isTrue();

        assertThat(exemptions.tryAcquire(OTHER_FORGER, "new")).isTrue();
        assertThat(evicted).containsExactly("draining");
    }

    private void exemptForgers() {
        assertThat(exemptions.tryAcquire(FORGER, "oldest")).isTrue();
        assertThat(exemptions.tryAcquire(OTHER_FORGER, "newest")).isTrue();
    }
}
