// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

/// Tests that health reports the jobs that a node discarded before its upgrade. With
/// `-Dupgrade.from=FILE`, the first node starts with that earlier binary.
@Tag("upgrade")
class QueueUpgradeIT {

    @Test
    @Timeout(300)
    void upgradedNodeReportsEarlierDiscards(@TempDir Path directory) throws Exception {
        try (var cluster = ProcessCluster.start(directory, 1, ProcessCluster.BEFORE_UPGRADE)) {
            var node = cluster.nodes().iterator().next();
            discardOneJob(cluster, node.address());

            assertThat(node.terminate()).isZero();
            node.upgradeBinary();
            cluster.restart(node.id());

            var health =
                    await("the finding")
                            .until(
                                    () -> cluster.run("cluster", "health").outText(),
                                    text -> text.contains("SHARE_RECORDS_GIVEN_UP"));
            assertThat(health).contains("degraded", "discarded records: 1 in total, of jobs-0");
            cluster.run("cluster", "health", "--wait").assertSucceeded();
        }
    }

    @Test
    @Timeout(300)
    void upgradedNodeReportsTheDiscardsOfAnOldCoordinator(@TempDir Path directory)
            throws Exception {
        try (var cluster = ProcessCluster.start(directory, 1, ProcessCluster.BEFORE_UPGRADE)) {
            // The group's partition has one replica, so the first node remains its coordinator.
            discardOneJob(cluster, cluster.bootstrap());
            var upgraded = cluster.addBroker(2);

            var health =
                    await("the finding")
                            .until(
                                    () ->
                                            CliRunner.run(
                                                            "cluster",
                                                            "health",
                                                            "--bootstrap",
                                                            upgraded.address())
                                                    .outText(),
                                    text -> text.contains("SHARE_RECORDS_GIVEN_UP"));
            assertThat(health).contains("degraded", "discarded records: 1 in total, of jobs-0");
        }
    }

    private static void discardOneJob(ProcessCluster cluster, String address) throws Exception {
        try (var client = WeirClient.connect(address)) {
            var _ = client.admin().createTopic(new NewTopic("jobs", 1, 1, Map.of()), false);
        }
        Map<String, Object> config = Map.of("bootstrap.servers", address);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            var _ = producer.send(new ProducerRecord<>("jobs", "job")).get();
        }
        var reject = "queue receive mail --topic jobs --max-records 1 --acknowledge reject";
        cluster.run(reject.split(" ")).assertSucceeded();
    }
}
