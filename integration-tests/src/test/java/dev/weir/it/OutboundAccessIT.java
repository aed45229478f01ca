// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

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
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.weir.broker.TestCertificates;
import dev.weir.client.WeirClient;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.outbound.OutboundHttp;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3FaultProxy.Action;
import dev.weir.remote.store.S3Server;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/// Tests the packaged binary in a company's network: behind a forward proxy, with private
/// certificate authorities, and with a bucket that requires encryption. Weir's processes resolve no
/// name other than `localhost`.
@Tag("tiered-storage")
@Isolated("changes the certificate authorities of the process")
class OutboundAccessIT {
    private static final String STORE = "s3.weir.test";
    private static final String BUCKET_HOST = S3Server.BUCKET + "." + STORE;
    private static final String ISSUER = "issuer.weir.test";
    private static final String BACKUP = "s3://" + S3Server.BUCKET + "/backup";
    private static final int RECORDS = 2_000;

    private static final String POLICY =
            """
            {"Version": "2012-10-17", "Statement": [
              {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]},
              {"Effect": "Deny", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::*"],
               "Condition": {"StringNotEquals": {"s3:x-amz-server-side-encryption": "aws:kms"}}}
            ]}
            """;

    private final TestCertificates clusterAuthority = new TestCertificates();
    private final Map<String, String> environment = new HashMap<>();
    private final List<AutoCloseable> servers = new ArrayList<>();

    @TempDir private Path directory;

