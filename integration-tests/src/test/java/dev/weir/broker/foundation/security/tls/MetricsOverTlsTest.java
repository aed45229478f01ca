// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.console.HttpListener;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests access control on the metrics endpoint of a node with TLS. Reading metrics must require
/// credentials, even though the node's client port accepts unauthenticated clients. Health checks
/// need no credentials.
@Tag("long")
class MetricsOverTlsTest {
    private static final String PASSWORD = "scraper's password";

    @TempDir static Path directory;
    private static TlsNode node;
    private static TlsPeer anonymous;
    private static int port;

    @BeforeAll
    static void startNode() {
        port = FreePorts.next();
        node =
                new TlsNode(
                        directory,
                        Map.of(
                                "metrics.address",
                                "127.0.0.1:" + port,
                                "insecure.listeners",
                                "client",
                                "tls.handshakes.max.per.ip",
                                "2000"));
        anonymous = new TlsPeer(node.authority.trustOnly(directory.resolve("anonymous")));
        try (var client = node.client()) {
            var security = client.admin().security();
            security.createUser("prometheus", PASSWORD);
            security.createAcls(
                    List.of(
                            AclBinding.newBuilder()
                                    .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_CLUSTER)
                                    .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                                    .setResourceName("kafka-cluster")
                                    .setPrincipal("User:prometheus")
                                    .setOperation(AclOperation.ACL_OPERATION_DESCRIBE)
                                    .setPermission(AclPermission.ACL_PERMISSION_ALLOW)
                                    .build()));
        }
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @Test
    void withoutCredentialsOnlyHealthAnswers() throws Exception {
        assertThat(get(anonymous, "/health", "").statusCode()).isEqualTo(200);
        var refused = get(anonymous, "/metrics", "");

        assertThat(refused.statusCode()).isEqualTo(401);
        assertThat(refused.body()).doesNotContain("weir_");
    }

    @Test
    void certificateNeedsDescribeOnTheCluster() throws Exception {
        var permitted =
                new TlsPeer(node.authority.user(directory.resolve("prometheus"), "prometheus"));
        var other = new TlsPeer(node.authority.user(directory.resolve("alice"), "alice"));

        assertThat(get(permitted, "/metrics", "").body()).contains("weir_tls_reload_failing 0");
        assertThat(get(other, "/metrics", "").statusCode()).isEqualTo(403);
    }

    @Test
    void passwordIsAccepted() throws Exception {
        assertThat(get(anonymous, "/metrics", PASSWORD).statusCode()).isEqualTo(200);
        assertThat(get(anonymous, "/metrics", "wrong").statusCode()).isEqualTo(401);
    }

    @Test
    void plaintextScraperAndForeignCertificateAreCounted() throws Exception {
        node.assertRefused(
                "metrics",
                RefusalCause.PLAINTEXT,
                () -> {
                    try (var socket = TlsPeer.socket("127.0.0.1", port)) {
                        socket.getOutputStream()
                                .write(
                                        "GET /metrics HTTP/1.1\r\n\r\n"
                                                .getBytes(StandardCharsets.US_ASCII));
                        TlsPeer.readToEnd(socket);
                    }
                });
        var foreign =
                new TlsPeer(
                        node.authority.trustOnly(
                                new TestCertificates().superUser(directory.resolve("foreign"))));
        node.assertRefused(
                "metrics",
                RefusalCause.CERTIFICATE_UNTRUSTED,
                () -> assertThatThrownBy(() -> foreign.call(port)).isInstanceOf(IOException.class));
    }

    /// The sockets wait before, inside and after their handshakes.
    @Test
    void oneAddressCannotLockOutHealthProbes() throws Exception {
        var hello = anonymous.clientHello();
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < HttpListener.MAX_CONNECTIONS + 100; i++) {
                var socket = TlsPeer.socket("127.0.0.2", port);
                sockets.add(socket);
                if (i < 10) {
                    anonymous.over(socket).startHandshake();
                } else if (i < 100) {
                    socket.getOutputStream().write(hello, 0, i % 2 == 0 ? hello.length : 20);
                }
            }
            node.await(
                    () -> node.metric(TlsNode.series("metrics", RefusalCause.HANDSHAKE_LIMIT)) > 0);

            assertThat(get(anonymous, "/health", "").statusCode()).isEqualTo(200);
            assertThat(get(node.admin, "/metrics", "").statusCode()).isEqualTo(200);
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void openClientListenerServesPlaintextBesideTls() throws Exception {
        try (var plain = TlsPeer.socket("127.0.0.1", node.port())) {
            TlsPeer.callOn(plain);
        }
        node.admin.call(node.port());
    }

    private static HttpResponse<String> get(TlsPeer peer, String path, String password)
            throws Exception {
        var request =
                HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                        .timeout(Duration.ofSeconds(20));
        if (!password.isEmpty()) {
            var pair = ("prometheus:" + password).getBytes(StandardCharsets.UTF_8);
            request.header(
                    "Authorization", "Basic " + java.util.Base64.getEncoder().encodeToString(pair));
        }
        try (var http = HttpClient.newBuilder().sslContext(peer.context()).build()) {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        }
    }
}
