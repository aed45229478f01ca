// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;

import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Tests the console's Records tab in a real browser. The list, the export, the re-send and the
/// displayed commands must all select the same records, and every byte must be reachable.
@Tag("console")
@ResourceLock("browser")
class ConsoleRecordsIT {

    private static final long DAY_MS = Duration.ofDays(1).toMillis();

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

    @Test
    void expressionSelectsTheSameRecordsInListExportResendAndCommand() {
        var order = "{\"id\":%d,\"status\":\"%s\",\"total\":%d}";
        fill("orders", 3_000, i -> order.formatted(i, i % 3 == 0 ? "refused" : "paid", i % 5 * 30));
        var expected = IntStream.range(0, 3_000).filter(i -> i % 15 == 9).boxed().toList();
        load("orders", filter("words", "value.status != \"paid\" && value.total > 100"));
        page.awaitText("No records match");

        page.click("Use it as an expression");

        awaitOffsets(expected.reversed().subList(0, 50));
        assertThat(export()).hasSize(200).isEqualTo(expected.reversed());
        assertResends(
                "orders",
                expected,
                ProducerRecord.ofUtf8("orders", order.formatted(0, "new", 101)));
    }

    @Test
    void reportsRecordsThatAnExpressionCannotEvaluateAlsoInTheLiveView() {
        var totals = List.of("101", "null", "true", "\"n/a\"", "{}", "not JSON");
        fill("totals", totals.size(), i -> "{\"total\":" + totals.get(i) + "}");
        load("totals", filter("expression", "value.total > 100"));

        awaitOffsets(List.of(0));
        var notes = List.of("another type: 4 records", "not searched: 1 record");
        assertThat(page.text("main")).contains(notes).doesNotContain("1 total");
        assertThat(export()).containsExactly(0);
        page.awaitText("Saved 1 record");
        assertThat(page.text("dialog")).contains(notes);
        page.click("Close");
        page.click("Re-send");
        page.awaitText("Found 1 record");
        assertThat(page.text("dialog")).contains(notes);
        page.click("Cancel");

        console.produce(
                List.of(
                        ProducerRecord.ofUtf8("totals", "{}"),
                        ProducerRecord.ofUtf8("totals", "{\"total\":200}")));
        awaitOffsets(List.of(7, 0));
        page.awaitText("another type: 5 records");
    }

    @Test
    void invalidQueryListsNothingAndDisablesActions() {
        fill("strict", 1, _ -> "{\"a\":1}");
        load("strict", "");
        for (var query :
                List.of(
                        filter("expression", "value.a = 1"),
                        filter("expression", "value.a == 1 and true"),
                        filter("regex", "("),
                        "mode=sql",
                        "order=random",
                        "partition=1",
                        "from=offset&at=1e3",
                        "from=time&at=2026-29-12+13:00")) {
            page.show(address("strict", ""));
            awaitOffsets(List.of(0));
            page.show(address("strict", query));

            awaitCluster(query + " is refused")
                    .until(() -> !page.text(".note[role=alert]").isEmpty());
            assertThat(page.text(".records tbody")).as(query).isEmpty();
            assertThat(texts("main button:disabled")).as(query).contains("Export…", "Re-send…");
        }
    }

    @Test
    void findsAndShowsTheCharactersOfJsonEscapes() {
        var stored = "{\"name\":\"M\\u00fcller \\uc11c\\uc6b8 a\\/b \\u0026 \\\\u0041\"}";
        fill("escapes", 2, i -> i == 0 ? stored : "{}");
        load("escapes", filter("words", "Müller 서울 a/b &"));

        awaitOffsets(List.of(0));
        assertThat(page.text(".records tbody")).contains("Müller 서울 a/b & \\\\u0041");
        assertThat(page.text(".records mark")).isEqualTo("Müller");
        page.show(address("escapes", "open=0:0"));
        page.awaitText("2 total");
        page.click("As stored");
        page.awaitText(stored);
    }