    @BeforeEach
    void isolate() throws IOException {
        environment.put("HOME", directory.toString());
        environment.put("AWS_EC2_METADATA_DISABLED", "true");
        environment.put(
                "WEIR_JVM_OPTS",
                "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file="
                        + Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n"));
        // The binary would otherwise unpack itself again in the new home directory.
        environment.put("WEIR_CACHE_DIR", WeirBinary.FILE.resolveSibling("unpacked").toString());
    }

    @AfterEach
    void stop() throws Exception {
        for (var server : servers.reversed()) {
            server.close();
        }
        OutboundHttp.configure(System.getenv());
    }

    @Test
    void tiersBacksUpAndRestoresThroughProxyWithPrivateAuthoritiesAndEncryption() throws Exception {
        var storeAuthority = new TestCertificates();
        var issuerAuthority = new TestCertificates();
        var bundle = directory.resolve("bundle.pem");
        Files.writeString(bundle, storeAuthority.authorityPem() + issuerAuthority.authorityPem());
        environment.put(OutboundHttp.CA_BUNDLE, bundle.toString());
        OutboundHttp.configure(environment);
        var tls = issue(storeAuthority, STORE, BUCKET_HOST);
        var store = own(S3Server.minioWithTls(directory.resolve("minio"), tls, STORE));
        var proxy =
                own(
                        new ForwardProxyProcess(
                                directory.resolve("proxy"), List.of(STORE, BUCKET_HOST, ISSUER)));
        environment.put("HTTPS_PROXY", proxy.url());
        environment.putAll(store.assumeRole(POLICY));
        var key = new ECKeyGenerator(Curve.P_256).keyID("k").generate();
        var issuer = startIssuer(issue(issuerAuthority, ISSUER), key);
        var endpoint = "https://" + STORE + ":" + store.port();
        var bucket = BACKUP + " --s3-addressing-style virtual --s3-endpoint " + endpoint;
        var records =
                IntStream.range(0, RECORDS)
                        .mapToObj(i -> i + "x".repeat(1_000) + "\n")
                        .collect(Collectors.joining());

        try (var source = startNode("source", issuer)) {
            var location =
                    "cluster config --config remote.storage.url=s3://%s/tiered --config remote.storage.endpoint=%s --config remote.storage.addressing.style=virtual --config remote.log.upload.interval.ms=1"
                            .formatted(S3Server.BUCKET, endpoint);
            assertThat(asAdmin(source, location, "").assertFailedWithOneLine())
                    .containsSubsequence("403 AccessDenied", "remote.storage.sse");
            asAdmin(
                            source,
                            location
                                    + " --config remote.storage.sse.kms.key.id="
                                    + S3Server.KMS_KEY,
                            "")
                    .assertSucceeded();
            for (var topic : List.of("tiered", "local")) {
                asAdmin(
                                source,
                                "topic create %s --partitions 1 --config remote.storage.enable=%s"
                                        .formatted(topic, topic.equals("tiered")),
                                "")
                        .assertSucceeded();
                asAdmin(source, "produce " + topic, records).assertSucceeded();
            }
            awaitUploaded(source);
            run(
                            "topic list --bootstrap %s --profile %s"
                                    .formatted(source.bootstrap(), tokenProfile(key)),
                            "")
                    .assertSucceeded();

            var create = "backup create " + bucket + " --skip-tiered-records";
            assertThat(asAdmin(source, create, "").err())
                    .containsSubsequence("403 AccessDenied", "--s3-sse");
            asAdmin(source, create + " --s3-sse aws:kms", "").assertSucceeded();
        }

        try (var target = startNode("target", issuer)) {
            asAdmin(target, "backup restore " + bucket, "").assertSucceeded();
            for (var topic : List.of("tiered", "local")) {
                var consume = "consume %s --from-beginning --until-end".formatted(topic);
                assertThat(asAdmin(target, consume, "").assertSucceeded().outText())
                        .isEqualTo(records);
            }
        }
        assertThat(store.encryptionByKey())
                .isNotEmpty()
                .allSatisfy((_, sse) -> assertThat(sse).isEqualTo("aws:kms"));

        assumeRoleThroughProfile(endpoint);
        run("backup verify " + bucket, "").assertSucceeded();
    }

    /// Makes later commands get their credentials from the store's STS.
    private void assumeRoleThroughProfile(String endpoint) throws IOException {
        environment
                .keySet()
                .removeAll(
                        List.of("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"));
        environment.put("AWS_ENDPOINT_URL_STS", endpoint);
        writeAwsFile(
                "config",
                """
                [default]
                region = %s
                role_arn = arn:aws:iam::123456789012:role/weir
                source_profile = user
                [profile user]
                aws_access_key_id = %s
                aws_secret_access_key = %s
                """
                        .formatted(S3Server.REGION, S3Server.ACCESS_KEY, S3Server.SECRET_KEY));
    }

    /// The AWS CLI writes either form of profile. The session's name or the start URL names the
    /// file with the token.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void usesSsoProfileAndAsksForLoginWithoutItsToken(boolean hasSession) throws Exception {
        var aws = own(new S3FaultProxy(0));
        var credentials =
                """
                {"roleCredentials": {"accessKeyId": "sso-key", "secretAccessKey": "sso-secret",
                 "sessionToken": "sso-session", "expiration": %d}}
                """
                        .formatted(Instant.now().plusSeconds(3_600).toEpochMilli());
        aws.setRule(
                request ->
                        "sso-token".equals(request.headers().get("x-amz-sso_bearer_token"))
                                ? new Action.Respond(200, Map.of(), credentials)
                                : Action.DENY);
        environment.put("AWS_ENDPOINT_URL", aws.endpoint());
        var startUrl = "https://login.weir.test";
        writeAwsFile(
                "config",
                """
                [default]
                sso_account_id = 123456789012
                sso_role_name = operator
                %s
                sso_region = us-east-1
                sso_start_url = %s
                """
                        .formatted(
                                hasSession ? "sso_session = acme\n[sso-session acme]" : "",
                                startUrl));

        assertThat(run("backup verify " + BACKUP, "").assertFailedWithOneLine())
                .contains("aws sso login");

        var name =
                MessageDigest.getInstance("SHA-1")
                        .digest((hasSession ? "acme" : startUrl).getBytes(UTF_8));
        writeAwsFile(
                "sso/cache/" + HexFormat.of().formatHex(name) + ".json",
                "{\"accessToken\": \"sso-token\", \"expiresAt\": \"%s\"}"
                        .formatted(Instant.now().plusSeconds(3_600)));
        assertThat(run("backup verify " + BACKUP, "").assertFailedWithOneLine())
                .contains("the store answered 403");
        assertThat(aws.requests().getLast().headers().get("authorization")).contains("sso-key/");
    }

