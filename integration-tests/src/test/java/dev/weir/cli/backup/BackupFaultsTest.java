// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.cli.KafkaTopicFixture.produce;
import static dev.weir.cli.KafkaTopicFixture.record;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Tests `weir backup` while the cluster cannot serve all records, or has lost some.
@Tag("commands")
@Timeout(120)
class BackupFaultsTest {
    private static final TopicPartition INPUT = new TopicPartition("in", 0);

    @TempDir private Path directory;
    private TestNode source;

    @BeforeEach
    void start() {
        source = TestCluster.singleNode(directory.resolve("source"));
        topic("in", Map.of());
        fill("in", 100, 10);
    }

    @AfterEach
    void stop() {
        source.close();
    }

    private static <T> T with(TestNode node, Function<WeirClient, T> action) {
        try (var client = WeirClient.connect(node.address())) {
            return action.apply(client);
        }
    }

    /// Returns the ID of the new topic.
    private String topic(String name, Map<String, String> configs) {
        return with(
                source,
                client ->
                        AdminResults.hex(
                                client.admin()
                                        .createTopic(new NewTopic(name, 1, 1, configs), false)
                                        .getTopic()
                                        .getId()));
    }

    private void fill(String topic, int count, int valueBytes) {
        produce(source.address(), "none", count, i -> record(topic, 0, i, valueBytes));
    }

    private void commit(long offset) {
        try (var client = WeirClient.connect(source.address())) {
            client.admin().alterGroupOffsets("job", Map.of(INPUT, offset));
        }
    }

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private CliRunResult create(String options) {
        return run(
                source,
                "backup create " + directory.resolve("backup") + " --retry-timeout 1s" + options);
    }

    private CliRunResult verify(String options) {
        return CliRunResult.of("backup verify " + directory.resolve("backup") + options);
    }

    private CliRunResult restore(TestNode target, String options) {
        return run(target, "backup restore " + directory.resolve("backup") + options);
    }

    private TestNode target(String name) {
        return TestCluster.singleNode(directory.resolve(name));
    }

    private static long committed(TestNode node) {
        return with(
                node,
                client ->
                        AdminResults.offsets(client.admin().listGroupOffsets("job", List.of(INPUT)))
                                .get(INPUT));
    }

    private static List<String> records(TestNode node, String topic) {
        return dump(node.address(), topic).stream().filter(line -> line.startsWith("0@")).toList();
    }

    private static void assertIncomplete(CliRunResult result, String... texts) {
        assertThat(result.exitCode()).as(result.err()).isOne();
        assertThat(result.err()).contains("the backup is incomplete").contains(texts);
    }

    private static void send(Transaction transaction) {
        var stored = new CompletableFuture<Boolean>();
        transaction.send(
                ProducerRecord.ofUtf8("out", "other"),
                (_, failure) -> stored.complete(failure == null));
        assertThat(stored.join()).isTrue();
    }

    @Test
    void openTransactionHoldsOffsetsOnlyUntilItsRecordsAreCopied() {
        topic("out", Map.of());
        try (var client = WeirClient.connect(source.address());
                var other = client.transactions("other");
                var first = target("first");
                var second = target("second")) {
            other.run(
                    transaction -> {
                        send(transaction);
                        fill("out", 60, 10);
                        commit(60);
                        assertThat(create("").succeeded()).startsWith("backup behind");
                    });
            for (var result : List.of(verify(""), restore(first, ""))) {
                result.succeeded();
                assertThat(result.err())
                        .contains("out-0: a transaction is open at offset 0", "held at the start");
            }
            assertThat(records(first, "out")).isEmpty();
            assertThat(committed(first)).isZero();

            other.run(
                    transaction -> {
                        send(transaction);
                        fill("out", 40, 10);
                        commit(100);
                        create("").succeeded();
                    });
            restore(second, "").succeeded();
            assertThat(records(second, "out")).hasSize(61);
            assertThat(committed(second)).isEqualTo(60);
        }
    }