    @Test
    void filterTestsEveryHeaderOfOneNameAndOldRecordsShowTheirYear() {
        console.createTopic("hops", 1);
        var hops = List.of(RecordHeader.ofUtf8("hop", "a"), RecordHeader.ofUtf8("hop", "b"));
        long oldMs = Instant.parse("2023-12-29T12:00:00Z").toEpochMilli();
        // The recent record keeps retention from deleting the segment.
        console.produce(
                List.of(
                        new ProducerRecord("hops", 0, null, utf8("v"), hops.subList(0, 1), null),
                        new ProducerRecord("hops", 0, null, utf8("v"), hops, oldMs)));

        load("hops", filter("expression", "header.hop == \"b\""));

        awaitOffsets(List.of(1));
        assertThat(page.text(".records tbody")).contains("29 Dec 2023");
    }

    @Test
    void actionsUseTheStartingOffsetInBothDirections() {
        fill("ten", 10, i -> "@record " + i);
        load("ten", "from=offset&at=3&" + filter("words", "@record"));
        awaitOffsets(List.of(3, 2, 1, 0));
        assertThat(export()).containsExactly(3, 2, 1, 0);
        assertResends("ten", List.of(0, 1, 2, 3));

        page.enter("[aria-label=Order]", "oldest");
        page.enter("[aria-label='Filter mode']", "regex");
        page.enter("[aria-label=Filter]", " [0-5]$");
        awaitOffsets(List.of(3, 4, 5));
        assertThat(export()).containsExactly(3, 4, 5);
        assertResends("ten", List.of(3, 4, 5));
    }

    @Test
    void timeBoundsAreInclusiveAndDoNotAssumeOrderedTimestamps() {
        console.createTopic("late", 1);
        long nowMs = System.currentTimeMillis();
        long oldMs = nowMs - 2 * DAY_MS;
        console.produce(
                IntStream.range(0, 10)
                        .mapToObj(i -> numbered("late", 0, i, i < 5 ? nowMs : oldMs))
                        .toList());

        load("late", "from=time&at=" + oldMs);
        awaitOffsets(List.of(9, 8, 7, 6, 5));
        assertThat(export()).containsExactly(9, 8, 7, 6, 5);
        assertResends("late", List.of(5, 6, 7, 8, 9));

        page.show(address("late", "order=oldest&from=time&at=" + nowMs));
        awaitOffsets(List.of(0, 1, 2, 3, 4));
        assertThat(export()).containsExactly(0, 1, 2, 3, 4);
        assertResends("late", List.of(0, 1, 2, 3, 4));

        page.show(address("late", "from=time&at=" + (oldMs - 1)));
        page.awaitText("No records in this range.");
    }

    @Test
    void pagesForwardsThroughAllPartitionsAndReportsTheExportLimit() {
        console.createTopic("forward", 3);
        long startMs = System.currentTimeMillis() - DAY_MS;
        console.produce(
                IntStream.range(0, 1_200)
                        .mapToObj(i -> numbered("forward", i < 70 ? 2 : i % 3, i, startMs + i))
                        .toList());
        var values = IntStream.range(0, 1_000).mapToObj(i -> "n" + i + ";").toList();
        load("forward", "order=oldest");

        page.click("Load newer");
        awaitTexts(".records td.fill", values.subList(0, 100));

        assertThat(export()).hasSize(1_000);
        assertThat(page.download()).containsSubsequence(values);
        page.awaitText("Saved 1,000 records. The export stopped at the maximum number");
    }

    @Test
    void committedOffsetLinksToTheGroupsNextRecord() {
        fill("linked", 4, i -> "record " + i);
        console.client()
                .admin()
                .alterGroupOffsets("reader", Map.of(new TopicPartition("linked", 0), 2L));
        console.load("group?name=reader");

        page.click("2");

        awaitOffsets(List.of(2, 3));
        assertThat(page.text(".details pre")).isEqualTo("record 2");
        page.show(address("linked", "partition=0&order=oldest&from=offset&at=4&open=0:4"));
        page.awaitText("Offset 4 has no readable record");
    }

