// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.external;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.schema.SchemaSource;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Tests [ExternalSchemaLoader] against an HTTP server with scripted responses.
class ExternalSchemaLoaderTest {

    private static final SchemaKey ID = new SchemaKey.Id(7);

    private record Response(int status, String body) {}

    private final Map<String, Response> responses = new ConcurrentHashMap<>();
    private final Set<String> authorizations = ConcurrentHashMap.newKeySet();
    private final HttpServer server;
    private final ExternalSchemaLoader loader;

    ExternalSchemaLoaderTest() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::handle);
        server.start();
        loader = new ExternalSchemaLoader(url(server.getAddress().getPort()), 60_000);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void loadsSubjectsAndReferencesInDependencyOrder() {
        var guid = new UUID(1, 2);
        respond("schemas/guids/" + guid, 200, "{'schema':'root'}");
        respond("schemas/guids/" + guid + "/ids", 200, "[{'context':'.','id':7}]");
        respond(
                "schemas/ids/7",
                200,
                "{'schema':'root','references':[{'name':'A','subject':'a/b c','version':2}]}");
        respond(
                "subjects/a%2Fb%20c/versions/2?deleted=true",
                200, "{'schema':'a','references':[{'name':'B','subject':'b','version':1}]}");
        respond("subjects/b/versions/1?deleted=true", 200, "{'schema':'b','references':null}");
        respond("schemas/ids/7/versions?deleted=true", 200, "[{'subject':'t-value','version':1}]");

        var loaded = loader.load(new SchemaKey.Guid(guid)).join().orElseThrow();

        assertThat(loaded.schema().id()).isEqualTo(7);
        assertThat(loaded.subjects()).containsExactly("t-value");
        assertThat(loaded.source().dependencies())
                .extracting(SchemaSource.Dependency::name)
                .containsExactly("B", "A");
        assertThat(authorizations)
                .containsExactly(
                        "Basic "
                                + Base64.getEncoder()
                                        .encodeToString("user:hunter2".getBytes(UTF_8)));
    }

    @Test
    void loadsBothVersionsThatShareAReferenceName() {
        respond(
                "schemas/ids/7",
                200,
                "{'schema':'root','references':[{'name':'A','subject':'a','version':1},"
                        + "{'name':'B','subject':'b','version':2}]}");
        respond(
                "subjects/a/versions/1?deleted=true",
                200,
                "{'schema':'a','references':[{'name':'B','subject':'b','version':1}]}");
        respond("subjects/b/versions/1?deleted=true", 200, "{'schema':'b1'}");
        respond("subjects/b/versions/2?deleted=true", 200, "{'schema':'b2'}");
        respond("schemas/ids/7/versions?deleted=true", 200, "[]");

        assertThat(loader.load(ID).join().orElseThrow().source().dependencies())
                .extracting(SchemaSource.Dependency::text)
                .containsExactly("b1", "a", "b2");
    }

    @Test
    void findsLatestVersionAndReportsConfirmedAbsence() {
        respond("subjects/s/versions/latest", 200, "{'id':9}");

        assertThat(loader.findId("s", SchemaVersion.LATEST).join()).contains(9);
        assertThat(loader.load(ID).join()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 302, 401, 404, 503})
    void responseOfAProxyIsUnavailability(int status) {
        respond("schemas/ids/7", status, "<html>hunter2</html>");

        assertFails(loader.load(ID), ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
    }

    @Test
    void guidIsUnknownToAnOldRegistryButNotToItsProxy() {
        var key = new SchemaKey.Guid(new UUID(1, 2));
        respond("schemas/guids/" + key.guid(), 404, "<html/>");
        assertThat(loader.load(key).join()).isEmpty();

        respond("schemas/ids/" + Integer.MAX_VALUE, 404, "<html/>");

        assertFails(loader.load(key), ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
    }

    @Test
    void subjectWithoutReadableSettingsIsNoAlias() {
        respond("config/hidden", 403, "Forbidden");
        respond("config/down", 503, "{}");

        assertThat(loader.findAliasTarget("hidden").join()).isEmpty();
        assertThat(loader.findAliasTarget("plain").join()).isEmpty();
        assertFails(loader.findAliasTarget("down"), ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
    }

    @Test
    void oversizedSchemaIsInvalid() {
        respond("schemas/ids/7", 200, "{'schema':'" + "x".repeat(4 << 20) + "'}");

        assertFails(loader.load(ID), ErrorReason.INVALID_SCHEMA);
    }

    @Test
    void registryThatDoesNotRespondTimesOut() throws IOException {
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertFails(
                    new ExternalSchemaLoader(url(silent.getLocalPort()), 50).load(ID),
                    ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE);
        }
    }

    private static void assertFails(CompletableFuture<?> load, ErrorReason reason) {
        assertThatThrownBy(load::join)
                .cause()
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> {
                            assertThat(e.error().reason()).isEqualTo(reason);
                            assertThat(e.error().message()).doesNotContain("hunter2", "127.0.0.1");
                        });
    }

    private static URI url(int port) {
        return URI.create("http://user:hunter2@127.0.0.1:" + port + "/base/");
    }

    private void respond(String path, int status, String body) {
        responses.put("/base/" + path, new Response(status, body.replace("'", "\"")));
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            authorizations.add(
                    String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
            var response =
                    responses.getOrDefault(
                            exchange.getRequestURI().toString(),
                            new Response(404, "{\"error_code\":40403}"));
            exchange.getResponseHeaders().set("Location", "/elsewhere");
            exchange.sendResponseHeaders(response.status, 0);
            exchange.getResponseBody().write(response.body.getBytes(UTF_8));
        }
    }
}