    private <T extends AutoCloseable> T own(T server) {
        servers.add(server);
        return server;
    }

    private void writeAwsFile(String name, String text) throws IOException {
        var file = directory.resolve(".aws").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private Path issue(TestCertificates authority, String... hosts) {
        var builder =
                TestCertificates.builder()
                        .subject("CN=" + hosts[0])
                        .addSanIpAddress("127.0.0.1")
                        .addExtendedKeyUsageServerAuth();
        List.of(hosts).forEach(builder::addSanDnsName);
        return authority.issue(directory.resolve(hosts[0]), builder);
    }

    /// Returns the settings with which a node accepts the issuer's tokens.
    private String startIssuer(Path tls, ECKey key) throws Exception {
        var context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {new ReloadingTls(tls, _ -> {}).keyManager()}, null, null);
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
        var server = HttpsServer.create(address, 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        var keys = new JWKSet(key).toString(true).getBytes(UTF_8);
        server.createContext(
                "/keys",
                exchange -> {
                    try (exchange) {
                        // The proxy's password must not pass through the tunnel.
                        var isLeaked =
                                exchange.getRequestHeaders().containsKey("Proxy-Authorization");
                        exchange.sendResponseHeaders(isLeaked ? 400 : 200, keys.length);
                        exchange.getResponseBody().write(keys);
                    }
                });
        server.start();
        servers.add(() -> server.stop(0));
        return """
        sasl.oauthbearer.jwks.endpoint.url=https://%s:%d/keys
        sasl.oauthbearer.expected.issuer=issuer
        sasl.oauthbearer.expected.audience=weir
        """
                .formatted(ISSUER, address.getPort());
    }

    private Path tokenProfile(ECKey key) throws JOSEException, IOException {
        var claims =
                new JWTClaimsSet.Builder()
                        .issuer("issuer")
                        .audience("weir")
                        .subject("alice")
                        .expirationTime(Date.from(Instant.now().plusSeconds(3_600)))
                        .build();
        var token =
                new SignedJWT(new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k").build(), claims);
        token.sign(new ECDSASigner(key));
        var profile = clusterAuthority.trustOnly(directory.resolve("alice"));
        Files.writeString(profile.resolve("token"), token.serialize());
        Files.writeString(profile.resolve("client.properties"), "token.file=token\n");
        return profile;
    }

    private ProcessCluster startNode(String name, String issuer) {
        clusterAuthority.node(directory.resolve(name).resolve("node-1/tls"), 1);
        clusterAuthority.superUser(directory.resolve("admin"));
        return ProcessCluster.start(
                directory.resolve(name),
                1,
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        var prefix =
                                new ArrayList<>(
                                        List.of(
                                                "env",
                                                "-u",
                                                "https_proxy",
                                                "-u",
                                                "no_proxy",
                                                "-u",
                                                "NO_PROXY"));
                        environment.forEach((key, value) -> prefix.add(key + "=" + value));
                        return prefix;
                    }

                    @Override
                    public String extraConfig(int node) {
                        return "tls.dir=tls\n" + issuer;
                    }
                });
    }

    private void awaitUploaded(ProcessCluster cluster) {
        try (var client =
                WeirClient.connect(cluster.connection().withTls(directory.resolve("admin")))) {
            awaitCluster("the upload")
                    .pollInterval(Duration.ofMillis(200))
                    .until(
                            () -> ProcessCluster.partitions(client, "tiered").getFirst(),
                            each -> each.getRemoteLog().getEndOffset() == RECORDS);
        }
    }

    private CliRunner.Result asAdmin(ProcessCluster cluster, String line, String input)
            throws IOException {
        return run(
                "%s --bootstrap %s --profile %s"
                        .formatted(line, cluster.bootstrap(), directory.resolve("admin")),
                input);
    }

    private CliRunner.Result run(String line, String input) throws IOException {
        var command = CliRunner.builder(line.split(" ", -1));
        command.environment().keySet().removeIf(name -> name.matches("AWS_.*|(?i).*_proxy"));
        command.environment().putAll(environment);
        command.redirectInput(Files.writeString(directory.resolve("input"), input).toFile());
        return WeirBinary.await(CliRunner.start(command));
    }
}
