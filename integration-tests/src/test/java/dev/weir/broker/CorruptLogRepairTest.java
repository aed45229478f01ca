// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Tests that corrupt, deleted and unreadable logs are repaired from other replicas, in a cluster
/// of three real nodes.
class CorruptLogRepairTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int RECORDS = 3_000;
    private static final int VALUE_BYTES = 1_000;

    /// Limits the batch size, which would otherwise grow while the producer waits. With this limit,
    /// the first segment has several batches and extends past the last position that the test
    /// corrupts.
    private static final int MAX_BATCH_RECORDS = 150;

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.scrub.interval.ms", "1000"));
        client =
                WeirClient.connect(
                        "127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d"
                                .formatted(
                                        cluster.node(1).port(),
                                        cluster.node(2).port(),
                                        cluster.node(3).port()));
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void corruptionIsHiddenFromReadersAndRepairedOnAllReplicas() throws Exception {
        fill("rotten");
        var originals = new ArrayList<ByteBuffer>();
        for (int node = 1; node <= 3; node++) {
            originals.add(read(firstSegment("rotten", node)));
        }

        for (int node = 1; node <= 3; node++) {
            // Corrupt a different batch on each node, because a batch that is corrupt on all
            // replicas is lost.
            flipOneBit(firstSegment("rotten", node), 400_000L * (node - 1) + 10_000);
        }

        assertThat(numbersOf("rotten")).isEqualTo(numbers());
        for (int node = 1; node <= 3; node++) {
            var segment = firstSegment("rotten", node);
            var before = originals.get(node - 1);
            await().until(() -> read(segment).equals(before));
        }
        var repaired = Pattern.compile("weir_scrub_repaired_ranges_total [1-9]");
        for (int node = 1; node <= 3; node++) {
            var meters = cluster.node(node);
            await().until(() -> repaired.matcher(meters.scrapeMetrics()).find());
        }
    }

    /// The follower lacks the second record, which is corrupt too, so it stays outside the ISR.
    @Test
    @Tag("long")
    void leaderIsRepairedByAFollowerOutsideTheIsr() throws Exception {
        var topic = "alone";
        client.admin()
                .createTopic(new NewTopic(topic, 1, 2, Map.of("min.insync.replicas", "1")), false);
        await().until(() -> isr(topic) == 2);
        int leader = leader(topic);
        var replicas = client.admin().describeTopic(topic).getTopic().getPartitions(0).getIsrList();
        int follower = replicas.get(1 - replicas.indexOf(leader));
        var value = new byte[40_000];
        new Random(1).nextBytes(value);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.of(topic, null, value)).get(30, TimeUnit.SECONDS);
            cluster.stop(follower);
            producer.send(ProducerRecord.of(topic, null, value)).get(30, TimeUnit.SECONDS);
        }
        var segment = firstSegment(topic, leader);
        byte original = read(segment).get(10_000);
        flipOneBit(segment, 10_000);
        flipOneBit(segment, 50_000);
        var corrupt = Pattern.compile("weir_scrub_corrupt_partitions 1");
        await().until(() -> corrupt.matcher(cluster.node(leader).scrapeMetrics()).find());

        cluster.start(follower);

        await().until(() -> read(segment).get(10_000) == original);
        assertThat(isr(topic)).isOne();
        flipOneBit(segment, 50_000);
        await().until(() -> isr(topic) == 2);
    }

    @Test
    @Tag("long")
    void deletedLogIsRebuiltFromOtherReplicas() throws Exception {
        fill("gone");
        int node = leader("gone") % 3 + 1;
        var log = firstSegment("gone", node).getParent();
        cluster.stop(node);
        try (var files = Files.list(log)) {
            for (var file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(log);

        cluster.start(node);

        await().until(() -> isr("gone") == 3);
        assertThat(numbersOf("gone")).isEqualTo(numbers());
    }

    @Test
    void unreadableLogIsQuarantinedAndRebuiltFromOtherReplicas() throws Exception {
        fill("refused");
        int node = leader("refused") % 3 + 1;
        var segment = firstSegment("refused", node);
        cluster.stop(node);
        Files.write(segment, new byte[100]);

        cluster.start(node);

        await().until(() -> isr("refused") == 3);
        assertThat(Files.size(segment)).isGreaterThan(VALUE_BYTES);
        await().until(() -> client.admin().listQuarantine(node).getEntriesCount() == 0);
    }

    private static void fill(String topic) throws Exception {
        client.admin()
                .createTopic(new NewTopic(topic, 1, 3, Map.of("segment.bytes", "1048576")), false);
        await().until(() -> isr(topic) == 3);
        var random = new Random(1);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var sent = new ArrayList<CompletableFuture<?>>();
            for (int i = 0; i < RECORDS; i++) {
                var value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                ByteBuffer.wrap(value).putInt(i);
                sent.add(producer.send(ProducerRecord.of(topic, null, value)));
                if (sent.size() == MAX_BATCH_RECORDS) {
                    for (var one : sent) {
                        one.get(30, TimeUnit.SECONDS);
                    }
                    sent.clear();
                }
            }
        }
        // On a busy machine, a follower may have left the ISR. Wait until all replicas are
        // complete.
        await().until(() -> isr(topic) == 3);
    }

    private static List<Integer> numbers() {
        return IntStream.range(0, RECORDS).boxed().toList();
    }

    private static List<Integer> numbersOf(String topic) {
        var numbers = new ArrayList<Integer>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.EARLIEST);
            while (numbers.size() < RECORDS) {
                var records = reader.poll(TIMEOUT);
                assertThat(records).as("after " + numbers.size()).isNotEmpty();
                records.forEach(one -> numbers.add(one.record().value().getInt(0)));
            }
        }
        return numbers;
    }

    private static int leader(String topic) {
        return AdminResults.leader(client.admin().describeTopic(topic).getTopic().getPartitions(0))
                .orElseThrow();
    }

    private static int isr(String topic) {
        return client.admin().describeTopic(topic).getTopic().getPartitions(0).getIsrCount();
    }

    private static Path firstSegment(String topic, int node) throws IOException {
        var id =
                AdminResults.hex(client.admin().describeTopic(topic).getTopic().getId())
                        .replaceFirst("(.{8})(.{4})(.{4})(.{4})(.{12})", "$1-$2-$3-$4-$5");
        return directory
                .resolve("node-" + node)
                .resolve(id + "-0")
                .resolve("00000000000000000000.log");
    }

    /// Reads a segment without its preallocated trailing zeros, which the node may trim at any
    /// time.
    private static ByteBuffer read(Path file) {
        try {
            var bytes = Files.readAllBytes(file);
            int end = bytes.length;
            while (end > 0 && bytes[end - 1] == 0) {
                end--;
            }
            return ByteBuffer.wrap(bytes, 0, end);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void flipOneBit(Path path, long position) throws IOException {
        try (var file = new RandomAccessFile(path.toFile(), "rw")) {
            file.seek(position);
            int one = file.read();
            file.seek(position);
            file.write(one ^ 4);
        }
    }
}
