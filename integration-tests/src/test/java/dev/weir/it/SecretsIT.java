// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import dev.weir.address.HostPort;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.cli.cert.NodeHost;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.client.tls.TlsMaterial;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;

/// Tests that secrets do not leak. It uses a known password, token and key wherever they are
/// accepted, with all nodes and commands logging at level `debug`. It then searches for these
/// secrets in everything that the nodes and commands have printed or stored.
@Tag("commands")
class SecretsIT {
    private static final String PASSWORD = "canary-password-4711";
    private static final String WRONG_PASSWORD = "canary-mistyped-0815";
    private static final byte[] SALT = "canary-salt-of-16+".getBytes(UTF_8);
    private static final int ITERATIONS = 4_096;
    private static final int NODES = 3;

    @TempDir Path root;
    private final List<Process> nodes = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    /// Everything that commands, clients and HTTP servers have returned, by source.
    private final Map<String, String> outputs = new TreeMap<>();

    private String token;
    private String forgedToken;

    @AfterEach
    void killNodes() throws InterruptedException {
        for (var node : nodes) {
            node.destroyForcibly().waitFor();
        }
    }

    /// Keeps two cores busy for a minute, and takes several times as long beside other tests.
    @Test
    @Timeout(600)
    void secretsAppearInNoLogMetricErrorOrDump() throws Exception {
        startCluster();
        useCommands();
        useKafkaClients();
        useHttp();
        var secrets = secrets();
        misplaceKey();
        for (var command :
                List.of(
                        "cluster metadata --output json",
                        "cluster history --output json",
                        "user list --output json",
                        "cluster health")) {
            weir(cluster("admin"), command);
        }
        weir(cluster("admin"), "backup create " + root.resolve("backup")).assertSucceeded();
        awaitCluster("the audit log has the failed logins")
                .until(
                        () ->
                                weir(cluster("admin"), "cluster audit --max 1000")
                                        .outText()
                                        .contains("login_failed"));
        for (var node : nodes) {
            node.destroy();
            assertThat(node.waitFor(CliRunner.TIMEOUT)).as("the node has stopped").isTrue();
        }
        addFiles(root.resolve("logs"));
        addFiles(root.resolve("backup"));

        assertThat(outputs.get(root.resolve("logs/1.err").toString())).contains("DEBUG");
        assertAbsent(secrets);
        assertAbsent(verifiers());
        outputs.clear();
        for (int id = 1; id <= NODES; id++) {
            addFiles(cluster("node-" + id + "/data"));
        }
        assertAbsent(secrets);
        // The metadata log holds the verifiers, which shows that the search finds binary values.
        assertThat(outputs.values()).anyMatch(text -> text.contains(new String(SALT, ISO_8859_1)));
    }

    private void startCluster() throws Exception {
        while (ports.size() < NODES) {
            ports.add(FreePorts.consecutive(Listener.values().length));
        }
        var hosts =
                ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        weir(root, "cluster init --hosts " + hosts + " --out " + cluster("")).assertSucceeded();
        var settings = "logging.level=debug\n" + createIssuer();
        var logs = Files.createDirectories(root.resolve("logs"));
        for (int id = 1; id <= NODES; id++) {
            var config = cluster("node-" + id + "/weir.properties");
            ProcessCluster.append(config, settings);
            nodes.add(
                    CliRunner.builder("server", "--config", config.toString())
                            .redirectOutput(logs.resolve(id + ".out").toFile())
                            .redirectError(logs.resolve(id + ".err").toFile())
                            .start());
        }
        awaitCluster("all nodes are ready")
                .until(
                        () ->
                                IntStream.rangeClosed(1, NODES)
                                        .allMatch(
                                                id ->
                                                        logs.resolve(id + ".out").toFile().length()
                                                                > 0));
    }

