// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.group.GroupCoordinator;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// Tests that a node with a 256 MB heap limits the number of consumer groups instead of running out
/// of memory, and can restart with the groups that it accepted.
@Tag("services")
class GroupMemoryIT {

    private static final String TOPIC = "orders";
    private static final String FIRST_GROUP = "billing";
    private static final int PARTITIONS = GroupCoordinator.OFFSETS_TOPIC.partitionCount();

    /// An application uses a random group id for each run (Redpanda 23054, kafka_exporter 385).
    @Test
    void rejectsNewGroupsAtLimitAndRestartsWithAcceptedOnes(@TempDir Path directory)
            throws Exception {
        var smallHeap =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        return List.of("env", "WEIR_HEAP=256m");
                    }
                };
        try (var cluster = ProcessCluster.start(directory, 1, smallHeap);
                var admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()));
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var offsets = Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(1));
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
            admin.alterConsumerGroupOffsets(FIRST_GROUP, offsets).all().get();
            assertThat(admin.listGroups().all().get()).hasSize(1);

            var clients = new ArrayList<Callable<Integer>>();
            for (int i = 0; i < PARTITIONS; i++) {
                int partition = i;
                clients.add(() -> createGroupsUntilRejected(cluster.node(1), partition));
            }
            int groups = 1;
            for (var created : threads.invokeAll(clients)) {
                groups += created.get();
            }
            // Two thirds of 15% of the heap, of which the JVM reports 227 to 256 MiB.
            assertThat(groups).isBetween(11_700, 13_900);

            cluster.node(1).terminate();
            cluster.restart(1);

            admin.alterConsumerGroupOffsets(FIRST_GROUP, offsets).all().get();
            assertThat(admin.listGroups().all().get().size()).isEqualTo(groups);
            assertThat(createGroupsUntilRejected(cluster.node(1), 0)).isZero();
            // Only the client that holds the memory is rejected.
            admin.alterConsumerGroupOffsets("shipping", offsets).all().get();
        }
    }

    /// Returns a new group id that belongs to a partition of the offsets topic.
    private static String groupIn(int partition) {
        return Stream.generate(() -> UUID.randomUUID().toString())
                .filter(group -> CoordinatorTopic.partitionOf(group, PARTITIONS) == partition)
                .findFirst()
                .orElseThrow();
    }

    private static int createGroupsUntilRejected(ClusterNodeProcess node, int partition)
            throws IOException {
        var topic =
                new OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new OffsetCommitRequestPartition()));
        try (var socket = new RawKafkaConnection(node, ApiKeys.OFFSET_COMMIT, 8)) {
            for (int created = 0; ; created++) {
                socket.send(
                        new OffsetCommitRequestData()
                                .setGroupId(groupIn(partition))
                                .setTopics(List.of(topic)));
                var result = socket.receive(OffsetCommitResponseData.class).topics().getFirst();
                var error = Errors.forCode(result.partitions().getFirst().errorCode());
                if (error != Errors.NONE) {
                    assertThat(error).isEqualTo(Errors.INVALID_COMMIT_OFFSET_SIZE);
                    return created;
                }
            }
        }
    }
}