    @Test
    void longKeysHeadersAndHexDumpsCanBeExpanded() {
        console.createTopic("long", 1);
        var headers = new ArrayList<>(Collections.nCopies(100, RecordHeader.ofUtf8("hop", "a")));
        headers.add(RecordHeader.ofUtf8("trace", "\tat Worker.run\n".repeat(99) + "Caused by"));
        var key = utf8("k".repeat(3_000) + "KEY END");
        var value = utf8("\0".repeat(4_800) + "VALUE END");
        console.produce(List.of(new ProducerRecord("long", 0, key, value, headers, null)));
        load("long", "open=0:0");
        page.awaitText("713 more bytes");
        assertThat(page.text(".details")).contains("2,607 more characters", "1 more header");

        for (int i = 0; i < 4; i++) {
            page.click("Show more");
        }

        assertThat(texts(".details").getFirst())
                .contains("KEY END", "VALUE END", "Caused by")
                .doesNotContain("Show more");
    }

    /// A 64-bit key is mistaken for Avro and is unreadable:
    /// <https://github.com/provectus/kafka-ui/issues/1709>
    @Test
    void decodersApplyToListAndExportAndAreKeptInTheUrl() {
        console.createTopic("typed", 1);
        // Its first bytes look like the schema registry's prefix.
        var key = ByteBuffer.allocate(8).putLong(9_007_199_254_740_993L).array();
        var headers =
                List.of(
                        new RecordHeader("attempt", ByteBuffer.allocate(4).putInt(0, -7)),
                        new RecordHeader("share", ByteBuffer.allocate(4).putFloat(0, 0.1f)),
                        RecordHeader.ofUtf8("cause", "timeout"));
        console.produce(List.of(new ProducerRecord("typed", 0, key, utf8("a\1b"), headers, null)));
        load("typed", "open=0:0");

        page.enter("[aria-label='Key decoder']", "int64");
        page.enter("[aria-label='Value decoder']", "text");
        page.enter("[aria-label='Headers decoder']", "int32");
        page.awaitText("not Int32: timeout");
        console.load(page.browser().run("return location.hash.slice(1)"));

        page.awaitText("not Int32: timeout");
        assertThat(texts(".details dd, .details pre"))
                .contains("9007199254740993", "a\\u0001b", "-7");
        page.assertAccessible("decoders");
        assertThat(export()).containsExactly(0);
        assertThat(page.download()).contains("\"9007199254740993\"", "[\"attempt\",\"-7\"]");
        page.enter("[aria-label='Headers decoder']", "float");
        page.awaitText("not Float: timeout");
        assertThat(texts(".details dd")).contains("0.1");
        page.browser().resize(390, 800);
        page.assertAccessible("decoders-phone");
    }

    @Test
    void sendAgainAndItsCommandWriteTheSameBytes() {
        console.createTopic("again", 1);
        var headers =
                List.of(RecordHeader.ofUtf8("hop", "a=  'b'"), RecordHeader.ofUtf8("hop", ""));
        var json = utf8("{\n  \"it's\": \"$HOME \\n 100% ü " + "x".repeat(100) + "\"\n}\n");
        var records =
                List.of(
                        new ProducerRecord("again", 0, utf8("a key"), json, headers, null),
                        ProducerRecord.of("again", new byte[] {-1, ':'}, new byte[] {0, 13, -2}),
                        ProducerRecord.of("again", new byte[0], null));
        console.produce(records);

        for (int offset = 0; offset < records.size(); offset++) {
            load("again", "open=0:" + offset);
            page.click("Send again");
            page.awaitText("weir produce");
            runDisplayedCommand();
            confirmProduce();

            var stored = contents("again");
            assertThat(stored.subList(records.size() + 2 * offset, stored.size()))
                    .containsExactly(stored.get(offset), stored.get(offset));
        }
    }