    /// Creates the tokens, and returns the settings with which nodes accept the genuine one.
    private String createIssuer() throws Exception {
        var key = new ECKeyGenerator(Curve.P_256).keyID("k").generate();
        var claims =
                new JWTClaimsSet.Builder()
                        .issuer("issuer")
                        .audience("weir")
                        .subject("alice")
                        .expirationTime(Date.from(Instant.now().plusSeconds(3_600)))
                        .build();
        var header = new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k").build();
        var genuine = new SignedJWT(header, claims);
        genuine.sign(new ECDSASigner(key));
        token = genuine.serialize();
        var forged = new SignedJWT(header, claims);
        forged.sign(new ECDSASigner(new ECKeyGenerator(Curve.P_256).generate()));
        forgedToken = forged.serialize();
        return """
        sasl.oauthbearer.jwks.endpoint.url=%s
        sasl.oauthbearer.expected.issuer=issuer
        sasl.oauthbearer.expected.audience=weir
        """
                .formatted(
                        Files.writeString(root.resolve("jwks.json"), new JWKSet(key).toString(true))
                                .toUri());
    }

    private void useCommands() throws IOException {
        var password = profile("password", "user=alice\npassword.file", PASSWORD);
        var admin = cluster("admin");
        weir(admin, "user create alice --password-file " + password.resolve("secret"))
                .assertSucceeded();
        weir(admin, "user create alice --password-file " + password.resolve("secret"));
        weir(admin, "topic create orders --partitions 3").assertSucceeded();
        weir(admin, "acl grant alice --write orders").assertSucceeded();

        // With three partitions and one address, the records are forwarded.
        weir(password, "produce orders --via-bootstrap").assertSucceeded();
        weir(profile("token", "token.file", token), "produce orders --via-bootstrap")
                .assertSucceeded();
        assertThat(weir(password, "topic delete orders").err()).contains("ACL_DENIED");
        assertThat(
                        weir(
                                        profile(
                                                "mistyped",
                                                "user=alice\npassword.file",
                                                WRONG_PASSWORD),
                                        "topic list")
                                .exitCode())
                .isOne();
        assertThat(weir(profile("forged", "token.file", forgedToken), "topic list").exitCode())
                .isOne();
    }

