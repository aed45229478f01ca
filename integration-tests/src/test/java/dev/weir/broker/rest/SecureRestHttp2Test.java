// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.console.ConsoleClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests logins at the schema registry's REST API with the JDK's client over TLS and HTTP/2.
@Tag("long")
class SecureRestHttp2Test {

    /// Larger than a flow-control window, and than what a client may send before its login.
    private static final String BODY =
            schema("AVRO", "'int'").replace('\'', '"') + " ".repeat(300_000);

    @TempDir private static Path directory;
    private static AuthenticationFixture fixture;

    @BeforeAll
    static void start() throws Exception {
        fixture =
                AuthenticationFixture.startNode(
                        directory, Map.of("connection.failed.authentication.delay.ms", "1500"));
        fixture.createUser("alice");
    }

    @AfterAll
    static void stop() {
        fixture.close();
    }

    @Test
    void eachStreamNeedsItsOwnCredentials() {
        try (var client = client()) {
            assertThat(register(client, basic(AuthenticationFixture.PASSWORD)).join())
                    .isEqualTo(200);
            assertThat(fixture.takeUsers()).contains("alice");

            var anonymous = register(client, request());
            var concurrent =
                    Stream.generate(() -> register(client, basic(AuthenticationFixture.PASSWORD)))
                            .limit(4)
                            .toList();

            assertThat(anonymous.join()).isEqualTo(401);
            assertThat(concurrent).extracting(CompletableFuture::join).containsOnly(200);
        }
    }

    @Test
    void firstRequestWithALargeBodyReceivesItsDelayedRefusal() {
        try (var client = client()) {
            assertThat(register(client, basic("wrong")).join()).isEqualTo(401);
        }
    }

    @Test
    void firstRequestWithALargeBodyAndNoCredentialsReceivesItsRefusal() {
        try (var client = client()) {
            assertThat(register(client, request()).join()).isEqualTo(401);
        }
    }

    private static HttpClient client() {
        try (var http1 = ConsoleClient.of("", fixture.noCertificate()).http()) {
            return HttpClient.newBuilder().sslContext(http1.sslContext()).build();
        }
    }

    private static HttpRequest.Builder request() {
        return HttpRequest.newBuilder(
                URI.create("https://127.0.0.1:" + fixture.port() + "/subjects/a/versions"));
    }

    private static HttpRequest.Builder basic(String password) {
        var credentials = ("alice:" + password).getBytes(StandardCharsets.UTF_8);
        return request()
                .header(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString(credentials));
    }

    private static CompletableFuture<Integer> register(
            HttpClient client, HttpRequest.Builder request) {
        return client.sendAsync(
                        request.POST(HttpRequest.BodyPublishers.ofString(BODY)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .orTimeout(60, TimeUnit.SECONDS)
                .thenApply(
                        response -> {
                            assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
                            return response.statusCode();
                        });
    }
}
