// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;

/// Tests the client port with a proxy's gRPC call over HTTP/1, and the setting that avoids it.
@Tag("long")
class GrpcOverHttp1Test {
    /// The start of a streaming call, whose body does not end before the response.
    private static final String CALL =
            """
            POST /weir.v1.ProduceService/Produce HTTP/1.1\r
            Host: proxy.example\r
            Content-Type: application/grpc+proto\r
            Transfer-Encoding: chunked\r
            \r
            """;

    private static final String PAGE =
            "GET / HTTP/1.1\r\nHost: localhost\r\nUser-Agent: Mozilla/5.0\r\n\r\n";

    @TempDir Path directory;
    private final int consolePort = FreePorts.next();

    @Test
    void nodeWithoutTlsRejectsCallsAndBrowsersInTheirOwnProtocols() throws IOException {
        try (var node = TestCluster.singleNode(directory)) {
            assertRejected(plain(node.node().port()));
            assertThat(headers(plain(node.node().port()), PAGE)).startsWith("HTTP/1.1 400");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, client", "false, client"})
    void errorNamesTheSettingWithAndWithoutTls(boolean hasConsole, String insecure)
            throws IOException {
        try (var node = start(hasConsole, "insecure.listeners", insecure)) {
            var anonymous = new TlsPeer(node.authority.trustOnly(directory.resolve("anonymous")));

            assertRejected(anonymous.open(node.port(), "http/1.1"));
            assertRejected(node.admin.open(node.port(), "http/1.1"));
            assertRejected(plain(node.port()));
        }
    }

    @Test
    void settingSelectsHttp2AndLeavesTheConsoleOnItsOwnPort() throws IOException {
        try (var node = start(true, "client.tls.prefer.http2", "true");
                var proxy = node.admin.open(node.port(), "http/1.1", "h2");
                var browser = node.admin.open(consolePort, "h2", "http/1.1")) {
            proxy.startHandshake();
            browser.startHandshake();

            assertThat(proxy.getApplicationProtocol()).isEqualTo("h2");
            assertThat(browser.getApplicationProtocol()).isEqualTo("http/1.1");
            assertThat(headers(browser, PAGE)).startsWith("HTTP/1.1 200").contains("text/html");
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, true"})
    void registryClientThatOffersBothVersionsIsServedOverHttp2(
            boolean hasConsole, String prefersHttp2) throws Exception {
        try (var node = start(hasConsole, "client.tls.prefer.http2", prefersHttp2);
                var client = HttpClient.newBuilder().sslContext(node.admin.context()).build()) {
            var request =
                    HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + node.port() + "/"));

            var response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());

            assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(response.body()).isEqualTo("{}");
        }
    }

    private TlsNode start(boolean hasConsole, String key, String value) {
        return new TlsNode(
                directory,
                Map.of(
                        "console.enable",
                        String.valueOf(hasConsole),
                        "console.address",
                        "127.0.0.1:" + consolePort,
                        key,
                        value));
    }

    private static Socket plain(int port) throws IOException {
        return TlsPeer.socket("127.0.0.1", port);
    }

    private static void assertRejected(Socket socket) throws IOException {
        assertThat(headers(socket, CALL).lines())
                .contains(
                        "HTTP/1.1 200 OK",
                        "content-type: application/grpc",
                        "content-length: 0",
                        "grpc-status: 9",
                        "weir-reason: " + ErrorReason.HTTP2_REQUIRED)
                .anyMatch(line -> line.matches("grpc-message: .*client.tls.prefer.http2=true.*"));
    }

    private static String headers(Socket socket, String request) throws IOException {
        try (var reader =
                new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))) {
            socket.getOutputStream().write(request.getBytes(US_ASCII));
            return reader.lines()
                    .takeWhile(line -> !line.isEmpty())
                    .collect(Collectors.joining("\n"));
        }
    }
}
