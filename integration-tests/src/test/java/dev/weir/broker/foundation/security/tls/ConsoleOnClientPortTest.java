// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Tests the web console on the port that also serves Kafka and gRPC clients.
@Tag("long")
class ConsoleOnClientPortTest {
    @TempDir static Path directory;
    private static TlsNode node;
    private static TlsPeer anonymous;
    private static HttpClient browser;

    @BeforeAll
    static void startNode() {
        node =
                new TlsNode(
                        directory,
                        Map.of(
                                "console.enable",
                                "true",
                                "console.address",
                                "127.0.0.1:" + FreePorts.next()));
        anonymous = new TlsPeer(node.authority.trustOnly(directory.resolve("anonymous")));
        browser = HttpClient.newBuilder().sslContext(node.admin.context()).build();
    }

    @AfterAll
    static void stopNode() {
        browser.shutdownNow();
        node.close();
    }

    @Test
    void browserGetsHttp1AndGrpcClientHttp2() throws IOException {
        try (var both = anonymous.open(node.port(), "h2", "http/1.1");
                var grpc = anonymous.open(node.port(), "grpc-exp", "h2")) {
            both.startHandshake();
            grpc.startHandshake();

            assertThat(both.getApplicationProtocol()).isEqualTo("http/1.1");
            assertThat(grpc.getApplicationProtocol()).isEqualTo("h2");
        }
    }

    @Test
    void withoutCredentialsOnlyTheLoginPageIsServed() throws IOException {
        assertThat(exchange(anonymous, "127.0.0.1", last("HEAD /", ""))).startsWith("HTTP/1.1 200");
        assertThat(exchange(anonymous, "127.0.0.1", last("GET /", "")))
                .containsSubsequence("HTTP/1.1 200", "login.js");
        assertThat(exchange(anonymous, "127.0.0.1", last("GET /session", "")))
                .startsWith("HTTP/1.1 401");
    }

    @Test
    void pipelinedRequestsAreServedInOrder() throws IOException {
        var responses =
                exchange(
                        node.admin,
                        "127.0.0.1",
                        "HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n"
                                + "GET /login.html HTTP/1.1\r\nHost: localhost\r\n\r\n"
                                + last("GET /session", ""));

        assertThat(responses)
                .containsSubsequence(
                        "HTTP/1.1 200", "HTTP/1.1 200", "login.js", "HTTP/1.1 200", "admin");
    }

    @Test
    void consoleSeesTheCertificateAndAddressOfTheBrowser() throws IOException {
        var body = "{\"name\":\"by-browser\",\"partitions\":1}";
        var headers =
                "X-Forwarded-For: 10.9.9.9\r\nContent-Type: application/json\r\nContent-Length: "
                        + body.length()
                        + "\r\n";

        var response =
                exchange(
                        node.admin,
                        "127.0.3.7",
                        last("POST /weir.v1.AdminService/CreateTopic", headers) + body);

        assertThat(response).startsWith("HTTP/1.1 200");
        try (var client = node.client()) {
            assertThat(client.admin().listChanges("by-browser", 1).getChangesList().toString())
                    .contains("admin", "127.0.3.7", "console");
        }
    }

    @Test
    void largeRequestIsReadAfterContinue() throws Exception {
        var request =
                request("/weir.v1.SecurityService/WhoAmI")
                        .header("Content-Type", "application/json")
                        .expectContinue(true)
                        .POST(HttpRequest.BodyPublishers.ofString("{" + " ".repeat(1 << 20) + "}"));

        for (int i = 0; i < 2; i++) {
            assertThat(browser.send(request.build(), HttpResponse.BodyHandlers.ofString()).body())
                    .contains("admin");
        }
    }

    @Test
    void eventsAreStreamed() throws Exception {
        var response =
                browser.send(request("/events").build(), HttpResponse.BodyHandlers.ofLines());

        try (var lines = response.body()) {
            assertThat(lines.findFirst()).contains("retry: 1000");
        }
    }

    @Test
    void malformedRequestIsRejected() throws IOException {
        assertThat(exchange(anonymous, "127.0.0.1", last("GET /%zz", "")))
                .startsWith("HTTP/1.1 400");
        assertThat(exchange(anonymous, "127.0.0.1", last("GET /", "Content-Length: x\r\n")))
                .startsWith("HTTP/1.1 400");
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + node.port() + path))
                .timeout(Duration.ofSeconds(20));
    }

    private static String last(String line, String headers) {
        return line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + headers + "\r\n";
    }

    private static String exchange(TlsPeer peer, String source, String requests)
            throws IOException {
        try (var socket = peer.over(TlsPeer.socket(source, node.port()))) {
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            return new String(TlsPeer.readToEnd(socket), StandardCharsets.UTF_8);
        }
    }
}
