// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.weir.client.ConnectionConfig;

import io.grpc.CallOptions;
import io.grpc.inprocess.InProcessChannelBuilder;

import org.junit.jupiter.api.Test;

/// Tests that the client extends a short call deadline if the call must first wait for a TLS
/// handshake. Long deadlines, and deadlines on plaintext connections, must stay unchanged.
class ChannelSecurityTest {
    @Test
    void onlyTlsHandshakeExtendsShortDeadline() {
        var channel = InProcessChannelBuilder.forName("unconnected").build();
        var config = ConnectionConfig.of("a:1");
        var probe = CallOptions.DEFAULT.withDeadlineAfter(250, MILLISECONDS);
        var request = CallOptions.DEFAULT.withDeadlineAfter(30_000, MILLISECONDS);
        var tls = new ChannelSecurity("a:1", channel, config.withTls());

        assertThat(tls.prepare(probe).getDeadline().timeRemaining(MILLISECONDS))
                .isGreaterThan(1_000);
        assertThat(tls.prepare(request)).isSameAs(request);
        assertThat(new ChannelSecurity("a:1", channel, config).prepare(probe)).isSameAs(probe);
        channel.shutdownNow();
    }
}
