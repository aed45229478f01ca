// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.KafkaTlsSettings;
import dev.weir.broker.TestCluster;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Writes records and commits offsets with Kafka's Java clients.
final class KafkaApplication implements AutoCloseable {

    final Admin admin;
    final KafkaProducer<String, String> producer;
    private final Map<String, Object> settings;

    KafkaApplication(TestCluster cluster) {
        settings =
                cluster.findAdminProfile()
                        .map(profile -> KafkaTlsSettings.of(cluster.bootstrap(), profile))
                        .orElseGet(() -> Map.of("bootstrap.servers", cluster.bootstrap()));
        admin = Admin.create(settings);
        producer = producer(Map.of());
    }

    Map<String, Object> settings(Map<String, Object> additional) {
        var all = new HashMap<>(settings);
        all.putAll(additional);
        return all;
    }

    KafkaProducer<String, String> producer(Map<String, Object> additional) {
        return new KafkaProducer<>(
                settings(additional), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, Object> additional) {
        return new KafkaConsumer<>(
                settings(additional), new StringDeserializer(), new StringDeserializer());
    }

    /// Writes records whose timestamps lie `age` in the past, and waits until they are stored.
    void produce(String topic, int partition, int count, Duration age) throws Exception {
        long timeMs = System.currentTimeMillis() - age.toMillis();
        var record = new ProducerRecord<String, String>(topic, partition, timeMs, null, "value");
        for (var sent : IntStream.range(0, count).mapToObj(_ -> producer.send(record)).toList()) {
            sent.get();
        }
    }

    void commit(String group, String topic, int partition, long offset) throws Exception {
        var offsets = Map.of(new TopicPartition(topic, partition), new OffsetAndMetadata(offset));
        admin.alterConsumerGroupOffsets(group, offsets).all().get();
    }

    void allowDescribe(String user, ResourceType type, String name, PatternType pattern)
            throws Exception {
        var entry =
                new AccessControlEntry(
                        "User:" + user, "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
        admin.createAcls(List.of(new AclBinding(new ResourcePattern(type, name, pattern), entry)))
                .all()
                .get();
    }

    /// Returns a member that has joined its group, and that neither reads nor commits.
    KafkaConsumer<String, String> stuckMember(String group, String topic) {
        var consumer =
                consumer(
                        Map.of(
                                "group.id",
                                group,
                                "group.protocol",
                                "consumer",
                                "enable.auto.commit",
                                false));
        consumer.subscribe(List.of(topic));
        Await.repeatUntil(
                "an assignment",
                Await.TIMEOUT,
                () -> !consumer.assignment().isEmpty(),
                () -> consumer.poll(Duration.ofMillis(100)));
        consumer.pause(consumer.assignment());
        return consumer;
    }

    @Override
    public void close() {
        producer.close();
        admin.close();
    }
}
