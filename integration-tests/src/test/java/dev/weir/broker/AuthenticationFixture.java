// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.CreateAclsRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateUserRequest;
import dev.weir.api.v1.DeleteUserRequest;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.SetPasswordRequest;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.testkit.FreePorts;

import io.grpc.ManagedChannel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/// Configures a [TestCluster] with TLS and a token issuer, and creates the credentials of its
/// clients. Every user may do everything, so only authentication can refuse a request.
public final class AuthenticationFixture implements AutoCloseable {

    public static final String PASSWORD = "correct,=:hörse";

    private static final String ISSUER = "https://issuer.example";

    private final Path directory;
    private final TestCertificates certificates = new TestCertificates();
    private final ECKey issuerKey;
    private final Set<Principal> authorized = ConcurrentHashMap.newKeySet();
    private final TestCluster cluster;
    private final TestNode node;
    private final ManagedChannel admin;

    private AuthenticationFixture(
            Path directory, int nodeCount, IntFunction<Map<String, String>> overrides)
            throws Exception {
        this.directory = directory;
        issuerKey = new ECKeyGenerator(Curve.P_256).keyID("1").generate();
        var keys =
                Files.writeString(directory.resolve("keys.json"), new JWKSet(issuerKey).toString());
        cluster =
                TestCluster.builder(directory)
                        .nodes(nodeCount)
                        .tls(certificates)
                        .settings(id -> settings(keys, overrides.apply(id)))
                        .authorizer(this::authorize)
                        .start();
        node = cluster.member(1);
        admin = node.channel();
        allowEverything();
    }

    private static Map<String, String> settings(Path keys, Map<String, String> overrides) {
        var settings = new HashMap<String, String>();
        settings.put("sasl.oauthbearer.jwks.endpoint.url", keys.toUri().toString());
        settings.put("sasl.oauthbearer.expected.issuer", ISSUER);
        settings.put("sasl.oauthbearer.expected.audience", "weir");
        settings.put("sasl.oauthbearer.clock.skew.seconds", "0");
        settings.put("connection.failed.authentication.delay.ms", "1");
        settings.putAll(overrides);
        return settings;
    }

    /// Starts one node.
    public static AuthenticationFixture startNode(Path directory, Map<String, String> overrides)
            throws Exception {
        return new AuthenticationFixture(directory, 1, _ -> overrides);
    }

    /// Starts several nodes with a console. Clients connect to the first one by default.
    public static AuthenticationFixture startNodes(Path directory, int count) throws Exception {
        return new AuthenticationFixture(
                directory,
                count,
                _ ->
                        Map.of(
                                "console.enable",
                                "true",
                                "console.address",
                                "127.0.0.1:" + FreePorts.next()));
    }

    /// Starts three nodes. Clients connect to the first one, which is a Kafka gateway.
    public static AuthenticationFixture startGateway(Path directory, Map<String, String> overrides)
            throws Exception {
        var address = "127.0.0.1:" + FreePorts.next();
        return new AuthenticationFixture(
                directory,
                3,
                id -> {
                    var settings = new HashMap<>(overrides);
                    settings.put("kafka.advertised.address", address);
                    if (id == 1) {
                        settings.put("listen.address", address);
                    }
                    return settings;
                });
    }

    private void allowEverything() {
        var acls = CreateAclsRequest.newBuilder();
        Map.of(
                        AclResourceType.ACL_RESOURCE_TYPE_TOPIC,
                        "*",
                        AclResourceType.ACL_RESOURCE_TYPE_GROUP,
                        "*",
                        AclResourceType.ACL_RESOURCE_TYPE_CLUSTER,
                        "kafka-cluster")
                .forEach(
                        (type, name) ->
                                acls.addAclsBuilder()
                                        .setResourceType(type)
                                        .setResourceName(name)
                                        .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                                        .setPrincipal("User:*")
                                        .setHost("*")
                                        .setOperation(AclOperation.ACL_OPERATION_ALL)
                                        .setPermission(AclPermission.ACL_PERMISSION_ALLOW));
        var _ = SecurityServiceGrpc.newBlockingStub(admin).createAcls(acls.build());
    }