    @Test
    void offsetsThatAreAheadOfAnAddedTopicMakeTheBackupIncomplete() {
        topic("out", Map.of());
        try (var client = WeirClient.connect(source.address());
                var other = client.transactions("other");
                var target = target("target")) {
            other.run(
                    transaction -> {
                        send(transaction);
                        fill("out", 60, 10);
                        commit(60);
                        create(" --topic in").succeeded();

                        for (var result : List.of(create(""), verify(""), restore(target, ""))) {
                            assertIncomplete(result, "may be ahead of 1 topic(s), such as out");
                        }
                    });
            assertThat(verify(" --output json").out()).contains("\"aheadOf\":[\"out\"]");
            restore(target, " --exclude out --dry-run").succeeded();

            assertThat(create("").succeeded()).startsWith("backup complete");
            restore(target, "").succeeded();
            assertThat(records(target, "out")).hasSize(61);
            assertThat(committed(target)).isEqualTo(60);
        }
    }

    /// One failing partition leaves the copied segments without a manifest:
    /// <https://github.com/osodevops/kafka-backup/issues/99>
    @Test
    void corruptBatchIsSkippedReportedAndCopiedOnceItIsRepaired() {
        var id = topic("out", Map.of());
        fill("out", 1, 10);
        commit(1);
        create("").succeeded();
        fill("out", 1, 10);
        produce(
                source.address(),
                "none",
                1,
                _ -> {
                    var record = record("out", 0, 0, 10);
                    record.headers().add("marker", "needle".getBytes(UTF_8));
                    return record;
                });
        fill("out", 3, 20_000);
        commit(6);
        var all = records(source, "out");
        source.restart(() -> replace(segments(id).getFirst(), "needle", "oeedle"));

        for (var result : List.of(create(""), create(""), verify(""))) {
            assertIncomplete(result, "out-0 lacks offsets 2 to 2");
        }
        assertThat(verify(" --output json").out())
                .contains("\"status\":\"incomplete\"", "\"fromOffset\":2,\"toOffset\":3");
        try (var target = target("partial")) {
            assertIncomplete(
                    restore(target, ""), "out-0 lacks offsets 2 to 2", "--allow-incomplete");
            assertThat(restore(target, " --allow-incomplete").succeeded())
                    .contains("restored an incomplete backup");
            assertThat(records(target, "in")).hasSize(100);
            assertThat(records(target, "out"))
                    .hasSize(5)
                    .isSubsetOf(all)
                    .doesNotContain(all.get(2));
            assertThat(committed(target)).isOne();
        }

        source.restart(() -> replace(segments(id).getFirst(), "oeedle", "needle"));
        assertThat(create("").succeeded()).startsWith("backup complete");
        try (var target = target("complete")) {
            restore(target, "").succeeded();
            assertThat(records(target, "out")).isEqualTo(all);
            assertThat(committed(target)).isEqualTo(6);
        }
    }

    @Test
    void recordsOfOfflineAndThenSalvagedPartitionsSurvivePruning() {
        var log = topic("log", Map.of("segment.bytes", "1048576"));
        var table = topic("table", Map.of("segment.bytes", "1048576", "cleanup.policy", "compact"));
        fill("log", 30, 100_000);
        fill("table", 60, 100_000);
        var expected = Map.of("log", records(source, "log"), "table", records(source, "table"));
        commit(10);
        create("").succeeded();
        commit(20);
        try (var client = WeirClient.connect(source.address())) {
            client.admin().alterGroupOffsets("job", Map.of(new TopicPartition("log", 0), 5L));
        }
        fill("in", 5, 10);
        source.restart(
                () -> {
                    delete(segments(log).getLast());
                    segments(table).subList(1, 5).forEach(BackupFaultsTest::delete);
                });
        for (var topic : expected.keySet()) {
            CliRunResult.await(
                    () -> run(source, "topic salvage " + topic),
                    out -> out.contains("can be salvaged"));
        }

        assertIncomplete(
                create(" --prune"), "log-0 lacks any records from offset 30 on", "table-0");
        try (var target = target("target")) {
            restore(target, " --allow-incomplete").succeeded();
            assertThat(records(target, "in")).hasSize(105);
            assertThat(records(target, "log")).isEqualTo(expected.get("log"));
            assertThat(committed(target)).isEqualTo(10);
        }
        assertThat(verify("").err()).doesNotContain("group offsets could not be read");

        expected.keySet()
                .forEach(topic -> run(source, "topic salvage " + topic + " --execute").succeeded());
        expected.keySet().forEach(topic -> assertThat(records(source, topic)).hasSizeLessThan(30));
        assertThat(create(" --prune").err())
                .contains("log-0 has lost records before offset 30", "as table@2");
        create(" --prune").succeeded();
        restore(source, " --topic log --as log-saved").succeeded();
        restore(source, " --topic table@2 --as table-saved --allow-incomplete").succeeded();
        expected.forEach(
                (topic, saved) -> assertThat(records(source, topic + "-saved")).isEqualTo(saved));
        assertThat(verify("").succeeded())
                .contains("table@2 has records that the cluster may have");
        create(" --discard table@2").succeeded();
        assertThat(verify("").succeeded()).doesNotContain("table@2");
    }

