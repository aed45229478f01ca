// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/// Runs alone, because a process that another test starts holds a copy of every socket until it
/// executes its program. A node starts no processes.
@Isolated
class HttpListenerTest {

    private final InetSocketAddress address =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
    private final ConnectionRefusals refusals =
            new ConnectionRefusals(new NodeMetrics(), "metrics");

    @Test
    void closeFreesThePortWhileTheLoopIsBusy() {
        for (int i = 0; i < 300; i++) {
            boolean hasClient = i % 2 == 0;
            assertThatCode(() -> openAndClose(hasClient))
                    .as("round %d", i)
                    .doesNotThrowAnyException();
        }
    }

    private void openAndClose(boolean hasClient) throws IOException {
        try (var _ =
                new HttpListener(
                        address, HttpExchange::close, AuthenticationService.NONE, refusals, null)) {
            if (hasClient) {
                new Socket(address.getAddress(), address.getPort()).close();
            }
        }
    }
}
