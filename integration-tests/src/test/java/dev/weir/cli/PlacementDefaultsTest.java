// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests that nodes that arrive later neither lower a topic's replication factor nor undo a
/// placement that was made by hand.
class PlacementDefaultsTest {

    @TempDir private Path directory;
    private TestCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    private CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + cluster.node(1).port());
    }

    @Test
    @Tag("long")
    void topicIsRefusedUntilTheLastVoterHasStarted() throws Exception {
        cluster = TestCluster.builder(directory).nodes(3).format();
        cluster.start(1, 2);

        var early = run("topic create orders");
        run("topic create pair --replication-factor 2").succeeded();
        cluster.start(3);

        assertThat(early.exitCode()).isOne();
        assertThat(early.err()).contains("default replication factor is 3, but only 2");
        run("topic create orders").succeeded();
        assertThat(replicas("orders").getFirst()).hasSize(3);
    }

    @Test
    @Tag("long")
    void onlyARequestedBalanceMovesPartitionsThatWerePlacedByHand() throws Exception {
        cluster = TestCluster.builder(directory).start();
        run("topic create automatic --partitions 4").succeeded();
        run("topic create reassigned --partitions 4").succeeded();
        run("cluster reassign reassigned --to 1").succeeded();
        try (var admin = admin()) {
            var first = new NewTopic("assigned", Map.of(0, List.of(1), 1, List.of(1)));
            admin.createTopics(List.of(first)).all().get();
            var more = NewPartitions.increaseTo(4, List.of(List.of(1), List.of(1)));
            admin.createPartitions(Map.of("assigned", more)).all().get();
        }

        cluster.startObserver(2);
        cluster.awaitMetadataSync();
        run("cluster reassignments --wait").succeeded();

        assertThat(replicas("automatic")).contains(List.of(2));
        assertThat(replicas("reassigned")).containsOnly(List.of(1));
        assertThat(replicas("assigned")).containsOnly(List.of(1));
        assertThat(run("topic describe assigned").succeeded()).doesNotContain("placement");

        var balance = run("cluster balance --wait");

        assertThat(balance.succeeded() + balance.err()).contains("chosen by hand");
        assertThat(replicas("reassigned")).contains(List.of(2));
    }

    private Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
    }

    private List<List<Integer>> replicas(String topic) throws Exception {
        cluster.awaitMetadataSync();
        try (var admin = admin()) {
            var topics = admin.describeTopics(List.of(topic)).allTopicNames().get();
            return topics.get(topic).partitions().stream()
                    .map(partition -> partition.replicas().stream().map(Node::id).toList())
                    .toList();
        }
    }
}