    /// A console loses headers with a repeated name when it produces a record:
    /// <https://github.com/provectus/kafka-ui/issues/4352>
    @Test
    void sendAgainAndItsCommandKeepUnusualHeaders() {
        console.createTopic("unusual", 1);
        var headers =
                List.of(
                        new RecordHeader("id", ByteBuffer.wrap(new byte[] {-1, 0})),
                        new RecordHeader("id", null),
                        new RecordHeader("", null),
                        RecordHeader.ofUtf8("", ""));
        console.produce(List.of(new ProducerRecord("unusual", 0, null, utf8("v"), headers, null)));
        load("unusual", "open=0:0");

        page.click("Send again");
        page.awaitText("weir produce");
        runDisplayedCommand();
        page.assertAccessible("send-again");
        confirmProduce();

        assertThat(contents("unusual"))
                .extracting(Record::headers)
                .isEqualTo(List.of(headers, headers, headers));
    }

    @Test
    void produceAndItsCommandWriteAnEmptyValueToTheChosenPartition() {
        console.createTopic("new", 3);
        load("new", "");
        page.awaitText("No records yet");
        page.click("Produce");
        page.enter("dialog [aria-label=Partition]", "2");
        page.awaitText("--partition 2");

        runDisplayedCommand();
        confirmProduce();

        assertThat(console.read("new", 2))
                .extracting(Record::value)
                .containsExactly(ByteBuffer.allocate(0), ByteBuffer.allocate(0));
    }

    @Test
    void produceHasACommandForFieldsAboveTheSizeLimitOfArguments() {
        console.createTopic("-large", 1);
        var text = "some text ".repeat(14_000);
        load("-large", "");
        page.click("Produce");
        page.click("Add a header");
        page.enter("[aria-label='Key format']", "text");
        page.enter("[aria-label='Header key']", "trace");
        for (var label : List.of("Key", "Value", "Header value")) {
            page.enter("dialog [aria-label='" + label + "']", text);
        }
        page.awaitText("Copy the command");

        runDisplayedCommand();
        confirmProduce();

        var bytes = ByteBuffer.wrap(utf8(text));
        var expected = new Record(0, 0, bytes, bytes, List.of(RecordHeader.ofUtf8("trace", text)));
        assertThat(contents("-large")).containsExactly(expected, expected);
    }

    @Test
    void resendCommandAcceptsNamesAndWordsThatLookLikeOptions() {
        fill("--help", 3, i -> i == 1 ? "other" : "a -- b");
        load("--help", filter("words", "--"));
        assertResends("--help", List.of(0, 2));
    }

    @Test
    void liveViewBeginsWhereTheSearchEnds() {
        fill("gap", 1, _ -> "listed");
        load("gap", "live=off");
        awaitOffsets(List.of(0));
        console.produce(List.of(ProducerRecord.ofUtf8("gap", "before the stream connects")));

        page.click("Live");

        awaitOffsets(List.of(1, 0));
        console.produce(List.of(ProducerRecord.ofUtf8("gap", "streamed")));
        awaitOffsets(List.of(2, 1, 0));
        page.click("Live");
        page.awaitText("Off: new records are not shown");
        assertThat(export()).containsExactly(2, 1, 0);
        awaitOffsets(List.of(2, 1, 0));
    }

    @Test
    void liveRecordsAreNotCountedAgainByASlowerSearch() {
        fill("overlap", 1, _ -> "{\"a\":1}");
        console.load("topics");
        page.holdRequests("recordFilter");
        page.browser()
                .run(
                        """
                        window.EventSource = class extends EventSource {
                          constructor(url) {
                            super(url);
                            this.addEventListener("begin", () => window.isTailing = url.includes("topic"));
                          }
                        };
                        """);
        page.show(address("overlap", filter("expression", "value.a == 1")));
        awaitCluster("the stream has begun").until(() -> page.isTrue("window.isTailing"));
        console.produce(List.of(ProducerRecord.ofUtf8("overlap", "{}")));
        page.awaitText("another type: 1 record");

        page.releaseRequests();

        awaitCluster("the record is counted once")
                .untilAsserted(
                        () ->
                                assertThat(page.text("main"))
                                        .contains("1 total", "another type: 1 record"));
    }

