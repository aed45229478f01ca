// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.AuthenticationFixture.PASSWORD;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.AuthenticationFixture;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.record.Compression;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests SASL re-authentication (KIP-368) with short session lifetimes. Clients connect to a single
/// node, which forwards their requests to two other nodes (gateway mode). For a longer test, set
/// the system properties `weir.sasl.session.ms` and `weir.sasl.duration.ms`.
@Tag("long")
class ReauthenticationTest {

    private static final long SESSION_MS = Long.getLong("weir.sasl.session.ms", 2_000);
    private static final long DURATION_MS = Long.getLong("weir.sasl.duration.ms", 5_000);
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;
    private static final long BYTES_PER_SECOND = 10_000;

    @TempDir private static Path directory;
    private static AuthenticationFixture cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster =
                AuthenticationFixture.startGateway(
                        directory, Map.of("connections.max.reauth.ms", String.valueOf(SESSION_MS)));
        cluster.createTopic(TOPIC, PARTITIONS);
        cluster.createUser("alice");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /// The second `SaslHandshake` on a connection is refused (nisshi #665).
    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void producerLogsInAgainOnTheSameConnectionsWithoutLosingOrDuplicatingRecords()
            throws Exception {
        var config =
                cluster.kafkaConfig(cluster.noCertificate(), "SCRAM-SHA-512", "alice", PASSWORD);
        int count = 0;
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            while (count < PARTITIONS) {
                send(producer, count++).get();
            }
            double connections = metric(producer, "connection-creation-total");
            long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(DURATION_MS);
            // Requests are in flight at all times, because only the oldest record is awaited.
            var pending = new ArrayDeque<Future<RecordMetadata>>();
            while (System.nanoTime() < endNs) {
                pending.add(send(producer, count++));
                if (pending.size() > 20) {
                    pending.remove().get();
                }
            }
            for (var each : pending) {
                each.get();
            }

            assertThat(metric(producer, "connection-creation-total")).isEqualTo(connections);
            assertThat(metric(producer, "successful-reauthentication-total"))
                    .isGreaterThanOrEqualTo(Math.floorDiv(DURATION_MS, SESSION_MS) - 1);
            assertThat(metric(producer, "failed-reauthentication-total")).isZero();
        }
        assertStoredOnceInOrder(config, count);
        assertThat(cluster.takeUsers()).as("the users at all nodes").containsExactly("alice");
    }

    /// A client stays connected although it never re-authenticates (KAFKA-13848, KAFKA-9241).
    @Test
    void sessionEndsWithoutALoginUnlessAQuotaHoldsBackItsRequests() throws Exception {
        cluster.createTopic("throttled", 1);
        cluster.createUser("bob");
        cluster.limitProducer("bob", BYTES_PER_SECOND);
        try (var client = new RawKafkaClient(cluster.socket(cluster.noCertificate()));
                var throttled = new RawKafkaClient(cluster.socket(cluster.noCertificate()))) {
            assertThat(KafkaAuthenticationTest.login(throttled, "bob").errorCode()).isZero();
            // The first request exhausts the quota until after the end of the session.
            for (long sizeBytes : List.of((SESSION_MS + 2_500) * BYTES_PER_SECOND / 1_000, 1L)) {
                var batch =
                        RecordRequestFactory.batch(Compression.NONE, "x".repeat((int) sizeBytes));
                throttled.send(
                        KafkaApi.PRODUCE,
                        9,
                        RecordRequestFactory.produce(-1, "throttled", 0, batch));
            }
            long startNs = System.nanoTime();
            assertThat(KafkaAuthenticationTest.login(client, "alice").sessionLifetimeMs())
                    .isEqualTo(SESSION_MS);

            assertThat(client.isClosed()).isTrue();
            assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                    .isGreaterThan(Duration.ofMillis(SESSION_MS));
            assertThat(cluster.metric("weir_kafka_closed_connections_total", "credentials_expired"))
                    .isPositive();

            var _ = throttled.receive();
            var second = throttled.receive().as(new ProduceResponseData(), KafkaApi.PRODUCE, 9);
            assertThat(
                            second.responses()
                                    .iterator()
                                    .next()
                                    .partitionResponses()
                                    .getFirst()
                                    .baseOffset())
                    .isEqualTo(1);
            assertThat(KafkaAuthenticationTest.login(throttled, "bob").errorCode()).isZero();
            var _ = cluster.takeUsers();
        }
    }

    private static Future<RecordMetadata> send(KafkaProducer<String, String> producer, int number) {
        return producer.send(
                new ProducerRecord<>(TOPIC, number % PARTITIONS, null, String.valueOf(number)));
    }

    private static void assertStoredOnceInOrder(Map<String, Object> config, int count) {
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var partitions =
                    IntStream.range(0, PARTITIONS)
                            .mapToObj(index -> new TopicPartition(TOPIC, index))
                            .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            assertThat(
                            consumer.endOffsets(partitions).values().stream()
                                    .mapToLong(Long::longValue)
                                    .sum())
                    .isEqualTo(count);
            for (int read = 0; read < count; ) {
                var records = consumer.poll(Duration.ofSeconds(30));
                assertThat(records).isNotEmpty();
                for (var record : records) {
                    assertThat(Long.parseLong(record.value()))
                            .isEqualTo(record.offset() * PARTITIONS + record.partition());
                    read++;
                }
            }
        }
    }

    private static double metric(KafkaProducer<?, ?> producer, String name) {
        return producer.metrics().values().stream()
                .filter(each -> each.metricName().name().equals(name))
                .mapToDouble(each -> (Double) each.metricValue())
                .findFirst()
                .orElseThrow();
    }
}
