// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests Apache Kafka's Java producer and consumer on three nodes.
class KafkaRecordsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;
    private static String bootstrap;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory);
        bootstrap = "127.0.0.1:" + cluster.node(1).port();
        client = WeirClient.connect(bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void kafkaProducerAndConsumerRoundTripWithEveryCodec(String compression) throws Exception {
        var topic = "records-" + compression;
        client.admin().createTopic(new NewTopic(topic, 3, 3, Map.of()), false);

        KafkaClientTestUtils.produce(
                bootstrap, topic, 3_000, Map.of("compression.type", compression));

        assertThat(KafkaClientTestUtils.consume(bootstrap, topic, 3, 3_000))
                .hasSize(3_000)
                .doesNotHaveDuplicates();
    }

    @Test
    void produceMemoryIsReleasedAfterReplication() throws Exception {
        client.admin().createTopic(new NewTopic("counted", 6, 3, Map.of()), false);

        KafkaClientTestUtils.produce(bootstrap, "counted", 5_000, Map.of("acks", "1"));

        for (int id = 1; id <= 3; id++) {
            var node = cluster.node(id);
            await("node " + id + " releases its memory")
                    .atMost(TIMEOUT)
                    .until(
                            () ->
                                    node.scrapeMetrics()
                                            .contains("weir_produce_budget_used_bytes 0.0"));
        }
    }

    @Test
    void weirReaderReadsRecordsOfKafkaProducer() throws Exception {
        var topic = "for-all";
        client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);

        KafkaClientTestUtils.produce(bootstrap, topic, 100, Map.of());

        var read = new ArrayList<String>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            while (read.size() < 100) {
                reader.poll(TIMEOUT)
                        .forEach(
                                record ->
                                        read.add(
                                                new String(
                                                        record.record().valueBytes(),
                                                        StandardCharsets.UTF_8)));
            }
        }
        assertThat(read).hasSize(100).startsWith("value-0", "value-1");
    }

    /// In KAFKA-15591, batches that were sent before the leader was ready were stored after later
    /// batches.
    @Test
    @Tag("long")
    void firstRecordsOfNewTopicKeepOrder() throws Exception {
        for (int round = 0; round < 10; round++) {
            var topic = "new-" + round;
            client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);

            KafkaClientTestUtils.produce(
                    bootstrap, topic, 50, Map.of("batch.size", 0, "linger.ms", 0));

            var expected = IntStream.range(0, 50).mapToObj(i -> "value-" + i).toList();
            assertThat(KafkaClientTestUtils.consume(bootstrap, topic, 1, 50)).isEqualTo(expected);
        }
    }

    @Test
    void producerContinuesAfterItsRecordsAreDeleted() throws Exception {
        var topic = "deleted";
        client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "gone")).get();
            var all = new dev.weir.client.TopicPartition(topic, 0);
            client.admin().deleteRecords(Map.of(all, StartPosition.LATEST));

            var next = producer.send(new ProducerRecord<>(topic, "kept")).get();

            assertThat(next.offset()).isEqualTo(1);
        }
    }

    @Test
    void consumerReadsFromReplicaInItsRack() throws Exception {
        var topic = "near";
        client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);
        int leader =
                AdminResults.leader(client.admin().describeTopic(topic).getTopic().getPartitions(0))
                        .orElseThrow();
        int rackNode = leader % 3 + 1;
        KafkaClientTestUtils.produce(bootstrap, topic, 10, Map.of());
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "client.rack",
                        "rack-" + rackNode,
                        "auto.offset.reset",
                        "none");
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            int read = 0;
            for (int round = 1; round <= 5; round++) {
                while (read < 10 * round) {
                    read += consumer.poll(TIMEOUT).count();
                }
                assertThat(readFrom(consumer)).isEqualTo((double) rackNode);
                KafkaClientTestUtils.produce(bootstrap, topic, 10, Map.of());
            }
        }
    }

    /// A consumer with `client.rack` resumes at an offset that was deleted (librdkafka #4616).
    @ParameterizedTest
    @ValueSource(longs = {3, 1_000})
    void consumerWithRackResetsOffsetThatIsOutOfRange(long offset) throws Exception {
        var topic = "rack-reset-" + offset;
        int leader = createWithLeader(topic);
        KafkaClientTestUtils.produce(bootstrap, topic, 10, Map.of());
        var all = new dev.weir.client.TopicPartition(topic, 0);
        client.admin().deleteRecords(Map.of(all, StartPosition.LATEST));
        KafkaClientTestUtils.produce(bootstrap, topic, 10, Map.of());

        assertThat(
                        KafkaClientTestUtils.firstOffsetRead(
                                bootstrap, topic, followerRack(leader), offset))
                .isEqualTo(10);
        try (var raw = new RawKafkaClient(cluster.node(leader).port())) {
            var response = fetchWithRack(raw, topic, offset, followerRack(leader));
            assertThat(response.errorCode()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
            assertThat(response.preferredReadReplica()).isEqualTo(-1);
        }
    }

    /// The leader keeps redirecting a consumer to a follower that cannot serve it (KAFKA-14372,
    /// Redpanda #31580).
    @Test
    void leaderServesConsumerThatReturnsFromPreferredReplicaWithoutProgress() throws Exception {
        var topic = "rack-return";
        int leader = createWithLeader(topic);
        var rack = followerRack(leader);
        KafkaClientTestUtils.produce(bootstrap, topic, 10, Map.of());

        try (var raw = new RawKafkaClient(cluster.node(leader).port())) {
            assertThat(fetchWithRack(raw, topic, 0, rack).preferredReadReplica()).isPositive();

            var again = fetchWithRack(raw, topic, 0, rack);

            assertThat(again.preferredReadReplica()).isEqualTo(-1);
            assertThat(again.records().sizeInBytes()).isPositive();
            assertThat(fetchWithRack(raw, topic, 10, rack).preferredReadReplica()).isPositive();
        }
    }

    private static int createWithLeader(String topic) {
        client.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);
        return AdminResults.leader(client.admin().describeTopic(topic).getTopic().getPartitions(0))
                .orElseThrow();
    }

    private static String followerRack(int leader) {
        return "rack-" + (leader % 3 + 1);
    }

    private static FetchResponseData.PartitionData fetchWithRack(
            RawKafkaClient raw, String topic, long offset, String rack) {
        var request = RecordRequestFactory.fetch(topic, 0, offset).setRackId(rack);
        var response = raw.call(KafkaApi.FETCH, 12, request, new FetchResponseData());
        return response.responses().getFirst().partitions().getFirst();
    }

    private static Object readFrom(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("preferred-read-replica"))
                .map(metric -> metric.getValue().metricValue())
                .findFirst()
                .map(value -> ((Number) value).doubleValue())
                .orElse(-1.0);
    }
}
