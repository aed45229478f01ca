// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests the console's dialogs for re-sending and deleting records in a real browser.
@Tag("console-cluster")
@ResourceLock("browser")
class ConsoleActionsIT {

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
    void recordsAndGroupPagesNameTheOpenTransaction() throws Exception {
        console.createTopic("held", 1);
        console.fill("held", 0, 1);
        var _ =
                console.client()
                        .admin()
                        .resetOffsets(
                                "waiting",
                                List.of(new TopicPartition("held", 0)),
                                StartPosition.LATEST,
                                false);
        var settings =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        console.cluster().bootstrap(),
                        "transactional.id",
                        "-slow job");
        try (var producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>("held", "open"))
                    .get();

            for (var address : List.of("topic?name=held&tab=records", "group?name=waiting")) {
                console.load(address);
                page.awaitText("wait at offset 1 for the transaction of \"-slow job\"");
            }
            console.runInShell(page.text(".note[role=status] code"));
            producer.abortTransaction();
        }
    }

    /// Duplicate header names are lost when a record is produced from the page (provectus/kafka-ui
    /// 4352).
    @Test
    void resendsMatchingRecordsByteForByteAndInOrder() {
        console.createTopic("dead-letters", 2);
        console.createTopic("retries", 1);
        var headers =
                List.of(
                        RecordHeader.ofUtf8("cause", "timeout"),
                        new RecordHeader("cause", ByteBuffer.wrap(new byte[] {-1, 0})),
                        new RecordHeader("none", null));
        console.produce(
                IntStream.range(0, 300)
                        .mapToObj(
                                i ->
                                        new ProducerRecord(
                                                "dead-letters",
                                                i % 2,
                                                i % 5 == 0 ? null : new byte[] {-2, (byte) i},
                                                i % 7 == 0 ? null : new byte[] {0, -1, (byte) i},
                                                i % 3 == 0 ? headers : List.of(),
                                                null))
                        .toList());
        console.load("topic?name=dead-letters&tab=records&q=timeout");

        page.click("Re-send");
        page.enter("dialog input", "missing");
        page.click("Send 100 records");
        awaitCluster("the target is reported as unknown")
                .until(() -> page.text("dialog [role=alert]").contains("missing"));
        page.enter("dialog input", "retries");
        page.awaitText("weir topic resend dead-letters retries --words=timeout --partition 1");
        page.assertAccessible("resend");
        page.click("Send 100 records");
        page.awaitText("Sent 100 records to retries.");

        var expected = new ArrayList<>(console.read("dead-letters", 0));
        expected.addAll(console.read("dead-letters", 1));
        expected.removeIf(record -> record.headers().isEmpty());
        assertThat(contents(console.read("retries", 0))).isEqualTo(contents(expected));
    }

    private static List<Record> contents(List<Record> records) {
        return records.stream()
                .map(each -> new Record(0, 0, each.key(), each.value(), each.headers()))
                .toList();
    }

    @Test
    void stoppedResendReportsExactlyWhatWasSent() {
        console.createTopic("many", 1);
        console.createTopic("some", 1);
        console.fill("many", 0, 16_000);
        console.load("topic?name=many&tab=records");
        page.awaitText("15999");
        page.holdRequests("\"target\":\"some\".*\"fromOffset\":\"[1-9]");

        page.click("Re-send");
        page.enter("dialog input", "some");
        page.click("Send 16,000 records");
        awaitCluster("progress is shown")
                .until(() -> page.text("dialog").matches("(?s).*Sent [1-9].* so far.*"));
        page.assertAccessible("resend-running");
        page.click("Stop");
        page.releaseRequests();
        page.awaitText("Incomplete");

        int sent = console.read("some", 0).size();
        assertThat(sent).isBetween(1, 10_000);
        assertThat(page.text("dialog").replace(",", ""))
                .contains(
                        "sent " + sent + " records",
                        "--partition 0 --from " + sent + " --before 16000");

        console.runInShell(page.text("dialog .cmd"));
        assertThat(contents(console.read("some", 0))).isEqualTo(contents(console.read("many", 0)));
    }

    @Test
    void partiallyFailedResendNamesTheRecordsThatWereNotSent() {
        console.createTopic("mixed", 2);
        console.client()
                .admin()
                .createTopic(
                        new NewTopic("small", 1, 1, Map.of("max.message.bytes", "10000")), false);
        console.produce(
                List.of(ProducerRecord.ofUtf8("mixed", "x".repeat(500_000)).withPartition(0)));
        console.fill("mixed", 1, 3);
        console.load("topic?name=mixed&tab=records");

        page.click("Re-send");
        page.enter("dialog input", "small");
        page.click("Send 4 records");

        page.awaitText("Incomplete: sent 3 records to small.");
        assertThat(page.text("dialog [role=alert]")).contains("Partition 0, offset 0");
        assertThat(console.read("small", 0)).hasSize(3);
        page.assertAccessible("resend-failed");
    }

    @Test
    void deletesExactlyTheRecordsThatWerePreviewed() {
        console.createTopic("old", 2);
        console.fill("old", 0, 1_500);
        console.fill("old", 1, 5);
        console.load("topic?name=old&tab=records&live=off");

        page.click("Delete…");
        page.enter("dialog select", "offset");
        page.awaitText("Choose one partition");
        page.enter("dialog [aria-label=Partitions]", "0");
        page.enter("dialog input", "1200");
        page.awaitText("0 to 1199");
        assertThat(page.text("dialog .cmd"))
                .isEqualTo("weir topic delete-records old --partition 0 --before 1200");
        page.assertAccessible("delete-records");
        page.click("Delete 1,200 records");
        page.awaitText("Deleted 1,200 records.");
        assertThat(console.read("old", 0)).hasSize(300);
        page.click("Close");

        page.click("Delete…");
        page.enter("dialog input", "2999-01-01 00:00");
        page.awaitText("in the future");
        page.enter("dialog select", "all");
        page.awaitText("Delete 305 records");
        console.fill("old", 1, 1);
        page.click("Delete 305 records");
        page.awaitText("Deleted 305 records.");

        page.awaitText("1 total");
        assertThat(console.read("old", 1)).extracting(Record::offset).containsExactly(5L);
    }
}
