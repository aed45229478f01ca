// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/// Tests that consumer groups and transactions keep working when a cluster shrinks from three nodes
/// to one. It follows the procedure "Decommission a node" in docs/guides/operations.md.
@Tag("long")
class ClusterShrinkTest {

    @Test
    void shrinksFromThreeNodesToOneAndKeepsGroupsAndTransactions(@TempDir Path directory) {
        var operator = ClusterOperator.ofEmptyCluster(directory);
        try (var cluster = operator.cluster()) {
            operator.configureStatically(3, 3);
            cluster.start(1, 2, 3);
            operator.run("cluster config --config min.insync.replicas=2").succeeded();
            operator.run("topic create orders --partitions 1").succeeded();
            produceAndConsume(operator, 1);
            operator.run("group reset-offsets replay --topic orders --to-earliest").succeeded();
            operator.awaitAudited("replay");

            assertThat(operator.run("cluster decommission 3").err())
                    .contains("weir topic alter orders --replication-factor 2");
            operator.run("topic alter orders --replication-factor 1 --wait").succeeded();
            assertThat(operator.run("cluster decommission 3").err())
                    .contains("weir cluster decommission 3 --shrink-internal-topics");
            operator.run("cluster decommission 3 --shrink-internal-topics --dry-run").succeeded();
            assertInternalReplicas(operator, 1, 2, 3);

            operator.run("cluster decommission 3 --shrink-internal-topics --timeout 60")
                    .succeeded();
            cluster.stop(3);
            assertInternalReplicas(operator, 1, 2);
            operator.run("cluster decommission 2 --shrink-internal-topics --timeout 60")
                    .succeeded();
            cluster.stop(2);
            produceAndConsume(operator, 2);

            cluster.stop(1);
            var address = operator.get(1, "internal.listen.address");
            operator.set(1, "cluster.initial.nodes", "1@" + address);
            cluster.start(1);
            produceAndConsume(operator, 3);
            operator.run("topic create later").succeeded();
            assertInternalReplicas(operator, 1);
            operator.awaitAudited("replay");
            operator.awaitReady();
        }
    }

    /// Writes a record in a transaction, and reads one more record in a group, which must then have
    /// read `count` records. Each record is followed by a marker, which the group may have passed.
    private static void produceAndConsume(ClusterOperator operator, int count) {
        try (var client = WeirClient.connect(operator.cluster().bootstrap());
                var transactions = client.transactions("writer")) {
            transactions.run(
                    transaction -> transaction.send(ProducerRecord.ofUtf8("orders", "value")));
        }
        operator.run("consume orders --group billing --max-records 1").succeeded();
        assertThat(operator.run("group describe billing --output json").succeeded())
                .containsPattern(
                        "\"committed\\w*\":(%d|%d)\\b".formatted(2 * count - 1, 2 * count));
    }

    private static void assertInternalReplicas(ClusterOperator operator, Integer... nodes) {
        try (var client = WeirClient.connect(operator.cluster().bootstrap())) {
            for (var topic : List.of("__consumer_offsets", "__transaction_state", "__weir_audit")) {
                assertThat(client.admin().describeTopic(topic).getTopic().getPartitionsList())
                        .isNotEmpty()
                        .allSatisfy(
                                partition ->
                                        assertThat(partition.getReplicasList())
                                                .containsExactlyInAnyOrder(nodes));
            }
        }
    }
}