    @Test
    void deleteRefusesAnInvalidPartitionAndATimeInTheNearFuture() {
        fill("kept", 1, _ -> "record");
        load("kept", "partition=first");
        page.click("Delete…");
        page.awaitText("Choose the partitions");

        page.enter("dialog [aria-label=Partitions]", "0");
        page.enter("dialog input", Long.toString(System.currentTimeMillis() + 55_000));

        page.awaitText("This time is in the future");
        assertThat(texts("dialog .danger:enabled, dialog .cmd")).isEmpty();
    }

    private static void confirmProduce() {
        page.click("Produce");
        page.awaitText("Written to partition");
    }

    /// Asserts that the Re-send button and its command each copy the records at `offsets`, and not
    /// `lateRecords`, which arrive while the dialog is open.
    private static void assertResends(
            String topic, List<Integer> offsets, ProducerRecord... lateRecords) {
        var target = topic + "-from-" + offsets.getFirst();
        console.createTopic(target, 1);
        var expected = offsets.stream().map(contents(topic)::get).toList();
        page.click("Re-send");
        page.enter("dialog input", target);
        page.awaitText("Found " + offsets.size() + " records");
        console.produce(List.of(lateRecords));

        runDisplayedCommand();
        assertThat(contents(target)).isEqualTo(expected);
        page.click("Send " + offsets.size());
        page.awaitText("Sent " + offsets.size() + " records");

        assertThat(contents(target).stream().skip(offsets.size())).isEqualTo(expected);
        page.click("Close");
    }

    private static void runDisplayedCommand() {
        page.browser().run("document.querySelector('dialog summary')?.click()");
        console.runInShell(page.text("dialog .cmd"));
    }

    /// Exports the view as JSON, and returns the offsets in the file.
    private static List<Integer> export() {
        page.captureDownloads();
        page.browser().run("window.downloaded = undefined");
        page.click("Export");
        page.click("Download");
        return JsonParser.parseString(page.download()).getAsJsonArray().asList().stream()
                .map(each -> each.getAsJsonObject().get("offset").getAsInt())
                .toList();
    }

    private static void awaitOffsets(List<Integer> offsets) {
        awaitTexts(".records td:nth-child(3)", offsets.stream().map(String::valueOf).toList());
    }

    private static void awaitTexts(String selector, List<String> expected) {
        awaitCluster("the records are listed")
                .untilAsserted(() -> assertThat(texts(selector)).isEqualTo(expected));
    }

    /// Returns the text of each element that matches, on one line.
    private static List<String> texts(String selector) {
        var script =
                """
                return [...document.querySelectorAll(arguments[0])]
                  .map(each => each.textContent.trim().replaceAll("\\n", " ")).join("\\n");
                """;
        return page.browser().run(script, selector).lines().toList();
    }

    /// Returns the records of partition 0 without their offsets and timestamps.
    private static List<Record> contents(String topic) {
        return console.read(topic, 0).stream()
                .map(each -> new Record(0, 0, each.key(), each.value(), each.headers()))
                .toList();
    }

    private static void fill(String topic, int count, IntFunction<String> values) {
        console.createTopic(topic, 1);
        console.produce(
                IntStream.range(0, count)
                        .mapToObj(i -> ProducerRecord.ofUtf8(topic, values.apply(i)))
                        .toList());
    }

    private static ProducerRecord numbered(String topic, int partition, int number, long timeMs) {
        return new ProducerRecord(
                topic, partition, null, utf8("n" + number + ";"), List.of(), timeMs);
    }

    private static void load(String topic, String query) {
        console.load(address(topic, query));
    }

    private static String address(String topic, String query) {
        return "topic?name=" + topic + "&tab=records&" + query;
    }

    private static String filter(String mode, String text) {
        return "mode=" + mode + "&q=" + URLEncoder.encode(text, UTF_8);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }
}
