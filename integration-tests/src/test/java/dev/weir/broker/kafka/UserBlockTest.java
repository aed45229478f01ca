// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.AuthenticationFixture.PASSWORD;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.ClientConnection;
import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.ListConnectionsRequest;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.cli.CliRunResult;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Tests that an operator can see the connections and memory of a user on three nodes, and can
/// block the user regardless of the authentication method.
@Timeout(120)
@Tag("long")
class UserBlockTest {

    private static final int NODES = 3;
    private static final Duration VALIDITY = Duration.ofHours(1);

    @TempDir private static Path directory;
    private static AuthenticationFixture fixture;

    @BeforeAll
    static void start() throws Exception {
        fixture = AuthenticationFixture.startNodes(directory, NODES);
    }

    @AfterAll
    static void stop() {
        fixture.close();
    }

    private static CliRunResult run(Path profile, int node, String line) {
        return CliRunResult.of(
                "%s --bootstrap %s --profile %s"
                        .formatted(line, fixture.cluster().member(node).address(), profile));
    }

    private static String admin(String line) {
        var output = run(fixture.cluster().adminProfile(), 1, line).succeeded();
        fixture.cluster().awaitMetadataSync();
        return output;
    }

    private static List<ClientConnection> connections(int node, String user) {
        return ClusterStatusServiceGrpc.newBlockingStub(fixture.cluster().channel(node))
                .listConnections(ListConnectionsRequest.newBuilder().setUser(user).build())
                .getConnectionsList();
    }

    private static String whoAmI(Channel channel) {
        return SecurityServiceGrpc.newBlockingStub(channel)
                .whoAmI(WhoAmIRequest.getDefaultInstance())
                .getName();
    }

    private static Channel withHeader(int node, String authorization) {
        return withHeader(
                fixture.cluster().member(node).connect(fixture.noCertificate()), authorization);
    }