    private void useKafkaClients() throws Exception {
        var admin = new HashMap<String, Object>();
        Utils.loadProps(cluster("admin/kafka.properties").toString())
                .forEach((key, value) -> admin.put((String) key, value));
        admin.put("bootstrap.servers", "127.0.0.1:" + ports.get(1));
        try (var client = Admin.create(admin)) {
            var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, ITERATIONS);
            client.alterUserScramCredentials(
                            List.of(
                                    new UserScramCredentialUpsertion(
                                            "bob", credential, PASSWORD.getBytes(UTF_8), SALT)))
                    .all()
                    .get();
        }
        for (var mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")) {
            var module =
                    mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
            var login = module + " required username=\"%s\" password=\"%s\"";
            assertThat(logInWithSasl(mechanism, login.formatted("alice", PASSWORD))).isTrue();
            assertThat(logInWithSasl(mechanism, login.formatted("alice", WRONG_PASSWORD)))
                    .isFalse();
            assertThat(logInWithSasl(mechanism, login.formatted(PASSWORD, "alice"))).isFalse();
        }
        var login = "oauthbearer.OAuthBearerLoginModule required token=\"%s\"";
        assertThat(logInWithSasl("OAUTHBEARER", login.formatted(token))).isTrue();
        assertThat(logInWithSasl("OAUTHBEARER", login.formatted(forgedToken))).isFalse();
    }

    private boolean logInWithSasl(String mechanism, String login) throws InterruptedException {
        var settings =
                new HashMap<String, Object>(
                        Map.of(
                                "bootstrap.servers",
                                "127.0.0.1:" + ports.getFirst(),
                                "security.protocol",
                                "SASL_SSL",
                                "ssl.truststore.type",
                                "PEM",
                                "ssl.truststore.location",
                                cluster("admin/ca.crt").toString(),
                                "sasl.mechanism",
                                mechanism,
                                "sasl.jaas.config",
                                "org.apache.kafka.common.security." + login + ";"));
        if (mechanism.equals("OAUTHBEARER")) {
            settings.put("sasl.login.callback.handler.class", FixedToken.class);
        }
        try (var client = Admin.create(settings)) {
            client.listTopics().names().get();
            return true;
        } catch (ExecutionException e) {
            record(mechanism, e.toString());
            return false;
        }
    }

    private void useHttp() throws Exception {
        var context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {new ReloadingTls(cluster("admin"), _ -> {}).trustManager()},
                null);
        weir(cluster("admin"), "acl grant alice --cluster --operation describe").assertSucceeded();
        var node = new NodeHost(1, new HostPort("127.0.0.1", ports.getFirst()));
        var console = "https://" + node.address(Listener.CONSOLE);
        var metrics = "https://" + node.address(Listener.METRICS) + "/metrics";
        try (var http = HttpClient.newBuilder().sslContext(context).build()) {
            assertThat(
                            post(
                                    http,
                                    console + "/login",
                                    "{\"user\":\"alice\",\"password\":\"" + PASSWORD + "\"}"))
                    .isEqualTo(200);
            assertThat(post(http, console + "/login", "{\"token\":\"" + token + "\"}"))
                    .isEqualTo(200);
            assertThat(
                            post(
                                    http,
                                    console + "/login",
                                    "{\"user\":\"alice\",\"password\":\"" + PASSWORD))
                    .isEqualTo(400);
            for (var url : List.of(console + "/session", metrics)) {
                assertThat(get(http, url, basic(PASSWORD))).isEqualTo(200);
                assertThat(get(http, url, "Bearer " + token)).isEqualTo(200);
                assertThat(get(http, url, "Basic " + PASSWORD)).isNotEqualTo(200);
                assertThat(get(http, url, token)).isNotEqualTo(200);
            }
            var malformed = "{\"user\":\"carol\",\"password\":[\"" + PASSWORD + "\"]}";
            assertThat(
                            send(
                                    http,
                                    json(console + "/weir.v1.SecurityService/CreateUser", malformed)
                                            .header("Authorization", basic(PASSWORD))))
                    .isEqualTo(400);
            sendWithoutTls(node);
            assertThat(get(http, metrics, basic(PASSWORD))).isEqualTo(200);
        }
    }

    /// TLS libraries quote the bytes that they cannot parse.
    private static void sendWithoutTls(NodeHost node) throws IOException {
        for (var listener : Listener.values()) {
            try (var socket = new Socket("127.0.0.1", node.address(listener).port())) {
                socket.getOutputStream()
                        .write(
                                ("GET / HTTP/1.1\r\nAuthorization: " + basic(PASSWORD) + "\r\n\r\n")
                                        .getBytes(UTF_8));
            }
        }
    }

    /// Puts a node's key where its certificate belongs, and waits for the node to complain.
    private void misplaceKey() throws IOException {
        var tls = cluster("node-3/tls");
        Files.writeString(tls.resolve("tls.crt"), Files.readString(tls.resolve("tls.key")));
        awaitCluster("the node rejects the file")
                .until(
                        () ->
                                read(root.resolve("logs/3.err"))
                                        .contains("does not contain certificates"));
        weir(tls, "topic list");
    }

    private List<byte[]> secrets() {
        var secrets = new ArrayList<byte[]>();
        Stream.of(
                        PASSWORD,
                        WRONG_PASSWORD,
                        basic(PASSWORD).substring(6),
                        basic(WRONG_PASSWORD).substring(6),
                        signature(token),
                        signature(forgedToken))
                .forEach(text -> secrets.add(text.getBytes(UTF_8)));
        for (var directory : List.of("ca", "admin", "node-1/tls", "node-2/tls", "node-3/tls")) {
            var scalar = ((ECPrivateKey) TlsMaterial.read(cluster(directory)).key()).getS();
            secrets.add(Arrays.copyOfRange(scalar.toByteArray(), 1, 25));
            secrets.add(scalar.toString().getBytes(UTF_8));
            secrets.add(
                    read(cluster(directory + "/tls.key")).lines().toList().get(2).getBytes(UTF_8));
        }
        return secrets;
    }

    private static List<byte[]> verifiers() throws Exception {
        var scram =
                new ScramFormatter(
                        org.apache.kafka.common.security.scram.internals.ScramMechanism
                                .SCRAM_SHA_256);
        var salted = scram.saltedPassword(PASSWORD, SALT, ITERATIONS);
        return List.of(
                SALT, salted, scram.serverKey(salted), scram.storedKey(scram.clientKey(salted)));
    }

    private void assertAbsent(List<byte[]> secrets) {
        var forms =
                secrets.stream()
                        .flatMap(
                                secret ->
                                        Stream.of(
                                                new String(secret, ISO_8859_1),
                                                HexFormat.of().formatHex(secret),
                                                HexFormat.of().withUpperCase().formatHex(secret),
                                                HexFormat.ofDelimiter(" ").formatHex(secret, 0, 8),
                                                Arrays.toString(secret),
                                                Base64.getEncoder()
                                                        .withoutPadding()
                                                        .encodeToString(secret)))
                        .toList();
        var leaks = new ArrayList<String>();
        outputs.forEach(
                (source, text) ->
                        forms.stream()
                                .mapToInt(text::indexOf)
                                .filter(index -> index >= 0)
                                .forEach(
                                        index ->
                                                leaks.add(
                                                        source
                                                                + ": "
                                                                + text.substring(
                                                                        Math.max(0, index - 300),
                                                                        Math.min(
                                                                                text.length(),
                                                                                index + 30)))));
        assertThat(leaks).isEmpty();
    }

    private CliRunner.Result weir(Path profile, String command) {
        var builder = CliRunner.builder(command.split(" "));
        builder.environment()
                .putAll(
                        Map.of(
                                "WEIR_PROFILE",
                                profile.toString(),
                                "WEIR_LOG_LEVEL",
                                "debug",
                                "WEIR_DEBUG",
                                "1"));
        var process = CliRunner.start(builder);
        var out = CliRunner.read(process.getInputStream());
        var err = CliRunner.read(process.getErrorStream());
        if (command.startsWith("produce")) {
            var lines = "record\n".repeat(100).getBytes(UTF_8);
            CliRunner.write(process.getOutputStream(), lines, 0, lines.length);
        }
        CliRunner.close(process.getOutputStream());
        var result = CliRunner.await(process, out, err);
        record("weir " + command, result.outText() + result.err());
        return result;
    }

    private Path profile(String name, String settings, String secret) throws IOException {
        var directory = Files.createDirectory(root.resolve(name));
        Files.copy(cluster("admin/ca.crt"), directory.resolve("ca.crt"));
        Files.writeString(directory.resolve("secret"), secret);
        Files.writeString(
                directory.resolve("client.properties"),
                settings + "=secret\nbootstrap.servers=127.0.0.1:" + ports.getFirst() + "\n");
        return directory;
    }

    private int get(HttpClient http, String url, String authorization) throws Exception {
        return send(
                http,
                HttpRequest.newBuilder(URI.create(url)).header("Authorization", authorization));
    }

    private int post(HttpClient http, String url, String body) throws Exception {
        return send(http, json(url, body));
    }

    private static HttpRequest.Builder json(String url, String body) {
        return HttpRequest.newBuilder(URI.create(url))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private int send(HttpClient http, HttpRequest.Builder request) throws Exception {
        var response =
                http.send(
                        request.timeout(CliRunner.TIMEOUT).build(),
                        HttpResponse.BodyHandlers.ofString());
        record(response.uri().toString(), response.headers() + response.body());
        return response.statusCode();
    }

    private void record(String source, String text) {
        outputs.merge(source, text, String::concat);
    }

    private void addFiles(Path directory) throws IOException {
        try (var files = Files.walk(directory)) {
            files.filter(Files::isRegularFile)
                    .forEach(file -> record(file.toString(), withoutPadding(read(file))));
        }
    }

    /// Removes the zeros at the end of a preallocated file, which would dominate the search. A few
    /// remain, because a binary secret can end with zeros.
    private static String withoutPadding(String content) {
        int end = content.length();
        while (end > 0 && content.charAt(end - 1) == 0) {
            end--;
        }
        return content.substring(0, Math.min(content.length(), end + 32));
    }

    private Path cluster(String path) {
        return root.resolve("cluster").resolve(path);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file, ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String basic(String password) {
        return "Basic " + Base64.getEncoder().encodeToString(("alice:" + password).getBytes(UTF_8));
    }

    private static String signature(String jwt) {
        return jwt.substring(jwt.lastIndexOf('.') + 1);
    }

    /// Gives Kafka's client the token in its JAAS configuration.
    public static final class FixedToken implements AuthenticateCallbackHandler {
        private String value;

        @Override
        public void configure(
                Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            value = (String) entries.getFirst().getOptions().get("token");
        }

        @Override
        public void handle(Callback[] callbacks) {
            if (callbacks[0] instanceof OAuthBearerTokenCallback callback) {
                callback.token(
                        new BasicOAuthBearerToken(
                                value,
                                Set.of(),
                                System.currentTimeMillis() + 3_600_000,
                                "alice",
                                null));
            }
        }

        @Override
        public void close() {}
    }
}
