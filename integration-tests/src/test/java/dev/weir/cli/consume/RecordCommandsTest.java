// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaType;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.api.AvroStrings;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.cli.Weir;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Tests `weir produce`, `weir topic delete-records`, `weir topic resend` and the start offsets of
/// `weir consume`, against a node in this process.
@Timeout(60)
class RecordCommandsTest {

    @TempDir static Path directory;

    private static TestNode node;
    private static String bootstrap;
    private static WeirClient client;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory.resolve("node"));
        bootstrap = "127.0.0.1:" + node.node().port();
        client = WeirClient.connect(bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    /// Without this count, a user who corrects the line and resends the file would store the
    /// earlier records twice.
    @Test
    void invalidLineReportsHowManyRecordsWereStored() throws IOException {
        createTopic("bad-line", 1);

        assertThat(produce("bad-line", "k:1\nk:2\nnone\nk:4\n", "--key-separator", ":"))
                .isEqualTo(1);

        assertThat(err.toString())
                .contains("line 3 has no key separator ':'")
                .contains("of the 2 record(s) before it, all are stored");
        assertThat(endOf("bad-line", 0)).isEqualTo(2);
    }

    @Test
    void oversizedRecordIsReportedWithLineNumber() throws IOException {
        createTopic("large", 1);

        assertThat(produce("large", "a\n" + "x".repeat(1_048_588) + "\n")).isEqualTo(1);

        assertThat(err.toString()).contains("line 2: ", "RECORD_TOO_LARGE", "all are stored");
        assertThat(err.toString()).contains("1048588: increase max.message.bytes of topic large");
    }

    @Test
    void producesLineUpToLimitsOfTopicAndNode() throws IOException {
        var configs = Map.of("max.message.bytes", "30000000");
        client.admin().createTopic(new NewTopic("larger", 1, 1, configs), false);

        assertThat(produce("larger", "x".repeat(4_000_000))).isZero();
        assertThat(produce("larger", "x".repeat(5_000_000))).isEqualTo(1);

        assertThat(err.toString()).contains("increase grpc.max.message.bytes in the configuration");
        assertThat(endOf("larger", 0)).isEqualTo(1);
    }

    @Test
    void rejectedRecordIsReportedAsNotStoredWithItsLineAndCause() throws IOException {
        client.admin().createTopic(new NewTopic("linked", 1, 1, AvroStrings.VALIDATED), false);
        int id =
                register(
                        "linked-value",
                        "{'type':'record','name':'L','fields':[{'name':'next','type':['null','L']}]}");
        var prefix = new String(SchemaEnvelope.encode(id, new byte[0]), UTF_8);
        var lines = prefix + "\0\n" + prefix + "\2".repeat(900) + "\0\n";

        assertThat(produce("linked", lines)).isEqualTo(1);

        assertThat(err.toString())
                .contains("line 2: the value", "levels deep", "this record was not stored")
                .contains("of the 2 record(s) sent, " + endOf("linked", 0) + " are stored")
                .doesNotContain("may");
    }

    @Test
    void keySchemaNeedsAVersionOnlyIfItsSubjectHasSeveral() throws IOException {
        createTopic("keyed", 1);
        register("keyed-key", "'int'");
        assertThat(produce("keyed", "a", "--key", "7", "--key-schema", "keyed-key")).isZero();

        register("keyed-key", "'long'");

        assertThat(produce("keyed", "b", "--key", "7", "--key-schema", "keyed-key")).isEqualTo(1);
        assertThat(err.toString()).contains("\"keyed-key\" has several versions");
        assertThat(produce("keyed", "c", "--key", "7", "--key-schema", "keyed-key:1")).isZero();
        assertThat(produce("keyed", "8", "--schema", "keyed-key")).isZero();
        var records = read(source("keyed", 1, 0), 3);
        assertThat(records.get(1).record().key()).isEqualTo(records.get(0).record().key());
    }

    private static int register(String subject, String avro) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
        request.getDefinitionBuilder()
                .setType(SchemaType.SCHEMA_TYPE_AVRO)
                .setText(avro.replace('\'', '"'));
        return client.schemas().registerSchema(request.build()).getVersion().getId();
    }

    @Test
    void groupStopsAtRemovedRecordsWithAdviceForOnePartition() throws IOException {
        createTopic("trimmed-group", 2);
        produce("trimmed-group", "1\n2\n3\n", "--partition", "1");
        var partition = new TopicPartition("trimmed-group", 1);
        client.admin().resetOffsets("a b", List.of(partition), StartPosition.at(1), false);
        client.admin().deleteRecords(Map.of(partition, StartPosition.LATEST));
        var reset = "--topic=trimmed-group:1 --to-earliest";

        assertThat(run("consume", "trimmed-group", "--group", "a b", "--until-end")).isEqualTo(1);

        assertThat(err.toString())
                .contains("offsets 1 to 2", "weir group reset-offsets 'a b' " + reset);
        assertThat(run("group", "reset-offsets", "a b", reset.split(" ")[0], "--to-earliest"))
                .isZero();
        assertThat(run("consume", "trimmed-group", "--group", "a b", "--until-end")).isZero();
    }

    @Test
    void deleteKeyProducesTombstone() throws IOException {
        createTopic("table", 1);

        assertThat(run("produce", "table", "--delete-key", "k")).isZero();

        assertThat(err.toString()).contains("topic table is not compacted");
        var deletion = read(source("table", 1, 0), 1).getFirst().record();
        assertThat(deletion.key()).isNotNull();
        assertThat(deletion.value()).isNull();
    }

    @Test
    void optionsControlHowInputBecomesRecords() throws IOException {
        createTopic("forms", 1);
        var options = "--key-separator \\t --null-value NULL --crlf --header a=b=c".split(" ");

        assertThat(produce("forms", "k\tNULL\r\n", options)).isZero();
        assertThat(produce("forms", "{\n}\n", "--whole-file")).isZero();

        var records = read(source("forms", 1, 0), 2).stream().map(ConsumerRecord::record).toList();
        assertThat(records.get(0).keyBytes()).isEqualTo("k".getBytes(UTF_8));
        assertThat(records.get(0).value()).isNull();
        assertThat(records.get(0).headers()).extracting("key").containsExactly("a");
        assertThat(records.get(1).valueBytes()).isEqualTo("{\n}\n".getBytes(UTF_8));
    }

    @Test
    void deleteRecordsDryRunPreviewsWithoutDeleting() throws IOException {
        createTopic("old", 1);
        produce("old", "1\n2\n3\n");

        assertThat(run("topic", "delete-records", "old", "--before", "2", "--dry-run")).isZero();
        assertThat(out.toString().lines().toList().getLast().strip().split("\\s+"))
                .containsExactly("0", "2", "2");
        assertThat(startOf("old")).isZero();

        assertThat(run("topic", "delete-records", "old", "--before", "2")).isZero();
        assertThat(startOf("old")).isEqualTo(2);
    }

    @Test
    void negativeOffsetReadsLastRecordsOfEachPartition() throws IOException {
        createTopic("last", 2);
        produce("last", "1\n2\n3\n", "--partition", "0");
        produce("last", "4\n", "--partition", "1");

        assertThat(read(source("last", 2, -2), 3))
                .extracting(record -> record.partition().partition() + "/" + record.offset())
                .containsExactlyInAnyOrder("0/1", "0/2", "1/0");
    }

    @Test
    void waitsForPartitionToReachStartOffset() throws IOException {
        createTopic("uneven", 2);
        produce("uneven", "1\n2\n3\n", "--partition", "0");
        produce("uneven", "4\n", "--partition", "1");
        try (var source = source("uneven", 2, 2)) {
            assertThat(read(source, 1)).extracting(ConsumerRecord::offset).containsExactly(2L);
            assertThat(source.waitingFor().orElseThrow().text())
                    .isEqualTo("uneven-1 ends at offset 1, so offset 2 has not been written yet");

            produce("uneven", "5\n6\n", "--partition", "1");

            assertThat(read(source, 1)).extracting(ConsumerRecord::offset).containsExactly(2L);
        }
    }

    private static void createTopic(String name, int partitions) {
        client.admin().createTopic(new NewTopic(name, partitions, 1, Map.of()), false);
    }

    private int produce(String topic, String text, String... options) throws IOException {
        var file = Files.writeString(Files.createTempFile(directory, "input", ""), text);
        var arguments = new ArrayList<>(List.of("produce", topic, file.toString()));
        arguments.addAll(List.of(options));
        return run(arguments.toArray(String[]::new));
    }

    private int run(String... arguments) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", bootstrap));
        return Weir.run(
                new PrintWriter(out, true), new PrintWriter(err, true), all.toArray(String[]::new));
    }

    private static StartOffsetRecordSource source(String topic, int partitions, long offset) {
        var reader = client.reader(ReaderConfig.DEFAULT);
        var all = client.admin().partitionsFor(topic);
        assertThat(all).hasSize(partitions);
        return new StartOffsetRecordSource(
                new PartitionRecordSource(reader),
                StartOffsetRecordSource.startOffsets(reader, all, offset));
    }

    private static List<ConsumerRecord> read(StartOffsetRecordSource source, int count) {
        var records = new ArrayList<ConsumerRecord>();
        while (records.size() < count) {
            records.addAll(source.poll(Duration.ofSeconds(1)));
        }
        return records;
    }

    private static long endOf(String topic, int partition) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            return reader.offsetFor(new TopicPartition(topic, partition), StartPosition.LATEST);
        }
    }

    private static long startOf(String topic) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            return reader.offsetFor(new TopicPartition(topic, 0), StartPosition.EARLIEST);
        }
    }

    @Test
    void resendCopiesMatchesInOrderAndPartitionsThemByKey() throws IOException {
        createTopic("dlq", 1);
        createTopic("retried", 3);
        createTopic("reference", 3);
        var lines = new StringBuilder();
        var matching = new StringBuilder();
        for (int i = 0; i < 12_000; i++) {
            var line = "k" + i % 10 + ":" + (i % 2 == 0 ? "timeout " : "invalid ") + i + "\n";
            lines.append(line);
            matching.append(i % 2 == 0 && i >= 100 ? line : "");
        }
        produce("dlq", lines.toString(), "--key-separator", ":");
        produce("reference", matching.toString(), "--key-separator", ":");

        assertThat(run("topic", "resend", "dlq", "retried", "--words", "timeout", "--dry-run"))
                .isZero();
        assertThat(out.toString().lines().toList().getLast().strip().split("\\s+"))
                .containsExactly("0", "6000", "0", "12000");
        assertThat(
                        run(
                                "topic",
                                "resend",
                                "dlq",
                                "retried",
                                "--regex",
                                "^timeout",
                                "--from",
                                "100",
                                "--output",
                                "json"))
                .isZero();

        assertThat(out.toString()).contains("\"sent\":5950");
        assertThat(valuesByPartition("retried", 5_950))
                .isEqualTo(valuesByPartition("reference", 5_950));
    }

    @Test
    void resendAppliesExpressionAndTimeBoundsToEachRecord() {
        createTopic("unordered", 1);
        createTopic("selected", 1);
        long nowMs = System.currentTimeMillis();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (long timeMs : List.of(nowMs, nowMs - 1, nowMs - 2)) {
                for (var value : List.of("{\"n\":1}", "{\"n\":2}", "{\"n\":3}", "{}", "text")) {
                    var _ =
                            producer.send(
                                            new ProducerRecord(
                                                    "unordered",
                                                    0,
                                                    null,
                                                    value.getBytes(UTF_8),
                                                    List.of(),
                                                    timeMs))
                                    .join();
                }
            }
        }
        var command =
                "topic resend unordered selected --filter value.n>1&&value.n<3"
                        + " --from-timestamp "
                        + (nowMs - 1)
                        + " --before-timestamp "
                        + nowMs;

        assertThat(run(command.split(" "))).isZero();

        assertThat(err.toString())
                .contains(
                        "1 record(s) in which a field",
                        "1 record(s) that the filter cannot decode");
        assertThat(endOf("selected", 0)).isOne();
    }

    private static Map<Integer, List<String>> valuesByPartition(String topic, int count) {
        try (var source = source(topic, 3, 0)) {
            return read(source, count).stream()
                    .collect(
                            Collectors.groupingBy(
                                    each -> each.partition().partition(),
                                    Collectors.mapping(
                                            each -> new String(each.record().valueBytes(), UTF_8),
                                            Collectors.toList())));
        }
    }

    @Test
    void resendFailsAndNamesTheRecordsThatTheTargetRejects() throws IOException {
        createTopic("unkeyed", 1);
        client.admin()
                .createTopic(
                        new NewTopic("compacted", 1, 1, Map.of("cleanup.policy", "compact")),
                        false);
        produce("unkeyed", "a:1\nb:2\n", "--key-separator", ":");
        produce("unkeyed", "3\n");
        produce("unkeyed", "c:4\n", "--key-separator", ":");

        assertThat(run("topic", "resend", "unkeyed", "compacted")).isEqualTo(1);

        assertThat(err.toString())
                .contains(
                        "the record has no key",
                        "1 record(s) failed, beginning with offset 2",
                        "to retry, run again with --partition 0 --from 2",
                        "to skip the failed records, run again with --partition 0 --from 3");
        assertThat(endOf("compacted", 0)).isEqualTo(2);
        assertThat(run("topic", "resend", "unkeyed", "compacted", "--from", "3")).isZero();
        assertThat(endOf("compacted", 0)).isEqualTo(3);
    }

    @Test
    void resendRejectsInvalidTargetsAndRangesBeforeSending() throws IOException {
        createTopic("origin", 1);
        createTopic("untouched", 1);
        produce("origin", "1\n2\n");

        assertResendFails("there is no topic absent", "origin absent");
        assertResendFails("filter", "origin untouched --filter timeout");
        assertResendFails("there is no topic gone", "gone untouched");
        assertResendFails("must not be the source topic", "untouched untouched --dry-run");
        assertResendFails("must not be an internal topic", "origin __consumer_offsets");
        assertThat(run("topic", "resend", "origin", "untouched", "--from", "-1")).isEqualTo(2);
        assertThat(err.toString()).contains("'-1' is not an offset");
        assertResendFails("--before is 1", "origin untouched --from 2 --before 1");

        assertThat(endOf("untouched", 0)).isZero();
    }

    private void assertResendFails(String message, String arguments) {
        assertThat(run(("topic resend " + arguments).split(" "))).as(arguments).isEqualTo(1);
        assertThat(err.toString()).contains(message);
    }
}
