// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests that `weir cluster health` and `weir explain` report the failing, discarded and expiring
/// jobs of a work queue with default settings.
@Tag("long")
class QueueHealthTest {

    @TempDir Path directory;

    @Test
    void brokenHandlerAndDiscardsAreReportedByEveryNodeWithoutBlockingARestart() {
        try (var cluster = TestCluster.ofThree(directory);
                var client = WeirClient.connect(cluster.bootstrap())) {
            cluster.createTopic("jobs", 1);
            produce(cluster, System.currentTimeMillis());
            var config = WorkerConfig.of("mail", "jobs");
            try (var _ =
                    client.worker(
                            config,
                            _ -> {
                                throw new IllegalStateException("the database is down");
                            })) {
                for (int id = 1; id <= 3; id++) {
                    awaitOutput(
                            cluster,
                            id,
                            "cluster health",
                            "Share group mail has records that keep failing: 3, first offset 0");
                }
                assertThat(weir(cluster, 1, "cluster health").exitCode()).isEqualTo(1);
                weir(cluster, 1, "cluster health --wait").succeeded();
                for (var subject : List.of("group mail", "record jobs 0 0 --group mail")) {
                    assertThat(weir(cluster, 2, "explain " + subject).succeeded())
                            .contains("weir queue give-up mail jobs 0 0");
                }
            }

            weir(cluster, 1, "queue give-up mail jobs 0 0").succeeded();

            for (int id = 1; id <= 3; id++) {
                awaitOutput(
                        cluster, id, "cluster health", "discarded records: 1 in total, of jobs-0");
            }
            assertThat(weir(cluster, 1, "cluster health").out()).contains("2, first offset 1");
        }
    }

    @Test
    void stoppedQueueIsWarnedOfBeforeItsJobsExpire() {
        try (var cluster = TestCluster.builder(directory).start()) {
            cluster.createTopic("jobs", 1);
            produce(cluster, System.currentTimeMillis() - Duration.ofDays(6).toMillis());
            weir(cluster, 1, "queue receive mail --topic jobs --max-records 1").succeeded();

            awaitOutput(cluster, 1, "cluster health", "GROUP_RECORDS_EXPIRING: Share group mail");
            awaitOutput(cluster, 1, "explain group mail", "will soon remove unfinished records");
            weir(cluster, 1, "cluster health --wait").succeeded();
        }
    }

    @Test
    void newCoordinatorIsNeverHealthyWithABacklog() {
        try (var cluster = TestCluster.builder(directory).start()) {
            cluster.createTopic("jobs", 1);
            produce(cluster, System.currentTimeMillis() - Duration.ofHours(1).toMillis());
            weir(cluster, 1, "queue receive mail --topic jobs --max-records 1").succeeded();

            cluster.member(1).restart();

            var firstVerdict =
                    CliRunResult.await(
                            () -> weir(cluster, 1, "cluster health"),
                            out -> out.startsWith("healthy") || out.contains("GROUP_LAGGING"));
            assertThat(firstVerdict).contains("Share group mail cannot keep up");
        }
    }

    private static void produce(TestCluster cluster, long timestampMs) {
        Map<String, Object> config = Map.of("bootstrap.servers", cluster.bootstrap());
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 3; i++) {
                var _ = producer.send(new ProducerRecord<>("jobs", 0, timestampMs, "k" + i, "job"));
            }
        }
    }

    private static void awaitOutput(TestCluster cluster, int id, String command, String text) {
        CliRunResult.await(() -> weir(cluster, id, command), out -> out.contains(text));
    }

    private static CliRunResult weir(TestCluster cluster, int id, String command) {
        return CliRunResult.of(
                command + " --via-bootstrap --bootstrap 127.0.0.1:" + cluster.node(id).port());
    }
}
