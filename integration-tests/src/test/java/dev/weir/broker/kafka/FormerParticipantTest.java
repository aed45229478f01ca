// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.kafka.RawTransactionalProducer.TIMEOUT_MS;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.client.WeirClient;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.SimulatedDisk;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests that a transactional producer can restart while a partition or consumer group that it used
/// in an earlier transaction is unavailable for writes.
///
/// The cluster starts with nodes 1 to 3. Each test moves replicas of that partition, or of the
/// group's `__consumer_offsets` partition, to additional nodes. It can then stop those nodes
/// without affecting any other partition.
@Tag("long")
@Timeout(120)
class FormerParticipantTest {

    private final List<SimulatedDisk> disks = Stream.generate(SimulatedDisk::new).limit(6).toList();
    private TestCluster cluster;
    private WeirClient client;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).nodes(3).disks(id -> disks.get(id - 1)).start();
        client = WeirClient.connect(bootstrap());
        cluster.createTopic("main", 1);
        cluster.createTopic("rare", 1);
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void restartsWhileAGroupCannotCommit() {
        try (var producer = producer("app");
                var other = producer("other")) {
            beginWithOffset(other);
            var topic = GroupCoordinator.OFFSETS_TOPIC;
            moveToNewNodes(
                    topic.name(),
                    CoordinatorTopic.partitionOf("group", topic.partitionCount()),
                    List.of(1, 4, 5));
            beginWithOffset(producer);
            producer.commitTransaction();
            commit(producer, "main", "a");
            awaitAcknowledgements();

            cluster.stop(4, 5);
            other.abortTransaction();

            checkRestartAfterACommit(producer);
        }
    }

    @Test
    void restartsWhileAGroupCoordinatorCannotLoad() {
        try (var producer = producer("app");
                var other = producer("other")) {
            beginWithOffset(other);
            var topic = GroupCoordinator.OFFSETS_TOPIC;
            int partition = CoordinatorTopic.partitionOf("group", topic.partitionCount());
            moveToNewNodes(topic.name(), partition, List.of(4, 5, 6));
            beginWithOffset(producer);
            producer.commitTransaction();
            commit(producer, "main", "a");
            awaitAcknowledgements();

            leaveUncommittedRecordsToANewLeader(topic.name(), partition, other::abortTransaction);

            checkRestartAfterACommit(producer);
        }
    }

    @Test
    void restartsWhileANewLeaderCannotTellWhoseMarkerIsUncommitted() {
        try (var producer = producer("app");
                var other = producer("other")) {
            moveToNewNodes("rare", 0, List.of(4, 5));
            other.beginTransaction();
            var _ = other.send(new ProducerRecord<>("rare", "open"));
            other.flush();
            commit(producer, "rare", "once");
            commit(producer, "main", "a");
            awaitAcknowledgements();

            leaveUncommittedRecordsToANewLeader("rare", 0, other::abortTransaction);

            checkRestartAfterACommit(producer);
        }
    }

    /// Leaves node 4 as the only replica, in a new leader epoch, with records that `write` causes
    /// above its high watermark.
    private void leaveUncommittedRecordsToANewLeader(String topic, int partition, Runnable write) {
        var followers = cluster.runningIds().stream().filter(id -> id > 4).toList();
        followers.forEach(id -> disks.get(id - 1).inject(_ -> new DiskFault.IoError()));
        write.run();
        await().until(() -> describe(topic, partition).getIsrList().equals(List.of(4)));
        followers.forEach(cluster::stop);
        cluster.stop(4);
        cluster.start(4);
        await().until(() -> describe(topic, partition).hasLeader());
    }

    @Test
    void restartsWhileARestartedLeaderIsAloneWithAnElr() {
        try (var producer = producer("app")) {
            moveToNewNodes("rare", 0, List.of(4, 5));
            commit(producer, "rare", "once");
            commit(producer, "main", "a");
            awaitAcknowledgements();

            cluster.stop(5);
            cluster.stop(4);
            cluster.start(4);
            await().until(() -> describe("rare", 0).hasLeader());

            checkRestartAfterACommit(producer);
        }
    }

    private PartitionDescription describe(String topic, int partition) {
        return client.admin().describeTopic(topic).getTopic().getPartitions(partition);
    }

    private void checkRestartAfterACommit(KafkaProducer<String, String> producer) {
        commit(producer, "main", "b");
        try (var next = producer("app")) {
            commit(next, "main", "c");
        }
        assertThat(KafkaClientTestUtils.readCommitted(bootstrap(), "main"))
                .containsExactly("a", "b", "c");
    }

    private void awaitAcknowledgements() {
        await().until(
                        () ->
                                client
                                        .admin()
                                        .describeTransaction("app")
                                        .getTransaction()
                                        .getParticipantsList()
                                        .stream()
                                        .noneMatch(each -> each.getUnacknowledged()));
    }

    private void moveToNewNodes(String topic, int partition, List<Integer> replicas) {
        replicas.stream().filter(id -> id > 3).forEach(cluster::startObserver);
        var reassignments = client.admin().reassignments();
        var _ =
                reassignments.reassign(
                        Map.of(new dev.weir.client.TopicPartition(topic, partition), replicas),
                        false);
        await().until(() -> reassignments.list().getReassignmentsList().isEmpty());
        cluster.awaitMetadataSync();
    }

    @SuppressWarnings("removal") // The only way to commit offsets without a consumer.
    private static void beginWithOffset(KafkaProducer<String, String> producer) {
        producer.beginTransaction();
        producer.sendOffsetsToTransaction(
                Map.of(new TopicPartition("main", 0), new OffsetAndMetadata(0)),
                new ConsumerGroupMetadata("group"));
    }

    private static void commit(KafkaProducer<String, String> producer, String topic, String value) {
        producer.beginTransaction();
        var _ = producer.send(new ProducerRecord<>(topic, value));
        producer.commitTransaction();
    }

    private KafkaProducer<String, String> producer(String id) {
        return KafkaClientTestUtils.transactionalProducer(bootstrap(), id, TIMEOUT_MS);
    }

    private String bootstrap() {
        return "127.0.0.1:" + cluster.node(1).port();
    }
}
