// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.record.RecordHeader;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests the console in a real browser with unusual records, names and filters, and with requests
/// from other origins.
@Tag("console")
@ResourceLock("browser")
class ConsoleInputsIT {

    private static ConsoleFixture console;
    private static ConsolePage page;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 1);
        page = console.page();
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    private static ProducerRecord record(String topic, String key, String value) {
        return ProducerRecord.of(topic, key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    private static String records(String topic, String filter) {
        return "topic?name=" + topic + "&tab=records&q=" + URLEncoder.encode(filter, UTF_8);
    }

    @Test
    void matchesAppearWhileOtherPartitionsAreSearchedAndSurviveStop() {
        console.createTopic("logs", 8);
        console.produce(
                List.of(
                        ProducerRecord.ofUtf8("logs", "an older needle").withPartition(0),
                        ProducerRecord.ofUtf8("logs", "the needle of today").withPartition(7)));
        console.load("topics");
        page.holdRequests("\"partition\":0,\"recordFilter\"");
        page.captureDownloads();

        page.show(records("logs", "needle"));
        page.awaitText("the needle of today");
        page.click("Stop");
        page.awaitText("Load older");

        assertThat(page.text("main"))
                .contains("the needle of today", "1 found so far")
                .doesNotContain("No records match");
        page.assertAccessible("search-stopped");

        page.click("Export");
        page.awaitText("Download");
        page.click("Download");
        awaitCluster("the export has a match").until(() -> page.text("dialog").contains("1 found"));
        page.click("Stop and save");
        assertThat(page.download()).contains("the needle of today").doesNotContain("older");
        page.awaitText("Saved 1 record. The search was stopped");
        page.click("Close");

        page.releaseRequests();
        page.click("Load older");
        page.awaitText("2 total");
        assertThat(page.text(".records tbody")).containsSubsequence("today", "older");
    }

    @Test
    void pagesAndExportsMergeAllPartitionsNewestFirst() {
        console.createTopic("merged", 7);
        long startMs = System.currentTimeMillis() - 10_000;
        console.produce(
                IntStream.range(0, 700)
                        .mapToObj(
                                i ->
                                        new ProducerRecord(
                                                "merged",
                                                i < 300 ? 0 : i % 7,
                                                null,
                                                ("n" + i + ";").getBytes(UTF_8),
                                                List.of(),
                                                startMs + i))
                        .toList());
        var newestFirst = IntStream.range(0, 700).mapToObj(i -> "n" + (699 - i) + ";").toList();
        console.load(records("merged", ""));
        page.captureDownloads();

        page.click("Load older");
        page.awaitText("n600;");
        assertThat(page.text(".records tbody"))
                .containsSubsequence(newestFirst.subList(0, 100))
                .doesNotContain("n599;");

        page.click("Export");
        page.click("Download");
        assertThat(page.download()).containsSubsequence(newestFirst).hasLineCount(702);
    }

    /// Produces one record, opens it, and reports the time until a frame with its whole value has
    /// been painted.
    private static void openRecord(String topic, String value) {
        console.createTopic(topic, 1);
        console.produce(List.of(ProducerRecord.ofUtf8(topic, value)));
        console.load(records(topic, ""));
        page.awaitText("1 total");
        var elapsedMs =
                page.browser()
                        .runAsync(
                                """
                                const done = arguments[0], start = performance.now();
                                const look = () => document.querySelector("pre")?.textContent.includes("THE END")
                                  ? setTimeout(() => done(String(Math.round(performance.now() - start))))
                                  : requestAnimationFrame(look);
                                document.querySelector(".records tbody button").click();
                                requestAnimationFrame(look);
                                """);
        Latency.report(
                "console opens the record " + topic, Duration.ofMillis(Long.parseLong(elapsedMs)));
    }

    /// Opening a record of 512 kB hangs the page (provectus/kafka-ui 1946).
    @Test
    void longKoreanTextOpensCompletely() {
        var sentence = "릴리스 노트: consumer group 재조정이 빨라졌습니다. ";
        var body = sentence.repeat(3_500) + "THE END";
        assertThat(body.length()).isGreaterThan(120_000);

        openRecord("korean", "{\"body\": \"" + body + "\"}");
        assertThat(
                        page.isTrue(
                                "document.querySelector('pre').textContent.includes(arguments[0])",
                                body))
                .isTrue();
        page.assertAccessible("korean");

        openRecord("korean-900k", "{\"body\": \"" + sentence.repeat(14_000) + "THE END\"}");
        openRecord("unbroken", "한a😀".repeat(110_000) + "THE END");
        assertThat(
                        page.isTrue(
                                "[...document.querySelectorAll('.block')].every(b =>"
                                        + " b.textContent.isWellFormed())"))
                .isTrue();
    }

    /// A header is repeated thousands of times, and the page shows it once (provectus/kafka-ui
    /// 4229, 4352).
    @Test
    void longKeysAndHeadersDoNotHideValues() {
        console.createTopic("keys", 1);
        var key =
                "tenant=acme-production-eu-central-1;customer=f8b73f65-c970-4962-9618-dde48015db08;order=a486fd11-826b-4a00-9d46-1d600273837d;line=1";
        var headers =
                new ArrayList<>(List.of(RecordHeader.ofUtf8("h".repeat(200), "v".repeat(200))));
        headers.addAll(Collections.nCopies(2_000, RecordHeader.ofUtf8("retry", "again")));
        console.produce(
                List.of(
                        record("keys", key, "{\"op\":\"u\"}"),
                        new ProducerRecord(
                                "keys",
                                0,
                                key.getBytes(UTF_8),
                                "{\"op\":\"d\"}".getBytes(UTF_8),
                                headers,
                                null)));

        console.load(records("keys", ""));
        page.awaitText("2 total");
        assertThat(page.isTrue("document.querySelector('.records td.fill').clientWidth > 400"))
                .isTrue();
        page.show(records("keys", "") + "&open=0:1");

        page.awaitText("1,901 more headers");
        assertThat(page.text(".details dl"))
                .containsSubsequence("retry", "again", "retry", "again");
        page.assertAccessible("long-key");
    }

    @Test
    void previewsShowPayloadsTruncatedTextAndDirectionOverrides() {
        console.createTopic("previews", 1);
        var envelope = "{\"schema\":{\"type\":\"struct\",\"name\":\"%s\"},\"payload\":%s}";
        var records = new ArrayList<ProducerRecord>();
        for (int id : List.of(1001, 1002)) {
            var change =
                    "{\"before\":null,\"after\":{\"id\":%d,\"tags\":[{\"a\":1}]},\"source\":{\"db\":\"shop\"},\"op\":\"c\"}"
                            .formatted(id);
            records.add(
                    record(
                            "previews",
                            envelope.formatted("Key", "{\"id\":" + id + "}"),
                            envelope.formatted("x".repeat(id == 1001 ? 10 : 5_000), change)));
        }
        records.add(
                record(
                        "previews",
                        "cut",
                        "{\"text\":\"It begins here" + " and goes on".repeat(500) + "\"}"));
        records.add(record("previews", "bidi", "invoice\u202efdp.exe"));
        console.produce(records);

        console.load(records("previews", ""));
        page.awaitText("4 total");

        assertThat(page.text(".records tbody"))
                .contains(
                        "id 1001",
                        "after.id 1001 after.tags […] source.db shop op c",
                        "after.id 1002",
                        "text It begins here",
                        "invoice\\u202efdp.exe")
                .doesNotContain("schema");
        page.assertAccessible("previews");
    }

    @Test
    void longGroupAndMemberNamesDoNotHideColumns() {
        console.createTopic("invoices", 6);
        var group = "connect-" + "inventory-postgres-to-warehouse-".repeat(3);
        var members = new ArrayList<Consumer>();
        try {
            for (var name : List.of("billing-worker-1", "consumer-" + group + "1")) {
                members.add(
                        console.client()
                                .consumer(
                                        ConsumerConfig.builder(group)
                                                .topics("invoices")
                                                .groupInstanceId(name)
                                                .build()));
            }
            awaitCluster("both members have joined")
                    .until(
                            () -> {
                                members.forEach(member -> member.poll(Duration.ofMillis(50)));
                                return members.stream()
                                        .allMatch(member -> member.assignment().size() == 3);
                            });
            console.load("groups");
            for (int width : List.of(1280, 390)) {
                page.browser().resize(width, 800);
                page.show("groups");
                page.awaitText(group);
                page.assertAccessible("long-group-" + width);
                page.show("group?name=" + group);
                page.awaitText("billing-worker-1");
                page.assertAccessible("long-members-" + width);
            }
            assertThat(page.text(".footer")).as("the time zone on a phone").contains("UTC");
        } finally {
            members.forEach(Consumer::close);
        }
    }

    @Test
    void overviewShowsMostLaggingGroupsAndTheirMembers() {
        var members = new ArrayList<Consumer>();
        try {
            for (int i = 1; i <= 5; i++) {
                var name = "late-" + i;
                console.createTopic(name, 1);
                long timeMs = System.currentTimeMillis() - Duration.ofMinutes(20L * i).toMillis();
                console.produce(
                        List.of(new ProducerRecord(name, 0, null, new byte[1], List.of(), timeMs)));
                console.client()
                        .admin()
                        .alterGroupOffsets(name, Map.of(new TopicPartition(name, 0), 0L));
                members.add(
                        console.client()
                                .consumer(
                                        ConsumerConfig.builder(name)
                                                .topics(name)
                                                .groupInstanceId("billing-worker-" + i)
                                                .build()));
            }
            console.load("overview");

            page.awaitText("2 more groups are lagging");
            page.awaitText("Member billing-worker-5 (...");
            assertThat(page.text(".findings"))
                    .containsSubsequence("late-5 is", "late-4 is", "late-3 is")
                    .doesNotContain("late-2");
            page.assertAccessible("late-groups");
        } finally {
            members.forEach(Consumer::close);
        }
    }

    @Test
    void rateChartScalesToRecentRatesNotOldBurst() {
        console.load("overview");

        var ceiling =
                page.browser()
                        .runAsync(
                                """
                                const arrived = [400, ...Array(20).fill(15)], handled = Array(21).fill(5);
                                import("./group.js").then(module => arguments[0](String(module.rateCeiling([arrived, handled]))));
                                """);

        assertThat(ceiling).isEqualTo("45");
    }

    @Test
    void goToRanksTheClosestNameFirst() {
        console.createTopic("shipping-events", 1);
        console.createTopic("old-shipping", 1);
        console.client()
                .admin()
                .alterGroupOffsets("shipping", Map.of(new TopicPartition("old-shipping", 0), 0L));
        console.load("groups");
        page.awaitText("shipping");

        page.browser().run("document.querySelector('[data-find]').click()");
        page.enter("dialog input", "ship");

        awaitCluster("the group comes first")
                .until(
                        () ->
                                page.text("dialog table")
                                        .matches(
                                                "shipping\\s+group\\s+shipping-events\\s+topic\\s+old-shipping\\s+topic\\s*"));
    }

    @Test
    void filtersHandleHugeNumbersAndExpensivePatterns() {
        console.createTopic("numbers", 1);
        console.produce(
                List.of(
                        record("numbers", "small", "{\"n\":6}"),
                        record("numbers", "huge", "{\"n\":1" + "7".repeat(900_000) + "}")));

        console.load(records("numbers", "value.n > 5") + "&mode=expression");
        page.awaitText("Not decodable for this filter and not searched: 1 record");
        page.awaitText("1 found.");

        page.show(records("numbers", "7{1,900}x") + "&mode=regex");
        page.awaitText("not searched: 1 record");
        assertThat(page.text("main")).doesNotContain("No records match");

        page.show(records("numbers", "(((a{100}){100}){100}){100}") + "&mode=regex");
        page.awaitText("filter is too complex");
    }

    @Test
    void rejectsCrossOriginRequests() throws IOException {
        var foreign =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        foreign.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        exchange.getResponseHeaders().set("Content-Type", "text/html");
                        exchange.sendResponseHeaders(200, 0);
                        exchange.getResponseBody().write("<h1>cats</h1>".getBytes(UTF_8));
                    }
                });
        foreign.start();
        var events =
                "/events?topic=x&mode=regex&filter="
                        + URLEncoder.encode("(((a{100}){100}){100}){100}", UTF_8);
        try {
            // Over plain HTTP, the browser sends Sec-Fetch-Site to the address but not to the name.
            for (var host : List.of("127.0.0.1", "ops.example")) {
                var origin = "http://" + host + ":" + console.port();
                page.browser().open("http://evil.example:" + foreign.getAddress().getPort());
                page.browser().run("location = arguments[0]", origin + "/#nodes");
                page.awaitText("Live, from node 1");

                page.browser().open("http://evil.example:" + foreign.getAddress().getPort());
                page.browser()
                        .runAsync(
                                """
                                const frame = Object.assign(document.createElement("iframe"), { src: arguments[0] });
                                frame.onload = () => arguments[1]("loaded");
                                document.body.append(frame);
                                """,
                                origin + events);
                page.browser().run("location = arguments[0]", origin + events);
                page.awaitText("cross-origin requests to this node are not allowed");
            }
        } finally {
            foreign.stop(0);
        }

        page.browser().open("http://evil.example:" + console.metricsPort() + "/metrics");
        page.awaitText("the host name evil.example is not allowed");
        page.browser().open("http://127.0.0.1:" + console.metricsPort() + "/metrics");
        page.awaitText("jvm_memory_used_bytes");
    }
}
