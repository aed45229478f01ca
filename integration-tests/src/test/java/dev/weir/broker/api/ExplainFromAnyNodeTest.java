// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.api.ExplainApiTest.codes;
import static dev.weir.broker.api.ExplainApiTest.partition;
import static dev.weir.broker.api.ExplainApiTest.record;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;

/// Stops one of three nodes and tests that both remaining nodes explain the consequences.
@Tag("long")
class ExplainFromAnyNodeTest {

    @Test
    @Timeout(120)
    void anyNodeExplainsStoppedReplicaAndUncommittedRecord(@TempDir Path directory) {
        try (var cluster = TestCluster.ofThree(directory)) {
            // Given: a topic that needs all three replicas in sync, and a topic with a single
            // replica.
            var topic = create(cluster, "all", 3);
            var alone = create(cluster, "alone", 1);
            int lost = partition(cluster.channel(1), alone).getPartition().getLeader();
            int one = lost % 3 + 1;
            int other = one % 3 + 1;

            // When
            cluster.stop(lost);
            append(cluster, one, topic);
            for (int node : new int[] {one, other}) {
                await("node " + node + " reports too few replicas")
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> isBelowMinimum(cluster, node, topic));
            }

            // Then
            for (int node : new int[] {one, other}) {
                var channel = cluster.channel(node);
                var explained = partition(channel, topic);
                assertThat(codes(explained.getFindingsList()))
                        .containsExactly(
                                FindingCode.FINDING_CODE_NOT_ENOUGH_REPLICAS,
                                FindingCode.FINDING_CODE_REPLICA_STOPPED);
                assertThat(explained.getFindingsList())
                        .allSatisfy(f -> assertThat(f.getNodesList()).containsExactly(lost));
                assertThat(explained.getNodeId())
                        .as("the leader produces the findings")
                        .isEqualTo(explained.getPartition().getLeader());

                var waiting = record(channel, topic, 0);
                assertThat(waiting.getFindings(0).getCode())
                        .isEqualTo(FindingCode.FINDING_CODE_RECORD_NOT_COMMITTED);
                assertThat(waiting.getFindings(0).getNodesList()).containsExactly(lost);

                assertThat(codes(partition(channel, alone).getFindingsList()))
                        .containsExactly(
                                FindingCode.FINDING_CODE_NO_LEADER_ONE_NEEDED,
                                FindingCode.FINDING_CODE_REPLICA_STOPPED);
            }
        }
    }

    private static boolean isBelowMinimum(TestCluster cluster, int node, TopicRef topic) {
        return codes(partition(cluster.channel(node), topic).getFindingsList())
                .contains(FindingCode.FINDING_CODE_NOT_ENOUGH_REPLICAS);
    }

    private static TopicRef create(TestCluster cluster, String name, int replicas) {
        new TestApiClient(cluster.channel(1))
                .admin()
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(1)
                                .setReplicationFactor(replicas)
                                .putConfigs("min.insync.replicas", "3")
                                .build());
        return TestApiClient.topic(name);
    }

    private static void append(TestCluster cluster, int node, TopicRef topic) {
        new TestApiClient(cluster.channel(node))
                .produce()
                .append(
                        AppendRequest.newBuilder()
                                .setTopic(topic)
                                .setPartition(0)
                                .setAcks(Acks.ACKS_LEADER)
                                .setRecordBatch(ByteString.copyFrom(TestApiClient.batch("waits")))
                                .build());
    }
}
