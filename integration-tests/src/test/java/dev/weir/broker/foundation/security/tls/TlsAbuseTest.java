// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.broker.foundation.security.tls.Http2Peer.CONTINUATION;
import static dev.weir.broker.foundation.security.tls.Http2Peer.DATA;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_HEADERS;
import static dev.weir.broker.foundation.security.tls.Http2Peer.PING;
import static dev.weir.broker.foundation.security.tls.Http2Peer.RST_STREAM;
import static dev.weir.broker.foundation.security.tls.Http2Peer.SETTINGS;
import static dev.weir.broker.foundation.security.tls.Http2Peer.frame;
import static dev.weir.broker.foundation.security.tls.Http2Peer.healthCheck;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.RefusalCause;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/// Tests denial-of-service attacks on the client listener, such as unfinished TLS handshakes and
/// floods of HTTP/2 frames. The node must close and count each attacking connection, and continue
/// to serve other clients.
@Tag("services")
class TlsAbuseTest {
    private static final int MAX_HANDSHAKES = 64;
    private static final int MAX_PER_ADDRESS = 100;

    @TempDir static Path directory;
    private static TlsNode node;
    private static TlsPeer attacker;

    @BeforeAll
    static void startNode() {
        node =
                new TlsNode(
                        directory,
                        Map.of(
                                "tls.handshakes.max",
                                "" + MAX_HANDSHAKES,
                                "tls.handshakes.max.per.ip",
                                "16",
                                "tls.handshake.timeout.ms",
                                "5000",
                                "max.connections.per.ip",
                                "" + MAX_PER_ADDRESS));
        attacker = new TlsPeer(node.authority.trustOnly(directory.resolve("attacker")));
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void tenThousandHalfOpenHandshakesDoNotLockOutANeighbour() throws Exception {
        int count = 10_000;
        var hello = attacker.clientHello();
        var causes =
                List.of(
                        RefusalCause.HANDSHAKE_LIMIT,
                        RefusalCause.HANDSHAKE_TIMEOUT,
                        RefusalCause.CLOSED_BY_PEER,
                        RefusalCause.ADDRESS_LIMIT,
                        RefusalCause.CONNECTION_LIMIT);
        double before = causes.stream().mapToDouble(node::refusals).sum();
        // The test keeps only the latest sockets, to stay within its own file limit.
        var sockets = new ArrayDeque<Socket>();
        try (var log = new LogLines(ConnectionRefusals.class)) {
            for (int i = 0; i < count; i++) {
                var socket = TlsPeer.socket("127.0.1." + (1 + i % 8), node.port());
                sockets.add(socket);
                send(socket, i % 16 < 8 ? hello : Arrays.copyOf(hello, 20));
                if (sockets.size() > 512) {
                    sockets.remove().close();
                }
                if (i % 100 == 0) {
                    node.admin.call(node.port());
                }
            }
            assertThat(log.containing("handshake_limit")).hasSizeBetween(1, 20);
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }

        node.await(() -> causes.stream().mapToDouble(node::refusals).sum() >= before + count);
        assertThat(node.refusals(RefusalCause.HANDSHAKE_LIMIT)).isGreaterThan(count / 2.0);
    }

    @Test
    void addressAtItsConnectionLimitIsRefusedUntilItClosesOne() throws Exception {
        var alice = new TlsPeer(node.authority.user(directory.resolve("limited"), "alice"));
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < MAX_PER_ADDRESS; i++) {
                sockets.add(node.admin.over(TlsPeer.socket("127.0.2.1", node.port())));
                TlsPeer.callOn(sockets.getLast());
            }
            node.assertRefused(
                    RefusalCause.ADDRESS_LIMIT, () -> assertThat(isServed("127.0.2.1")).isFalse());
            node.assertRefused(
                    RefusalCause.ADDRESS_LIMIT,
                    () -> assertThat(isServed(alice, "127.0.2.1")).isFalse());
            assertThat(isServed(node.admin, "127.0.2.1")).as("a super user").isTrue();
            sockets.getFirst().close();
            node.await(() -> isServed("127.0.2.1"));
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void halfOpenHandshakesDoNotLockOutASuperUserOfTheSameAddress() throws Exception {
        double before = node.refusals(RefusalCause.HANDSHAKE_LIMIT);
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 20; i++) {
                sockets.add(TlsPeer.socket("127.0.2.2", node.port()));
            }
            node.await(() -> node.refusals(RefusalCause.HANDSHAKE_LIMIT) >= before + 4);

            assertThat(isServed(node.admin, "127.0.2.2")).isTrue();
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void rapidResetIsRefused() throws Exception {
        // Without a certificate, the limits before a login would apply first.
        assertFloodRefused(
                node.admin,
                RefusalCause.RESET_FLOOD,
                1_500,
                i ->
                        concat(
                                healthCheck(2 * i + 1, END_HEADERS),
                                frame(RST_STREAM, 0, 2 * i + 1, new byte[] {0, 0, 0, 8})));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 16_000})
    void continuationFloodIsRefused(int frameBytes) throws Exception {
        var payload = new byte[frameBytes];
        Arrays.fill(payload, (byte) 0x82);

        assertFloodRefused(
                node.admin,
                RefusalCause.HEADER_FLOOD,
                100,
                i -> i == 0 ? healthCheck(1, 0) : frame(CONTINUATION, 0, 1, payload));
    }

