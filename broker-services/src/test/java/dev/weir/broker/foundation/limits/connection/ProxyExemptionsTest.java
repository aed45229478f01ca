// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.net.InetAddress;

/// Tests which pending connections are exempt from the limits on their traffic.
class ProxyExemptionsTest {

    @Test
    void unknownProxiesShareOneExemptionAndAKnownOneGetsItsShare() {
        var proxy = InetAddress.ofLiteral("10.0.0.1");
        var exemptions = new ProxyExemptions(3);
        assertThat(exemptions.tryAcquire(InetAddress.ofLiteral("10.0.0.66"))).isTrue();
        assertThat(exemptions.tryAcquire(proxy)).isFalse();

        exemptions.onForwardedLogin(proxy);
        assertThat(exemptions.tryAcquire(proxy)).isTrue();
        assertThat(exemptions.tryAcquire(proxy)).isFalse();

        exemptions.release(proxy);
        assertThat(exemptions.tryAcquire(proxy)).isTrue();
    }
}
