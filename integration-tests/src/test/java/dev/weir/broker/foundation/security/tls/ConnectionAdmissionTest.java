// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.broker.foundation.security.tls.Http2Peer.DATA;
import static dev.weir.broker.foundation.security.tls.Http2Peer.END_HEADERS;
import static dev.weir.broker.foundation.security.tls.Http2Peer.frame;
import static dev.weir.broker.foundation.security.tls.Http2Peer.healthCheck;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.api.v1.WhoAmIResponse;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.testkit.FreePorts;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;

import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import javax.net.ssl.SSLSocket;

/// Tests which resources a client can hold before it logs in. Also tests which clients can still
/// connect when a listener is at its connection limit.
@Tag("services")
class ConnectionAdmissionTest {
    private static final int MAX_CONNECTIONS = 40;
    private static final int MAX_PENDING = 32;
    private static final String PASSWORD = "a long password";

    @TempDir static Path directory;
    private static int metricsPort;
    private static TlsNode node;
    private static Path trust;
    private static TlsPeer anonymous;

    /// Opened at the start, so that their deadline passes during the tests.
    private static final List<Socket> OVERDUE = new ArrayList<>();

    private final List<AutoCloseable> opened = new ArrayList<>();

    @BeforeAll
    static void start() throws IOException {
        metricsPort = FreePorts.next();
        node = startNode(directory, Map.of("metrics.address", "127.0.0.1:" + metricsPort));
        trust = node.authority.trustOnly(directory.resolve("anonymous"));
        anonymous = new TlsPeer(trust);
        for (int i = 0; i < 3; i++) {
            OVERDUE.add(connect(anonymous, "127.0.4.1", node.port()));
        }
        new Http2Peer((SSLSocket) OVERDUE.get(1)).write(healthCheck(1, END_HEADERS));
        OVERDUE.get(2).getOutputStream().write("GET / HT".getBytes(StandardCharsets.US_ASCII));
    }

    private static TlsNode startNode(Path home, Map<String, String> overrides) {
        var settings = new HashMap<>(overrides);
        settings.put("max.connections", String.valueOf(MAX_CONNECTIONS));
        settings.put("console.enable", "true");
        settings.put("console.address", "127.0.0.1:" + FreePorts.next());
        var started = new TlsNode(home, settings);
        try (var client = started.client()) {
            client.admin().security().createUser("alice", PASSWORD);
        }
        return started;
    }

    @AfterEach
    void closeConnections() throws Exception {
        for (var each : opened) {
            each.close();
        }
    }

    @AfterAll
    static void stop() throws IOException {
        try {
            for (var socket : OVERDUE) {
                TlsPeer.readToEnd(socket);
                socket.close();
            }
            assertThat(node.refusals(RefusalCause.LOGIN_TIMEOUT)).isGreaterThanOrEqualTo(3);
        } finally {
            node.close();
        }
    }

    /// Connections that never log in use up the connection limit (proxysql #1132).
    @Test
    void idleConnectionsOfEveryProtocolDoNotLockOutUsersOfTheSameAddress() throws Exception {
        var idle = new ArrayList<SSLSocket>();
        for (int i = 0; i < MAX_CONNECTIONS + MAX_PENDING; i++) {
            var socket = keep(connect(anonymous, "127.0.0.1", node.port()));
            idle.add(socket);
            if (i % 3 == 0) {
                var _ = new Http2Peer(socket);
            } else if (i % 3 == 1) {
                TlsPeer.callOn(socket);
            }
        }

        assertThat(whoAmI(channel(node, node.adminDir))).isEqualTo("admin");
        assertThat(whoAmI(withPassword(channel(node, trust), PASSWORD))).isEqualTo("alice");
        assertThat(logsIn(anonymous, node)).isTrue();
        assertThat(node.refusals(RefusalCause.UNAUTHENTICATED_LIMIT)).isPositive();
        TlsPeer.readToEnd(idle.get(MAX_PENDING));
    }

    @Test
    void superUserAndProbesAreServedWhileUsersHoldAllConnections(@TempDir Path home)
            throws Exception {
        try (var full = startNode(home, Map.of())) {
            var nobody = full.authority.trustOnly(home.resolve("nobody"));
            var carol = full.authority.user(home.resolve("carol"), "carol");

            assertThat(fill(full, full.authority.user(home.resolve("greedy"), "greedy")))
                    .isBetween(MAX_CONNECTIONS / 2, MAX_CONNECTIONS * 4 / 5);
            var bob = full.authority.user(home.resolve("bob"), "bob");
            assertThat(fill(full, bob)).isPositive();

            assertThat(whoAmI(channel(full, carol))).isEqualTo("RESOURCE_EXHAUSTED");
            assertThat(whoAmI(withPassword(channel(full, nobody), PASSWORD)))
                    .isEqualTo("RESOURCE_EXHAUSTED");
            assertThat(logsIn(new TlsPeer(nobody), full)).isFalse();
            assertThat(get(new TlsPeer(carol), full.port(), "/session")).startsWith("HTTP/1.1 429");
            var refused = keep(connect(new TlsPeer(carol), "127.0.0.1", full.port()));
            var _ = new Http2Peer(refused);

            assertThat(check(channel(full, nobody))).isEqualTo(ServingStatus.SERVING);
            assertThat(whoAmI(channel(full, full.adminDir))).isEqualTo("admin");
            full.admin.call(full.port());
            assertThat(full.metric("weir_connection_rejections_total")).isGreaterThanOrEqualTo(6);
            TlsPeer.readToEnd(refused);
        }
    }

