// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.console.ConsoleClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;

/// Tests logins and limits of the schema registry's REST API on a port with TLS.
@Tag("long")
class SecureRestTest {

    @TempDir private static Path directory;
    private static AuthenticationFixture fixture;
    private static String schemaPath;

    @BeforeAll
    static void start() throws Exception {
        fixture = AuthenticationFixture.startNodes(directory, 1);
        try (var client = withCertificate("owner")) {
            schemaPath =
                    "/schemas/ids/" + client.register("orders-value", schema("AVRO", "'int'")).id();
        }
    }

    @AfterAll
    static void stop() {
        fixture.close();
    }

    @Test
    void requestWithoutCredentialsIsRefusedBeforeItsBody() throws IOException {
        try (var client = withHeaders("Expect: 100-continue")) {
            client.write(client.head("POST /subjects/a/versions", "Content-Length: 1000000"));

            var response = client.read();

            response.assertError(401);
            assertThat(response.headers()).contains("Basic realm", "connection: close");
        }
    }

    @Test
    void eachRequestOfAConnectionNeedsItsOwnCredentials() throws Exception {
        var token = fixture.token("bearer", Duration.ofHours(1));
        try (var client = withHeaders("Authorization: Bearer " + token)) {
            client.get(schemaPath).ok();
            assertThat(fixture.takeUsers()).contains("bearer");

            client.withHeaders().get(schemaPath).assertError(401);
        }
    }

    @Test
    void changedPasswordIsRefusedOnAnOpenConnection() throws IOException {
        fixture.createUser("basic");
        var credentials =
                ("basic:" + AuthenticationFixture.PASSWORD).getBytes(StandardCharsets.UTF_8);
        try (var client =
                withHeaders(
                        "Authorization: Basic "
                                + Base64.getEncoder().encodeToString(credentials))) {
            client.get(schemaPath).ok();

            fixture.changePassword("basic");

            await("the old password is refused")
                    .until(() -> client.get(schemaPath).status() == 401);
        }
    }

    @Test
    void connectionServesConsoleAndRegistryButTheSessionOnlyTheConsole() throws Exception {
        var token = fixture.token("browser", Duration.ofHours(1));
        var session =
                ConsoleClient.of(
                                "https://127.0.0.1:" + fixture.port() + "/",
                                fixture.noCertificate())
                        .signIn("{'token':'" + token + "'}");
        try (var _ = session.http();
                var client = withHeaders("Authorization: Bearer " + token)) {
            client.write(
                    (client.request("GET /session", "") + client.request("GET " + schemaPath, ""))
                            .repeat(2));
            for (int i = 0; i < 2; i++) {
                assertThat(client.read().ok()).contains("browser");
                assertThat(client.read().schema()).contains("int");
            }

            client.withHeaders("Cookie: " + session.headers().get("Cookie")).get("/session").ok();
            client.get(schemaPath).assertError(401);
        }
    }

    @Test
    void requestQuotaApplies() throws IOException {
        var change =
                QuotaAlteration.newBuilder()
                        .setEntity(QuotaEntity.newBuilder().setUserName("limited"))
                        .putSet("request_percentage", 0.01);
        var _ =
                SecurityServiceGrpc.newBlockingStub(fixture.cluster().channel(1))
                        .alterQuotas(AlterQuotasRequest.newBuilder().addChanges(change).build());

        try (var client = withCertificate("limited")) {
            client.write(client.request("GET " + schemaPath, "").repeat(50));

            await("a throttled request")
                    .until(() -> fixture.metric("throttle", "request_percentage") > 0);
        }
    }

    private static RestClient withHeaders(String... lines) throws IOException {
        return new RestClient(fixture.socket(fixture.noCertificate())).withHeaders(lines);
    }

    private static RestClient withCertificate(String user) throws IOException {
        return new RestClient(fixture.socket(fixture.certificate(user, Duration.ofHours(1))));
    }
}
