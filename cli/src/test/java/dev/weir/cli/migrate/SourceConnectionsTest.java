// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.sun.management.ThreadMXBean;

import dev.weir.address.HostPort;

import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;

/// Tests connecting to a [StubKafkaBroker] with TLS and SASL, and the messages for wrong settings.
@Tag("long")
@Timeout(60)
class SourceConnectionsTest {

    private static final char[] PASSWORD = "secret-1".toCharArray();

    /// A key in the format of `openssl pkcs8 -topk8`, generated only for this test.
    private static final String ENCRYPTED =
            """
            -----BEGIN ENCRYPTED PRIVATE KEY-----
            MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAjOPSrpLJf0qgICCAAw
            DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEDljbPebZpmBBY1xvxROaiIEgZB/
            ECMpAbX5e5WBNI+BSFa6HCkkvuQJU71dpXDLp/bNfwT9rvkGTMQZvYDfM9RY5ViZ
            DRFmYq0BvHLgXh0VeDo54w5ReMes+5YKmQ118echP2LZI1ddRk5uYgZvtv7W9BQc
            tqGlDqdMEmwG9xFBP1vpua2YOvgdd4GVvFqGXMBZPqWwtHMa+L+m1Skl803Q7Ec=
            -----END ENCRYPTED PRIVATE KEY-----
            """;

    @TempDir private static Path directory;

    private static Path store;
    private static Key key;
    private static String certificate;
    private static SSLContext tls;

