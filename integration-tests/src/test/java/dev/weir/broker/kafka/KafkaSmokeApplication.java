// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;

/// A small Kafka application that creates a topic, produces to it with and without transactions,
/// and consumes it in a group. It uses only APIs that every tested version of the Java client has.
public final class KafkaSmokeApplication implements UnaryOperator<String> {

    private static final int RECORDS = 200;
    private static final int TRANSACTIONS = 5;
    private static final String NAME = "program";
    private static final long TIMEOUT_NS = 30_000_000_000L;

    /// Runs the application.
    ///
    /// @param bootstrap the cluster's address
    /// @return a summary of the number of records read and committed
    @Override
    public String apply(String bootstrap) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap);
        try (var admin = AdminClient.create(settings)) {
            admin.createTopics(List.of(new NewTopic(NAME, 3, (short) 1))).all().get();
            write(bootstrap);
            writeInTransactions(bootstrap);
            var read = read(bootstrap);
            var committed =
                    admin
                            .listConsumerGroupOffsets(NAME)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .values()
                            .stream()
                            .mapToLong(OffsetAndMetadata::offset)
                            .sum();
            admin.deleteConsumerGroups(List.of(NAME)).all().get();
            admin.deleteTopics(List.of(NAME)).all().get();
            return read + " read, " + committed + " committed";
        } catch (ExecutionException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void write(String bootstrap) {
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "enable.idempotence",
                        true,
                        "compression.type",
                        "gzip");
        var strings = new StringSerializer();
        try (var producer = new KafkaProducer<>(settings, strings, strings)) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>(NAME, "key " + i, "value " + i));
            }
        }
    }

    /// Aborts as many records as it commits.
    private static void writeInTransactions(String bootstrap) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", bootstrap, "transactional.id", NAME);
        var strings = new StringSerializer();
        try (var producer = new KafkaProducer<>(settings, strings, strings)) {
            producer.initTransactions();
            for (int i = 0; i < 2 * TRANSACTIONS; i++) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(NAME, "key", "transaction " + i));
                producer.flush();
                if (i % 2 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
    }

    private static int read(String bootstrap) {
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "group.id",
                        NAME,
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest");
        var strings = new StringDeserializer();
        try (var consumer = new KafkaConsumer<>(settings, strings, strings)) {
            consumer.subscribe(List.of(NAME));
            var read = 0;
            var endNs = System.nanoTime() + TIMEOUT_NS;
            while (read < RECORDS + TRANSACTIONS && System.nanoTime() < endNs) {
                read += consumer.poll(Duration.ofMillis(100)).count();
            }
            consumer.commitSync();
            return read;
        }
    }
}
