// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.Murmur2;
import dev.weir.testkit.Await;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// Tests the Java client's producers, readers and consumers while their topics gain partitions or
/// are deleted and recreated.
@Timeout(60)
class TopicChangesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /// A producer configuration that assigns records to partitions immediately but sends them only
    /// on a flush.
    private static final ProducerConfig LINGERING =
            ProducerConfig.DEFAULT.withLinger(Duration.ofMinutes(1));

    private static TestNode node;
    private static WeirClient client;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory, Map.of("stream.idle.ms", "1000"));
        client = WeirClient.connect("127.0.0.1:" + node.node().port());
        admin = client.admin();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @Test
    void idleProducerLearnsOfAddedPartitions() throws Exception {
        create("grown", 1);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "grown", keyOf(3, 4));

            grow("grown", 4);
            await(() -> send(producer, "grown", keyOf(3, 4)) == 3);
        }
    }

    @Test
    void producerRefreshesMetadataAfterIdleStreamEnds() throws Exception {
        create("silent", 1);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "silent", keyOf(3, 4));
            await(
                    () ->
                            node.node()
                                    .scrapeMetrics()
                                    .contains("weir_streams_open{api=\"produce\"} 0"));
            grow("silent", 4);

            assertThat(send(producer, "silent", keyOf(3, 4))).isEqualTo(3);
        }
    }

    @Test
    void pendingRecordsAreRepartitionedWhenTopicIsRecreated() throws Exception {
        create("shrunk", 4);
        try (var producer = client.producer(LINGERING)) {
            deliver(producer, sendToAll(producer, "shrunk", 4));
            var pending = sendToAll(producer, "shrunk", 4);
            admin.deleteTopic("shrunk");
            create("shrunk", 1);

            deliver(producer, pending);
            deliver(producer, sendToAll(producer, "shrunk", 4));

            assertThat(read("shrunk", 8)).hasSize(8);
        }
    }

    @Test
    void recordForExplicitMissingPartitionFailsImmediately() throws Exception {
        create("named", 4);
        try (var producer = client.producer(LINGERING)) {
            var record = ProducerRecord.ofUtf8("named", "v").withPartition(3);
            deliver(producer, List.of(producer.send(record)));
            var pending = producer.send(record);
            admin.deleteTopic("named");
            create("named", 1);

            assertPartitionIsGone(() -> deliver(producer, List.of(pending)));
            assertPartitionIsGone(() -> deliver(producer, List.of(producer.send(record))));
        }
    }

    private static void assertPartitionIsGone(ThrowingCallable send) {
        assertThatThrownBy(send)
                .satisfies(
                        thrown -> {
                            var cause =
                                    thrown instanceof ExecutionException
                                            ? thrown.getCause()
                                            : thrown;
                            assertThat(((ClientException) cause).reason())
                                    .isEqualTo("UNKNOWN_TOPIC_OR_PARTITION");
                        });
    }

    @Test
    void groupStartingAtLatestReadsAddedPartitionsFromStart() throws Exception {
        create("later", 1);
        var config =
                ConsumerConfig.builder("late")
                        .topics("later")
                        .autoOffsetReset(StartPosition.LATEST)
                        .build();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.ofUtf8("later", "before")).get(20, TimeUnit.SECONDS);
            try (var consumer = client.consumer(config)) {
                await(
                        () ->
                                consumer.poll(Duration.ofMillis(10)).isEmpty()
                                        && hasPositions(consumer));
            }
            grow("later", 2);
            var added = ProducerRecord.ofUtf8("later", "added").withPartition(1);
            producer.send(added).get(20, TimeUnit.SECONDS);

            try (var consumer = client.consumer(config)) {
                assertThat(consumer.poll(TIMEOUT))
                        .extracting(TopicChangesTest::text)
                        .containsExactly("added");
            }
        }
    }

    @Test
    void memberKeepsConsumingWhenOneTopicIsRecreated() throws Exception {
        create("kept", 1);
        create("renewed", 1);
        var config =
                ConsumerConfig.builder("both")
                        .topics("kept", "renewed")
                        .autoOffsetReset(StartPosition.LATEST)
                        .build();
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var consumer = client.consumer(config)) {
            await(() -> consumer.poll(Duration.ofMillis(10)).isEmpty() && hasPositions(consumer));
            for (int i = 0; i < 5; i++) {
                sendAll(producer, "renewed", "old");
                await(() -> texts(consumer.poll(TIMEOUT)).contains("old"));

                admin.deleteTopic("renewed");
                create("renewed", 1);
                sendAll(producer, "renewed", "new");
                sendAll(producer, "kept", "kept");

                var read = new ArrayList<String>();
                await(
                        () -> {
                            read.addAll(texts(consumer.poll(Duration.ofMillis(100))));
                            return read.size() >= 2;
                        });
                assertThat(read).containsExactlyInAnyOrder("new", "kept");
            }
        }
    }

    @Test
    void topicReaderFollowsAddedPartitionsAndRecreatedTopic() throws Exception {
        create("whole", 1);
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            sendAll(producer, "whole", "before");
            reader.assign("whole", StartPosition.LATEST);
            await(
                    () ->
                            reader.poll(Duration.ofMillis(10)).isEmpty()
                                    && reader.position(new TopicPartition("whole", 0)).isPresent());

            grow("whole", 2);
            // Use a new producer, whose metadata includes the added partition. A record with an
            // explicit partition is never moved to another one.
            try (var other = client.producer(ProducerConfig.DEFAULT)) {
                var added = ProducerRecord.ofUtf8("whole", "added").withPartition(1);
                other.send(added).get(20, TimeUnit.SECONDS);
            }
            assertThat(texts(reader.poll(TIMEOUT))).containsExactly("added");

            admin.deleteTopic("whole");
            create("whole", 1);
            sendAll(producer, "whole", "first", "second");
            assertThat(texts(reader.poll(TIMEOUT))).startsWith("first");
        }
    }

    @Test
    void partitionReaderFailsWhenTopicIsRecreated() throws Exception {
        create("partial", 1);
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            sendAll(producer, "partial", "a");
            reader.assign(new TopicPartition("partial", 0), StartPosition.EARLIEST);
            assertThat(texts(reader.poll(TIMEOUT))).containsExactly("a");

            admin.deleteTopic("partial");
            create("partial", 1);
            sendAll(producer, "partial", "x", "y", "z");

            assertThatThrownBy(() -> reader.poll(TIMEOUT))
                    .isInstanceOf(ClientException.Rejected.class)
                    .hasMessageContaining("topic partial was deleted and recreated");
        }
    }

    private static void sendAll(Producer producer, String topic, String... values)
            throws Exception {
        for (var value : values) {
            producer.send(ProducerRecord.ofUtf8(topic, value)).get(20, TimeUnit.SECONDS);
        }
    }

    private static List<String> texts(List<ConsumerRecord> records) {
        return records.stream().map(TopicChangesTest::text).toList();
    }

    private static boolean hasPositions(Consumer consumer) {
        return !consumer.assignment().isEmpty()
                && consumer.assignment().stream()
                        .allMatch(partition -> consumer.position(partition).isPresent());
    }

    private static void create(String topic, int partitions) {
        admin.createTopic(NewTopic.of(topic, partitions), false);
    }

    private static void grow(String topic, int partitions) {
        admin.alterTopic(topic, new TopicChange(partitions, Map.of(), List.of()), false);
    }

    /// Returns a key that hashes to `partition`.
    private static byte[] keyOf(int partition, int partitions) {
        for (int i = 0; ; i++) {
            var key = ("k" + i).getBytes(UTF_8);
            if (Murmur2.partition(key, partitions) == partition) {
                return key;
            }
        }
    }

    /// Sends a record and returns the partition in which it was stored.
    private static int send(Producer producer, String topic, byte[] key) {
        try {
            return producer.send(ProducerRecord.of(topic, key, key))
                    .get(20, TimeUnit.SECONDS)
                    .partition();
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static List<CompletableFuture<?>> sendToAll(
            Producer producer, String topic, int partitions) {
        var sent = new ArrayList<CompletableFuture<?>>();
        for (int partition = 0; partition < partitions; partition++) {
            var key = keyOf(partition, partitions);
            sent.add(producer.send(ProducerRecord.of(topic, key, key)));
        }
        return sent;
    }

    private static void deliver(Producer producer, List<CompletableFuture<?>> sent)
            throws Exception {
        assertThat(producer.flush(TIMEOUT)).isTrue();
        for (var each : sent) {
            each.get(20, TimeUnit.SECONDS);
        }
    }

    /// Reads at least `count` values from the start of partition 0.
    private static List<String> read(String topic, int count) {
        var read = new ArrayList<String>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.EARLIEST);
            await(
                    () -> {
                        reader.poll(Duration.ofMillis(100)).forEach(each -> read.add(text(each)));
                        return read.size() >= count;
                    });
        }
        return read;
    }

    private static String text(ConsumerRecord fetched) {
        return new String(fetched.record().valueBytes(), UTF_8);
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(TIMEOUT).until(condition::getAsBoolean);
    }
}
