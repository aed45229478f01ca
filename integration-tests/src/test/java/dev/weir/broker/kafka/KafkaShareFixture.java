// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Uses share groups through Kafka's Java clients. Each group reads the topic of the same name.
final class KafkaShareFixture implements AutoCloseable {

    final Admin admin;
    private final String bootstrap;

    KafkaShareFixture(String bootstrap) {
        this.bootstrap = bootstrap;
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap));
    }

    /// Creates a topic with one partition on node 1, and a group that starts at its first record.
    void create(String name, int records) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, Map.of(0, List.of(1))))).all().get();
        configure(name, "share.auto.offset.reset", "earliest");
        produce(name, 0, records);
    }

    void configure(String group, String key, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    }

    /// Writes `value-0`, `value-1` and so on, in as few batches as possible.
    void produce(String topic, int partition, int count) {
        var config = Map.<String, Object>of("bootstrap.servers", bootstrap, "linger.ms", 60_000);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, partition, null, "value-" + i));
            }
        }
    }

    /// Returns a subscribed consumer that acknowledges explicitly.
    KafkaShareConsumer<String, String> consumer(String name) {
        return consumer(name, Map.of());
    }

    KafkaShareConsumer<String, String> consumer(String name, Map<String, Object> overrides) {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", bootstrap);
        config.put("group.id", name);
        config.put("share.acknowledgement.mode", "explicit");
        config.put("fetch.max.wait.ms", 50);
        config.put("metadata.max.age.ms", 500);
        config.putAll(overrides);
        var consumer =
                new KafkaShareConsumer<>(
                        config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        return consumer;
    }

    /// Polls until there are records.
    static List<ConsumerRecord<String, String>> next(KafkaShareConsumer<String, String> consumer) {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        Await.repeatUntil(
                "records",
                Await.TIMEOUT,
                () -> !records.isEmpty(),
                () -> consumer.poll(Duration.ofMillis(50)).forEach(records::add));
        return records;
    }

    /// Receives at least `count` records, and checks that their acknowledgements are confirmed.
    static List<ConsumerRecord<String, String>> receive(
            KafkaShareConsumer<String, String> consumer, int count, AcknowledgeType type) {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        while (records.size() < count) {
            for (var record : next(consumer)) {
                records.add(record);
                consumer.acknowledge(record, type);
            }
            assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
        }
        return records;
    }

    /// Returns the group's progress in partition 0, or null if it has not started.
    SharePartitionOffsetInfo offsets(String name) throws Exception {
        return admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(name)
                .get()
                .get(new TopicPartition(name, 0));
    }

    @Override
    public void close() {
        admin.close();
    }
}
