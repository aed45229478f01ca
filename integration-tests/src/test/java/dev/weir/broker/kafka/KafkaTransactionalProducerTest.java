// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.RawTransactionalProducer.TIMEOUT_MS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests transactions with Kafka's Java producer, on a node at which idle transactional ids expire
/// after a second.
@Tag("long")
@Timeout(120)
class KafkaTransactionalProducerTest {

    @TempDir private static Path directory;

    private static TestNode node;
    private static Admin admin;
    private static String bootstrap;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory, Map.of("transactional.id.expiration.ms", "1000"));
        bootstrap = "127.0.0.1:" + node.node().port();
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    private static KafkaProducer<String, String> producer(String name, int timeoutMs)
            throws Exception {
        var topic = new NewTopic(name, 1, (short) 1).configs(Map.of("max.message.bytes", "2000"));
        admin.createTopics(List.of(topic)).all().get();
        return KafkaClientTestUtils.transactionalProducer(bootstrap, name, timeoutMs);
    }

    private static void commit(KafkaProducer<String, String> producer, String topic, String value) {
        producer.beginTransaction();
        var _ = producer.send(new ProducerRecord<>(topic, value));
        producer.commitTransaction();
    }

    /// A transaction ends without a record, or after one that was too large (KAFKA-18401,
    /// KAFKA-18464).
    @Test
    void producerContinuesAfterEmptyTransactionsAndARecordThatIsTooLarge() throws Exception {
        try (var producer = producer("empty", TIMEOUT_MS)) {
            producer.beginTransaction();
            producer.commitTransaction();
            // The broker refuses the first size, and the client the second.
            for (int size : List.of(3_000, 2_000_000)) {
                producer.beginTransaction();
                assertThatThrownBy(
                                producer.send(new ProducerRecord<>("empty", "x".repeat(size)))::get)
                        .hasCauseInstanceOf(RecordTooLargeException.class);
                producer.abortTransaction();
                commit(producer, "empty", "after " + size);
            }
            producer.beginTransaction();
            producer.abortTransaction();
            commit(producer, "empty", "last");
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, "empty"))
                .containsExactly("after 3000", "after 2000000", "last");
    }

    /// A producer is idle until its transactional id expires (redpanda-data/redpanda 15766).
    @Test
    void producersOfExpiredIdsContinueAfterOneAbort() throws Exception {
        admin.createTopics(List.of(new NewTopic("legacy", 1, (short) 1))).all().get();
        try (var producer = producer("expired", 1_000);
                var legacy = new RawTransactionalProducer(node.node().port(), "legacy");
                var observer = new RawTransactionalProducer(node.node().port(), "expired")) {
            legacy.start(1_000);
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("expired", "before")).get();
            producer.abortTransaction();
            observer.awaitState("");
            legacy.awaitState("");

            assertThatThrownBy(() -> commit(producer, "expired", "refused"))
                    .isInstanceOf(KafkaException.class);
            producer.abortTransaction();
            commit(producer, "expired", "after");

            assertThat(legacy.addPartition(3)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
            assertThat(
                            List.of(
                                    legacy.init(4, TIMEOUT_MS),
                                    legacy.addPartition(3),
                                    legacy.produce(9, 0, "after"),
                                    legacy.commit(3)))
                    .containsOnly(Errors.NONE);
        }

        assertThat(KafkaClientTestUtils.readCommitted(bootstrap, "expired"))
                .containsExactly("after");
    }
}
