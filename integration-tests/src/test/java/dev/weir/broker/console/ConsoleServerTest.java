// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests the console's HTTP server with requests from browsers, from tools such as `curl`, and from
/// malicious web sites.
class ConsoleServerTest {

    private static TestNode node;
    private static int port;
    private static int metricsPort;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @BeforeAll
    static void start(@TempDir Path directory) {
        port = FreePorts.next();
        metricsPort = FreePorts.next();
        node =
                TestCluster.singleNode(
                        directory,
                        Map.of(
                                "console.enable",
                                "true",
                                "console.address",
                                "127.0.0.1:" + port,
                                "console.allowed.hosts",
                                "ops.example",
                                "metrics.address",
                                "127.0.0.1:" + metricsPort));
        post("weir.v1.AdminService/CreateTopic", "{\"name\":\"orders\",\"partitions\":2}");
    }

    @AfterAll
    static void stop() {
        node.close();
        HTTP.close();
    }

    private static URI uri(String path) {
        return URI.create("http://127.0.0.1:" + port + "/" + path);
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) {
        try {
            return HTTP.send(
                    request.timeout(Duration.ofSeconds(20)).build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static HttpResponse<String> get(String path) {
        return send(HttpRequest.newBuilder(uri(path)));
    }

    private static HttpResponse<String> post(String call, String json) {
        return send(
                HttpRequest.newBuilder(uri(call))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json)));
    }

    /// Sends a raw request and returns the start of the status line. This allows headers that an
    /// HTTP client would not send.
    private static String raw(String request) throws IOException {
        return raw(port, request);
    }

    private static String raw(int listenerPort, String request) throws IOException {
        try (var socket = new Socket("127.0.0.1", listenerPort)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream()
                    .write(request.replace("\n", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readNBytes(12), StandardCharsets.ISO_8859_1);
        }
    }

    @Test
    void pageHasRestrictiveSecurityHeaders() {
        var page = get("");

        assertThat(page.statusCode()).isEqualTo(200);
        assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html; charset=utf-8");
        assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
                .contains("default-src 'self'", "frame-ancestors 'none'")
                .doesNotContain("unsafe");
        assertThat(page.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
    }

    @Test
    void revalidatesStaticFilesWithEtag() {
        var tag = get("console.js").headers().firstValue("ETag").orElseThrow();

        var again = send(HttpRequest.newBuilder(uri("console.js")).header("If-None-Match", tag));

        assertThat(again.statusCode()).isEqualTo(304);
        assertThat(again.headers().firstValue("Cache-Control")).hasValue("no-cache");
        assertThat(get("console.css").headers().firstValue("ETag").orElseThrow()).isNotEqualTo(tag);
    }

    /// A URL with `..` or `%2e%2e` reads any file on the class path (Netflix/iep 651).
    @ParameterizedTest
    @ValueSource(
            strings = {"no.js", "../weir.properties", "%2e%2e/x.js", "a/b.js", "console.class"})
    void unknownOrUnsafePathReturns404(String path) {
        assertThat(get(path).statusCode()).isEqualTo(404);
    }

    @Test
    void callUsesJsonAndRecordsAuthor() {
        assertThat(post("weir.v1.MetadataService/ListTopics", "{}").body())
                .contains("\"name\":\"orders\"", "\"partitions\":2");

        var changes =
                post("weir.v1.ClusterStatusService/ListChanges", "{\"userInitiatedOnly\":true}")
                        .body();

        assertThat(changes)
                .contains("created topic orders, 2 partitions")
                .contains("\"host\":\"127.0.0.1\"", "\"protocol\":\"console\"");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "MetadataService/DescribeTopic|{'topic':{'name':'none'}}|404|UNKNOWN_TOPIC_OR_PARTITION",
                "MetadataService/DescribeTopic|{'topic':|400|INVALID_REQUEST",
                "MetadataService/ListTopics|{'nonsense':1}|400|nonsense",
                "MetadataService/Nothing|{}|501|unknown method",
                "MetadataService/WatchMetadata|{}|501|unknown method",
            })
    void errorResponseHasStatusAndReason(String call, String json, int status, String reason) {
        var response = post("weir.v1." + call, json.replace('\'', '"'));

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.body()).contains("\"error\"", reason);
    }

    @Test
    void preservesPrecisionOf64BitNumbers() {
        var json =
                "{'topic':{'name':'orders'},'setConfigs':{'retention.ms':'9223372036854775807'}}";

        post("weir.v1.AdminService/AlterTopic", json.replace('\'', '"'));

        assertThat(
                        post(
                                        "weir.v1.MetadataService/DescribeTopic",
                                        "{\"topic\":{\"name\":\"orders\"}}")
                                .body())
                .contains("\"value\":\"9223372036854775807\"");
    }

    @Test
    void crossSiteFormPostChangesNothing() {
        var form =
                send(
                        HttpRequest.newBuilder(uri("weir.v1.AdminService/DeleteTopic"))
                                .header("Content-Type", "text/plain")
                                .POST(
                                        HttpRequest.BodyPublishers.ofString(
                                                "{\"topic\":{\"name\":\"orders\"}}")));

        assertThat(form.statusCode()).isEqualTo(415);
        assertThat(get("weir.v1.AdminService/DeleteTopic").statusCode()).isEqualTo(404);
        assertThat(post("weir.v1.MetadataService/ListTopics", "{}").body()).contains("orders");
    }

    @ParameterizedTest
    @CsvSource({
        "evil.example, HTTP/1.1 403",
        "evil.example:9404, HTTP/1.1 403",
        "127.0.0.1.evil.example, HTTP/1.1 403",
        "localhost, HTTP/1.1 200",
        "LOCALHOST:8080, HTTP/1.1 200",
        "10.1.2.3:80, HTTP/1.1 200",
        "[::1]:9404, HTTP/1.1 200",
        "ops.example, HTTP/1.1 200"
    })
    void rejectsUnknownHostHeader(String host, String response) throws IOException {
        assertThat(raw("GET / HTTP/1.1\nHost: " + host + "\nConnection: close\n\n"))
                .isEqualTo(response);
    }

    @Test
    void crossOriginPageMayNavigateButNotCall() throws IOException {
        var headers = "Host: 127.0.0.1\nConnection: close\nSec-Fetch-Site: cross-site\n";

        assertThat(raw("GET /events HTTP/1.1\n" + headers + "Sec-Fetch-Mode: cors\n\n"))
                .isEqualTo("HTTP/1.1 403");
        assertThat(raw("GET / HTTP/1.1\n" + headers + "Sec-Fetch-Mode: navigate\n\n"))
                .isEqualTo("HTTP/1.1 200");
    }

    @Test
    void incompleteRequestsDoNotBlockOthers() throws IOException {
        var partialRequests = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 40; i++) {
                var socket = new Socket("127.0.0.1", port);
                socket.getOutputStream()
                        .write("POST / HTTP/1.1\r\nHost: l".getBytes(StandardCharsets.ISO_8859_1));
                partialRequests.add(socket);
            }

            assertThat(get("").statusCode()).isEqualTo(200);
        } finally {
            for (var partialRequest : partialRequests) {
                partialRequest.close();
            }
        }
    }

    /// Each connection sends nothing, a part of a request, or a whole one.
    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {"", "GET / HTTP/1.1\r\nHo", "GET /health HTTP/1.1\r\n\r\n"})
    void oneAddressCannotTakeAllConnections(String sent) throws IOException {
        var loopback = InetAddress.ofLiteral("127.0.0.1");
        var source = InetAddress.ofLiteral("127.0.0.2");
        for (var target : Map.of(port, "/session", metricsPort, "/metrics").entrySet()) {
            var sockets = new ArrayList<Socket>();
            try {
                for (int i = 0; i < HttpListener.MAX_CONNECTIONS + 50; i++) {
                    var socket = new Socket(loopback, target.getKey(), source, 0);
                    sockets.add(socket);
                    socket.getOutputStream().write(sent.getBytes(StandardCharsets.ISO_8859_1));
                    if (sent.endsWith("\n")) {
                        assertThat(socket.getInputStream().read()).isEqualTo('H');
                    }
                }

                var request = "GET " + target.getValue() + " HTTP/1.1\nHost: localhost\n\n";
                assertThat(raw(target.getKey(), request)).isEqualTo("HTTP/1.1 200");
            } finally {
                for (var socket : sockets) {
                    socket.close();
                }
            }
        }
    }

    @Test
    void topicTailFiltersRecordsAndResumesFromEventId() {
        String eventId;
        try (var events =
                new ServerSentEventReader(uri("events?topic=orders&mode=words&filter=refused"))) {
            assertThat(events.next().name()).isEqualTo("begin");
            append("paid", "refused-1");

            var found = events.next("records");

            // The Base64 encodings of "refused-1" and "paid".
            assertThat(found.data()).contains("cmVmdXNlZC0x").doesNotContain("cGFpZA==");
            eventId = found.id();
        }
        append("refused-2");
        try (var events =
                new ServerSentEventReader(
                        uri("events?topic=orders&mode=words&filter=refused&after=" + eventId))) {
            assertThat(events.next("records").data())
                    .contains("cmVmdXNlZC0y")
                    .doesNotContain("cmVmdXNlZC0x");
        }
    }

    @Test
    void topicTailCountsRecordsThatTheFilterCannotEvaluate() {
        try (var events =
                new ServerSentEventReader(
                        uri("events?topic=orders&mode=expression&filter=value.n%3E1"))) {
            assertThat(events.next().name()).isEqualTo("begin");
            append("{}", "{}", "text");

            assertThat(events.next("records").data())
                    .contains("\"inapplicableRecords\":\"2\"", "\"undecodableRecords\":\"1\"");
        }
    }

    @Test
    void resendAppliesTimeBoundsAndRejectsUnknownConditions() {
        append("paid");
        var step = "{\"topic\":\"orders\",\"partition\":0,\"fromOffset\":0,\"endOffset\":1,%s}";

        assertThat(post("resend", step.formatted("\"sinceMs\":1")).body())
                .contains("\"matched\":1");
        assertThat(post("resend", step.formatted("\"untilMs\":1")).body())
                .contains("\"matched\":0");
        assertThat(post("resend", step.formatted("\"until\":1")).body()).contains("unknown field");
        assertThat(
                        post("resend", step.formatted("\"topicId\":\"AAAAAAAAAAAAAAAAAAAAAQ==\""))
                                .body())
                .contains("UNKNOWN_TOPIC_ID");
        assertThat(post("resend", step.formatted("\"filter\":\"a\"")).body())
                .contains("mode must be");
    }

    private static void append(String... values) {
        var records =
                List.of(values).stream()
                        .map(
                                value ->
                                        "{\"value\":\""
                                                + java.util.Base64.getEncoder()
                                                        .encodeToString(
                                                                value.getBytes(
                                                                        StandardCharsets.UTF_8))
                                                + "\"}")
                        .toList();
        var response =
                post(
                        "weir.v1.ProduceService/Append",
                        "{\"topic\":{\"name\":\"orders\"},\"partition\":0,\"records\":{\"records\":"
                                + records
                                + "}}");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    @Test
    void metadataChangeEmitsEvent() {
        try (var events = new ServerSentEventReader(uri("events"))) {
            long before = Long.parseLong(events.next().id());
            post("weir.v1.AdminService/CreateTopic", "{\"name\":\"made\",\"partitions\":1}");

            var change = events.next("change");

            assertThat(Long.parseLong(change.id())).isGreaterThan(before);
        }
    }

    @Test
    void rejectsInvalidEventStreamWithReason() {
        assertThat(get("events?topic=none").body()).contains("UNKNOWN_TOPIC_OR_PARTITION");
        assertThat(get("events?topic=orders&mode=regex&filter=(").body())
                .contains("INVALID_REQUEST");
        assertThat(get("events?topic=orders&filter=a").body()).contains("mode must be");
    }

    @Test
    void startFailsIfConfiguredConsolePortIsInUse(@TempDir Path directory) throws IOException {
        try (var taken = new ServerSocket(0)) {
            var address = "127.0.0.1:" + taken.getLocalPort();

            assertThatThrownBy(
                            () ->
                                    TestCluster.singleNode(
                                            directory,
                                            Map.of(
                                                    "console.enable",
                                                    "true",
                                                    "console.address",
                                                    address)))
                    .isInstanceOf(BrokerStartException.class)
                    .hasMessageContaining("console.address");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /events?topic=orders",
                "HEAD /events",
                "GET /session",
                "POST /weir.v1.MetadataService/ListTopics"
            })
    void crossSiteNavigationReachesOnlyStaticPages(String request) throws IOException {
        for (var site : List.of("cross-site", "same-site")) {
            var headers = "Host: 127.0.0.1\nSec-Fetch-Mode: navigate\nSec-Fetch-Site: " + site;

            assertThat(raw(request + " HTTP/1.1\n" + headers + "\n\n")).isEqualTo("HTTP/1.1 403");
        }
    }

    @Test
    void browserWithoutFetchMetadataNeedsTheSameSiteCookie() throws IOException {
        var request = "GET /events HTTP/1.1\nHost: 10.1.2.3\nUser-Agent: Mozilla/5.0\n";
        var cookie = get("").headers().firstValue("Set-Cookie").orElseThrow();

        assertThat(cookie).contains("SameSite=Strict");
        assertThat(raw(request + "\n")).isEqualTo("HTTP/1.1 403");
        assertThat(raw(request + "Cookie: a=b; " + cookie.replaceFirst(";.*", "") + "\n\n"))
                .isEqualTo("HTTP/1.1 200");
    }

    @ParameterizedTest
    @CsvSource({
        "/metrics, node-1.example, User-Agent: Prometheus/3.5.0, 200",
        "/metrics, evil.example, User-Agent: Mozilla/5.0, 403",
        "/metrics, evil.example, Accept-Language: en, 403",
        "/metrics, 127.0.0.1, Sec-Fetch-Site: cross-site, 403",
        "/metrics, 127.0.0.1, User-Agent: Mozilla/5.0, 200",
        "/metrics, ops.example, User-Agent: Mozilla/5.0, 200",
        "/health, node-1.example, User-Agent: Mozilla/5.0, 200"
    })
    void metricsAreServedToScrapersByAnyNameAndToBrowsersByKnownNames(
            String path, String host, String header, int status) throws IOException {
        assertThat(
                        raw(
                                metricsPort,
                                "GET "
                                        + path
                                        + " HTTP/1.1\nHost: "
                                        + host
                                        + "\n"
                                        + header
                                        + "\n\n"))
                .isEqualTo("HTTP/1.1 " + status);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/metrics", "/health"})
    void headOnMetricsPortReturnsStatusWithoutBody(String path) throws IOException {
        var request = "HEAD " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n";
        try (var socket = new Socket("127.0.0.1", metricsPort)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));

            assertThat(socket.getInputStream().readAllBytes())
                    .asString()
                    .startsWith("HTTP/1.1 200")
                    .endsWith("\r\n\r\n");
        }
    }

    /// Slow clients occupy all threads of a metrics endpoint (prometheus/client_java 2284).
    @Test
    void slowRequestsDoNotBlockCallsOrScrapes() throws IOException {
        var headers =
                "POST /weir.v1.MetadataService/ListTopics HTTP/1.1\r\n"
                        + "Host: localhost\r\n"
                        + "Content-Type: application/json\r\n"
                        + "Expect: 100-continue\r\n"
                        + "Content-Length: 100\r\n\r\n"
                        + "{";
        var sockets = new ArrayList<Socket>();
        try {
            for (int i = 0; i < 40; i++) {
                var call = new Socket("127.0.0.1", port);
                sockets.add(call);
                call.getOutputStream().write(headers.getBytes(StandardCharsets.ISO_8859_1));
                // The interim response shows that the server is handling the request.
                assertThat(call.getInputStream().readNBytes(12))
                        .asString()
                        .isEqualTo("HTTP/1.1 100");
                var scrape = new Socket("127.0.0.1", metricsPort);
                sockets.add(scrape);
                scrape.getOutputStream().write('G');
            }

            assertThat(post("weir.v1.MetadataService/ListTopics", "{}").statusCode())
                    .isEqualTo(200);
            assertThat(raw(metricsPort, "GET /metrics HTTP/1.1\nHost: localhost\n\n"))
                    .isEqualTo("HTTP/1.1 200");
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void largeBodiesReturnTheirShareOfTheBudget() {
        var body = "{" + " ".repeat(2_000_000) + "}";

        for (int i = 0; i < 16; i++) {
            assertThat(post("weir.v1.MetadataService/ListTopics", body).statusCode())
                    .isEqualTo(200);
        }
    }

    @Test
    void rejectsOversizedFiltersNumbersAndSearchTexts() {
        var search = "{\"topic\":{\"name\":\"orders\"},%s}";
        var digits = "7".repeat(2_000_000);
        var text = "İ".repeat(900_000);
        var fields =
                List.of(
                        "\"recordFilter\":{\"words\":\"" + "word ".repeat(20_000) + "\"}",
                        "\"recordFilter\":{\"regex\":\""
                                + "(".repeat(20_000)
                                + ")".repeat(20_000)
                                + "\"}",
                        "\"recordFilter\":{\"regex\":\"(((a{100}){100}){100}){100}\"}",
                        "\"partition\":" + digits,
                        "\"beforeOffset\":\"" + digits + "\"",
                        "\"beforeOffset\":1e999999999",
                        "\"partition\":1e-999999999");
        var responses = new ArrayList<HttpResponse<String>>();

        fields.forEach(
                field ->
                        responses.add(
                                post("weir.v1.FetchService/Search", search.formatted(field))));
        responses.add(
                post(
                        "weir.v1.ClusterStatusService/SearchTopics",
                        "{\"nameContains\":\"" + text + "\"}"));
        responses.add(
                post(
                        "weir.v1.ClusterStatusService/SearchGroups",
                        "{\"nameContains\":\"" + text + "\"}"));
        responses.add(
                post("weir.v1.ClusterStatusService/ListChanges", "{\"text\":\"" + text + "\"}"));

        assertThat(responses)
                .allSatisfy(response -> assertThat(response.body()).contains("INVALID_REQUEST"));
    }
}
