// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Tests that `weir cluster health` reports the records that Kafka's consumers skip when they reset
/// themselves, and what ends the report.
@Tag("long")
class MissedRecordsTest {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String MISSED =
            "Group billing has missed up to 50 records: offsets 10 to 59 of orders-0";

    @TempDir Path directory;

    @Test
    void skipIsReportedAcrossFailoversUntilItIsAcknowledged() {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.createTopic("orders", 1);
            produce(cluster, ORDERS, 100);
            commit(cluster, "billing", ORDERS, 10);
            weir(cluster, 1, "topic delete-records orders --before 60").succeeded();
            awaitHealth(cluster, 1, out -> out.contains("note: " + MISSED));
            weir(cluster, 1, "cluster health --wait").succeeded();

            try (var consumer = consumer(cluster, "billing")) {
                consumer.subscribe(List.of("orders"));
                readAndCommit(consumer);
                awaitHealth(cluster, 2, out -> out.contains("GROUP_RECORDS_REMOVED: " + MISSED));
                assertThat(weir(cluster, 2, "cluster health").exitCode()).isEqualTo(1);
                weir(cluster, 2, "cluster health --wait").succeeded();
            }
            for (int id = 1; id <= 3; id++) {
                cluster.stop(id);
                awaitHealth(cluster, id % 3 + 1, out -> out.contains(MISSED));
                cluster.start(id);
            }
            CliRunResult.await(
                    () -> weir(cluster, 1, "explain group billing"),
                    out -> out.contains("offsets 10 to 59 of orders-0"));

            // Two of the nodes forward the acknowledgement to the coordinator.
            for (int id = 1; id <= 3; id++) {
                int node = id;
                var list = "cluster acknowledge-loss --group billing --dry-run";
                CliRunResult.await(() -> weir(cluster, node, list), out -> out.contains("orders"));
                weir(cluster, id, "cluster acknowledge-loss --group billing --yes").succeeded();
                awaitHealth(cluster, id, MissedRecordsTest::isHealthyWithoutSkips);
                produce(cluster, ORDERS, 10);
                weir(cluster, id, "topic delete-records orders --before -1").succeeded();
            }
            awaitHealth(cluster, 1, out -> out.contains("offsets 120 to 129"));
            weir(cluster, 1, "group reset-offsets billing --topic orders --to-latest").succeeded();
            awaitHealth(cluster, 1, MissedRecordsTest::isHealthyWithoutSkips);
        }
    }

    /// A periodic comparison of the offsets would miss the jump, as in
    /// https://github.com/apache/pinot/pull/12608.
    @Test
    void jumpOverExpiredRecordsIsReportedButAPurgeOfCommittedOnesIsNot() throws Exception {
        var settings = Map.of("log.retention.check.interval.ms", "100");
        try (var cluster = TestCluster.builder(directory).settings(settings).start();
                var admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            var purged = new TopicPartition("repartition", 0);
            cluster.createTopic("repartition", 1);
            produce(cluster, purged, 100);
            for (long offset = 10; offset <= 100; offset += 10) {
                commit(cluster, "streams", purged, offset);
                admin.deleteRecords(Map.of(purged, RecordsToDelete.beforeOffset(offset)))
                        .all()
                        .get();
            }
            cluster.createTopic("orders", 1);
            produce(cluster, ORDERS, 60);
            commit(cluster, "billing", ORDERS, 10);
            weir(cluster, 1, "topic alter orders --config retention.ms=1000 --yes").succeeded();
            Await.await("the expiry of the records").until(() -> logStart(admin) == 60);
            weir(cluster, 1, "topic alter orders --config retention.ms=-1").succeeded();
            produce(cluster, ORDERS, 40);

            try (var consumer = consumer(cluster, "billing")) {
                consumer.assign(List.of(ORDERS));
                readAndCommit(consumer);
            }

            assertThat(awaitHealth(cluster, 1, out -> out.contains(MISSED)))
                    .doesNotContain("streams");
            admin.alterConsumerGroupOffsets("billing", Map.of(ORDERS, new OffsetAndMetadata(60)))
                    .all()
                    .get();
            awaitHealth(cluster, 1, MissedRecordsTest::isHealthyWithoutSkips);
        }
    }

    @Test
    void waitPassesWithTopicsThatHaveFewReplicasAndNamesThem() {
        try (var cluster = TestCluster.ofThree(directory)) {
            weir(cluster, 1, "topic create one --replication-factor 1").succeeded();
            weir(cluster, 1, "topic create two --replication-factor 2").succeeded();

            CliRunResult.await(
                    () -> weir(cluster, 1, "cluster health --wait"), out -> out.contains("two"));
            assertThat(weir(cluster, 1, "cluster health --wait").succeeded())
                    .contains("Topic one has only one replica", "Topic two has no spare replica");
        }
    }

    private static boolean isHealthyWithoutSkips(String health) {
        return health.startsWith("healthy") && !health.contains("missed");
    }

    private static long logStart(Admin admin) throws Exception {
        var earliest = admin.listOffsets(Map.of(ORDERS, OffsetSpec.earliest()));
        return earliest.partitionResult(ORDERS).get().offset();
    }

    private static void readAndCommit(KafkaConsumer<String, String> consumer) {
        Await.await("the records").until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
        consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(100)));
    }

    private static void produce(TestCluster cluster, TopicPartition partition, int count) {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap());
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(partition.topic(), "order"));
            }
        }
    }

    private static void commit(
            TestCluster cluster, String group, TopicPartition partition, long offset) {
        try (var consumer = consumer(cluster, group)) {
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(offset)));
        }
    }

    private static KafkaConsumer<String, String> consumer(TestCluster cluster, String group) {
        Map<String, Object> config =
                Map.of(
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "group.id",
                        group,
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static String awaitHealth(TestCluster cluster, int id, Predicate<String> condition) {
        return CliRunResult.await(() -> weir(cluster, id, "cluster health"), condition);
    }

    private static CliRunResult weir(TestCluster cluster, int id, String command) {
        return CliRunResult.of(
                command + " --via-bootstrap --bootstrap 127.0.0.1:" + cluster.node(id).port());
    }
}
