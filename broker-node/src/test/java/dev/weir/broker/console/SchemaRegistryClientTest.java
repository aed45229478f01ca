// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests [SchemaRegistryClient] against a stub HTTP server that responds like a Confluent schema
/// registry.
class SchemaRegistryClientTest {

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Map<String, String> responses =
            Map.of(
                    "/api/schemas/ids/7",
                    """
                    {"schema": "\\"Item\\"", "references": [
                        {"name": "Item", "subject": "a/b c", "version": 2}]}
                    """,
                    "/api/subjects/a%2Fb%20c/versions/2",
                    """
                    {"id": 3, "schema": "{}", "references": [
                        {"name": "x", "subject": "a/b c", "version": 2},
                        {"name": "y", "subject": "y", "version": 1}]}
                    """,
                    "/api/subjects/y/versions/1",
                    """
                    {"id": 4, "schema": "[]"}
                    """,
                    "/api/schemas/ids/8",
                    """
                    {"schema": "message A {}", "schemaType": "PROTOBUF"}
                    """);

    private HttpServer server;
    private SchemaRegistryClient registry;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    var path = exchange.getRequestURI().getRawPath();
                    requests.add(
                            path + " " + exchange.getRequestHeaders().getFirst("Authorization"));
                    var response = responses.getOrDefault(path, "{\"error_code\": 40403}");
                    var bytes = response.getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(responses.containsKey(path) ? 200 : 404, 0);
                    exchange.getResponseBody().write(bytes);
                    exchange.close();
                });
        server.start();
        registry = new SchemaRegistryClient(address());
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private URI address() {
        return URI.create("http://me:p%40ss@127.0.0.1:" + server.getAddress().getPort() + "/api/");
    }

    @Test
    void fetchesSchemaWithReferencesAndCachesIt() {
        var response = registry.find("7");

        assertThat(response.body().toStringUtf8())
                .isEqualTo(
                        "{\"type\":\"AVRO\",\"schema\":\"\\\"Item\\\"\",\"references\":[\"{}\",\"[]\"]}");
        assertThat(registry.find("7")).isSameAs(response);
        assertThat(requests)
                .containsExactly(
                        "/api/schemas/ids/7 Basic bWU6cEBzcw==",
                        "/api/subjects/a%2Fb%20c/versions/2 Basic bWU6cEBzcw==",
                        "/api/subjects/y/versions/1 Basic bWU6cEBzcw==");
    }

    @Test
    void returnsSchemaType() {
        assertThat(registry.find("8").body().toStringUtf8()).startsWith("{\"type\":\"PROTOBUF\"");
    }

    @Test
    void reportsErrorsWithoutPassword() {
        var missing = registry.find("9");
        server.stop(0);
        var unreachable = registry.find("10");
        var unconfigured = new SchemaRegistryClient(null).find("7");

        assertThat(missing.status()).isEqualTo(404);
        assertThat(missing.body().toStringUtf8()).contains("127.0.0.1 has no schema 9");
        assertThat(unreachable.status()).isEqualTo(503);
        assertThat(unreachable.body().toStringUtf8())
                .contains("cannot fetch the schema from 127.0.0.1");
        assertThat(unconfigured.body().toStringUtf8()).contains("schema.registry.url");
        assertThat(unreachable.body().toStringUtf8()).doesNotContain("p%40ss", "p@ss");
    }
}
