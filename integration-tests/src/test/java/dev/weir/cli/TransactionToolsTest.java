// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.migrate.GroupOffsetCopier;
import dev.weir.cli.migrate.KafkaMigration;
import dev.weir.cli.migrate.SourceClientConfig;
import dev.weir.client.AdminResults;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerRecord;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.Transaction;
import dev.weir.client.Transactions;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests how the commands that copy or delete records handle topics with transactions. There are
/// two single-node clusters. Each test uses its own topic.
@Tag("long")
@Timeout(120)
class TransactionToolsTest {

    @TempDir private static Path nodes;
    private static TestNode sourceNode;
    private static TestNode targetNode;
    private static WeirClient source;
    private static WeirClient target;
    private static Transactions transactions;
    private static String from;
    private static String to;

    @TempDir private Path backup;

    @BeforeAll
    static void start() {
        sourceNode =
                TestCluster.singleNode(
                        nodes.resolve("source"), Map.of("log.retention.check.interval.ms", "100"));
        targetNode = TestCluster.singleNode(nodes.resolve("target"));
        from = "127.0.0.1:" + sourceNode.node().port();
        to = "127.0.0.1:" + targetNode.node().port();
        source = WeirClient.connect(from);
        target = WeirClient.connect(to);
        transactions = source.transactions("tools");
    }

    @AfterAll
    static void stop() {
        transactions.close();
        source.close();
        target.close();
        sourceNode.close();
        targetNode.close();
    }

    /// Creates a topic with a committed record at offset 0 and an aborted one at offset 2.
    private static TopicPartition topicWithBothOutcomes(String topic) {
        source.admin().createTopic(NewTopic.of(topic, 1), false);
        transactions.run(transaction -> send(transaction, topic));
        whileOpen(topic, () -> {});
        return new TopicPartition(topic, 0);
    }

    private static void send(Transaction transaction, String topic) {
        var stored = new CompletableFuture<Boolean>();
        transaction.send(
                ProducerRecord.ofUtf8(topic, "value"),
                (_, failure) -> stored.complete(failure == null));
        assertThat(stored.join()).isTrue();
    }

    /// Runs an action while a transaction with one record is open, and then aborts that.
    private static void whileOpen(String topic, Runnable action) {
        assertThatThrownBy(
                        () ->
                                transactions.run(
                                        transaction -> {
                                            send(transaction, topic);
                                            action.run();
                                            throw new CancellationException();
                                        }))
                .isInstanceOf(CancellationException.class);
    }

    /// Returns the offsets of all stored records, whatever their outcome.
    private static List<Integer> offsets(String address, String topic) {
        return dump(address, topic).stream()
                .filter(line -> line.startsWith("0@"))
                .map(line -> Integer.parseInt(line.substring(2, 11)))
                .toList();
    }

    private CliRunResult backUp(String topic, String options) {
        return CliRunResult.of(
                "backup create %s --bootstrap %s --topic %s%s"
                        .formatted(backup, from, topic, options));
    }

    /// Covers https://github.com/redpanda-data/redpanda/issues/5751.
    @Test
    void backupHasOnlyCommittedRecordsAndContinuesAfterAnOpenTransaction() {
        topicWithBothOutcomes("saved");
        transactions.run(
                transaction -> {
                    send(transaction, "saved");
                    var partial = backUp("saved", " --retry-timeout 1s");
                    assertThat(partial.exitCode()).as(partial.err()).isZero();
                    assertThat(partial.err()).contains("a transaction is open at offset 4");
                });
        whileOpen("saved", () -> {});

        var complete = backUp("saved", "");
        var verified = CliRunResult.of("backup verify " + backup + " --output json");
        CliRunResult.of("backup restore " + backup + " --bootstrap " + to).succeeded();

        assertThat(complete.err()).doesNotContain("warning");
        assertThat(verified.succeeded()).contains("\"records\":2");
        assertThat(offsets(to, "saved")).containsExactly(0, 4);
    }

