// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.repeatUntil;

import dev.weir.testkit.Await;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/// Produces and consumes test records with the Apache Kafka Java client.
final class KafkaClientTestUtils {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private KafkaClientTestUtils() {}

    /// Sends `value-0`, `value-1` and so on, and waits until all are acknowledged.
    static void produce(String bootstrap, String topic, int count, Map<String, Object> settings)
            throws Exception {
        var config = new HashMap<String, Object>(settings);
        config.put("bootstrap.servers", bootstrap);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var sent = new ArrayList<Future<?>>();
            for (int i = 0; i < count; i++) {
                sent.add(producer.send(new ProducerRecord<>(topic, "key-" + i, "value-" + i)));
            }
            for (var each : sent) {
                each.get();
            }
        }
    }

    /// Reads all partitions from the beginning until `count` values have arrived. The values of
    /// each partition are in order.
    static List<String> consume(String bootstrap, String topic, int partitions, int count) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
        var read = new ArrayList<String>();
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            List<TopicPartition> all =
                    IntStream.range(0, partitions)
                            .mapToObj(number -> new TopicPartition(topic, number))
                            .toList();
            consumer.assign(all);
            consumer.seekToBeginning(all);
            repeatUntil(
                    count + " records",
                    Await.TIMEOUT,
                    () -> read.size() >= count,
                    () ->
                            consumer.poll(Duration.ofMillis(500))
                                    .forEach(record -> read.add(record.value())));
        }
        return read;
    }

    /// Returns a producer that has initialized its transactional id.
    static KafkaProducer<String, String> transactionalProducer(
            String bootstrap, String id, int timeoutMs) {
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "transactional.id",
                        id,
                        "transaction.timeout.ms",
                        timeoutMs,
                        "linger.ms",
                        0,
                        "retry.backoff.ms",
                        10);
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        producer.initTransactions();
        return producer;
    }

    /// Reads the committed values of partition 0. Waits for the transactions that are open now.
    static List<String> readCommitted(String bootstrap, String topic) {
        var partition = new TopicPartition(topic, 0);
        long endOffset;
        try (var consumer = consumer(bootstrap, "read_uncommitted")) {
            endOffset = consumer.endOffsets(List.of(partition)).get(partition);
        }
        var read = new ArrayList<String>();
        try (var consumer = consumer(bootstrap, "read_committed")) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            repeatUntil(
                    "no transaction is open",
                    TIMEOUT,
                    () -> consumer.position(partition) >= endOffset,
                    () ->
                            consumer.poll(Duration.ofMillis(10))
                                    .forEach(record -> read.add(record.value())));
        }
        return read;
    }

    static KafkaConsumer<String, String> consumer(String bootstrap, String isolationLevel) {
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "isolation.level",
                        isolationLevel,
                        "fetch.max.wait.ms",
                        10);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /// Seeks to `offset` in partition 0 with `auto.offset.reset=earliest` and a `client.rack`.
    ///
    /// @return the offset of the first record that is read, or -1 if none arrives
    static long firstOffsetRead(String bootstrap, String topic, String rack, long offset) {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", bootstrap);
        config.put("client.rack", rack);
        config.put("auto.offset.reset", "earliest");
        config.put("fetch.max.wait.ms", 50);
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            var records = consumer.poll(TIMEOUT);
            return records.isEmpty() ? -1 : records.iterator().next().offset();
        }
    }

    /// Reads as a member of a consumer group until `count` distinct values have arrived or the
    /// timeout expires, and then commits the offsets.
    static TreeSet<String> consumeInGroup(
            String bootstrap, String topic, String group, String protocol, int count) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        "earliest");
        var read = new TreeSet<String>();
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            repeatUntil(
                    count + " records",
                    Await.TIMEOUT,
                    () -> read.size() >= count,
                    () ->
                            consumer.poll(Duration.ofMillis(500))
                                    .forEach(record -> read.add(record.value())));
            consumer.commitSync();
        }
        return read;
    }
}