    private static Channel withHeader(Channel channel, String authorization) {
        var headers = new Metadata();
        headers.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), authorization);
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static void requestMetadata(RawKafkaClient client) {
        client.call(KafkaApi.METADATA, 12, new MetadataRequestData(), new MetadataResponseData());
    }

    private static short loginWithPlain(RawKafkaClient client, String user) {
        client.call(
                KafkaApi.SASL_HANDSHAKE,
                1,
                new SaslHandshakeRequestData().setMechanism("PLAIN"),
                new SaslHandshakeResponseData());
        var message = "\0" + user + "\0" + PASSWORD;
        return client.call(
                        KafkaApi.SASL_AUTHENTICATE,
                        2,
                        new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8)),
                        new SaslAuthenticateResponseData())
                .errorCode();
    }

    @Test
    void blockClosesAndRefusesEveryKindOfLoginOnEveryNode() throws Exception {
        fixture.createUser("alice");
        fixture.cluster().awaitMetadataSync();
        var certificate = fixture.certificate("alice", VALIDITY);
        var pair = ("alice:" + PASSWORD).getBytes(UTF_8);
        var channels =
                List.<Channel>of(
                        fixture.channel(certificate),
                        withHeader(2, "Basic " + Base64.getEncoder().encodeToString(pair)),
                        withHeader(3, "Bearer " + fixture.token("alice", VALIDITY)));
        try (var bob = new RawKafkaClient(fixture.socket(fixture.certificate("bob", VALIDITY)));
                var byCertificate = new RawKafkaClient(fixture.socket(certificate));
                var byPassword = new RawKafkaClient(fixture.socket(fixture.noCertificate()))) {
            requestMetadata(bob);
            requestMetadata(byCertificate);
            assertThat(loginWithPlain(byPassword, "alice")).isZero();
            requestMetadata(byPassword);
            channels.forEach(channel -> assertThat(whoAmI(channel)).isEqualTo("alice"));
            for (int node = 1; node <= NODES; node++) {
                assertThat(connections(node, "alice"))
                        .extracting(
                                ClientConnection::getNodeId,
                                ClientConnection::getProtocol,
                                ClientConnection::getClientId)
                        .containsExactlyInAnyOrder(
                                tuple(1, "kafka", "raw"),
                                tuple(1, "kafka", "raw"),
                                tuple(1, "grpc", ""),
                                tuple(2, "grpc", ""),
                                tuple(3, "grpc", ""));
            }

            assertThat(admin("user block alice")).isEqualTo("blocked user alice\n");

            assertThat(byCertificate.isClosed()).isTrue();
            assertThat(byPassword.isClosed()).isTrue();
            await("no connection remains").until(() -> connections(2, "alice").isEmpty());
            requestMetadata(bob);
        }
        for (var channel : channels) {
            await("the login is refused")
                    .untilAsserted(
                            () ->
                                    assertThatThrownBy(() -> whoAmI(channel))
                                            .hasMessageContainingAll("UNAUTHENTICATED", "blocked"));
        }
        try (var again = new RawKafkaClient(fixture.socket(fixture.noCertificate()))) {
            assertThat(loginWithPlain(again, "alice"))
                    .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
        }
        assertThat(admin("user blocked")).contains("alice");
        assertThat(admin("cluster history")).containsPattern("\\S+ blocked user alice");

        assertThat(admin("user unblock alice")).isEqualTo("unblocked user alice\n");

        assertThat(whoAmI(fixture.channel(certificate))).isEqualTo("alice");
    }

    @Test
    void connectionOfAProxyStaysOpenUntilAllItsUsersAreBlocked() throws Exception {
        var proxy = fixture.cluster().member(1).connect(fixture.noCertificate());
        var blocked = withHeader(proxy, "Bearer " + fixture.token("mallory", VALIDITY));
        var bystander = withHeader(proxy, "Bearer " + fixture.token("nina", VALIDITY));
        whoAmI(blocked);
        whoAmI(bystander);
        int port = connections(1, "nina").getFirst().getPort();

        admin("user block mallory");

        assertThatThrownBy(() -> whoAmI(blocked)).hasMessageContaining("blocked");
        whoAmI(bystander);
        assertThat(connections(1, "nina"))
                .extracting(ClientConnection::getPort)
                .containsExactly(port);

        admin("user block nina");

        await("the connection is closed").until(() -> connections(1, "nina").isEmpty());
    }

    @Test
    void connectionThatOnlyPresentsACertificateIsListedAndClosed() throws Exception {
        var certificate = fixture.certificate("frank", VALIDITY);
        try (var idle = new RawKafkaClient(fixture.socket(certificate))) {
            idle.call(
                    KafkaApi.API_VERSIONS,
                    0,
                    new ApiVersionsRequestData(),
                    new ApiVersionsResponseData());
            assertThat(connections(1, "frank")).hasSize(1);

            admin("user block frank");

            assertThat(idle.isClosed()).isTrue();
        }
    }

    @Test
    void blockRefusesScramAndEndsConsoleSession() throws Exception {
        fixture.createUser("carol");
        var login = "{\"user\":\"carol\",\"password\":\"%s\"}".formatted(PASSWORD);
        var cookie = Pattern.compile("(?i)set-cookie: ([^;]+)").matcher(post("/login", "", login));
        assertThat(cookie.find()).isTrue();
        var whoAmI = "/weir.v1.SecurityService/WhoAmI";
        assertThat(post(whoAmI, cookie.group(1), "{}")).contains(" 200 ", "carol");

        admin("user block carol");

        assertThat(post(whoAmI, cookie.group(1), "{}")).startsWith("HTTP/1.1 401");
        assertThat(post("/login", "", login)).startsWith("HTTP/1.1 401").contains("blocked");
        var config =
                fixture.kafkaConfig(fixture.noCertificate(), "SCRAM-SHA-256", "carol", PASSWORD);
        try (var kafka = Admin.create(config)) {
            assertThatThrownBy(() -> kafka.listTopics().names().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class)
                    .hasMessageContaining("blocked");
        }
    }

    private static String post(String path, String cookie, String json) throws IOException {
        try (var socket = fixture.socket(fixture.noCertificate())) {
            var request =
                    String.join(
                            "\r\n",
                            "POST " + path + " HTTP/1.0",
                            "Host: 127.0.0.1",
                            "Cookie: " + cookie,
                            "Content-Type: application/json",
                            "Content-Length: " + json.getBytes(UTF_8).length,
                            "",
                            json);
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void blockDoesNotApplyToSuperUserOrCaller() {
        var superUser = whoAmI(fixture.cluster().channel(1));
        var dave = fixture.certificate("dave", VALIDITY);

        admin("user block " + superUser);

        assertThat(admin("user whoami")).contains("super user");
        assertThat(run(fixture.certificate(superUser, VALIDITY), 2, "user whoami").exitCode())
                .isOne();
        assertThat(run(dave, 2, "user block dave").err()).contains("must not contain the caller");
        assertThat(run(dave, 2, "user block anonymous").err()).contains("reserved");
        assertThat(admin("user unblock dave")).contains("was not blocked");
    }

    @Test
    void commandsNameTheOwnerOfMemoryAndBoundTheConnections() throws Exception {
        fixture.createTopic("orders", 1);
        var erin = fixture.certificate("erin", VALIDITY);
        try (var kafka = Admin.create(fixture.kafkaConfig(erin))) {
            var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0));
            kafka.alterConsumerGroupOffsets("reports", offsets).all().get();

            await("the usage names erin")
                    .untilAsserted(
                            () -> assertThat(admin("cluster usage")).contains("user \"erin\""));
            assertThat(admin("cluster usage --output json")).contains("\"user\":\"erin\"");
            assertThat(admin("cluster connections --user erin"))
                    .containsPattern("erin +127.0.0.1 +\\d+ +kafka +adminclient");
            var one = run(fixture.cluster().adminProfile(), 2, "cluster connections --max 1");
            assertThat(one.out().lines()).hasSize(2);
            assertThat(one.err()).contains("showing 1 of");
        }
    }
}