    @Test
    void deleteRecordsStopsAtAnOpenTransaction() {
        var partition = topicWithBothOutcomes("deleted");

        whileOpen(
                "deleted",
                () -> {
                    var beyond =
                            source.admin()
                                    .deleteRecords(Map.of(partition, StartPosition.at(5)))
                                    .getPartitionsList();
                    var all =
                            source.admin()
                                    .deleteRecords(Map.of(partition, StartPosition.LATEST))
                                    .getPartitionsList();

                    assertThat(AdminResults.failure(beyond.getFirst()))
                            .hasMessageContaining("a transaction is open at offset 4");
                    assertThat(all.getFirst().getLogStartOffset()).isEqualTo(4);
                });
    }

    @Test
    void logRestoreSkipsAbortedAndOpenTransactionsAndDumpNamesMarkers() {
        topicWithBothOutcomes("orphan");
        target.admin().createTopic(NewTopic.of("orphan", 1), false);
        var id = AdminResults.hex(source.admin().describeTopic("orphan").getTopic().getId());
        var directory = partitionDirectory(id);

        whileOpen(
                "orphan",
                () -> {
                    assertThat(CliRunResult.of("log dump " + directory).succeeded())
                            .containsSubsequence("transactional", "commit marker", "abort marker");
                    assertThat(
                                    CliRunResult.of(
                                                    "log restore %s --topic orphan --bootstrap %s"
                                                            .formatted(directory, to))
                                            .succeeded())
                            .contains("restored 1 record(s)", "skipped 2 record(s)");
                });
    }

    @Test
    void quarantineExportLeavesOutMarkersAndMarksUncommittedRecords() throws IOException {
        topicWithBothOutcomes("aside");
        var directory =
                partitionDirectory(
                        AdminResults.hex(source.admin().describeTopic("aside").getTopic().getId()));
        var entry = Files.createDirectory(Path.of(directory + ".1.truncated"));
        var segment = "00000000000000000000.log";
        Files.copy(directory.resolve(segment), entry.resolve(segment));
        var id = source.admin().listQuarantine(0).getEntries(0).getId();
        var export = "quarantine export %s --bootstrap %s".formatted(id, from);

        var committed = CliRunResult.of(export);
        var all = CliRunResult.of(export + " --include-uncommitted").succeeded();
        source.admin().discardQuarantine(id);

        assertThat(committed.succeeded()).hasLineCount(1).doesNotContain("\"committed\":false");
        assertThat(committed.err()).contains("skipped 1 record(s)");
        assertThat(all).hasLineCount(2).containsOnlyOnce("\"committed\":false");
    }

    private static Path partitionDirectory(String topicId) {
        return FileTrees.paths(nodes.resolve("source"), 2).stream()
                .filter(
                        path ->
                                path.getFileName()
                                        .toString()
                                        .replace("-", "")
                                        .equals(topicId.replace("-", "") + "0"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void migrationCopiesCommittedRecordsAndWaitsForPendingOffsets() {
        var partition = topicWithBothOutcomes("migrated");
        source.admin().alterGroupOffsets("mover", Map.of(partition, 0L));
        var config = SourceClientConfig.read(List.of(HostPort.parse(from)), null);
        try (var migration = new KafkaMigration(config, target);
                var consumer =
                        source.consumer(
                                ConsumerConfig.builder("mover")
                                        .topics("migrated")
                                        .manualCommit()
                                        .build())) {
            migration.start(migration.plan("migrated"::equals));
            await("the offsets are copied").until(() -> !offsets(to, "migrated").isEmpty());
            migration.stop();
            while (consumer.assignment().isEmpty()) {
                consumer.poll(Duration.ofMillis(20));
            }
            var copy = new CompletableFuture<GroupOffsetCopier.Result>();

            transactions.run(
                    transaction -> {
                        transaction.commitOffsets(consumer, Map.of(partition, 1L));
                        CliRunResult.await(
                                () ->
                                        CliRunResult.of(
                                                "transaction describe tools --bootstrap " + from),
                                out -> out.contains("__consumer_offsets") || out.contains("mover"));
                        copy.completeAsync(migration::copyGroups);
                        assertThat(copy).failsWithin(1, TimeUnit.SECONDS);
                    });

            assertThat(copy.join().missing()).isEmpty();
            assertThat(copy.join().warnings())
                    .singleElement()
                    .asString()
                    .contains("mover still has members in the source");
        }
        assertThat(offsets(to, "migrated")).containsExactly(0);
        assertThat(new GroupOffsets(target.admin()).committed("mover").get(partition).offset())
                .isEqualTo(1);
    }
}
