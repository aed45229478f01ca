// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static dev.weir.broker.rest.RestClient.schema;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.client.WeirClient;
import dev.weir.common.validation.TopicNameValidator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the HTTP features and limits of the schema registry's REST API on a plaintext port.
class RestHttpTest {

    @SharedCluster private static TestNode node;
    private RestClient client;

    @BeforeEach
    void connect() throws IOException {
        client = RestClient.connect(node);
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    GET /associations/resources/-/orders | {}                             | 404
                    GET /schemas/ids/x                   | {}                             | 404
                    DELETE /config//                     | {}                             | 404
                    PUT /subjects                        | {}                             | 405
                    GET /subjects/%zz/versions           | {}                             | 400
                    GET /subjects?limit=x                | {}                             | 400
                    POST /subjects/http/versions         | {'schema':                     | 400
                    POST /subjects/http/versions         | {'schema':x}                   | 400
                    POST /subjects/http/versions         | []                             | 422
                    POST /subjects/http/versions         | {'schema':{}}                  | 422
                    POST /subjects/http/versions         | {'schema':'','schemaType':'X'} | 422
                    PUT /config/http                     | {'compatibility':'X'}          | 42203
                    PUT /config/http                     | {'alias':'http'}               | 42205
                    PUT /mode/http                       | {}                             | 42204
                    """)
    void invalidRequestGetsJsonAndKeepsItsConnection(String request, String body, int code)
            throws IOException {
        client.call(request, body).assertError(code);

        assertThat(client.get("/").ok()).isEqualTo("{}");
    }

    @Test
    void pipelinedResponsesKeepTheirOrder() throws IOException {
        var slow = client.request("POST /subjects/http-order/versions", schema("AVRO", "'bytes'"));
        client.write(slow + client.request("GET /contexts", "").repeat(50));

        assertThat(client.read().ok()).contains("http-order");
        for (int i = 0; i < 50; i++) {
            assertThat(client.read().ok()).isEqualTo("[\".\"]");
        }
    }

    @Test
    void chunkedBodyIsReadAfterContinueAndUpgradeIsIgnored() throws IOException {
        client.withHeaders("Expect: 100-continue", "Connection: Upgrade", "Upgrade: h2c");
        client.write(client.head("PUT /config/http-chunks", "Transfer-Encoding: chunked"));
        assertThat(client.read().status()).isEqualTo(100);

        client.write("11\r\n{\"compatibility\":\r\n7\r\n\"NONE\"}\r\n0\r\n\r\n");

        assertThat(client.read().ok()).contains("NONE");
    }

    @Test
    void bodyIsLimitedInDepthValuesAndSize() throws IOException {
        client.register("http", "[".repeat(100_000)).assertError(400);
        client.register("http", "{'a':[" + "0,".repeat(100_000) + "0]}").assertError(422, "values");

        client.write(client.head("POST /subjects/http", "Transfer-Encoding: chunked"));
        client.write("300000\r\n" + " ".repeat(0x300000) + "\r\n0\r\n\r\n");
        client.read().assertError(413);
    }

    @Test
    void clientThatReadsOnlyAfterAHugeUploadReceivesTheStatus() throws IOException {
        int megabytes = 44;
        client.write(client.head("POST /subjects/http", "Content-Length: " + (megabytes << 20)));
        var megabyte = " ".repeat(1 << 20);
        for (int i = 0; i < megabytes; i++) {
            client.write(megabyte);
        }

        client.read().assertError(413);
    }

    @Test
    @Tag("services")
    void incompleteBodiesOfOneAddressDoNotBlockAnother(@TempDir Path directory) throws IOException {
        var body = " ".repeat(500_000);
        var stalled = new ArrayList<RestClient>();
        try (var small =
                TestCluster.singleNode(directory, Map.of("in.flight.memory.percent", "3"))) {
            try {
                while (!small.node().scrapeMetrics().contains("NODE_OVERLOADED")) {
                    assertThat(stalled).hasSizeLessThan(500);
                    stalled.add(RestClient.connect(small));
                    stalled.getLast()
                            .write(client.head("PUT /config", "Content-Length: 500001") + body);
                }

                assertThat(statusOf(small, "127.0.0.2", body)).isEqualTo(200);
            } finally {
                for (var each : stalled) {
                    each.close();
                }
            }
            await("the memory is released").until(() -> statusOf(small, "127.0.0.1", body) == 200);
        }
    }

    @Test
    @Tag("services")
    void instancesThatStartAtOnceWaitForMemoryAndNeedNoRetry(@TempDir Path directory)
            throws IOException {
        var doc = "x".repeat(20_000);
        var body = schema("AVRO", "{'type':'fixed','name':'F','size':1,'doc':'" + doc + "'}");
        var instances = new ArrayList<RestClient>();
        try (var small =
                TestCluster.singleNode(directory, Map.of("in.flight.memory.percent", "3"))) {
            for (int i = 0; i < 500; i++) {
                instances.add(RestClient.connect(small));
            }
            for (var call : List.of("POST /subjects/a/versions", "POST /subjects/a")) {
                for (var each : instances) {
                    each.write(each.request(call, body));
                }
                for (var each : instances) {
                    assertThat(each.read().json().get("version").getAsInt()).isEqualTo(1);
                }
            }
        } finally {
            for (var each : instances) {
                each.close();
            }
        }
    }

    @Test
    @Tag("services")
    void deniedSubjectGets403AndIsolatedCoordinator503(@TempDir Path directory) throws IOException {
        var secret = new Authorizer.Resource.Topic("secret");
        var body = schema("AVRO", "'int'");
        try (var cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .authorizer((_, action) -> !action.resource().equals(secret))
                        .start()) {
            try (var rest = RestClient.connect(cluster.member(1))) {
                rest.register("secret-value", body).assertError(40301);
                rest.get("/subjects/secret-value/versions/1").assertError(40301);
                await("a registration").until(() -> rest.register("open", body).status() == 200);
            }
            cluster.awaitMetadataSync();
            int leader;
            try (var weir = WeirClient.connect(cluster.bootstrap())) {
                var topic = weir.admin().describeTopic(TopicNameValidator.SCHEMAS_TOPIC).getTopic();
                leader = topic.getPartitions(0).getLeader();
            }

            cluster.stopWithoutTransfers(
                    IntStream.of(1, 2, 3).filter(each -> each != leader).toArray());

            try (var rest = RestClient.connect(cluster.member(leader))) {
                var response = rest.get("/subjects/unknown/versions/1");
                assertThat(response.status()).as(response.body()).isEqualTo(503);
                assertThat(response.body()).startsWith("{\"error_code\":50003,");
            }
        }
    }

    private static int statusOf(TestNode target, String source, String body) throws IOException {
        var socket =
                new Socket(
                        InetAddress.getLoopbackAddress(),
                        target.node().port(),
                        InetAddress.ofLiteral(source),
                        0);
        try (var other = new RestClient(socket)) {
            return other.call("GET /contexts", body).status();
        }
    }

    @Test
    void numberOfHeadersIsLimited() throws IOException {
        client.withHeaders(Stream.generate(() -> "a: b").limit(300).toArray(String[]::new));

        assertThat(client.get("/contexts").status()).isEqualTo(400);
    }

    @Test
    void requestOfAWebPageIsRefused() throws IOException {
        client.withHeaders("Origin: http://evil.example").get("/contexts").assertError(40301);
    }

    @Test
    void onlyBrowsersAreRestrictedToKnownHostNames() throws IOException {
        client.withHeaders("Host: other.example").get("/contexts").ok();

        client.withHeaders("Host: other.example", "User-Agent: Mozilla/5.0")
                .get("/contexts")
                .assertError(40301, "console.allowed.hosts");
    }
}
