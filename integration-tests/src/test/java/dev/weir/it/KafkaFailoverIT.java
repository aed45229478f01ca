// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.testkit.Await;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

/// Tests Kafka's Java producer and consumer while the partition leader is killed, restarted and
/// shut down.
class KafkaFailoverIT {

    /// Longer than any pause that a test accepts, and shorter than the workload's delivery timeout.
    private static final int LONG_TIMEOUT_MS = 100_000;

    @TempDir private Path directory;

    /// The timeouts that could end a pause are too long to do so, so failover must work without
    /// them. The result does not depend on the speed of the machine.
    @Test
    @Tag("long")
    void kafkaClientsLoseNoRecordsWhenLeaderIsKilled() {
        var longLagTime =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public String extraConfig(int node) {
                        return "replica.lag.time.max.ms=" + LONG_TIMEOUT_MS;
                    }
                };
        try (var cluster = ProcessCluster.start(directory, 3, longLagTime)) {
            var kafka =
                    KafkaWorkloadClient.of(cluster.bootstrap())
                            .with("request.timeout.ms", LONG_TIMEOUT_MS)
                            .with("socket.connection.setup.timeout.ms", LONG_TIMEOUT_MS)
                            .with("socket.connection.setup.timeout.max.ms", LONG_TIMEOUT_MS);
            killAndStopLeader(cluster, kafka);
        }
    }

    /// The reported pauses are up to 8 s longer on a machine that is short of CPU (ADR 0028).
    @Test
    @Tag("failure-detection")
    void clientsWithDefaultSettingsLoseNoRecordsWhenLeaderIsKilled() {
        try (var cluster = ProcessCluster.start(directory, 3)) {
            killAndStopLeader(cluster, KafkaWorkloadClient.of(cluster.bootstrap()));
        }
    }

    /// Fails if the acknowledgements do not resume within [Await#TIMEOUT].
    private static void killAndStopLeader(ProcessCluster cluster, KafkaWorkloadClient kafka) {
        try (var client = cluster.connect()) {
            var topic = "kafka-failover";
            cluster.createTopic(client, topic, 1);
            var pace = new VerifiableWorkload.Pace(1, Duration.ofMillis(1), Await.TIMEOUT);
            try (var load = new VerifiableWorkload(topic, 1, cluster.connection(), pace)) {
                load.addProducer(kafka);
                load.addReader(kafka);
                load.awaitMore(500);
                int leader = cluster.leader(client, topic, 0);
                load.takeLongestGapMs();
                cluster.node(leader).kill();
                load.awaitMore(500);
                long killedMs = load.takeLongestGapMs();

                cluster.restart(leader);
                cluster.awaitInSync(client, topic);
                load.awaitMore(500);

                cluster.node(cluster.leader(client, topic, 0)).terminate();
                load.awaitMore(500);
                long stoppedMs = load.takeLongestGapMs();
                cluster.nodes().stream()
                        .filter(node -> !node.isAlive())
                        .forEach(ClusterNodeProcess::start);

                load.stopAndVerify();
                Latency.report("Kafka producer's pause after SIGKILL", Duration.ofMillis(killedMs));
                Latency.report(
                        "Kafka producer's pause after SIGTERM", Duration.ofMillis(stoppedMs));
            }
        }
    }
}
