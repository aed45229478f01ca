// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.repeatUntil;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests what Kafka clients observe when a partition's leader stops or restarts.
class LeaderChangeTest {

    private static final TopicPartition IDLE = new TopicPartition("idle", 0);

    @TempDir private static Path directory;

    @Test
    @Tag("long")
    void leaderChangeKeepsConsumerPositionAndNamesOnlyLiveNodes() throws Exception {
        try (var cluster = TestCluster.ofThree(directory)) {
            var addresses =
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(id -> "127.0.0.1:" + cluster.node(id).port())
                            .collect(Collectors.joining(","));
            int leader;
            try (var client = WeirClient.connect(addresses)) {
                client.admin().createTopic(new NewTopic(IDLE.topic(), 1, 3, Map.of()), false);
                leader =
                        AdminResults.leader(
                                        client.admin()
                                                .describeTopic(IDLE.topic())
                                                .getTopic()
                                                .getPartitions(0))
                                .orElseThrow();
            }
            // With this setting, the consumer fails if its position is out of range.
            var config =
                    Map.<String, Object>of(
                            "bootstrap.servers", addresses, "auto.offset.reset", "none");
            try (var consumer =
                            new KafkaConsumer<>(
                                    config, new StringDeserializer(), new StringDeserializer());
                    var producer =
                            new KafkaProducer<>(
                                    Map.of("bootstrap.servers", addresses),
                                    new StringSerializer(),
                                    new StringSerializer())) {
                producer.send(new ProducerRecord<>(IDLE.topic(), "before")).get();
                consumer.assign(List.of(IDLE));
                consumer.seek(IDLE, 0);
                assertThat(read(consumer, 1)).containsExactly("before");

                cluster.stop(leader);
                assertOnlyLiveNodesLead(cluster.node(leader % 3 + 1).port());
                assertThat(consumer.poll(Duration.ofSeconds(1))).isEmpty();
                producer.send(new ProducerRecord<>(IDLE.topic(), "after")).get();

                assertThat(read(consumer, 1)).containsExactly("after");
            }
        }
    }

    @Test
    void leaderEpochDoesNotDecreaseAcrossRestart() {
        try (var node = TestCluster.singleNode(directory.resolve("one"))) {
            int port = node.node().port();
            try (var client = WeirClient.connect("127.0.0.1:" + port)) {
                client.admin().createTopic(new NewTopic(IDLE.topic(), 1, 1, Map.of()), false);
            }
            int before = epoch(port);
            node.restart();

            assertThat(epoch(port)).isGreaterThanOrEqualTo(before).isNotNegative();
        }
    }

    private static int epoch(int port) {
        try (var client = new RawKafkaClient(port)) {
            var response =
                    client.call(
                            KafkaApi.METADATA,
                            12,
                            new MetadataRequestData().setTopics(null),
                            new MetadataResponseData());
            return response.topics().find(IDLE.topic()).partitions().getFirst().leaderEpoch();
        }
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, int count) {
        var read = new ArrayList<String>();
        repeatUntil(
                count + " records",
                Duration.ofSeconds(30),
                () -> read.size() >= count,
                () ->
                        consumer.poll(Duration.ofMillis(200))
                                .forEach(record -> read.add(record.value())));
        return read;
    }

    private static void assertOnlyLiveNodesLead(int port) {
        try (var client = new RawKafkaClient(port)) {
            var response =
                    client.call(
                            KafkaApi.METADATA,
                            12,
                            new MetadataRequestData().setTopics(null),
                            new MetadataResponseData());
            var live = response.brokers().stream().map(broker -> broker.nodeId()).toList();

            assertThat(live).contains(response.controllerId());
            assertThat(response.topics())
                    .flatExtracting(topic -> topic.partitions())
                    .extracting(MetadataResponsePartition::leaderId)
                    .allSatisfy(id -> assertThat(id == -1 || live.contains(id)).isTrue());
        }
    }
}
