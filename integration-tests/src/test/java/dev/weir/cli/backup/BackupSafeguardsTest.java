// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.cli.KafkaTopicFixture.produce;
import static dev.weir.cli.KafkaTopicFixture.record;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// Tests that `weir backup` with default options keeps the last copy of records, and reports
/// success only for complete work. Each test uses its own topics.
@Timeout(120)
@Tag("commands")
class BackupSafeguardsTest {
    @TempDir private static Path nodes;
    private static TestNode node;
    private static WeirClient client;

    @TempDir private Path backup;

    @BeforeAll
    static void start() {
        node =
                TestCluster.singleNode(
                        nodes.resolve("shared"), Map.of("log.retention.check.interval.ms", "100"));
        client = WeirClient.connect(node.address());
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    private static CliRunResult run(TestNode at, String line) {
        return CliRunResult.of(line + " --bootstrap " + at.address());
    }

    private static String run(String line) {
        return run(node, line).succeeded();
    }

    private CliRunResult create(String options) {
        return run(node, "backup create " + backup + " " + options);
    }

    private CliRunResult restore(String options) {
        return run(node, "backup restore " + backup + " " + options);
    }

    private CliRunResult verify() {
        return CliRunResult.of("backup verify " + backup);
    }

    private static void fill(String topic, int count) {
        produce(node.address(), "none", count, i -> record(topic, 0, i, 10));
    }

    private static void fillWithAge(String topic, int count, Duration age) {
        long timestampMs = System.currentTimeMillis() - age.toMillis();
        produce(
                node.address(),
                "none",
                count,
                i ->
                        new org.apache.kafka.clients.producer.ProducerRecord<>(
                                topic, 0, timestampMs + i, new byte[1], new byte[1]));
    }

    private static List<String> records(String topic) {
        return dump(node.address(), topic).stream().filter(line -> line.startsWith("0@")).toList();
    }

    private static void deleteRecords(String topic, StartPosition before) {
        client.admin().deleteRecords(Map.of(new TopicPartition(topic, 0), before));
    }

    private static void assertFails(CliRunResult result, String... texts) {
        assertThat(result.exitCode()).as(result.out()).isOne();
        assertThat(result.err()).contains(texts);
    }

    @Test
    void backupOfOneTopicLeavesOtherGroupsAloneAndItsRestoreNamesTheDeletedRecords() {
        run("topic create single --partitions 1");
        fill("single", 3);
        run("group config unrelated --config share.retry.backoff.ms=111");
        create("--topic single").succeeded();
        deleteRecords("single", StartPosition.at(1));
        create("--topic single").succeeded();
        run("group config unrelated --config share.retry.backoff.ms=222");

        assertFails(restore("--skip-security"), "is not empty", "only in --topic single@removed");
        run("topic delete single");
        restore("--skip-security").succeeded();

        assertThat(run("group config unrelated")).containsPattern("share.retry.backoff.ms +222");
    }

    @ParameterizedTest
    @ValueSource(strings = {"directory", "bucket"})
    void deletedRecordsSurvivePruningUntilTheyAreDiscarded(String topic) {
        run("topic create " + topic + " --partitions 1");
        fill(topic, 100);
        var deleted = records(topic);
        // A file URL has the layout of a bucket.
        var location = topic.equals("bucket") ? "file://" + backup : backup.toString();
        var create = "backup create %s --prune --topic %s".formatted(location, topic);
        run(create);
        deleteRecords(topic, StartPosition.LATEST);

        var second = run(node, create);
        fill(topic, 5);
        run(create);

        assertThat(second.err()).contains("as " + topic + "@removed until");
        assertThat(verify().succeeded())
                .containsPattern(topic + " +1 +1 +5 ")
                .containsPattern(topic + "@removed +1 +1 +105 ")
                .contains(topic + "@removed has records that were deleted");
        var removed = "--topic %1$s@removed --as %1$s-saved".formatted(topic);
        restore(removed).succeeded();
        assertThat(records(topic + "-saved"))
                .hasSize(105)
                .containsAll(deleted)
                .containsAll(records(topic));

        run(create + " --discard " + topic + "@removed");
        assertThat(verify().succeeded()).doesNotContain("@removed");
        assertThat(FileTrees.files(backup.resolve("segments"))).hasSize(1);
    }

    @Test
    void recordsThatAShortenedRetentionRemovedAreRestoredInPlace() {
        run("topic create shortened --partitions 1");
        fillWithAge("shortened", 20, Duration.ofDays(2));
        var all = records("shortened");
        run("group reset-offsets reader --topic shortened --to-offset 7");
        create("--topic shortened").succeeded();
        run("topic alter shortened --config retention.ms=1d --yes");
        await().until(() -> records("shortened").isEmpty());
        create("--topic shortened --prune").succeeded();
        client.admin().deleteTopic("shortened");
        create("--topic shortened --prune").succeeded();
        create("--topic shortened --prune").succeeded();

        assertFails(restore("--topic shortened"), "--topic shortened@removed");
        assertFails(restore("--topic shortened@removed"), "--keep-expired");
        restore("--topic shortened@removed --keep-expired").succeeded();

        assertThat(records("shortened")).isEqualTo(all);
        assertThat(run("group describe reader")).containsPattern("shortened\\W+0 +7 ");
    }

    /// Covers https://github.com/itadventurer/kafka-backup/issues/43.
    @Test
    void backupDropsRecordsThatExpireUnderAnUnchangedRetention() {
        run("topic create aging --partitions 1 --config retention.ms=1d");
        fillWithAge("aging", 20, Duration.ofDays(1).minusSeconds(3));
        create("--topic aging").succeeded();
        await().until(() -> records("aging").isEmpty());

        create("--topic aging").succeeded();

        assertThat(verify().succeeded()).doesNotContain("@removed");
        assertThat(FileTrees.files(backup.resolve("segments"))).isEmpty();
    }

    @Test
    void topicThatIsPurgedBetweenAllRunsFillsFewFilesAndReportsItsGaps() {
        run("topic create purged --partitions 1");
        for (int i = 0; i < 5; i++) {
            fill("purged", 1);
            deleteRecords("purged", StartPosition.LATEST);
            fill("purged", 10);
            create("--topic purged").succeeded();
        }

        assertThat(FileTrees.files(backup.resolve("segments"))).hasSize(2);
        assertThat(verify().succeeded()).contains("lacks 4 offset(s)");
        restore("--topic purged@removed --as purged-saved").succeeded();
        assertThat(records("purged-saved")).hasSize(50);
    }

    /// Covers https://github.com/kelda/dksnap/issues/18.
    @Test
    void restoreThatRetentionWouldCutStopsUntilTheOperatorChooses() {
        run("topic create old --partitions 1 --config retention.ms=-1");
        fillWithAge("old", 10, Duration.ofDays(2));
        create("--topic old").succeeded();
        var restore = "--topic old --config retention.ms=1d --as ";

        assertFails(restore(restore + "cut"), "retention.ms of 1d", "--keep-expired");
        assertFails(restore(restore + "cut --dry-run"), "--allow-expiry");
        assertFails(
                restore("--topic old --config retention.bytes=10 --as cut"), "retention.bytes of");
        assertThat(run("topic list")).doesNotContain("cut");

        assertThat(restore(restore + "kept --keep-expired").err()).contains("retention.ms=-1");
        restore(restore + "cut --allow-expiry").succeeded();
        await().until(() -> records("cut").isEmpty());
        assertThat(records("kept")).hasSize(10);
    }

    private static void send(Transaction transaction, String topic) {
        var stored = new CompletableFuture<Boolean>();
        transaction.send(
                ProducerRecord.ofUtf8(topic, "10"),
                (_, failure) -> stored.complete(failure == null));
        assertThat(stored.join()).isTrue();
    }

    /// A run lists its topics in the checkpoint once it has read the end offsets.
    private boolean hasReadEndOffsets() {
        try {
            return Files.readString(backup.resolve("backup.checkpoint"), ISO_8859_1)
                    .contains("\"partitions\"");
        } catch (IOException _) {
            return false;
        }
    }

    /// Runs a backup while a transaction that has written to `debit` is open, and returns it.
    private CliRunResult createDuringTransfer(String debit, String credit, boolean isCreditLate) {
        var result = new AtomicReference<CompletableFuture<CliRunResult>>();
        try (var transactions = client.transactions(debit)) {
            transactions.run(
                    transaction -> {
                        send(transaction, debit);
                        if (!isCreditLate) {
                            send(transaction, credit);
                        }
                        var topics = "--topic %s --topic %s".formatted(debit, credit);
                        result.set(CompletableFuture.supplyAsync(() -> create(topics)));
                        await().until(this::hasReadEndOffsets);
                        if (isCreditLate) {
                            send(transaction, credit);
                        } else {
                            fill(credit, 1);
                        }
                    });
        }
        return result.get().join();
    }

    @Test
    void backupThatHasPartOfATransactionSaysSoUntilItHasTheRest() {
        run("topic create debit --partitions 1");
        run("topic create credit --partitions 1");

        var split = createDuringTransfer("debit", "credit", true);

        assertThat(split.succeeded()).startsWith("backup behind");
        for (var result : List.of(split, verify(), restore("--topic debit --as debit-saved"))) {
            assertThat(result.err()).contains("only part of a transaction");
            assertThat(result.succeeded()).doesNotContain("complete", "intact");
        }
        assertThat(create("--topic debit --output json").succeeded())
                .contains("\"maySplitTransactions\":true");
        assertThat(create("--topic debit --topic credit").succeeded())
                .startsWith("backup complete");
        assertThat(createDuringTransfer("debit", "credit", false).succeeded())
                .startsWith("backup complete");
    }

    @Test
    void topicWhoseRestoreIsUnfinishedMakesTheBackupIncomplete() {
        run("topic create halfway --partitions 1");
        run("group reset-offsets " + RestoreMarkers.GROUP + " --topic halfway --to-offset 0");

        assertFails(create("--topic halfway"), "restore of the topic is unfinished");

        run("group delete " + RestoreMarkers.GROUP);
        assertThat(create("--topic halfway").succeeded()).startsWith("backup complete");
    }

    @Test
    void hiddenTopicMakesTheBackupIncompleteUnlessItIsLeftOutOnPurpose() {
        try (var source = TestCluster.singleNode(nodes.resolve("hiding"))) {
            run(source, "topic create open").succeeded();
            run(source, "topic create secret").succeeded();
            run(source, "acl deny * --operation all --topic secret").succeeded();
            var create = "backup create " + backup;

            for (var result :
                    List.of(
                            run(source, create + " --topic *e*"),
                            run(source, create),
                            verify(),
                            restore("--dry-run"))) {
                assertFails(result, "the backup is incomplete", "secret");
            }

            restore("--topic open --dry-run").succeeded();
            for (var selection : List.of(" --exclude secret", " --topic open")) {
                assertThat(run(source, create + selection).succeeded()).contains("backup complete");
            }
        }
    }

    @Test
    void restoreBringsBackARevokedGrantOnlyOnRequest() {
        try (var source = TestCluster.singleNode(nodes.resolve("revoking"))) {
            for (var line :
                    List.of(
                            "topic create payroll",
                            "acl grant mallory --operation read --topic payroll",
                            "backup create " + backup,
                            "acl revoke mallory --operation read --topic payroll",
                            "topic delete payroll")) {
                run(source, line).succeeded();
            }
            var restore = "backup restore " + backup;

            assertFails(run(source, restore), "User:mallory", "--restore-grants");
            assertThat(run(source, "topic list").succeeded()).doesNotContain("payroll");

            run(source, restore + " --restore-grants").succeeded();
            assertThat(run(source, "acl list").succeeded()).contains("mallory");
        }
    }

    @Test
    void restoreAddsDenialsBeforeTheRecordsUnlessTheyWouldStopIt() {
        try (var source = TestCluster.singleNode(nodes.resolve("denying"));
                var target = TestCluster.singleNode(nodes.resolve("denied"))) {
            run(source, "topic create ledger --partitions 1").succeeded();
            produce(source.address(), "none", 3, i -> record("ledger", 0, i, 10));
            for (var line :
                    List.of(
                            "acl deny mallory --operation read --topic ledger",
                            "acl deny * --operation write --topic ledger",
                            "user block former",
                            "backup create " + backup)) {
                run(source, line).succeeded();
            }
            var restore = "backup restore " + backup;
            run(target, "acl deny * --operation write --topic led*").succeeded();

            assertFails(run(target, restore), "cannot restore ledger-0");

            assertThat(run(target, "acl list").succeeded()).contains("mallory");
            assertThat(run(target, "user blocked").succeeded()).contains("former");
            run(target, "acl revoke * --deny --operation write --topic led*").succeeded();
            run(target, restore).succeeded();
            assertThat(run(target, "acl list").succeeded())
                    .isEqualTo(run(source, "acl list").succeeded());
        }
    }
}
