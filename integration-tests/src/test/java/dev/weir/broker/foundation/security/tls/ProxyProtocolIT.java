// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.CreateAclsRequest;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.broker.AuthenticationFixture;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;
import dev.weir.it.TestTools;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// Tests the PROXY protocol with HAProxy, which passes TLS through to the node.
@Tag("proxies")
class ProxyProtocolIT {

    private static final String PROXY = "127.0.9.1";
    private static final int MAX_PER_ADDRESS = 20;
    private static final String CONFIG =
            """
            listen weir
                mode tcp
                maxconn 100
                timeout connect 1m
                timeout client 1m
                timeout server 1m
                bind 127.0.0.1:%d
                server node 127.0.0.1:%d source %s %s
            """;

    @TempDir private static Path directory;
    private static AuthenticationFixture fixture;
    private static TlsPeer alice;

    @BeforeAll
    static void start() throws Exception {
        fixture =
                AuthenticationFixture.startNode(
                        directory,
                        Map.of(
                                "proxy.protocol.trusted.addresses",
                                "127.0.9.0/24",
                                "max.connections.per.ip",
                                "" + MAX_PER_ADDRESS,
                                "connection.calls.max",
                                "1000"));
        alice = new TlsPeer(fixture.certificate("alice", Duration.ofDays(1)));
    }

    @AfterAll
    static void stop() {
        fixture.close();
    }