    private boolean authorize(RequestContext caller, Authorizer.Action action) {
        if (caller.principal() instanceof Principal.User) {
            authorized.add(caller.principal());
        }
        return true;
    }

    /// Returns the names of the users whose requests have reached a service since the last call.
    public List<String> takeUsers() {
        var names = authorized.stream().map(Principal::name).toList();
        authorized.clear();
        return names;
    }

    public TestCluster cluster() {
        return cluster;
    }

    public int port() {
        return node.node().port();
    }

    /// Returns the sum of the node's series whose names and labels contain all of `parts`.
    public double metric(String... parts) {
        return node.node()
                .scrapeMetrics()
                .lines()
                .filter(line -> !line.startsWith("#") && Stream.of(parts).allMatch(line::contains))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    public void createTopic(String name, int partitions) {
        var _ =
                AdminServiceGrpc.newBlockingStub(admin)
                        .createTopic(
                                CreateTopicRequest.newBuilder()
                                        .setName(name)
                                        .setPartitions(partitions)
                                        .build());
    }

    /// Creates a user with [#PASSWORD].
    public void createUser(String name) {
        var _ =
                SecurityServiceGrpc.newBlockingStub(admin)
                        .createUser(
                                CreateUserRequest.newBuilder()
                                        .setName(name)
                                        .setPassword(PASSWORD)
                                        .build());
    }

    public void limitProducer(String user, double bytesPerSecond) {
        var change =
                QuotaAlteration.newBuilder()
                        .setEntity(QuotaEntity.newBuilder().setUserName(user))
                        .putSet("producer_byte_rate", bytesPerSecond);
        var _ =
                SecurityServiceGrpc.newBlockingStub(admin)
                        .alterQuotas(AlterQuotasRequest.newBuilder().addChanges(change).build());
    }

    public void changePassword(String name) {
        var _ =
                SecurityServiceGrpc.newBlockingStub(admin)
                        .setPassword(
                                SetPasswordRequest.newBuilder()
                                        .setName(name)
                                        .setPassword("other " + PASSWORD)
                                        .build());
    }

    public void deleteUser(String name) {
        var _ =
                SecurityServiceGrpc.newBlockingStub(admin)
                        .deleteUser(DeleteUserRequest.newBuilder().setName(name).build());
    }

    /// Returns a profile with only the CA's certificate.
    public Path noCertificate() {
        return certificates.trustOnly(directory.resolve("trust"));
    }

    /// Returns a profile with a user's certificate.
    public Path certificate(String user, Duration validity) {
        return certificates.issue(
                directory.resolve(UUID.randomUUID().toString()),
                new Principal.User(user),
                builder -> builder.notAfter(Instant.now().plus(validity)));
    }

    /// Returns a token of several KiB.
    public String token(String user, Duration validity) throws JOSEException {
        var claims =
                new JWTClaimsSet.Builder()
                        .issuer(ISSUER)
                        .audience("weir")
                        .subject(user)
                        .claim("groups", "g".repeat(10_000))
                        .expirationTime(Date.from(Instant.now().plus(validity)));
        var token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("1").build(),
                        claims.build());
        token.sign(new ECDSASigner(issuerKey));
        return token.serialize();
    }

    /// Opens a channel, which is closed with the fixture.
    public ManagedChannel channel(Path profile) {
        return node.connect(profile);
    }

    public Socket socket(Path profile) throws IOException {
        var builder =
                SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(profile.resolve("ca.crt").toFile());
        if (Files.exists(profile.resolve("tls.crt"))) {
            builder.keyManager(
                    profile.resolve("tls.crt").toFile(), profile.resolve("tls.key").toFile());
        }
        return ((JdkSslContext) builder.build())
                .context()
                .getSocketFactory()
                .createSocket("127.0.0.1", port());
    }

    /// Returns the settings of a Kafka client that uses TLS without SASL.
    public Map<String, Object> kafkaConfig(Path profile) {
        return KafkaTlsSettings.of(node.address(), profile);
    }

    /// Returns the settings of a Kafka client that logs in with SCRAM or PLAIN.
    public Map<String, Object> kafkaConfig(
            Path profile, String mechanism, String user, String password) {
        var module =
                mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        var config = kafkaConfig(profile);
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", mechanism);
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(module, user, password));
        return config;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
