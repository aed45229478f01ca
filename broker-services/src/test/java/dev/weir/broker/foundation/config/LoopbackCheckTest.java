// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.address.HostPort;

import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/// Tests that [LoopbackCheck] rejects loopback addresses when the node has peers on other machines.
class LoopbackCheckTest {

    /// An address that is reserved for documentation (RFC 5737), so it is never a local address.
    private static final String REMOTE = "203.0.113.7";

    /// `internal.listen.address` is a loopback address, but the voters are on other machines
    /// (Redpanda #12395).
    @Test
    void rejectsDefaultInternalAddressBesideARemoteVoter() {
        assertThatThrownBy(() -> check("quorum.voters", voter(REMOTE)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll(
                        "internal.listen.address=127.0.0.1:9402", REMOTE + ":9401");
    }

    @Test
    void rejectsLoopbackAdvertisedAddressBesideARemoteBootstrapNode() {
        assertThatThrownBy(
                        () ->
                                check(
                                        "cluster.bootstrap",
                                        REMOTE + ":9402",
                                        "internal.advertised.address",
                                        "localhost:9402"))
                .hasMessageStartingWith("internal.advertised.address=localhost:9402");
    }

    @Test
    void rejectsLoopbackQuorumAddressOnlyOnAVoter() {
        var internal = "internal.advertised.address";

        assertThatThrownBy(() -> check("quorum.voters", voter(REMOTE), internal, "a:9402"))
                .hasMessageStartingWith("quorum.listen.address=127.0.0.1:9401");
        check("cluster.bootstrap", REMOTE + ":9402", internal, "a:9402");
    }

    @Test
    void acceptsLoopbackWhenAllPeersAreOnThisMachine() {
        check("quorum.voters", voter("127.0.0.2"));
        check("quorum.voters", voter("localhost"));
    }

    @Test
    void acceptsLoopbackWhenAPeerDoesNotResolve() {
        // A DNS label has at most 63 characters, so the lookup fails without a query.
        check("quorum.voters", voter("x".repeat(64) + ".invalid"));
    }

    @Test
    void describesHostThatResolvesToLoopback() {
        // This number is the decimal form of 127.0.1.1 and needs no DNS lookup.
        assertThat(LoopbackCheck.misleadingName("key", new HostPort("2130706689", 9401)))
                .hasValueSatisfying(text -> assertThat(text).contains("127.0.1.1", "/etc/hosts"));
        assertThat(LoopbackCheck.misleadingName("key", new HostPort("127.0.0.1", 9401))).isEmpty();
        assertThat(LoopbackCheck.misleadingName("key", new HostPort(REMOTE, 9401))).isEmpty();
    }

    private static String voter(String host) {
        return "2@" + host + ":9401:" + UUID.randomUUID();
    }

    private static void check(String... keysAndValues) {
        var settings = new HashMap<>(Map.of("node.id", "1", "data.dir", "data"));
        for (int i = 0; i < keysAndValues.length; i += 2) {
            settings.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        LoopbackCheck.run(BrokerConfig.of(settings));
    }
}
