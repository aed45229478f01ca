// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Tests that a topic with three replicas is replicated and stays readable and writable during a
/// rolling restart.
class ReplicatedTopicTest {

    private static final int PARTITIONS = 3;
    private static final TopicRef TOPIC = TestApiClient.topic("replicated");

    @TempDir private Path directory;

    @Test
    void recordsAreReplicatedAndSurviveRollingRestart() {
        try (var cluster = TestCluster.ofThree(directory)) {
            create(cluster);
            produce(cluster, 1, 0);
            // Each node has an in-sync lane to each of its two leaders and each of its two
            // followers.
            for (var node = 1; node <= 3; node++) {
                int each = node;
                await("four replication streams are open")
                        .until(() -> metric(cluster, each, "weir_replication_open_links") == 4);
                await("all replicated batches are written")
                        .until(
                                () ->
                                        metric(cluster, each, "weir_replication_budget_used_bytes")
                                                == 0);
                assertThat(metric(cluster, node, "weir_replication_sent_bytes_total")).isPositive();
                assertThat(metric(cluster, node, "weir_replication_received_bytes_total"))
                        .isPositive();
            }

            for (var round = 1; round <= 3; round++) {
                int stopped = round;
                int other = round % 3 + 1;
                cluster.stop(stopped);
                await("the stopped node is neither a leader nor in an ISR")
                        .until(
                                () ->
                                        describe(cluster, other).stream()
                                                .noneMatch(
                                                        p ->
                                                                p.getLeader() == stopped
                                                                        || p.getIsrList()
                                                                                .contains(
                                                                                        stopped)));
                produce(cluster, other, round);
                assertReadable(cluster, other, round + 1);
                cluster.start(stopped);
                await("all replicas are in sync")
                        .until(
                                () ->
                                        describe(cluster, other).stream()
                                                .allMatch(p -> p.getIsrCount() == 3));
                assertReadable(cluster, stopped, round + 1);
            }
            assertThat(cluster.halts()).isEmpty();
        }
    }

    private static void create(TestCluster cluster) {
        client(cluster, 1)
                .admin()
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName("replicated")
                                .setPartitions(PARTITIONS)
                                .setReplicationFactor(3)
                                .build());
    }

    private static void produce(TestCluster cluster, int node, int round) {
        for (var partition = 0; partition < PARTITIONS; partition++) {
            client(cluster, node)
                    .produce()
                    .append(
                            AppendRequest.newBuilder()
                                    .setTopic(TOPIC)
                                    .setPartition(partition)
                                    .setRecords(TestApiClient.records("round " + round))
                                    .build());
        }
    }

    private static void assertReadable(TestCluster cluster, int node, int records) {
        for (var partition = 0; partition < PARTITIONS; partition++) {
            long next = 0;
            long highWatermark;
            int read = 0;
            do {
                var request =
                        ReadRequest.newBuilder()
                                .setTopic(TOPIC)
                                .setPartition(partition)
                                .setStart(StartPosition.newBuilder().setOffset(next));
                var response = client(cluster, node).fetch().read(request.build());
                read += response.getRecordsCount();
                next = response.getNextOffset();
                highWatermark = response.getHighWatermark();
            } while (next < highWatermark);
            assertThat(read).isEqualTo(records);
        }
    }

    private static List<PartitionDescription> describe(TestCluster cluster, int node) {
        try {
            return client(cluster, node)
                    .metadata()
                    .describeTopic(DescribeTopicRequest.newBuilder().setTopic(TOPIC).build())
                    .getTopic()
                    .getPartitionsList();
        } catch (StatusRuntimeException e) {
            return List.of();
        }
    }

    private static TestApiClient client(TestCluster cluster, int node) {
        return new TestApiClient(cluster.channel(node));
    }

    private static double metric(TestCluster cluster, int node, String name) {
        var line =
                Pattern.compile("(?m)^" + name + " (\\S+)$")
                        .matcher(cluster.node(node).scrapeMetrics());
        assertThat(line.find()).as(name).isTrue();
        return Double.parseDouble(line.group(1));
    }
}
