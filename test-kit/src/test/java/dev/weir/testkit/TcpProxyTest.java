// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;

/// Tests that [TcpProxy] forwards bytes in both directions, and that it can simulate limited
/// bandwidth, delayed delivery and packet loss.
class TcpProxyTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int TIMEOUT_MS = (int) Await.TIMEOUT.toMillis();

    private ServerSocket target;

    @BeforeEach
    void listen() throws IOException {
        target = new ServerSocket(0, 1, LOOPBACK);
        target.setSoTimeout(TIMEOUT_MS);
    }

    @AfterEach
    void close() throws IOException {
        target.close();
    }

    @Test
    void forwardsBothDirectionsAndTheEndOfTheStream() throws IOException {
        int port = FreePorts.next();
        try (var _ = TcpProxy.between(port, target.getLocalPort());
                var client = connect(port);
                var server = accept()) {
            server.getOutputStream().write(1);
            assertThat(client.getInputStream().read()).isEqualTo(1);

            client.getOutputStream().write(new byte[] {2, 3});
            client.shutdownOutput();

            assertThat(server.getInputStream().readAllBytes()).containsExactly(2, 3);
        }
    }

    @Test
    void deliversNoFasterThanTheLimit() throws IOException {
        try (var proxy = TcpProxy.withDeepQueueTo(target.getLocalPort());
                var client = connect(proxy.port());
                var server = accept()) {
            proxy.limit(100_000);
            long startNs = System.nanoTime();

            client.getOutputStream().write(new byte[30_000]);

            assertThat(server.getInputStream().readNBytes(30_000)).hasSize(30_000);
            assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                    .isGreaterThan(Duration.ofMillis(200));
        }
    }

    @Test
    void holdsBytesUntilReleased() throws IOException {
        try (var proxy = TcpProxy.to(target.getLocalPort()).holdAfter(1);
                var client = connect(proxy.port());
                var server = accept()) {
            client.getOutputStream().write(1);
            assertThat(server.getInputStream().read()).isEqualTo(1);
            assertThat(proxy.held()).isNotDone();

            client.getOutputStream().write(2);
            assertThat(proxy.held()).succeedsWithin(Await.TIMEOUT);
            assertReceivesNothing(server);

            proxy.release();
            assertThat(server.getInputStream().read()).isEqualTo(2);
        }
    }

    @Test
    void closeDropsHeldBytes() throws IOException {
        var proxy = TcpProxy.to(target.getLocalPort()).holdAfter(0);
        try (var client = connect(proxy.port());
                var server = accept()) {
            try (proxy) {
                client.getOutputStream().write(1);
                assertThat(proxy.held()).succeedsWithin(Await.TIMEOUT);
            }

            assertThat(server.getInputStream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void packetLossKeepsConnectionsOpenAndMakesNewOnesTimeOut() throws IOException {
        try (var proxy = TcpProxy.to(target.getLocalPort());
                var client = connect(proxy.port());
                var server = accept();
                var late = new Socket()) {
            proxy.dropAllPackets();
            client.getOutputStream().write(1);

            assertReceivesNothing(server);
            var address = new InetSocketAddress(LOOPBACK, proxy.port());
            assertThatThrownBy(() -> late.connect(address, 100))
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }

    private static Socket connect(int port) throws IOException {
        var socket = new Socket(LOOPBACK, port);
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private Socket accept() throws IOException {
        var socket = target.accept();
        socket.setSoTimeout(TIMEOUT_MS);
        return socket;
    }

    private static void assertReceivesNothing(Socket socket) throws IOException {
        socket.setSoTimeout(100);
        assertThatThrownBy(() -> socket.getInputStream().read())
                .isInstanceOf(SocketTimeoutException.class);
        socket.setSoTimeout(TIMEOUT_MS);
    }
}
