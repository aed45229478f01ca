// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.AuthenticationFixture.PASSWORD;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.it.TestTools;
import dev.weir.record.Compression;

import io.netty.buffer.ByteBufUtil;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;

/// Tests logins over Kafka's protocol with Kafka's Java client, kcat, and hand-written messages.
@Tag("long")
class KafkaAuthenticationTest {

    private static final String TOPIC = "orders";
    private static final String SPECIAL_NAME = "Böqüárd,=x";
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir private static Path directory;
    private static AuthenticationFixture node;

    /// Opened at the start, so that its timeout passes during the other tests.
    private static RawKafkaClient stalled;

    @BeforeAll
    static void start() throws Exception {
        node = AuthenticationFixture.startNode(directory, Map.of());
        stalled = raw();
        assertThat(handshake(stalled, 1, "PLAIN")).isEqualTo(Errors.NONE);
        node.createTopic(TOPIC, 1);
        List.of("alice", "bob", SPECIAL_NAME).forEach(node::createUser);
    }

    @AfterAll
    static void stop() {
        try {
            assertThat(stalled.isClosed()).as("a login that is never completed times out").isTrue();
            assertThat(node.metric("weir_authentication_failures_total", "timeout")).isPositive();
        } finally {
            stalled.close();
            node.close();
        }
    }

    @BeforeEach
    void forgetUsers() {
        var _ = node.takeUsers();
    }

    /// A user whose name has letters outside ASCII can be created, but cannot log in with SCRAM
    /// (redpanda #9567).
    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"})
    void javaClientLogsInWithSpecialCharacters(String mechanism) throws Exception {
        send(node.kafkaConfig(node.noCertificate(), mechanism, SPECIAL_NAME, PASSWORD));

        assertThat(node.takeUsers()).containsExactly(SPECIAL_NAME);
    }

    @Tag("clients")
    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"})
    void kcatLogsInWithSpecialCharacters(String mechanism) throws Exception {
        var output =
                kcat(
                        "security.protocol=sasl_ssl\nsasl.mechanisms=%s\nsasl.username=%s\nsasl.password=%s"
                                .formatted(mechanism, SPECIAL_NAME, PASSWORD),
                        "-L");

        assertThat(output).contains("topic \"orders\" with 1 partitions");
        assertThat(node.takeUsers()).containsExactly(SPECIAL_NAME);
    }

