// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.authn.AuthenticationService;

import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

/// Tests how long a connection may stay open without sending anything.
class ConnectionDeadlineTest {

    private final NodeMetrics metrics = new NodeMetrics();
    private final ConnectionRefusals refusals = new ConnectionRefusals(metrics, "client");
    private final EmbeddedChannel channel = new EmbeddedChannel();

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
        metrics.close();
    }

    private void advanceSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
    }

    /// Some Kafka clients connect at start-up, and send nothing until the application uses them.
    @Test
    void clientThatNeedsNoLoginMayWaitForTenMinutes() {
        channel.freezeTime();
        ConnectionAdmission.ofClients(10, AuthenticationService.NONE, refusals, metrics)
                .register(channel);

        advanceSeconds(599);
        assertThat(channel.isOpen()).isTrue();
        advanceSeconds(10);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void clientThatNeedsALoginIsDisconnectedAfterFifteenSeconds() {
        channel.freezeTime();
        ConnectionAdmission.ofHttp(10, AuthenticationService.NONE, refusals).register(channel);

        advanceSeconds(14);
        assertThat(channel.isOpen()).isTrue();
        advanceSeconds(2);
        assertThat(channel.isOpen()).isFalse();
    }
}
