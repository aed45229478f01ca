// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.StoredRecord;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests `message.timestamp.type=LogAppendTime` (KIP-32) as the default of three nodes.
class LogAppendTimeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;
    private static String bootstrap;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("message.timestamp.type", "LogAppendTime"));
        bootstrap = "127.0.0.1:" + cluster.node(1).port();
        client = WeirClient.connect(bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /// A producer expects the append time of a `LogAppendTime` topic in the response, and
    /// `offsetsForTimes` to use it (Redpanda #29189, #27674).
    @ParameterizedTest
    @ValueSource(strings = {"none", "zstd"})
    void producerConsumerAndTimeLookupSeeTheLeadersTime(String codec) throws Exception {
        var topic = create("kafka-" + codec, Map.of());
        long beforeMs = System.currentTimeMillis();
        long nextYearMs = beforeMs + Duration.ofDays(365).toMillis();

        long appendedMs = send(topic, codec, nextYearMs);

        assertThat(appendedMs).isBetween(beforeMs, System.currentTimeMillis());
        for (int rack = 1; rack <= 3; rack++) {
            var config =
                    Map.<String, Object>of(
                            "bootstrap.servers",
                            bootstrap,
                            "client.rack",
                            "rack-" + rack,
                            "fetch.max.wait.ms",
                            50);
            try (var consumer =
                    new KafkaConsumer<>(
                            config, new StringDeserializer(), new StringDeserializer())) {
                var partition = new TopicPartition(topic, 0);
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                var record = consumer.poll(TIMEOUT).iterator().next();
                assertThat(record.timestampType()).isEqualTo(TimestampType.LOG_APPEND_TIME);
                assertThat(record.timestamp()).isEqualTo(appendedMs);
                var found = consumer.offsetsForTimes(Map.of(partition, beforeMs)).get(partition);
                assertThat(found.timestamp()).isEqualTo(appendedMs);
                assertThat(consumer.offsetsForTimes(Map.of(partition, appendedMs + 1)))
                        .containsEntry(partition, null);
            }
        }
    }

    @Test
    void topicOverridesBrokerDefault() throws Exception {
        var topic = create("create-time", Map.of("message.timestamp.type", "CreateTime"));

        assertThat(send(topic, "none", 1_000)).isEqualTo(1_000);
        var receipt = api(1).append(TestApiClient.topic(topic), TestApiClient.batch("a"));
        assertThat(receipt.hasLogAppendTimeMs()).isFalse();
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
            var config = admin.describeConfigs(List.of(broker)).all().get().get(broker);
            assertThat(config.get("log.message.timestamp.type").value()).isEqualTo("LogAppendTime");
        }
    }

    @Test
    void duplicateSentThroughAnyNodeGetsTheTimeOfTheOriginalAppend() {
        var topic = TestApiClient.topic(create("duplicates", Map.of()));
        long beforeMs = System.currentTimeMillis();
        long appendedMs =
                api(1).append(topic, TestApiClient.sequenced(7, 0, 0, "a", "b"))
                        .getLogAppendTimeMs();
        assertThat(appendedMs).isBetween(beforeMs, System.currentTimeMillis());

        for (int node = 1; node <= 3; node++) {
            var receipt = api(node).append(topic, TestApiClient.sequenced(7, 0, 0, "a", "b"));

            assertThat(receipt.getDuplicate()).isTrue();
            assertThat(receipt.getLogAppendTimeMs()).isEqualTo(appendedMs);
            assertThat(api(node).readAll(topic).getRecordsList())
                    .extracting(StoredRecord::getTimestampMs)
                    .containsExactly(appendedMs, appendedMs);
        }
    }

    @Test
    void javaClientReportsAndReadsTheLeadersTime() {
        var topic = create("java", Map.of());
        long beforeMs = System.currentTimeMillis();
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            var record = dev.weir.client.ProducerRecord.ofUtf8(topic, "value");

            long appendedMs = producer.send(record).join().logAppendTimeMs();

            assertThat(appendedMs).isBetween(beforeMs, System.currentTimeMillis());
            reader.assign(topic, StartPosition.EARLIEST);
            assertThat(reader.poll(TIMEOUT))
                    .extracting(read -> read.record().timestampMs())
                    .containsExactly(appendedMs);
        }
    }

    private static TestApiClient api(int node) {
        return new TestApiClient(cluster.channel(node));
    }

    private static String create(String topic, Map<String, String> configs) {
        client.admin().createTopic(new NewTopic(topic, 1, 3, configs), false);
        cluster.awaitMetadataSync();
        return topic;
    }

    /// Returns the timestamp that Kafka's producer reports.
    private static long send(String topic, String codec, long timestampMs) throws Exception {
        var config =
                Map.<String, Object>of("bootstrap.servers", bootstrap, "compression.type", codec);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(topic, 0, timestampMs, "key", "value"))
                    .get()
                    .timestamp();
        }
    }
}
