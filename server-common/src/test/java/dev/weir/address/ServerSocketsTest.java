// SPDX-License-Identifier: Apache-2.0
package dev.weir.address;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.util.ArrayList;

class ServerSocketsTest {

    private static final String LOOPBACK = "127.0.0.1";

    /// With this many sockets, some attempts almost certainly choose a port that is in use.
    @Test
    void choosesFreePortsBelowTheEphemeralRange() throws IOException {
        var sockets = new ArrayList<ServerSocket>();
        try {
            for (int i = 0; i < 500; i++) {
                sockets.add(ServerSockets.bind(LOOPBACK, 0));
            }

            assertThat(sockets)
                    .map(ServerSocket::getLocalPort)
                    .allMatch(port -> port >= 20_000 && port < 32_768);
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void failsIfTheGivenPortIsInUse() throws IOException {
        try (var first = ServerSockets.bind(LOOPBACK, 0)) {
            assertThatThrownBy(() -> ServerSockets.bind(LOOPBACK, first.getLocalPort()).close())
                    .isInstanceOf(BindException.class);
        }
    }
}