    @Test
    void settingsFloodIsRefused() throws Exception {
        assertFloodRefused(
                attacker, RefusalCause.FRAME_FLOOD, 5_000, _ -> frame(SETTINGS, 0, 0, new byte[0]));
    }

    @Test
    void pingFloodIsRefused() throws Exception {
        assertFloodRefused(
                attacker, RefusalCause.PING_FLOOD, 500, _ -> frame(PING, 0, 0, new byte[8]));
    }

    @Test
    void malformedFrameIsRefused() throws Exception {
        assertFloodRefused(
                attacker, RefusalCause.PROTOCOL_ERROR, 1, _ -> frame(DATA, 0, 0, new byte[8]));
    }

    /// Runs all slow clients at once, because each takes ten seconds or more. They have a
    /// certificate, because the deadline for a login would close them first.
    @Test
    void oneByteASecondIsRefusedInHandshakeRecordHeadersAndMessage() throws Exception {
        double timeouts = node.refusals(RefusalCause.HANDSHAKE_TIMEOUT);
        var hello = attacker.clientHello();
        var headers = healthCheck(1, END_HEADERS);
        try (var inHandshake = TlsPeer.socket("127.0.0.1", node.port());
                var inRecord = TlsPeer.socket("127.0.0.1", node.port());
                var inHeaders = new Http2Peer(node.admin, node.port());
                var inMessage = new Http2Peer(node.admin, node.port());
                var inKafkaRequest = node.admin.open(node.port());
                var neighbour = new Http2Peer(node.admin, node.port());
                var clock = Executors.newSingleThreadScheduledExecutor()) {
            var encrypted = node.admin.over(inRecord);
            TlsPeer.callOn(encrypted);
            send(inRecord, new byte[] {0x17, 3, 3, 1, 0});
            inMessage.write(headers);
            inMessage.write(frame(DATA, 0, 1, new byte[] {0, 0, 0, 1, 0}));
            send(inKafkaRequest, new byte[] {0, 0, 1, 0, 0, 18});
            var second = new AtomicInteger();
            Runnable tick =
                    () -> {
                        int i = second.getAndIncrement();
                        send(inHandshake, new byte[] {hello[i]});
                        send(inRecord, new byte[1]);
                        send(inKafkaRequest, new byte[1]);
                        tolerate(() -> inHeaders.write(new byte[] {headers[i]}));
                        tolerate(() -> inMessage.write(frame(DATA, 0, 1, new byte[1])));
                        tolerate(() -> neighbour.write(frame(SETTINGS, 0, 0, new byte[0])));
                    };
            var _ = clock.scheduleAtFixedRate(tick, 0, 1, TimeUnit.SECONDS);

            node.await(() -> node.refusals(RefusalCause.SLOW_REQUEST) == 3);
            node.await(
                    () ->
                            node.metric(
                                            "weir_kafka_closed_connections_total{cause=\"slow_request\"}")
                                    == 1);

            assertThat(node.refusals(RefusalCause.HANDSHAKE_TIMEOUT)).isEqualTo(timeouts + 1);
            assertThat(node.refusals(RefusalCause.SLOW_REQUEST))
                    .as("without the neighbour")
                    .isEqualTo(3);
            TlsPeer.readToEnd(inHandshake);
            TlsPeer.readToEnd(encrypted);
            TlsPeer.readToEnd(inKafkaRequest);
            inHeaders.flood(0, _ -> new byte[0]);
            inMessage.flood(0, _ -> new byte[0]);
            node.admin.call(node.port());
        }
    }

    private static void assertFloodRefused(
            TlsPeer sender, RefusalCause cause, int count, IntFunction<byte[]> step)
            throws Exception {
        node.assertRefused(
                cause,
                () -> {
                    try (var peer = new Http2Peer(sender, node.port())) {
                        peer.flood(count, step);
                    }
                });
    }

    private static byte[] concat(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
    }

    private static boolean isServed(String source) {
        return isServed(attacker, source);
    }

    private static boolean isServed(TlsPeer peer, String source) {
        try (var socket = peer.over(TlsPeer.socket(source, node.port()))) {
            TlsPeer.callOn(socket);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static void send(Socket socket, byte[] bytes) {
        tolerate(() -> socket.getOutputStream().write(bytes));
    }

    private static void tolerate(TlsNode.Attempt write) {
        try {
            write.run();
        } catch (Exception _) {
            // The node has closed the connection, which the metrics show.
        }
    }
}
