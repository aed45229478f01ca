// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.outbound.OutboundHttp;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import javax.net.ServerSocketFactory;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// Checks that a call ends if the server stalls during a transfer. Sockets have no write timeout,
/// and closing a TLS socket can wait for a blocked write.
@Tag("tiered-storage")
@Isolated("changes the certificate authorities of the process")
class S3TimeoutTest {

    private static final String PASSWORD = "password";
    private static ServerSocketFactory tls;

    @BeforeAll
    static void trustANewCertificate(@TempDir Path directory) throws Exception {
        var file = directory.resolve("server.p12");
        var keytool =
                new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/keytool",
                        "-keystore",
                        file.toString(),
                        "-storepass",
                        PASSWORD);
        keytool.command()
                .addAll(
                        List.of(
                                "-genkeypair -keyalg EC -dname CN=s3 -ext san=ip:127.0.0.1"
                                        .split(" ")));
        assertThat(keytool.start().waitFor()).isZero();
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        var keyStore = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
        keys.init(keyStore, PASSWORD.toCharArray());
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        tls = context.getServerSocketFactory();
        var certificate = keyStore.getCertificate(keyStore.aliases().nextElement());
        var bundle = Files.write(directory.resolve("server.crt"), certificate.getEncoded());
        OutboundHttp.configure(Map.of(OutboundHttp.CA_BUNDLE, bundle.toString()));
        S3Server.setCredentials();
    }

    @AfterAll
    static void restoreTheAuthorities() throws IOException {
        OutboundHttp.configure(System.getenv());
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void endsAnUploadThatTheServerStopsReading(String scheme) throws IOException {
        assertTimesOut(
                scheme,
                "HTTP/1.1 100 Continue\r\n\r\n",
                store -> store.put("a", new byte[16 << 20]));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void endsADownloadThatTheServerStopsSending(String scheme) throws IOException {
        assertTimesOut(
                scheme,
                "HTTP/1.1 200 OK\r\nETag: 1\r\nContent-Length: 9\r\n\r\npart",
                store -> store.get("a", 9));
    }

    private static void assertTimesOut(
            String scheme, String response, Consumer<ObjectStore> request) throws IOException {
        var sockets = scheme.equals("https") ? tls : ServerSocketFactory.getDefault();
        try (var listener = sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(60_000);
            var location =
                    StoreLocation.parse(
                            "s3://bucket",
                            scheme + "://127.0.0.1:" + listener.getLocalPort(),
                            "",
                            S3Options.DEFAULT);
            try (var store =
                    new S3ObjectStore((StoreLocation.S3) location, _ -> Duration.ofSeconds(8))) {
                var call =
                        CompletableFuture.runAsync(
                                () -> request.accept(store), Thread.ofPlatform().daemon()::start);
                try (var connection = listener.accept()) {
                    assertThat(connection.getInputStream().read()).isPositive();
                    connection.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
                    await("the end of the call").until(call::isDone);
                }
                assertThat(call.exceptionNow())
                        .isInstanceOf(ObjectStoreException.Unavailable.class)
                        .hasMessageContaining("timed out");
            }
        }
    }
}