    /// Topics that a run does not copy disappear from the manifest:
    /// <https://github.com/osodevops/kafka-backup/issues/67>
    @Test
    void hiddenOrSkippedTopicIsKeptAndHoldsOffsets() {
        topic("out", Map.of());
        fill("out", 10, 10);
        commit(10);
        create("").succeeded();
        commit(20);
        run(source, "acl deny * --operation all --topic out").succeeded();

        for (var result : List.of(create(" --prune"), create(" --prune"))) {
            assertIncomplete(
                    result, "out-0 lacks any records from offset 10 on: this user may not");
        }
        assertThat(create(" --exclude out").err()).contains("add --discard out");
        try (var target = target("target")) {
            restore(target, " --allow-incomplete --skip-security").succeeded();
            assertThat(records(target, "out")).hasSize(10);
            assertThat(committed(target)).isEqualTo(10);
        }
        assertThat(create(" --exclude out --discard out").succeeded()).contains("backup complete");
    }

    @Test
    void recordsThatOnlyAFailedRunCopiedSurviveDeletionOfTheirTopic() throws IOException {
        commit(10);
        create("").succeeded();
        var backup = directory.resolve("backup");
        var first = Files.readAllBytes(backup.resolve("backup.manifest"));
        fill("in", 5, 10);
        var all = records(source, "in");
        create("").succeeded();
        // This leaves the second run as if it had stopped just before its commit.
        Files.move(backup.resolve("backup.manifest"), backup.resolve("backup.checkpoint"));
        Files.write(backup.resolve("backup.manifest"), first);
        try (var client = WeirClient.connect(source.address())) {
            client.admin().deleteTopic("in");
        }

        assertThat(create(" --prune").err()).contains("as in@2");

        restore(source, " --topic in@2").succeeded();
        assertThat(records(source, "in")).isEqualTo(all);
        assertThat(committed(source)).isEqualTo(10);
    }

    @Test
    void removedGroupsAndBlockedUsersCanBeRestored() {
        commit(10);
        run(source, "user block mallory").succeeded();
        create("").succeeded();
        run(source, "user unblock mallory").succeeded();
        try (var client = WeirClient.connect(source.address())) {
            client.admin().deleteGroup("job");
        }

        assertThat(create("").err()).contains("--settings-of 1");
        create("").succeeded();

        assertThat(verify("").succeeded()).contains("former ACLs, quotas or groups: [1]");
        try (var target = target("target")) {
            restore(target, " --settings-of 1").succeeded();
            assertThat(run(target, "user blocked").succeeded()).contains("mallory");
            assertThat(committed(target)).isEqualTo(10);
        }
    }

    /// Returns the source's segment files of a topic's only partition, in offset order.
    private List<Path> segments(String topicId) {
        return FileTrees.files(directory.resolve("source")).stream()
                .filter(
                        file ->
                                file.toString().endsWith(".log")
                                        && file.getParent()
                                                .toString()
                                                .replace("-", "")
                                                .endsWith(topicId + "0"))
                .sorted()
                .toList();
    }

    private static void replace(Path file, String text, String replacement) {
        try {
            var content = Files.readString(file, ISO_8859_1);
            assertThat(content.contains(text)).isTrue();
            Files.writeString(file, content.replace(text, replacement), ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
