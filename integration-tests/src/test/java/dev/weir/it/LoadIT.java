// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.NewTopic;
import dev.weir.record.Compression;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Tests [Load] itself against a real node.
@Tag("faults")
class LoadIT {

    @Test
    void loadFailsIfHealthStaysGreenWhileAllWritesAreRejected(@TempDir Path directory) {
        try (var cluster = Cluster.start(directory, 1);
                var client = cluster.connect()) {
            // A compacted topic rejects the load's records, which have no keys.
            var topic = new NewTopic("table", 1, 1, Map.of("cleanup.policy", "compact"));
            client.admin().createTopic(topic, false);
            var pace = new Load.Pace(1, Duration.ofMillis(200), Await.USUAL);

            assertThatThrownBy(
                            () -> {
                                try (var load = new Load("table", 1, cluster.connection(), pace)) {
                                    load.addProducer(
                                            WeirLoadClient.connect(
                                                    cluster.connection(), Compression.NONE));
                                    Await.until(
                                            "a violation",
                                            () -> !load.healthViolations().isEmpty());
                                }
                            })
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("health is green although every WRITE of partition 0")
                    .satisfies(failure -> System.out.println("expected: " + failure.getMessage()));
        }
    }

    @Test
    void closeStopsKafkaClientsThatCannotReachTheCluster(@TempDir Path directory) {
        try (var cluster = Cluster.start(directory, 1);
                var client = cluster.connect()) {
            client.admin().createTopic(new NewTopic("orders", 1, 1, Map.of()), false);
            var kafka = KafkaLoadClient.of(cluster.bootstrap()).with("client.id", "abandoned");
            try (var load = new Load("orders", 1, cluster.connection(), Load.Pace.DEFAULT)) {
                load.addProducer(kafka);
                load.awaitMore(10);
                cluster.node(1).kill();
            }

            Await.until(
                    "the producer's network thread ends",
                    () ->
                            Thread.getAllStackTraces().keySet().stream()
                                    .noneMatch(thread -> thread.getName().endsWith("abandoned")));
        }
    }
}
