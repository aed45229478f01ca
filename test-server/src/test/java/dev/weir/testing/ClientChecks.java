// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.Serde;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Checks that a test server works with both Kafka's and Weir's Java client.
final class ClientChecks {

    private ClientChecks() {}

    /// Aborts one Kafka transaction and commits another, and reads the topic in two consumer
    /// groups.
    static void assertServesTransactions(String address, String topic) {
        var settings =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        address,
                        "transactional.id",
                        topic,
                        "compression.type",
                        "zstd",
                        "group.id",
                        topic,
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed");
        try (var producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, "key", "aborted"));
            producer.flush();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, "key", "committed"));
            producer.commitTransaction();
        }
        try (var consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            var values = new ArrayList<String>();
            // A poll that only skips aborted records returns none.
            while (values.isEmpty()) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
            assertThat(values).containsExactly("committed");
        }
        var typed = new TypedTopic<>(topic, Serde.STRING, Serde.STRING);
        try (var client = WeirClient.connect(address);
                var consumer = client.consumer(ConsumerConfig.of(topic + "-grpc", topic))) {
            assertThat(consumer.poll(Duration.ofMinutes(1)))
                    .map(typed::value)
                    .containsExactly("committed");
        }
    }

    static boolean isListening(String address) {
        var parts = address.split(":");
        try (var _ = new Socket(parts[0], Integer.parseInt(parts[1]))) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