    @Test
    void saslTakesPrecedenceOverTheCertificateAndNeverFallsBackToIt() throws Exception {
        var carol = node.certificate("carol", HOUR);
        send(node.kafkaConfig(carol));
        assertThat(node.takeUsers()).containsExactly("carol");

        send(node.kafkaConfig(carol, "SCRAM-SHA-256", "alice", PASSWORD));
        assertThat(node.takeUsers()).containsExactly("alice");

        assertThatThrownBy(() -> send(node.kafkaConfig(carol, "SCRAM-SHA-256", "alice", "wrong")))
                .hasCauseInstanceOf(SaslAuthenticationException.class)
                .hasMessageContaining("the user name or password is wrong");
        try (var client = new RawKafkaClient(node.socket(carol))) {
            assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.NONE);
            client.send(
                    KafkaApi.SASL_AUTHENTICATE,
                    1,
                    new SaslAuthenticateRequestData().setAuthBytes(plain("alice", "wrong")));
            client.send(KafkaApi.PRODUCE, 9, produce());
            assertThat(client.receive().correlationId()).isEqualTo(1);
            assertThat(client.isClosed()).isTrue();
        }
        assertThat(node.takeUsers()).isEmpty();
        assertThat(
                        node.metric(
                                "weir_authentication_failures_total",
                                "SCRAM-SHA-256",
                                "invalid_password"))
                .isPositive();
    }

    @Test
    void javaClientLogsInWithATokenAndReportsItsRefusal() throws Exception {
        send(tokenConfig(node.token("dave", HOUR)));
        assertThat(node.takeUsers()).containsExactly("dave");

        assertThatThrownBy(() -> send(tokenConfig(node.token("dave", HOUR.negated()))))
                .hasCauseInstanceOf(SaslAuthenticationException.class)
                .hasMessageContaining("the token has expired");
    }

    /// A Kafka client without SASL only sees timeouts (librdkafka #4831).
    @Test
    void javaClientsWithoutCredentialsReportAnAuthorizationError() throws Exception {
        var config = node.kafkaConfig(node.noCertificate());
        assertThatThrownBy(() -> send(config))
                .rootCause()
                .isInstanceOf(AuthorizationException.class);
        try (var admin = Admin.create(config)) {
            for (var result :
                    List.of(
                            admin.describeCluster().clusterId(),
                            admin.describeTopics(List.of(TOPIC)).allTopicNames(),
                            admin.createTopics(List.of(new NewTopic("new", 1, (short) 1))).all(),
                            admin.listGroups().all())) {
                assertThatThrownBy(() -> result.get(20, TimeUnit.SECONDS))
                        .rootCause()
                        .isInstanceOf(AuthorizationException.class);
            }
            // This call ignores errors. kafka-topics also lists internal topics.
            assertThat(admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get())
                    .containsExactly("__authentication_required");
        }
        for (var protocol : List.of("classic", "consumer")) {
            config.putAll(Map.of("group.id", "g", "group.protocol", protocol));
            try (var consumer =
                    new KafkaConsumer<>(
                            config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(TOPIC));
                assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(20)))
                        .isInstanceOf(AuthorizationException.class);
            } catch (KafkaException e) {
                assertThat(e)
                        .as("closing may report the error again")
                        .rootCause()
                        .isInstanceOf(AuthorizationException.class);
            }
        }
        assertThat(node.takeUsers()).isEmpty();
    }

    @Tag("clients")
    @Test
    void kcatWithoutCredentialsReportsAnAuthorizationError() throws Exception {
        var record = Files.writeString(directory.resolve("record"), "a");

        assertThat(kcat("security.protocol=ssl", "-L"))
                .contains("authorization failed")
                .doesNotContain(TOPIC);

        assertThat(kcat("security.protocol=ssl", "-C", "-t", TOPIC))
                .contains("authorization failed");
        assertThat(kcat("security.protocol=ssl", "-P", "-t", TOPIC, record.toString()))
                .contains("authorization failed");
    }

    @Test
    void onlyTheListedRequestsAreAnsweredWithoutCredentials() throws Exception {
        var denied =
                Set.of(
                        KafkaApi.METADATA,
                        KafkaApi.FIND_COORDINATOR,
                        KafkaApi.INIT_PRODUCER_ID,
                        KafkaApi.DESCRIBE_CLUSTER,
                        KafkaApi.DESCRIBE_TOPIC_PARTITIONS,
                        KafkaApi.CREATE_TOPICS,
                        KafkaApi.LIST_GROUPS,
                        KafkaApi.DESCRIBE_ACLS);
        for (var api : KafkaApi.values()) {
            if (api.name().startsWith("SASL_") || api == KafkaApi.API_VERSIONS) {
                continue;
            }
            try (var client = raw()) {
                if (!denied.contains(api)) {
                    double before = closedBeforeLogin();
                    client.sendBytes(ByteBuffer.allocate(6).putInt(20).putShort(api.key()).array());
                    assertThat(client.isClosed()).isTrue();
                    assertThat(closedBeforeLogin()).as("%s", api).isGreaterThan(before);
                    continue;
                }
                var type = ApiMessageType.fromApiKey(api.key());
                var request = type.newRequest();
                if (request instanceof DescribeAclsRequestData filter) {
                    filter.setResourceTypeFilter((byte) 1)
                            .setOperation((byte) 1)
                            .setPermissionType((byte) 1);
                }
                for (int version = api.minVersion(); version <= api.maxVersion(); version++) {
                    assertThat(client.call(api, version, request, type.newResponse()).toString())
                            .doesNotContain(TOPIC);
                }
            }
        }
        assertThat(node.takeUsers()).isEmpty();
    }

    @Test
    void responsesWithoutCredentialsAreFewAndSmall() throws Exception {
        // The first has a large response, and the second is itself too large.
        for (int keys : new int[] {1_000, 20_000}) {
            try (var client = raw()) {
                var request =
                        new FindCoordinatorRequestData()
                                .setCoordinatorKeys(Collections.nCopies(keys, ""));
                var frame = RawKafkaClient.frame(KafkaApi.FIND_COORDINATOR, 4, 0, request);
                client.sendBytes(Arrays.copyOf(frame, Math.min(frame.length, 2_000)));
                assertThat(client.isClosed()).isTrue();
            }
        }
        try (var client = raw()) {
            for (int i = 0; i < 32; i++) {
                client.send(KafkaApi.API_VERSIONS, 0, new ApiVersionsRequestData());
                var _ = client.receive();
            }
            client.send(KafkaApi.API_VERSIONS, 0, new ApiVersionsRequestData());
            assertThat(client.isClosed()).isTrue();
        }
    }

    private static double closedBeforeLogin() {
        return node.metric("weir_connections_refused_total", "unauthenticated_traffic");
    }

    @Test
    void noRequestWithoutCredentialsReachesAService() throws Exception {
        try (var client = raw()) {
            client.send(KafkaApi.PRODUCE, 9, produce());
            assertThat(client.isClosed()).isTrue();
        }
        try (var client = raw()) {
            var metadata =
                    client.call(
                            KafkaApi.METADATA,
                            12,
                            new MetadataRequestData().setTopics(null),
                            new MetadataResponseData());
            assertThat(metadata.clusterId()).isNull();
            assertThat(metadata.topics())
                    .extracting(topic -> topic.name())
                    .containsExactly("__authentication_required");
            assertThat(node.takeUsers()).isEmpty();

            assertThat(login(client, "alice").errorCode())
                    .as("the client may still log in")
                    .isZero();
        }
    }

    @Test
    void contextFieldOfAClientIsIgnored() throws Exception {
        try (var client = raw()) {
            for (var part :
                    ContextField.greeting(ContextHeader.encode(RequestContext.ofNode(1), 0))) {
                client.sendBytes(ByteBufUtil.getBytes(part));
                part.release();
            }
            var _ = client.receive();

            client.send(KafkaApi.PRODUCE, 9, produce());
            assertThat(client.isClosed()).isTrue();
        }
    }

    /// An old client sends SASL messages without request headers, and never learns when its session
    /// ends (librdkafka #3293).
    @Test
    void oldClientLogsInWithRawTokens() throws Exception {
        try (var client = raw()) {
            assertThat(handshake(client, 0, "PLAIN")).isEqualTo(Errors.NONE);
            var token = plain("alice", PASSWORD);
            for (byte each :
                    ByteBuffer.allocate(4 + token.length).putInt(token.length).put(token).array()) {
                client.sendBytes(new byte[] {each});
            }
            client.send(KafkaApi.PRODUCE, 3, produce());

            assertThat(client.receive().bytes().remaining()).isZero();
            assertThat(errorOf(client.receive().as(new ProduceResponseData(), KafkaApi.PRODUCE, 3)))
                    .isEqualTo(Errors.NONE);
            assertThat(node.takeUsers()).containsExactly("alice");
        }
        for (int length : new int[] {0, -1, 1 << 20}) {
            try (var client = raw()) {
                assertThat(handshake(client, 0, "PLAIN")).isEqualTo(Errors.NONE);
                client.sendBytes(ByteBuffer.allocate(4).putInt(length).array());
                assertThat(client.isClosed()).isTrue();
            }
        }
    }

    @Test
    void reorderedSaslRequestsCloseTheConnection() throws Exception {
        try (var client = raw()) {
            assertThat(authenticate(client, plain("alice", PASSWORD)).errorCode())
                    .isEqualTo(Errors.ILLEGAL_SASL_STATE.code());
            assertThat(client.isClosed()).isTrue();
        }
        try (var client = raw()) {
            assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.NONE);
            assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.ILLEGAL_SASL_STATE);
            assertThat(client.isClosed()).isTrue();
        }
        try (var client = raw()) {
            assertThat(login(client, "alice").errorCode()).isZero();
            assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.NONE);
            client.send(KafkaApi.PRODUCE, 9, produce());
            assertThat(client.isClosed()).isTrue();
        }
        try (var client = raw()) {
            assertThat(handshake(client, 1, "GSSAPI")).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM);
            assertThat(client.isClosed()).isTrue();
        }
        assertThat(node.takeUsers()).isEmpty();
    }

    @Test
    void largeRequestIsAcceptedOnlyAfterTheLogin() throws Exception {
        var large =
                RecordRequestFactory.produce(
                        -1,
                        TOPIC,
                        0,
                        RecordRequestFactory.batch(Compression.NONE, "x".repeat(50_000)));
        try (var client = raw()) {
            client.sendBytes(
                    Arrays.copyOf(RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 0, large), 100));
            assertThat(client.isClosed()).isTrue();
            assertThat(node.metric("weir_authentication_failures_total", "\"none\"", "malformed"))
                    .isPositive();
        }
        try (var client = raw()) {
            assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.NONE);
            client.send(
                    KafkaApi.SASL_AUTHENTICATE,
                    0,
                    new SaslAuthenticateRequestData().setAuthBytes(plain("alice", PASSWORD)));
            client.send(KafkaApi.PRODUCE, 9, large);
            var _ = client.receive();
            assertThat(errorOf(client.receive().as(new ProduceResponseData(), KafkaApi.PRODUCE, 9)))
                    .isEqualTo(Errors.NONE);
        }
    }

    @Test
    void loginAsAnotherUserIsRefusedAfterOpenProducesAreAnswered() throws Exception {
        try (var client = raw()) {
            assertThat(login(client, "alice").errorCode()).isZero();
            client.send(KafkaApi.PRODUCE, 9, produce());
            client.send(
                    KafkaApi.SASL_HANDSHAKE,
                    1,
                    new SaslHandshakeRequestData().setMechanism("PLAIN"));
            assertThat(errorOf(client.receive().as(new ProduceResponseData(), KafkaApi.PRODUCE, 9)))
                    .isEqualTo(Errors.NONE);
            var _ = client.receive();

            assertThat(authenticate(client, plain("bob", PASSWORD)).errorMessage())
                    .contains("cannot change");
            assertThat(client.isClosed()).isTrue();
            assertThat(node.takeUsers()).containsExactly("alice");
        }
    }

    @Test
    void connectionEndsWhenItsPasswordChanges() throws Exception {
        node.createUser("erin");
        try (var erin = raw();
                var alice = raw()) {
            assertThat(login(erin, "erin").errorCode()).isZero();
            assertThat(login(alice, "alice").errorCode()).isZero();
            node.changePassword("erin");

            assertThat(erin.isClosed()).isTrue();
            assertThat(
                            errorOf(
                                    alice.call(
                                            KafkaApi.PRODUCE,
                                            9,
                                            produce(),
                                            new ProduceResponseData())))
                    .isEqualTo(Errors.NONE);
        }
    }

    @Test
    void connectionsEndWithTheirCertificateOrTokenAfterTheOpenRequest() throws Exception {
        node.createTopic("empty", 1);
        try (var byCertificate =
                        new RawKafkaClient(
                                node.socket(node.certificate("carol", Duration.ofSeconds(4))));
                var byToken = raw()) {
            byCertificate.send(
                    KafkaApi.FETCH,
                    12,
                    RecordRequestFactory.fetch("empty", 0, 0).setMinBytes(1).setMaxWaitMs(60_000));
            assertThat(handshake(byToken, 1, "OAUTHBEARER")).isEqualTo(Errors.NONE);
            var message = "n,,\1auth=Bearer " + node.token("dave", Duration.ofSeconds(4)) + "\1\1";
            assertThat(
                            authenticate(byToken, message.getBytes(StandardCharsets.UTF_8))
                                    .sessionLifetimeMs())
                    .isBetween(1L, 4_000L);
            byToken.send(
                    KafkaApi.FETCH,
                    12,
                    RecordRequestFactory.fetch("empty", 0, 0).setMinBytes(1).setMaxWaitMs(4_000));
            byToken.send(KafkaApi.PRODUCE, 9, produce());

            for (var client : List.of(byCertificate, byToken)) {
                var fetched = client.receive().as(new FetchResponseData(), KafkaApi.FETCH, 12);
                assertThat(fetched.responses().getFirst().partitions().getFirst().errorCode())
                        .isZero();
                assertThat(client.isClosed()).isTrue();
            }
        }
    }

    @Test
    void shareSessionCannotBeUsedByAnotherUser() throws Exception {
        try (var alice = raw();
                var bob = raw()) {
            assertThat(login(alice, "alice").errorCode()).isZero();
            assertThat(login(bob, "bob").errorCode()).isZero();
            var join =
                    new ShareGroupHeartbeatRequestData()
                            .setGroupId("queue")
                            .setMemberId("member")
                            .setSubscribedTopicNames(List.of(TOPIC));
            await("the share group")
                    .until(
                            () ->
                                    alice.call(
                                            KafkaApi.SHARE_GROUP_HEARTBEAT,
                                            1,
                                            join,
                                            new ShareGroupHeartbeatResponseData()),
                            response -> response.errorCode() == 0);
            assertThat(shareFetch(alice, 0)).isEqualTo(Errors.NONE);

            assertThat(shareFetch(bob, -1)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);

            assertThat(shareFetch(alice, -1)).isEqualTo(Errors.NONE);
        }
    }

    private static Errors shareFetch(RawKafkaClient client, int epoch) {
        var request =
                new ShareFetchRequestData()
                        .setGroupId("queue")
                        .setMemberId("member")
                        .setShareSessionEpoch(epoch);
        return Errors.forCode(
                client.call(KafkaApi.SHARE_FETCH, 2, request, new ShareFetchResponseData())
                        .errorCode());
    }

    private static RawKafkaClient raw() throws IOException {
        return new RawKafkaClient(node.socket(node.noCertificate()));
    }

    private static Errors handshake(RawKafkaClient client, int version, String mechanism) {
        var request = new SaslHandshakeRequestData().setMechanism(mechanism);
        return Errors.forCode(
                client.call(
                                KafkaApi.SASL_HANDSHAKE,
                                version,
                                request,
                                new SaslHandshakeResponseData())
                        .errorCode());
    }

    private static SaslAuthenticateResponseData authenticate(
            RawKafkaClient client, byte[] message) {
        return client.call(
                KafkaApi.SASL_AUTHENTICATE,
                2,
                new SaslAuthenticateRequestData().setAuthBytes(message),
                new SaslAuthenticateResponseData());
    }

    static SaslAuthenticateResponseData login(RawKafkaClient client, String user) {
        assertThat(handshake(client, 1, "PLAIN")).isEqualTo(Errors.NONE);
        return authenticate(client, plain(user, PASSWORD));
    }

    private static byte[] plain(String user, String password) {
        return ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
    }

    private static ApiMessage produce() {
        return RecordRequestFactory.produce(
                -1, TOPIC, 0, RecordRequestFactory.batch(Compression.NONE, "a"));
    }

    private static Errors errorOf(ProduceResponseData response) {
        return Errors.forCode(
                response.responses().iterator().next().partitionResponses().getFirst().errorCode());
    }

    private static void send(Map<String, Object> config) throws Exception {
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, "a")).get();
        }
    }

    private static Map<String, Object> tokenConfig(String token) throws IOException {
        var config = node.kafkaConfig(node.noCertificate());
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", "OAUTHBEARER");
        config.put("sasl.login.callback.handler.class", FixedToken.class);
        config.put(
                "sasl.jaas.config",
                OAuthBearerLoginModule.class.getName() + " required token=\"" + token + "\";");
        return config;
    }

    /// Runs kcat until it exits, and returns its output.
    private static String kcat(String settings, String... arguments) throws Exception {
        var file =
                Files.writeString(
                        directory.resolve("kcat.conf"),
                        "ssl.ca.location="
                                + node.noCertificate().resolve("ca.crt")
                                + "\n"
                                + settings
                                + "\n");
        var output = directory.resolve("kcat.out");
        var command = new ArrayList<>(List.of(TestTools.find("kcat"), "-F", file.toString()));
        command.addAll(List.of("-b", "127.0.0.1:" + node.port()));
        command.addAll(List.of(arguments));
        var process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(process.waitFor(20, TimeUnit.SECONDS))
                    .as("kcat exits: %s", Files.readString(output))
                    .isTrue();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }

    /// Gives Kafka's client the token in its JAAS options.
    public static final class FixedToken implements AuthenticateCallbackHandler {

        private String token;

        @Override
        public void configure(
                Map<String, ?> config, String mechanism, List<AppConfigurationEntry> entries) {
            token = (String) entries.getFirst().getOptions().get("token");
        }

        @Override
        public void handle(Callback[] callbacks) {
            if (callbacks[0] instanceof OAuthBearerTokenCallback callback) {
                long nowMs = System.currentTimeMillis();
                callback.token(
                        new BasicOAuthBearerToken(
                                token, Set.of(), nowMs + HOUR.toMillis(), "any", nowMs));
            }
        }

        @Override
        public void close() {}
    }
}
