// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

/// Kafka's own producer and consumer, while the leader's process is killed and comes back.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KafkaFailoverIT {

    private static final long PAUSE_LIMIT_MS = 10_000;

    private Cluster cluster;
    private WeirClient client;

    @BeforeAll
    void startACluster(@TempDir Path directory) {
        cluster = Cluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterAll
    void endIt() {
        client.close();
        cluster.close();
    }

    @Test
    void aKilledLeaderCostsKafkasClientsNoRecord() {
        var topic = "kafka-failover";
        cluster.createTopic(client, topic, 1);
        var pace = new Load.Pace(1, Duration.ofMillis(1), Await.USUAL);
        try (var load = new Load(topic, 1, cluster.connection(), pace)) {
            load.addProducer(KafkaLoadClient.of(cluster.bootstrap()));
            load.addReader(KafkaLoadClient.of(cluster.bootstrap()));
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
            cluster.nodes().stream().filter(node -> !node.isAlive()).forEach(ClusterNode::start);

            load.finish();
            assertThat(killedMs).isLessThan(PAUSE_LIMIT_MS);
            assertThat(stoppedMs).isLessThan(PAUSE_LIMIT_MS);
        }
    }
}
