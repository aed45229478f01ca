// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.NewTopic;
import dev.weir.record.Compression;
import dev.weir.testkit.Await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Tests [VerifiableWorkload] itself against a real node.
@Tag("failure-detection")
class VerifiableWorkloadIT {

    @Test
    void loadFailsIfHealthStaysGreenWhileAllWritesAreRejected(@TempDir Path directory) {
        try (var cluster = ProcessCluster.start(directory, 1);
                var client = cluster.connect()) {
            // A compacted topic rejects the workload's records, which have no keys.
            var topic = new NewTopic("table", 1, 1, Map.of("cleanup.policy", "compact"));
            client.admin().createTopic(topic, false);
            var pace = new VerifiableWorkload.Pace(1, Duration.ofMillis(200), Await.TIMEOUT);

            assertThatThrownBy(
                            () -> {
                                try (var load =
                                        new VerifiableWorkload(
                                                "table", 1, cluster.connection(), pace)) {
                                    load.addProducer(
                                            WeirWorkloadClient.connect(
                                                    cluster.connection(), Compression.NONE));
                                    awaitCluster("a violation")
                                            .until(() -> !load.healthViolations().isEmpty());
                                }
                            })
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("health is green although every WRITE of partition 0")
                    .satisfies(failure -> System.out.println("expected: " + failure.getMessage()));
        }
    }

    @Test
    void closeStopsKafkaClientsThatCannotReachTheCluster(@TempDir Path directory) {
        try (var cluster = ProcessCluster.start(directory, 1);
                var client = cluster.connect()) {
            client.admin().createTopic(new NewTopic("orders", 1, 1, Map.of()), false);
            var kafka = KafkaWorkloadClient.of(cluster.bootstrap()).with("client.id", "abandoned");
            try (var load =
                    new VerifiableWorkload(
                            "orders", 1, cluster.connection(), VerifiableWorkload.Pace.DEFAULT)) {
                load.addProducer(kafka);
                load.awaitMore(10);
                cluster.node(1).kill();
            }

            awaitCluster("the producer's network thread ends")
                    .until(
                            () ->
                                    Thread.getAllStackTraces().keySet().stream()
                                            .noneMatch(
                                                    thread ->
                                                            thread.getName()
                                                                    .endsWith("abandoned")));
        }
    }
}
