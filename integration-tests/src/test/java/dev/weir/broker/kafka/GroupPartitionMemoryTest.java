// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.cli.CliRunResult;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/// Tests the memory limit for the groups in one partition of `__consumer_offsets`. The limit must
/// be low enough for a node to load all partitions, even if each is full.
@Tag("long")
@Timeout(120)
class GroupPartitionMemoryTest {
    private static final int PARTITIONS = 16;
    private static final String METADATA = "m".repeat(4_000);

    /// Less than a group takes.
    private static final long GROUP_BYTES = 2L * PARTITIONS * METADATA.length();

    private int lastGroup;

    @Test
    void clientThatChoosesItsGroupIdsFillsOnlyItsShareOfOnePartition(@TempDir Path directory)
            throws Exception {
        long heapShareBytes = Runtime.getRuntime().maxMemory() / 16 * 3;
        try (var node = TestCluster.singleNode(directory);
                var greedy = admin(node, "greedy");
                var other = admin(node, "other")) {
            other.createTopics(List.of(new NewTopic("orders", PARTITIONS, (short) 1))).all().get();
            var first = groupIn(0);
            assertThat(commit(greedy, first)).isTrue();

            for (int groups = 1; commit(greedy, groupIn(0)); groups++) {
                assertThat(groups * GROUP_BYTES * OFFSETS_TOPIC.partitionCount())
                        .isLessThan(heapShareBytes);
            }

            assertThat(commit(greedy, first)).isTrue();
            assertThat(commit(greedy, groupIn(1))).isTrue();
            assertThat(commit(other, groupIn(0))).isTrue();
            var health = "cluster health --bootstrap " + node.address();
            await("health names the client")
                    .untilAsserted(
                            () ->
                                    assertThat(CliRunResult.of(health).out())
                                            .contains("greedy", "consumer-groups-partition"));
        }
    }

    private static Admin admin(TestNode node, String clientId) {
        return Admin.create(Map.of("bootstrap.servers", node.address(), "client.id", clientId));
    }

    /// Returns a new group id that belongs to a partition of the offsets topic.
    private String groupIn(int partition) {
        while (true) {
            var group = "group-" + ++lastGroup;
            if (CoordinatorTopic.partitionOf(group, OFFSETS_TOPIC.partitionCount()) == partition) {
                return group;
            }
        }
    }

    /// Returns whether there was memory for the offsets.
    private static boolean commit(Admin admin, String group) throws InterruptedException {
        var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
        for (int i = 0; i < PARTITIONS; i++) {
            offsets.put(new TopicPartition("orders", i), new OffsetAndMetadata(0, METADATA));
        }
        try {
            admin.alterConsumerGroupOffsets(group, offsets).all().get();
            return true;
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(InvalidCommitOffsetSizeException.class);
            return false;
        }
    }
}
