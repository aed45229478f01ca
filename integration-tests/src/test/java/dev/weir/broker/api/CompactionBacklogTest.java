// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Transaction;
import dev.weir.client.WeirClient;
import dev.weir.log.WellCompressedBatch;
import dev.weir.replica.Clocks;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

@Tag("services")
class CompactionBacklogTest {

    private static final String METRIC = "weir_compaction_backlog_bytes ";
    private static final String FINDING = "COMPACTION_BEHIND";

    @Test
    void backlogBehindAnOpenTransactionIsReportedAndThenCleared(@TempDir Path directory)
            throws InterruptedException {
        var settings = Map.of("log.retention.check.interval.ms", "3600000");
        try (var node = TestCluster.singleNode(directory, settings);
                var client = WeirClient.connect(node.address());
                var transactions = client.transactions("writer")) {
            createTable(client);

            transactions.run(
                    transaction -> {
                        fillThreeSegments(transaction);
                        assertThat(backlogBytes(node)).isBetween(1_800_000.0, 1_801_000.0);
                    });

            await("compaction").until(() -> backlogBytes(node) == 0);
        }
    }

    @Test
    void stalledCompactionIsAHealthFindingUntilTheCorruptionIsGone(@TempDir Path directory)
            throws Exception {
        var skippedNs = new AtomicLong();
        var clocks =
                new Clocks(
                        Clock.of(
                                () -> System.nanoTime() + skippedNs.get(),
                                System::currentTimeMillis));
        try (var node = TestCluster.builder(directory).storageClocks(clocks).startSingleNode();
                var client = WeirClient.connect(node.address());
                var transactions = client.transactions("writer")) {
            createTable(client);

            var topicId =
                    AdminResults.hex(client.admin().describeTopic("table").getTopic().getId());
            // The transaction holds compaction back until the segment is corrupt.
            transactions.run(
                    transaction -> {
                        fillThreeSegments(transaction);
                        flipBitInFirstSegment(partitionDirectory(node, topicId));
                    });
            assertThat(health(client)).doesNotContain(FINDING);

            var health =
                    await("the finding")
                            .until(
                                    () -> {
                                        skippedNs.addAndGet(TimeUnit.HOURS.toNanos(1));
                                        return health(client);
                                    },
                                    text -> text.contains(FINDING));
            assertThat(health).contains("does not keep up in table-0");

            flipBitInFirstSegment(partitionDirectory(node, topicId));

            await("the end of the finding").until(() -> !health(client).contains(FINDING));
            await("compaction").until(() -> backlogBytes(node) == 0);
        }
    }

    @Test
    void batchThatKeepsDeletedKeysIsAHealthFindingUntilItsKeysAreWrittenAgain(
            @TempDir Path directory) throws IOException {
        var settings = Map.of("log.retention.check.interval.ms", "100");
        var configs =
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "delete.retention.ms",
                        "0",
                        "max.compaction.lag.ms",
                        "100");
        try (var node = TestCluster.singleNode(directory, settings);
                var client = WeirClient.connect(node.address());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            client.admin().createTopic(new NewTopic("table", 1, 1, configs));
            new TestApiClient(node.channel())
                    .append(TestApiClient.topic("table"), WellCompressedBatch.of(0));
            producer.send(tombstone("k1")).join();

            // A tombstone expires only in a later pass, which needs a new record.
            await("the finding")
                    .until(
                            () -> {
                                producer.send(tombstone("other")).join();
                                return health(client).contains("deleted keys stay in table-0");
                            });
            await("compaction").until(() -> backlogBytes(node) == 0);
            assertThat(health(client)).contains(FINDING, "batch at offset 0");

            for (int i = 0; i < 64; i++) {
                producer.send(tombstone("k" + i)).join();
            }
            await("the end of the finding").until(() -> !health(client).contains(FINDING));
        }
    }

    private static ProducerRecord tombstone(String key) {
        return ProducerRecord.of("table", key.getBytes(StandardCharsets.UTF_8), null);
    }

    private static void createTable(WeirClient client) {
        var configs = Map.of("cleanup.policy", "compact", "segment.bytes", "1048576");
        client.admin().createTopic(new NewTopic("table", 1, 1, configs));
    }

    private static void fillThreeSegments(Transaction transaction) throws InterruptedException {
        var value = new byte[600_000];
        new Random(1).nextBytes(value);
        for (int i = 0; i < 4; i++) {
            // Batches that are appended together would share a segment.
            var stored = new CountDownLatch(1);
            transaction.send(
                    ProducerRecord.of("table", new byte[1], value), (_, _) -> stored.countDown());
            stored.await();
        }
    }

    private static Path partitionDirectory(TestNode node, String topicId) throws IOException {
        try (var paths = Files.list(node.config().dataDir())) {
            return paths.filter(path -> path.toString().replace("-", "").contains(topicId))
                    .findAny()
                    .orElseThrow();
        }
    }

    private static void flipBitInFirstSegment(Path partition) throws IOException {
        try (var file =
                new RandomAccessFile(partition.resolve("%020d.log".formatted(0)).toFile(), "rw")) {
            file.seek(1_000);
            int original = file.read();
            file.seek(1_000);
            file.write(original ^ 1);
        }
    }

    private static String health(WeirClient client) {
        return client.admin().explainCluster().toString();
    }

    private static double backlogBytes(TestNode node) {
        var line =
                node.node().scrapeMetrics().lines().filter(it -> it.startsWith(METRIC)).findAny();
        return Double.parseDouble(line.orElseThrow().substring(METRIC.length()));
    }
}