    @BeforeAll
    static void createKey() throws Exception {
        store = directory.resolve("store.p12");
        var keytool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-genkeypair",
                                "-alias",
                                "key",
                                "-keyalg",
                                "EC",
                                "-dname",
                                "CN=test",
                                "-ext",
                                "san=ip:127.0.0.1",
                                "-storepass",
                                new String(PASSWORD),
                                "-keystore",
                                store.toString())
                        .redirectErrorStream(true)
                        .start();
        assertThat(new String(keytool.getInputStream().readAllBytes(), UTF_8))
                .doesNotContain("rror");
        assertThat(keytool.waitFor()).isZero();
        var read = KeyStore.getInstance(new File(store.toString()), PASSWORD);
        key = read.getKey("key", PASSWORD);
        certificate = pem("CERTIFICATE", read.getCertificate("key").getEncoded());
        var keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(read, PASSWORD);
        var trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(read);
        tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        Files.writeString(directory.resolve("ca.pem"), certificate);
    }

    private static String pem(String label, byte[] bytes) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(bytes), label);
    }

    private static StubKafkaBroker tlsBroker(boolean needsCertificate) {
        var server = (SSLServerSocket) StubKafkaBroker.listen(tls.getServerSocketFactory());
        server.setNeedClientAuth(needsCertificate);
        return new StubKafkaBroker(server, "orders");
    }

    private static StubKafkaBroker scramBroker(String password) throws Exception {
        var mechanism = ScramMechanism.SCRAM_SHA_256;
        var credential = new ScramFormatter(mechanism).generateCredential(password, 4096);
        CallbackHandler credentials =
                callbacks -> {
                    for (var callback : callbacks) {
                        if (callback instanceof ScramCredentialCallback scram) {
                            scram.scramCredential(credential);
                        }
                    }
                };
        var broker = tlsBroker(false);
        broker.logins =
                () -> {
                    try {
                        return new ScramSaslServer(mechanism, Map.of(), credentials);
                    } catch (NoSuchAlgorithmException e) {
                        throw new IllegalStateException(e);
                    }
                };
        return broker;
    }

    /// Returns settings that trust the broker's certificate, followed by `more`.
    private static String trusting(String protocol, String... more) {
        return "security.protocol=%s\nssl.truststore.type=PEM\nssl.truststore.location=%s\n%s"
                .formatted(protocol, directory.resolve("ca.pem"), String.join("\n", more));
    }

    private static String scram(String quotedPassword) {
        return trusting(
                "SASL_SSL",
                "sasl.mechanism=SCRAM-SHA-256",
                "sasl.jaas.config=%s required username=\"ann\" password=%s;"
                        .formatted(ScramLoginModule.class.getName(), quotedPassword));
    }

    private static String inline(String pem) {
        return pem.replaceAll("\\R", " ");
    }

    private static SourceClusterClient client(HostPort broker, String settings) throws IOException {
        var file = Files.writeString(directory.resolve("client.properties"), settings);
        return new SourceClusterClient(
                SourceClientConfig.read(List.of(broker), file), Duration.ZERO);
    }

    private static void connect(HostPort broker, String settings) throws IOException {
        try (var source = client(broker, settings)) {
            assertThat(new SourceTopicReader(source).partitions(_ -> true))
                    .containsOnlyKeys("orders");
        }
    }

    private static AbstractStringAssert<?> assertFails(
            HostPort broker, String settings, boolean isRetriable) {
        var failure =
                catchThrowableOfType(MigrationException.class, () -> connect(broker, settings));
        assertThat(failure.isRetriable()).as(failure.getMessage()).isEqualTo(isRetriable);
        return assertThat(failure.getMessage()).hasLineCount(1);
    }

    @Test
    void authenticatesWithKeyStore() throws Exception {
        try (var broker = tlsBroker(true)) {
            connect(
                    broker.address(),
                    trusting(
                            "SSL",
                            "ssl.keystore.location=" + store,
                            "ssl.keystore.password=" + new String(PASSWORD)));
        }
    }

    @Test
    void authenticatesWithKeyAndCertificateFromPemFile() throws Exception {
        var file =
                Files.writeString(
                        directory.resolve("key.pem"),
                        pem("PRIVATE KEY", key.getEncoded()) + certificate);

        try (var broker = tlsBroker(true)) {
            connect(
                    broker.address(),
                    trusting("SSL", "ssl.keystore.type=PEM", "ssl.keystore.location=" + file));
        }
    }

    @Test
    void readsInlinePemAndDecryptsKey() throws Exception {
        var settings =
                """
                security.protocol=SSL
                ssl.truststore.type=PEM
                ssl.truststore.certificates=%1$s %1$s
                ssl.keystore.type=PEM
                ssl.keystore.certificate.chain=%1$s
                ssl.keystore.key=%2$s
                ssl.key.password=\
                """
                        .formatted(inline(certificate), inline(ENCRYPTED));

        try (var broker = tlsBroker(false)) {
            connect(broker.address(), settings + new String(PASSWORD));
            assertFails(broker.address(), settings + "wrong", false).startsWith("--from-config: ");
        }
    }

    /// A SCRAM password contains a comma (kafka-ui #2116).
    @Test
    void logsInWithScramPasswordThatNeedsEscaping() throws Exception {
        try (var broker = scramBroker("a\"b,c=d;e")) {
            connect(broker.address(), scram("\"a\\\\\"b,c=d;e\""));
        }
    }

    @Test
    void wrongPasswordFailsWithoutRetry() throws Exception {
        try (var broker = scramBroker("right")) {
            assertFails(broker.address(), scram("\"wrong\""), false)
                    .isEqualTo(broker.address() + " rejected the login: invalid credentials");
        }
    }

    /// A password in `sasl.jaas.config` has an unescaped quote, and Kafka's error message shows the
    /// rest of it (kafka-gitops #43).
    @Test
    void malformedSettingsDoNotRevealPassword() {
        var unused = new HostPort("127.0.0.1", 1);

        assertFails(unused, scram("\"first\"hunter2\""), false)
                .contains("sasl.jaas.config")
                .doesNotContain("hunter2");
        assertFails(unused, "security.protocol=SSL \\\nssl.key.password=hunter2", false)
                .startsWith("--from-config: ")
                .doesNotContain("hunter2");
    }

    @Test
    void logsInWithTokenFromFile() throws Exception {
        var expiry = Instant.now().plus(Duration.ofHours(1));
        var token =
                new PlainJWT(
                                new JWTClaimsSet.Builder()
                                        .subject("ann")
                                        .expirationTime(Date.from(expiry))
                                        .build())
                        .serialize();
        var file = Files.writeString(directory.resolve("token"), token + "\n");
        var received = new AtomicReference<String>();
        CallbackHandler validator =
                callbacks -> {
                    if (callbacks[0] instanceof OAuthBearerValidatorCallback validation) {
                        received.set(validation.tokenValue());
                        validation.token(TokenFileLogin.read(file));
                    }
                };
        var settings =
                trusting(
                        "SASL_SSL",
                        "sasl.mechanism=OAUTHBEARER",
                        "sasl.oauthbearer.token.endpoint.url=" + file.toUri(),
                        "sasl.jaas.config="
                                + OAuthBearerLoginModule.class.getName()
                                + " required;");

        try (var broker = tlsBroker(false)) {
            broker.logins = () -> new OAuthBearerSaslServer(new Validator(validator));
            connect(broker.address(), settings);
            Files.writeString(file, "hunter2");
            assertFails(broker.address(), settings, false)
                    .endsWith(file + " does not contain a JWT with an expiry time");
        }

        assertThat(received).hasValue(token);
    }

    /// Adapts a handler to the interface that Kafka's OAUTHBEARER server requires.
    private record Validator(CallbackHandler handler) implements AuthenticateCallbackHandler {
        @Override
        public void configure(
                Map<String, ?> config, String mechanism, List<AppConfigurationEntry> jaas) {}

        @Override
        public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
            handler.handle(callbacks);
        }

        @Override
        public void close() {}
    }

    @Test
    void rejectsOAuthWithoutTokenFileBeforeConnecting() {
        assertFails(
                        new HostPort("127.0.0.1", 1),
                        trusting("SASL_SSL", "sasl.mechanism=OAUTHBEARER"),
                        false)
                .contains("OAUTHBEARER is supported only with a token in a file");
    }

    @Test
    void untrustedCertificateFailsWithoutRetry() {
        try (var broker = tlsBroker(false)) {
            assertFails(broker.address(), "security.protocol=SSL", false)
                    .contains("TLS handshake", "unable to find valid certification path");
        }
    }

    @Test
    void certificateOfAnotherHostFailsUnlessCheckIsDisabled() throws Exception {
        try (var broker = tlsBroker(false)) {
            var byName = new HostPort("localhost", broker.address().port());

            assertFails(byName, trusting("SSL"), false)
                    .contains("TLS handshake", "matching localhost");
            connect(byName, trusting("SSL", "ssl.endpoint.identification.algorithm="));
        }
    }

    /// `weir migrate` connects to a TLS port without `security.protocol`, and Kafka's client would
    /// run out of memory (FusionAuth #2483).
    @Test
    void plaintextAtTlsPortFailsWithoutAllocatingTheAlertAsResponse() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (var broker = tlsBroker(false)) {
            long beforeBytes = threads.getCurrentThreadAllocatedBytes();

            assertFails(broker.address(), "", true).contains("security.protocol");

            assertThat(threads.getCurrentThreadAllocatedBytes() - beforeBytes)
                    .isLessThan(200 << 20);
        }
    }

    @Test
    void silentServerTimesOut() throws Exception {
        try (var server = StubKafkaBroker.listen(ServerSocketFactory.getDefault())) {
            var address = new HostPort("127.0.0.1", server.getLocalPort());

            assertFails(address, trusting("SSL", "request.timeout.ms=50"), true)
                    .startsWith(address + " did not respond");
        }
    }

    @Test
    void adminTimeoutNamesUnreachableAdvertisedAddress() throws Exception {
        try (var broker = new StubKafkaBroker("orders");
                var source =
                        client(
                                broker.address(),
                                "request.timeout.ms=1000\ndefault.api.timeout.ms=1000")) {
            broker.advertisedPort = 1;

            assertThatThrownBy(() -> new SourceTopicReader(source).all(_ -> true))
                    .hasMessageStartingWith("cannot connect to 127.0.0.1:1 (refused");
        }
    }
}