    @Test
    void probeThatKeepsItsChannelNeverFails() {
        var channel = channel(node, trust);

        for (int i = 0; i < 600; i++) {
            assertThat(check(channel)).isEqualTo(ServingStatus.SERVING);
        }
    }

    @Test
    void httpConnectionIsClosedAfterAResponseWithoutALogin() throws IOException {
        assertThat(get(anonymous, metricsPort, "/health"))
                .startsWith("HTTP/1.1 200")
                .containsIgnoringCase("connection: close");
        assertThat(get(anonymous, node.port(), "/"))
                .startsWith("HTTP/1.1 200")
                .containsIgnoringCase("connection: close");
    }

    @Test
    void largeFirstRequestWaitsForItsLogin() throws Exception {
        var padding =
                UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.copyFrom(new byte[300_000]));
        var large =
                WhoAmIRequest.newBuilder()
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder().addField(999, padding.build()).build())
                        .build();

        assertThat(outcome(send(withPassword(channel(node, trust), PASSWORD), large)))
                .isEqualTo("alice");
        assertThat(outcome(send(withPassword(channel(node, trust), "wrong"), large)))
                .isEqualTo("UNAUTHENTICATED");
        assertThat(outcome(send(channel(node, trust), large))).isEqualTo("UNAUTHENTICATED");
    }

    @Test
    void concurrentCallsWithoutCredentialsAllGetTheirError() throws Exception {
        var channel = channel(node, trust);

        for (var call :
                IntStream.range(0, 40)
                        .mapToObj(_ -> send(channel, WhoAmIRequest.getDefaultInstance()))
                        .toList()) {
            assertThat(outcome(call)).isEqualTo("UNAUTHENTICATED");
        }
    }

    @Test
    void manyUnfinishedCallsOrManyBytesCloseTheConnection() throws Exception {
        double before = node.refusals(RefusalCause.UNAUTHENTICATED_TRAFFIC);
        try (var streams = new Http2Peer(anonymous, node.port());
                var bytes = new Http2Peer(anonymous, node.port())) {
            streams.flood(50, i -> healthCheck(2 * i + 1, END_HEADERS));
            bytes.flood(
                    20,
                    i -> i == 0 ? healthCheck(1, END_HEADERS) : frame(DATA, 0, 1, new byte[9_000]));
        }

        assertThat(node.refusals(RefusalCause.UNAUTHENTICATED_TRAFFIC)).isGreaterThan(before + 1);
    }

    /// Opens Kafka connections until one is refused, and returns the number of the others.
    private int fill(TlsNode target, Path profile) throws IOException {
        var peer = new TlsPeer(profile);
        for (int count = 0; count <= MAX_CONNECTIONS; count++) {
            var socket = keep(peer.open(target.port()));
            try {
                TlsPeer.callOn(socket);
            } catch (IOException _) {
                return count;
            }
        }
        throw new AssertionError("no connection was refused");
    }

    private static boolean logsIn(TlsPeer peer, TlsNode target) throws IOException {
        try (var client = new RawKafkaClient(peer.open(target.port()))) {
            var _ =
                    client.call(
                            KafkaApi.SASL_HANDSHAKE,
                            1,
                            new SaslHandshakeRequestData().setMechanism("PLAIN"),
                            new SaslHandshakeResponseData());
            var message = ("\0alice\0" + PASSWORD).getBytes(StandardCharsets.UTF_8);
            var response =
                    client.call(
                            KafkaApi.SASL_AUTHENTICATE,
                            2,
                            new SaslAuthenticateRequestData().setAuthBytes(message),
                            new SaslAuthenticateResponseData());
            assertThat(response.errorCode()).as("clients would not retry an error").isZero();
            return true;
        } catch (UncheckedIOException _) {
            return false;
        }
    }

    private static SSLSocket connect(TlsPeer peer, String source, int port) throws IOException {
        var socket = peer.over(TlsPeer.socket(source, port));
        socket.startHandshake();
        return socket;
    }

    /// Sends a request that allows reuse of its connection, and reads until the node closes it.
    private static String get(TlsPeer peer, int port, String path) throws IOException {
        try (var socket = peer.open(port)) {
            var request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(TlsPeer.readToEnd(socket), StandardCharsets.UTF_8);
        }
    }

    private <T extends AutoCloseable> T keep(T connection) {
        opened.add(connection);
        return connection;
    }

    private ManagedChannel channel(TlsNode target, Path profile) {
        var channel = target.node.connect(profile);
        opened.add(channel::shutdownNow);
        return channel;
    }

    private static Channel withPassword(Channel channel, String password) {
        var pair = ("alice:" + password).getBytes(StandardCharsets.UTF_8);
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Basic " + Base64.getEncoder().encodeToString(pair));
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static ServingStatus check(Channel channel) {
        return HealthGrpc.newBlockingStub(channel)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus();
    }

    private static String whoAmI(Channel channel) throws InterruptedException {
        return outcome(send(channel, WhoAmIRequest.getDefaultInstance()));
    }

    private static Future<WhoAmIResponse> send(Channel channel, WhoAmIRequest request) {
        return SecurityServiceGrpc.newFutureStub(channel).whoAmI(request);
    }

    /// Returns the caller's name, or the status code.
    private static String outcome(Future<WhoAmIResponse> call) throws InterruptedException {
        try {
            return call.get().getName();
        } catch (ExecutionException e) {
            return Status.fromThrowable(e).getCode().name();
        }
    }
}
