// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.ClientException.HandshakeFailed;
import dev.weir.client.ClientException.HandshakeFailed.Kind;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Credentials;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Receipt;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.TlsServerCredentials;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the Java client against a node with `tls.dir`: logins, renewed credentials, and failures.
@Tag("services")
@Timeout(60)
class SecureClientTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();
    private static final Duration POLL = Duration.ofMillis(5);
    private static final Duration LIFETIME = Duration.ofSeconds(3);

    /// Longer than a test may take, so that a test fails if the client retries.
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(5);

    @TempDir static Path shared;
    private static ECKey issuerKey;
    private static TestNode node;
    private static WeirClient admin;

    @TempDir Path directory;

    @BeforeAll
    static void start() throws Exception {
        issuerKey = new ECKeyGenerator(Curve.P_256).generate();
        var keys = Files.writeString(shared.resolve("jwks"), new JWKSet(issuerKey).toString());
        node =
                TestCluster.singleNode(
                        shared,
                        Map.of(
                                "tls.dir", AUTHORITY.node(shared.resolve("tls"), 1).toString(),
                                "sasl.oauthbearer.jwks.endpoint.url", keys.toUri().toString(),
                                "sasl.oauthbearer.expected.issuer", "issuer",
                                "sasl.oauthbearer.expected.audience", "weir",
                                "sasl.oauthbearer.clock.skew.seconds", "0"));
        admin = WeirClient.connect(config(AUTHORITY.superUser(shared.resolve("admin"))));
        admin.admin()
                .security()
                .createAcls(
                        List.of(
                                allowAll(AclResourceType.ACL_RESOURCE_TYPE_TOPIC),
                                allowAll(AclResourceType.ACL_RESOURCE_TYPE_GROUP)));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    /// A gRPC client keeps using its old certificate although its key manager has loaded the
    /// renewed one (spring-boot 49831, tikv/client-java 608).
    @Test
    void streamsContinueWithRenewedCertificate() throws Exception {
        var expiry = Instant.now().plus(LIFETIME);
        AUTHORITY.issue(directory, new Principal.User("ann"), it -> it.notAfter(expiry));

        assertStreamsContinue(
                "ok-certificate",
                config(directory),
                () -> {
                    AUTHORITY.user(directory, "ann");
                    return expiry;
                });
    }

    /// A token file is read only once, so a rotated token needs a restart
    /// (NVIDIA/multi-storage-client PR 88).
    @Test
    void streamsContinueWithRenewedTokenFile() throws Exception {
        var expiry = Instant.now().plus(LIFETIME);
        var file = Files.writeString(directory.resolve("token"), token(expiry) + "\n");

        assertStreamsContinue(
                "ok-token",
                config(AUTHORITY.trustOnly(directory)).withCredentials(Credentials.tokenFile(file)),
                () -> {
                    Files.writeString(file, token(expiry.plusSeconds(600)));
                    return expiry;
                });
    }

    @Test
    void producerAndReaderFailAtOnceWithChangedPasswordAndRecover() throws Exception {
        var security = admin.admin().security();
        security.createUser("jürgen", "first,=:пароль");
        var file = Files.writeString(directory.resolve("password"), "first,=:пароль\n");
        var config =
                config(AUTHORITY.trustOnly(directory))
                        .withCredentials(Credentials.passwordFile("jürgen", file));
        admin.admin().createTopic(NewTopic.of("ok-password", 1), false);
        var record = ProducerRecord.ofUtf8("ok-password", "x");

        try (var client = WeirClient.connect(config);
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("ok-password", StartPosition.EARLIEST);
            producer.send(record).join();
            assertThat(reader.poll(REQUEST_TIMEOUT)).hasSize(1);

            security.setPassword("jürgen", "second password");
            assertThatThrownBy(() -> reader.poll(REQUEST_TIMEOUT))
                    .hasMessageContaining("password is wrong");
            // The node may accept records until it ends the producer's stream.
            assertThatThrownBy(
                            () ->
                                    Stream.generate(() -> producer.send(record))
                                            .forEach(CompletableFuture::join))
                    .hasStackTraceContaining("password is wrong");

            Files.writeString(file, "second password");
            producer.send(record).join();
            assertThat(reader.poll(REQUEST_TIMEOUT).getFirst().offset()).isEqualTo(1);
        }
    }

    @Test
    void retriesWhileTokenSupplierFails() throws Exception {
        var token = token(Instant.now().plusSeconds(600));
        var calls = new AtomicInteger();
        var credentials =
                Credentials.token(
                        () -> {
                            if (calls.incrementAndGet() < 3) {
                                throw new IllegalStateException("the issuer is down");
                            }
                            return token;
                        });

        try (var client =
                WeirClient.connect(
                        config(AUTHORITY.trustOnly(directory)).withCredentials(credentials))) {
            assertThat(client.admin().security().whoAmI().getName()).isEqualTo("ann");
        }
    }

    @Test
    void everyKindOfClientFailsAtOnceWithCause() {
        admin.admin().createTopic(NewTopic.of("secret", 1), false);
        var foreign = new TestCertificates().user(directory.resolve("foreign"), "ann");

        assertAllFail(ConnectionConfig.of(address()), "requires TLS");
        assertAllFail(config(AUTHORITY.trustOnly(foreign)), "rejected the certificate");
        assertAllFail(config(AUTHORITY.trustOnly(directory)), "requires a client certificate");
        assertAllFail(config(AUTHORITY.user(directory, "ann")), "is not authorized");
    }

    @Test
    void sameClientConnectsOnceItsExpiredCertificateIsReplaced() {
        AUTHORITY.issue(
                directory,
                new Principal.User("ann"),
                it -> it.notAfter(Instant.now().minusSeconds(60)));

        try (var client = WeirClient.connect(config(directory))) {
            assertThatThrownBy(client.admin()::serverInfo).hasMessageContaining("which expired at");

            AUTHORITY.user(directory, "bob");
            assertThat(client.admin().security().whoAmI().getName()).isEqualTo("bob");
        }
    }

    @Test
    void refusesServerWithInvalidCertificate() throws IOException {
        var id = new Principal.Node(1);
        var past = Instant.now().minusSeconds(60);

        assertServerRefused(
                new TestCertificates().node(directory, 1), Kind.SERVER_CERTIFICATE_UNTRUSTED);
        assertServerRefused(
                AUTHORITY.issue(directory, id, it -> it.notAfter(past)),
                Kind.SERVER_CERTIFICATE_EXPIRED);
        assertServerRefused(
                AUTHORITY.issue(
                        directory,
                        TestCertificates.builder()
                                .subject("CN=other")
                                .addSanDnsName("other.example")),
                Kind.WRONG_HOST_NAME);
    }

    @Test
    void systemTrustExcludesPrivateAuthority() {
        try (var client = WeirClient.connect(ConnectionConfig.of(address()).withTls())) {
            assertThatThrownBy(client.admin()::serverInfo)
                    .hasMessageContaining("not signed by an authority in the JDK's trust store");
        }
    }

    /// Checks that a client fails if the server is its only reachable node, and otherwise skips it.
    private static void assertServerRefused(Path certificate, Kind kind) throws IOException {
        Server server =
                Grpc.newServerBuilderForPort(
                                0,
                                TlsServerCredentials.create(
                                        certificate.resolve("tls.crt").toFile(),
                                        certificate.resolve("tls.key").toFile()))
                        .build()
                        .start();
        var config = config(shared.resolve("admin"));
        var invalid = "127.0.0.1:" + server.getPort() + ",localhost:" + server.getPort();
        try (var failing =
                        WeirClient.connect(config.withBootstrapServers(invalid + ",127.0.0.1:1"));
                var working =
                        WeirClient.connect(
                                config.withBootstrapServers(invalid + "," + address()))) {
            assertThatThrownBy(failing.admin()::serverInfo)
                    .isInstanceOfSatisfying(
                            HandshakeFailed.class, e -> assertThat(e.kind()).isEqualTo(kind));
            assertThat(working.admin().security().whoAmI().getSuperUser()).isTrue();
        } finally {
            server.shutdownNow();
        }
    }

    private static void assertAllFail(ConnectionConfig config, String cause) {
        try (var client = WeirClient.connect(config.withRequestTimeout(REQUEST_TIMEOUT));
                var producer =
                        client.producer(ProducerConfig.DEFAULT.withMaxBlock(REQUEST_TIMEOUT));
                var reader = client.reader(ReaderConfig.DEFAULT);
                var consumer = client.consumer(ConsumerConfig.of("secret", "secret"))) {
            assertThatThrownBy(() -> client.admin().deleteTopic("secret"))
                    .hasMessageContaining(cause);
            assertThatThrownBy(() -> producer.send(ProducerRecord.ofUtf8("secret", "x")).join())
                    .hasMessageContaining(cause);
            reader.assign(new TopicPartition("secret", 0), StartPosition.EARLIEST);
            assertThatThrownBy(() -> reader.poll(REQUEST_TIMEOUT)).hasMessageContaining(cause);
            assertThatThrownBy(() -> consumer.poll(REQUEST_TIMEOUT)).hasMessageContaining(cause);
        }
    }

    /// Replaces a client's credentials, and returns the time at which the old ones expire.
    private interface Renewal {
        Instant run() throws Exception;
    }

    /// Produces, reads and consumes until a second after the first credentials have expired.
    private static void assertStreamsContinue(
            String topic, ConnectionConfig config, Renewal renewal) throws Exception {
        admin.admin().createTopic(NewTopic.of(topic, 1), false);
        var receipts = new ArrayList<CompletableFuture<Receipt>>();
        var read = new ArrayList<ConsumerRecord>();
        var consumed = new ArrayList<ConsumerRecord>();
        try (var client = WeirClient.connect(config);
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT);
                var consumer = client.consumer(ConsumerConfig.of(topic, topic))) {
            reader.assign(topic, StartPosition.EARLIEST);
            receipts.add(producer.send(ProducerRecord.ofUtf8(topic, "0")));
            read.addAll(reader.poll(REQUEST_TIMEOUT));
            var end = renewal.run().plusSeconds(1);
            while (Instant.now().isBefore(end)
                    || read.size() < receipts.size()
                    || consumed.size() < receipts.size()) {
                if (Instant.now().isBefore(end)) {
                    receipts.add(producer.send(ProducerRecord.ofUtf8(topic, "" + receipts.size())));
                }
                read.addAll(reader.poll(POLL));
                consumed.addAll(consumer.poll(POLL));
            }
            consumer.commitSync();
        }

        receipts.forEach(CompletableFuture::join);
        var sent = IntStream.range(0, receipts.size()).mapToObj(String::valueOf).toList();
        assertThat(read).map(SecureClientTest::value).isEqualTo(sent);
        assertThat(consumed).map(SecureClientTest::value).isEqualTo(sent);
    }

    private static String value(ConsumerRecord record) {
        return new String(record.record().valueBytes(), UTF_8);
    }

    private static String token(Instant expiry) throws Exception {
        var claims =
                new JWTClaimsSet.Builder()
                        .issuer("issuer")
                        .audience("weir")
                        .subject("ann")
                        .expirationTime(Date.from(expiry))
                        .build();
        var token = new SignedJWT(new JWSHeader(JWSAlgorithm.ES256), claims);
        token.sign(new ECDSASigner(issuerKey));
        return token.serialize();
    }

    /// Returns an ACL that lets every user do anything with the resources whose names start with
    /// `ok-`.
    private static AclBinding allowAll(AclResourceType type) {
        return AclBinding.newBuilder()
                .setResourceType(type)
                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_PREFIXED)
                .setResourceName("ok-")
                .setPrincipal("User:*")
                .setHost("*")
                .setOperation(AclOperation.ACL_OPERATION_ALL)
                .setPermission(AclPermission.ACL_PERMISSION_ALLOW)
                .build();
    }

    private static ConnectionConfig config(Path profile) {
        return ConnectionConfig.ofProfile(profile)
                .withBootstrapServers(address())
                .withRequestTimeout(REQUEST_TIMEOUT);
    }

    private static String address() {
        return "127.0.0.1:" + node.node().port();
    }
}
