// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.eventually;
import static dev.weir.broker.kafka.RawTransactionalProducer.TIMEOUT_MS;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests transactional Kafka producers against a three-node cluster. For example, consecutive
/// transactions must need no retries, and a restarted application must see everything that it
/// committed before.
@Tag("long")
@Timeout(180)
class KafkaTransactionClusterTest {

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static int nameCount;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String bootstrap() {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "127.0.0.1:" + cluster.node(id).port())
                .collect(Collectors.joining(","));
    }

    /// Creates a topic with one partition, and returns its name.
    private static String newTopic() {
        var name = "name-" + ++nameCount;
        cluster.createTopic(name, 1);
        cluster.awaitMetadataSync();
        return name;
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private static void commit(KafkaProducer<String, String> producer, String topic, int value) {
        producer.beginTransaction();
        var _ = producer.send(new ProducerRecord<>(topic, Integer.toString(value)));
        producer.commitTransaction();
    }

    /// The next transaction writes to the same partition right after a commit (KAFKA-18575).
    @Test
    void consecutiveTransactionsWithOffsetsRepeatNoRequest() {
        checkConsecutiveTransactions(50);
    }

    @Test
    @Tag("clients")
    @Timeout(1_800)
    void tenThousandConsecutiveTransactionsWithOffsetsRepeatNoRequest() {
        checkConsecutiveTransactions(10_000);
    }

    /// Every error response would fail the producer or make it repeat a request.
    @SuppressWarnings("removal") // The only way to commit offsets without a consumer.
    private static void checkConsecutiveTransactions(int count) {
        var topic = newTopic();
        var bootstrap = bootstrap();
        var before = List.<Long>of();
        try (var producer =
                KafkaClientTestUtils.transactionalProducer(bootstrap, topic, TIMEOUT_MS)) {
            // The first transaction waits for the group coordinator to load.
            for (int i = 0; i <= count; i++) {
                producer.beginTransaction();
                var _ = producer.send(new ProducerRecord<>(topic, Integer.toString(i)));
                producer.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(i)),
                        new ConsumerGroupMetadata(topic));
                producer.commitTransaction();
                before = i == 0 ? requestCounts() : before;
            }
        }

        assertThat(requestCounts()).isEqualTo(before.stream().map(each -> each + count).toList());
        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, topic))
                .isEqualTo(numbers(count + 1));
    }

    private static List<Long> requestCounts() {
        var lines =
                IntStream.rangeClosed(1, 3)
                        .boxed()
                        .flatMap(id -> cluster.node(id).scrapeMetrics().lines())
                        .toList();
        return Stream.of("produce", "txn_offset_commit", "end_txn")
                .map(
                        api ->
                                lines.stream()
                                        .filter(
                                                line ->
                                                        line.startsWith(
                                                                "weir_kafka_requests_total{request=\""
                                                                        + api
                                                                        + "\""))
                                        .mapToLong(
                                                line ->
                                                        (long)
                                                                Double.parseDouble(
                                                                        line.substring(
                                                                                line.lastIndexOf(
                                                                                        ' '))))
                                        .sum())
                .toList();
    }

    @Test
    void nextInstanceFindsEverythingThatWasCommitted() {
        checkRestarts(10);
    }

    @Test
    @Tag("transactions")
    @Timeout(1_800)
    void eachOfAThousandInstancesFindsEverythingThatWasCommitted() {
        checkRestarts(1_000);
    }

    private static void checkRestarts(int count) {
        var topic = newTopic();
        var partition = new TopicPartition(topic, 0);
        try (var consumer = KafkaClientTestUtils.consumer(bootstrap(), "read_committed")) {
            for (int i = 0; i < count; i++) {
                var producer =
                        KafkaClientTestUtils.transactionalProducer(bootstrap(), topic, TIMEOUT_MS);
                // Each transaction has left one record and one marker.
                assertThat(consumer.endOffsets(List.of(partition)))
                        .containsEntry(partition, 2L * i);
                commit(producer, topic, i);
                producer.close(Duration.ZERO);
                if (i % 100 == 5) {
                    restart(consumer.partitionsFor(topic).getFirst().leader().id());
                }
            }
        }
    }

    /// A sequence gap makes librdkafka 1.6 take a new epoch within a transaction, and commit
    /// without its earlier records (confluentinc/librdkafka 3575).
    @Test
    void batchBehindARefusedOneIsRefusedAsRetriableToo() throws Exception {
        var topic = newTopic();
        var partition = new TopicPartition(topic, 0);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
                var lookup = new RawTransactionalProducer(cluster.node(1).port(), topic)) {
            eventually(() -> assertThat(lookup.findCoordinator().errorCode()).isZero());
            int coordinator = lookup.findCoordinator().nodeId();
            Consumer<Integer> moveLeader =
                    nodeId ->
                            eventually(
                                    () -> {
                                        var replicas =
                                                List.of(
                                                        nodeId,
                                                        nodeId % 3 + 1,
                                                        (nodeId + 1) % 3 + 1);
                                        var reassignment =
                                                Map.of(
                                                        partition,
                                                        Optional.of(
                                                                new NewPartitionReassignment(
                                                                        replicas)));
                                        assertThat(
                                                        admin.alterPartitionReassignments(
                                                                        reassignment)
                                                                .all())
                                                .succeedsWithin(Duration.ofSeconds(20));
                                        assertThat(
                                                        admin.electLeaders(
                                                                        ElectionType.PREFERRED,
                                                                        Set.of(partition))
                                                                .partitions())
                                                .succeedsWithin(Duration.ofSeconds(20));
                                        cluster.awaitMetadataSync();
                                        assertThat(
                                                        admin.describeTopics(List.of(topic))
                                                                .allTopicNames()
                                                                .toCompletionStage()
                                                                .toCompletableFuture()
                                                                .join()
                                                                .get(topic)
                                                                .partitions()
                                                                .getFirst()
                                                                .leader()
                                                                .id())
                                                .isEqualTo(nodeId);
                                    });
            try (var producer =
                    new RawTransactionalProducer(cluster.node(coordinator).port(), topic)) {
                producer.start(TIMEOUT_MS);
                assertThat(producer.addPartition(0)).isEqualTo(Errors.NONE);
                moveLeader.accept(coordinator % 3 + 1);
                assertThat(producer.produce(7, 0, "0")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
                moveLeader.accept(coordinator);

                assertThat(producer.produce(7, 1, "1")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

                eventually(() -> assertThat(producer.produce(7, 0, "0")).isEqualTo(Errors.NONE));
                assertThat(List.of(producer.produce(7, 1, "1"), producer.commit(1)))
                        .containsOnly(Errors.NONE);
            }
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap(), topic)).isEqualTo(numbers(2));
    }

    private static void restart(int nodeId) {
        cluster.stop(nodeId);
        cluster.start(nodeId);
    }

    /// An abort meets a coordinator that cannot write, and the client is told to abort again
    /// (KAFKA-19250).
    @Test
    void abortIsRepeatedUntilTheNextCoordinatorHasDecidedIt() throws Exception {
        var topic = newTopic();
        try (var producer =
                        KafkaClientTestUtils.transactionalProducer(bootstrap(), topic, TIMEOUT_MS);
                var raw = new RawTransactionalProducer(cluster.node(1).port(), topic)) {
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, "aborted")).get();
            int coordinator = raw.findCoordinator().nodeId();

            cluster.stop(coordinator);
            try {
                producer.abortTransaction();
                commit(producer, topic, 0);
            } finally {
                cluster.start(coordinator);
            }
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap(), topic)).containsExactly("0");
    }
}
