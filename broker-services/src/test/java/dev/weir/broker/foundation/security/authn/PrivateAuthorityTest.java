// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.service.schema.external.ExternalSchemaLoader;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.outbound.OutboundHttp;
import dev.weir.time.Scheduler;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/// Tests `WEIR_CA_BUNDLE` with token issuers and schema registries that have private authorities.
@Isolated("changes the certificate authorities of the process")
class PrivateAuthorityTest {

    private final Map<Object, Object> properties = new HashMap<>(System.getProperties());
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<HttpsServer> servers = new ArrayList<>();
    private final TestCertificates authority = new TestCertificates();

    @TempDir private Path directory;

    @AfterEach
    void restore() throws IOException {
        servers.forEach(server -> server.stop(0));
        timer.shutdownNow();
        OutboundHttp.configure(System.getenv());
        System.getProperties().keySet().retainAll(properties.keySet());
        System.getProperties().putAll(properties);
    }

    @Test
    void trustsBundleInAdditionToTheAuthoritiesOfTheJvm() throws Exception {
        var known = new TestCertificates();
        var knownIssuer = startIssuer(known);
        var privateIssuer = startIssuer(authority);
        var unknownIssuer = startIssuer(new TestCertificates());
        trustByDefault(known);

        setBundle(authority.authorityPem());

        assertThat(fetchesKeys(privateIssuer)).isTrue();
        assertThat(fetchesKeys(knownIssuer)).isTrue();
        assertThat(fetchesKeys(unknownIssuer)).isFalse();
    }

    @Test
    void registryIsReachedOnceItsAuthorityIsAddedToTheBundle() throws Exception {
        var registry = new ExternalSchemaLoader(start(authority, "[1, 2]"));
        var other = new TestCertificates().authorityPem();
        var bundle = setBundle(other);
        assertThatThrownBy(() -> registry.hasSeveralVersions("orders").join())
                .hasMessageContaining("WEIR_CA_BUNDLE");

        Files.writeString(bundle, other + "# A comment\n" + authority.authorityPem());

        assertThat(registry.hasSeveralVersions("orders").join()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "no certificate"})
    void rejectsBundleWithoutCertificates(String text) {
        assertThatThrownBy(() -> setBundle(text))
                .hasMessageContainingAll("WEIR_CA_BUNDLE", "bundle.pem");
    }

    private Path setBundle(String text) throws IOException {
        var file = Files.writeString(directory.resolve("bundle.pem"), text);
        OutboundHttp.configure(Map.of(OutboundHttp.CA_BUNDLE, file.toString()));
        return file;
    }

    private void trustByDefault(TestCertificates known) throws Exception {
        // The JVM keeps its first default, which later tests must not get from this one.
        var _ = HttpsURLConnection.getDefaultSSLSocketFactory();
        var pem = new ByteArrayInputStream(known.authorityPem().getBytes(UTF_8));
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry(
                "known", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        var file = directory.resolve("cacerts");
        try (var out = Files.newOutputStream(file)) {
            store.store(out, "changeit".toCharArray());
        }
        System.setProperty("javax.net.ssl.trustStore", file.toString());
        System.setProperty("javax.net.ssl.trustStorePassword", "changeit");
    }

    private boolean fetchesKeys(URI url) {
        var settings = new TokenSettings(url, 60_000, "issuer", List.of("weir"), "sub", 0);
        return new IssuerKeys(settings, Scheduler.of(timer)).refresh().join();
    }

    private URI startIssuer(TestCertificates signer) throws Exception {
        return start(signer, new JWKSet(new ECKeyGenerator(Curve.P_256).generate()).toString(true));
    }

    private URI start(TestCertificates signer, String response) throws Exception {
        var tls =
                new ReloadingTls(
                        signer.node(directory.resolve("tls-" + servers.size()), 1), _ -> {});
        var context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {tls.keyManager()}, null, null);
        var server =
                HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        server.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        exchange.sendResponseHeaders(200, 0);
                        exchange.getResponseBody().write(response.getBytes(UTF_8));
                    }
                });
        server.start();
        servers.add(server);
        return URI.create("https://127.0.0.1:" + server.getAddress().getPort());
    }
}
