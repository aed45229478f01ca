// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.net.PeerUnavailableException;
import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.common.Endpoint;
import dev.weir.time.Clock;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests the connection on which a node relays a client's requests to another node. A plain socket
/// stands in for the other node.
class GatewaySessionTest {

    private final EventLoopGroup loops =
            new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final EventLoop loop = loops.next();
    private final ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    private final GatewaySession session =
            new GatewaySession(
                    new LeaderRouter(
                            1,
                            _ -> new Leadership.Deleted(),
                            Clock.of(() -> 0, () -> 0),
                            new ManualScheduler()),
                    TestCallers.ANONYMOUS,
                    loop,
                    nodeId ->
                            new PeerConnection(
                                    nodeId,
                                    new Endpoint("127.0.0.1", node.getLocalPort()),
                                    new Bootstrap().group(loop).channel(NioSocketChannel.class),
                                    null,
                                    List.of(Unpooled.wrappedBuffer(new byte[1]))));

    GatewaySessionTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        node.close();
        var _ = loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    /// Sends a request of one byte, and returns the first byte of its response.
    private CompletableFuture<Byte> send(boolean fits) {
        var exchange =
                new GatewaySession.Exchange<>(
                        List.of(Unpooled.wrappedBuffer(new byte[1])),
                        _ -> fits,
                        null,
                        (bytes, _) -> bytes.get());
        return CompletableFuture.supplyAsync(() -> session.send(2, exchange), loop).join();
    }

    private void cancel(CompletableFuture<?> request) {
        CompletableFuture.runAsync(() -> request.cancel(false), loop).join();
    }

    /// Accepts a connection, and reads its greeting and `requests` further requests.
    private Socket acceptWithoutResponse(int requests) throws IOException {
        var socket = node.accept();
        socket.setSoTimeout(20_000);
        assertThat(socket.getInputStream().readNBytes(1 + requests)).hasSize(1 + requests);
        return socket;
    }

    /// Also responds to the greeting.
    private Socket accept(int requests) throws IOException {
        var socket = acceptWithoutResponse(requests);
        socket.getOutputStream().write(new byte[] {0, 0, 0, 1, 0});
        return socket;
    }

    private static boolean isSent(CompletableFuture<?> request) {
        return ((PeerUnavailableException) request.handle((_, failure) -> failure).join()).isSent();
    }

    @Test
    void failureTellsWhetherTheNodeMayHaveReceivedTheRequest() throws IOException {
        var received = send(true);
        accept(1).close();
        assertThat(isSent(received)).isTrue();

        node.close();
        assertThat(isSent(send(true))).isFalse();
    }

    @Test
    void connectionIsClosedOnceOnlyCancelledRequestsRemain() throws IOException {
        var first = send(true);
        var second = send(true);
        var third = send(true);
        try (var socket = accept(3)) {
            cancel(first);
            cancel(third);

            socket.getOutputStream().write(new byte[] {0, 0, 0, 1, 11, 0, 0, 0, 1, 22});

            assertThat(second.join()).isEqualTo((byte) 22);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void requestDoesNotWaitBehindOneThatWasCancelledDuringTheGreeting() throws IOException {
        var cancelled = send(true);
        try (var first = acceptWithoutResponse(1)) {
            cancel(cancelled);
            var next = send(true);

            assertThat(first.getInputStream().read()).isEqualTo(-1);
            try (var second = accept(1)) {
                second.getOutputStream().write(new byte[] {0, 0, 0, 1, 22});
                assertThat(next.join()).isEqualTo((byte) 22);
            }
        }
    }

    @Test
    void responseThatDoesNotFitIntoMemoryIsNotRead() throws IOException {
        var request = send(false);
        try (var socket = accept(1)) {
            socket.getOutputStream().write(new byte[] {0, 1, 0, 0, 0});

            assertThat(isSent(request)).isTrue();
        }
    }
}
