// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.api.v1.SchemaVersion;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Map;

/// Tests the export of a registry that returns soft-deleted versions only by id, like Apicurio.
class SourceRegistryTest {
    private static final Map<String, String> RESPONSES =
            Map.of(
                    "/subjects?deleted=true", "['gone']",
                    "/subjects/gone/versions?deleted=true", "[1]",
                    "/schemas/ids/2/versions?deleted=true", "[{'subject':'gone','version':1}]",
                    "/schemas/ids/2", "{'schema':'{}','schemaType':'JSON'}");

    @Test
    void findsASoftDeletedVersionByItsId() throws IOException {
        var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", SourceRegistryTest::respond);
        server.start();
        try {
            var http =
                    new RegistryHttpClient(
                            "http://127.0.0.1:" + server.getAddress().getPort(), "", null);
            var warnings = new ArrayList<String>();

            var export = new SourceRegistry(http).export(warnings::add);

            assertThat(export.versions())
                    .extracting(
                            SchemaVersion::getSubject,
                            SchemaVersion::getId,
                            SchemaVersion::getDeleted)
                    .containsExactly(tuple("gone", 2, true));
            assertThat(warnings).isEmpty();
        } finally {
            server.stop(0);
        }
    }

    private static void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            var path = exchange.getRequestURI().toString();
            var body = RESPONSES.getOrDefault(path, "{}").replace('\'', '"').getBytes(UTF_8);
            exchange.sendResponseHeaders(RESPONSES.containsKey(path) ? 200 : 404, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