    @ParameterizedTest
    @CsvSource({"send-proxy, 127.0.1.1", "send-proxy-v2, 127.0.1.2"})
    void oneClientLocksOutNoOtherClientOfTheProxy(String option, String attacker) throws Exception {
        int port = FreePorts.next();
        var haproxy = startHaproxy(port, fixture.port(), option);
        var sockets = new ArrayList<Socket>();
        try {
            await("HAProxy").until(() -> isServed("127.0.2.1", port, ""));
            assertLoginDuringFlood(option, attacker + "0", port);

            while (sockets.size() < MAX_PER_ADDRESS) {
                sockets.add(alice.over(TlsPeer.socket(attacker, port)));
                TlsPeer.callOn(sockets.getLast());
            }
            assertThat(isServed(attacker, port, "")).isFalse();
            assertThat(isServed("127.0.2.1", port, "")).isTrue();
        } finally {
            haproxy.destroyForcibly().waitFor();
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void aclsSeeTheClientsAddressAfterAKafkaOrGrpcLogin(@TempDir Path data) throws Exception {
        int port = FreePorts.next();
        var address = "127.0.0.1:" + port;
        var settings =
                Map.of(
                        "proxy.protocol.trusted.addresses",
                        PROXY,
                        "kafka.advertised.address",
                        address);
        try (var node = AuthenticationFixture.startNode(data, settings)) {
            node.createUser("bob");
            createTopicHiddenFrom(node, "hidden-from-client", "127.0.0.1");
            createTopicHiddenFrom(node, "hidden-from-proxy", PROXY);
            var haproxy = startHaproxy(port, node.port(), "send-proxy-v2");
            try {
                for (var mechanism : List.of("PLAIN", "SCRAM-SHA-256")) {
                    var config =
                            node.kafkaConfig(
                                    node.noCertificate(),
                                    mechanism,
                                    "bob",
                                    AuthenticationFixture.PASSWORD);
                    config.put("bootstrap.servers", address);
                    try (var admin = Admin.create(config)) {
                        assertThat(admin.listTopics().names().get())
                                .containsExactly("hidden-from-proxy");
                    }
                }
                var config =
                        ConnectionConfig.of(address)
                                .withTls(node.certificate("bob", Duration.ofDays(1)))
                                .withRouting(LeaderRouting.VIA_BOOTSTRAP);
                try (var client = WeirClient.connect(config)) {
                    assertThat(client.admin().listTopics().toString())
                            .contains("hidden-from-proxy")
                            .doesNotContain("hidden-from-client");
                }
            } finally {
                haproxy.destroyForcibly().waitFor();
            }
        }
    }

    private static void createTopicHiddenFrom(
            AuthenticationFixture node, String topic, String host) {
        node.createTopic(topic, 1);
        var request = CreateAclsRequest.newBuilder();
        request.addAclsBuilder()
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setResourceName(topic)
                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setPrincipal("User:bob")
                .setHost(host)
                .setOperation(AclOperation.ACL_OPERATION_ALL)
                .setPermission(AclPermission.ACL_PERMISSION_DENY);
        var _ =
                SecurityServiceGrpc.newBlockingStub(node.cluster().channel(1))
                        .createAcls(request.build());
    }

    private static Process startHaproxy(int port, int nodePort, String option) throws IOException {
        var config =
                Files.writeString(
                        directory.resolve("haproxy.cfg"),
                        CONFIG.formatted(port, nodePort, PROXY, option));
        return new ProcessBuilder(
                        TestTools.find("haproxy"), "-db", "-n", "100", "-f", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("haproxy.log").toFile())
                .start();
    }

    /// Fills the login queue of one address, and logs in as a new user from another one.
    private static void assertLoginDuringFlood(String user, String attacker, int port)
            throws IOException {
        fixture.createUser(user);
        var password =
                (user + ":" + AuthenticationFixture.PASSWORD).getBytes(StandardCharsets.UTF_8);
        try (var flood = new Http2Peer(alice.over(TlsPeer.socket(attacker, port), "h2"));
                var neighbor = new Http2Peer(alice.over(TlsPeer.socket("127.0.2.1", port), "h2"))) {
            for (int i = 0; i < 600; i++) {
                whoAmI(flood, 2 * i + 1, "Bearer " + i);
            }
            var _ = flood.await(frame -> frame.streamId() > 1_100);

            whoAmI(neighbor, 1, "Basic " + Base64.getEncoder().encodeToString(password));

            assertThat(neighbor.await(frame -> frame.type() == Http2Peer.DATA).payload())
                    .contains(user);
        }
    }

    private static void whoAmI(Http2Peer peer, int streamId, String credentials)
            throws IOException {
        var fields =
                List.of(
                        ":method POST",
                        ":scheme https",
                        ":path /weir.v1.SecurityService/WhoAmI",
                        ":authority localhost",
                        "content-type application/grpc",
                        "authorization " + credentials);
        peer.write(Http2Peer.headers(streamId, Http2Peer.END_HEADERS, fields));
        peer.write(Http2Peer.frame(Http2Peer.DATA, Http2Peer.END_STREAM, streamId, new byte[5]));
    }

    @Test
    void headerIsRequiredFromTrustedAddressesAndRejectedFromOthers() {
        var header = "PROXY TCP6 2001:db8::1 ::1 1 2\r\n";

        assertThat(isServed(PROXY, fixture.port(), header)).isTrue();
        assertThat(isServed(PROXY, fixture.port(), "PROXY UNKNOWN\r\n")).isTrue();
        assertThat(isServed("127.0.8.1", fixture.port(), "")).isTrue();

        assertThat(isServed("127.0.8.1", fixture.port(), header)).isFalse();
        assertThat(isServed(PROXY, fixture.port(), "")).isFalse();
        assertThat(isServed(PROXY, fixture.port(), "PROXY TCP4 a b 1 2\r\n")).isFalse();
        await("the refusals").until(() -> fixture.metric("refused_total", "proxy_header") == 2);
    }

    @Test
    void bytesThatArriveWithTheHeaderDoNotBypassTls() throws Exception {
        try (var socket = TlsPeer.socket(PROXY, fixture.port())) {
            var bytes = new ByteArrayOutputStream();
            bytes.writeBytes(
                    "PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n".getBytes(StandardCharsets.US_ASCII));
            bytes.writeBytes(alice.clientHello());
            bytes.writeTo(socket.getOutputStream());

            assertThat(socket.getInputStream().read()).as("a handshake record").isEqualTo(22);
        }
    }

    private static boolean isServed(String source, int port, String header) {
        try (var socket = TlsPeer.socket(source, port)) {
            socket.getOutputStream().write(header.getBytes(StandardCharsets.US_ASCII));
            TlsPeer.callOn(alice.over(socket));
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
