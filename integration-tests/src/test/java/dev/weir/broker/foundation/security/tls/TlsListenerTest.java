// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.Principal;

import io.grpc.Grpc;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;

import javax.net.ssl.SSLException;

/// Tests which TLS versions, cipher suites and certificates the client listener accepts, and how it
/// refuses other connections, including plaintext ones.
class TlsListenerTest {
    @TempDir static Path directory;
    private static TlsNode node;

    @BeforeAll
    static void startNode() {
        node = new TlsNode(directory, Map.of());
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void kafkaClientWithoutAlpnGetsTls13() throws Exception {
        var anonymous = new TlsPeer(node.authority.trustOnly(directory.resolve("anonymous")));

        assertThat(anonymous.call(node.port()).getCipherSuite())
                .isEqualTo("TLS_AES_128_GCM_SHA256");
        assertThat(node.admin.call(node.port()).getLocalCertificates()).isNotEmpty();
    }

    @Test
    void grpcClientWithStandardCredentialsIsServed() throws Exception {
        var credentials =
                TlsChannelCredentials.newBuilder()
                        .trustManager(node.adminDir.resolve("ca.crt").toFile())
                        .build();
        var channel =
                Grpc.newChannelBuilderForAddress("127.0.0.1", node.port(), credentials).build();
        try {
            var response =
                    HealthGrpc.newBlockingStub(channel)
                            .check(HealthCheckRequest.getDefaultInstance());

            assertThat(response.getStatus().name()).isEqualTo("SERVING");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void tls12IsServedOnlyWithAeadSuitesAndWithoutRenegotiation() throws Exception {
        try (var socket = node.admin.open(node.port())) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            TlsPeer.callOn(socket);
            assertThat(socket.getSession().getCipherSuite()).contains("GCM");

            assertThatThrownBy(
                            () -> {
                                socket.startHandshake();
                                TlsPeer.callOn(socket);
                                TlsPeer.callOn(socket);
                            })
                    .isInstanceOf(IOException.class);
        }
        node.assertRefused(
                RefusalCause.HANDSHAKE_FAILED,
                () -> {
                    try (var socket = node.admin.open(node.port())) {
                        socket.setEnabledCipherSuites(
                                new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"});
                        assertThatThrownBy(socket::startHandshake)
                                .hasMessageContaining("handshake_failure");
                    }
                });
    }

    /// After a TLS 1.3 handshake, `startHandshake` sends a key update.
    @Test
    void keyUpdatesAreServedButAFloodIsRefusedEvenBetweenRequests() throws Exception {
        try (var socket = node.admin.open(node.port())) {
            TlsNode.Attempt fiftyUpdates =
                    () -> {
                        for (int i = 0; i < 50; i++) {
                            socket.startHandshake();
                            TlsPeer.callOn(socket);
                        }
                    };
            fiftyUpdates.run();

            node.assertRefused(
                    RefusalCause.KEY_UPDATE_FLOOD,
                    () ->
                            assertThatThrownBy(
                                            () -> {
                                                fiftyUpdates.run();
                                                fiftyUpdates.run();
                                            })
                                    .isInstanceOf(IOException.class));
        }
    }

    @Test
    void tls11IsRefusedWithProtocolVersionAlert() throws Exception {
        // A ClientHello with a zero random, one cipher suite and no extensions.
        var hello =
                HexFormat.of()
                        .parseHex("160301002d010000290302" + "00".repeat(32) + "000002c0090100");

        node.assertRefused(
                RefusalCause.HANDSHAKE_FAILED,
                () ->
                        assertThat(HexFormat.of().formatHex(exchange(hello)))
                                .matches("15....00020246"));
    }

    @Test
    void plaintextGrpcClientGetsTlsAlert() throws Exception {
        var preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

        node.assertRefused(
                RefusalCause.PLAINTEXT, () -> assertThat(exchange(preface)).startsWith(0x15, 3));
    }

    /// A Kafka client without TLS connects to a TLS port, and fails with `OutOfMemoryError`
    /// (logstash-plugins/logstash-input-kafka 153).
    @Test
    void plaintextKafkaClientIsClosedWithoutBytesThatLookLikeAResponseLength() throws Exception {
        node.assertRefused(
                RefusalCause.PLAINTEXT, () -> assertThat(exchange(TlsPeer.API_VERSIONS)).isEmpty());
    }

    @Test
    void plaintextBrowserIsToldToUseHttps() throws Exception {
        var request = "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

        node.assertRefused(
                RefusalCause.PLAINTEXT,
                () ->
                        assertThat(exchange(request))
                                .asString(StandardCharsets.US_ASCII)
                                .startsWith("HTTP/1.1 400")
                                .contains("https://"));
    }

    @Test
    void foreignCertificateGetsAlert() throws Exception {
        var files = new TestCertificates().superUser(directory.resolve("foreign"));

        assertCertificateRefused(
                node.authority.trustOnly(files), RefusalCause.CERTIFICATE_UNTRUSTED);
    }

    @Test
    void expiredCertificateGetsAlert() throws Exception {
        assertCertificateRefused(validBetween(-10, -1), RefusalCause.CERTIFICATE_EXPIRED);
    }

    @Test
    void futureCertificateGetsAlert() throws Exception {
        assertCertificateRefused(validBetween(1, 10), RefusalCause.CERTIFICATE_NOT_YET_VALID);
    }

    @Test
    void clientThatDistrustsTheNodeIsCounted() throws Exception {
        var peer = new TlsPeer(new TestCertificates().trustOnly(directory.resolve("distrusting")));

        node.assertRefused(
                RefusalCause.REJECTED_BY_PEER,
                () ->
                        assertThatThrownBy(() -> peer.call(node.port()))
                                .isInstanceOf(SSLException.class));
    }

    /// The alerts are OpenSSL's `unknown_ca` and the JDK's `user_canceled`.
    @ParameterizedTest
    @CsvSource({
        "CLIENT, 0230, REJECTED_BY_PEER",
        "QUORUM, 0230, REJECTED_BY_PEER",
        "QUORUM, 015a, CLOSED_BY_PEER"
    })
    void unencryptedAlertIsCountedByItsMeaning(Listener listener, String alert, RefusalCause cause)
            throws Exception {
        int port =
                listener == Listener.CLIENT
                        ? node.port()
                        : node.node.config().get(listener.addressKey()).port();
        node.assertRefused(
                listener.label(),
                cause,
                () -> {
                    try (var socket = TlsPeer.socket("127.0.0.1", port)) {
                        socket.getOutputStream().write(node.admin.clientHello());
                        socket.getInputStream().read();
                        socket.getOutputStream()
                                .write(HexFormat.of().parseHex("1503030002" + alert));
                        TlsPeer.readToEnd(socket);
                    }
                });
    }

    @Test
    void probeThatOnlyConnectsIsCounted() throws Exception {
        node.assertRefused(
                RefusalCause.CLOSED_BY_PEER,
                () -> TlsPeer.socket("127.0.0.1", node.port()).close());
    }

    @Test
    void forgedRecordClosesTheConnection() throws Exception {
        node.assertRefused(
                RefusalCause.INVALID_RECORD,
                () -> {
                    try (var plain = TlsPeer.socket("127.0.0.1", node.port())) {
                        TlsPeer.callOn(node.admin.over(plain));
                        plain.getOutputStream()
                                .write(HexFormat.of().parseHex("1703030020" + "00".repeat(32)));
                        TlsPeer.readToEnd(plain);
                    }
                });
    }

    /// A TLS client connects to a port without TLS, and the broker logs only an invalid size
    /// (tulios/kafkajs 1643).
    @Test
    void tlsClientAtANodeWithoutTlsFailsAtOnceAndIsCounted() {
        try (var plain = TestCluster.singleNode(directory.resolve("plain"))) {
            assertThatThrownBy(() -> node.admin.call(plain.node().port()))
                    .hasMessageContaining("unrecognized SSL message");
            assertThat(
                            TlsNode.metric(
                                    plain, TlsNode.series("client", RefusalCause.TLS_NOT_ENABLED)))
                    .isOne();
        }
    }

    private static Path validBetween(int fromDays, int toDays) {
        return node.authority.issue(
                directory.resolve("from" + fromDays),
                new Principal.User("alice"),
                builder ->
                        builder.notBefore(Instant.now().plus(Duration.ofDays(fromDays)))
                                .notAfter(Instant.now().plus(Duration.ofDays(toDays))));
    }

    private static void assertCertificateRefused(Path files, RefusalCause cause) throws Exception {
        node.assertRefused(
                cause,
                () ->
                        assertThatThrownBy(() -> new TlsPeer(files).call(node.port()))
                                .hasMessageContaining("Received fatal alert"));
    }

    private static byte[] exchange(byte[] request) throws IOException {
        try (var socket = TlsPeer.socket("127.0.0.1", node.port())) {
            socket.getOutputStream().write(request);
            return TlsPeer.readToEnd(socket);
        }
    }
}
