// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.weir.api.v1.DecommissionNodeRequest;
import dev.weir.api.v1.DecommissionNodeResponse;
import dev.weir.api.v1.DecommissionStage;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.ReassignmentState;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReassignmentAdmin;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Tests the partition reassignment API by following the steps in `docs/guides/operations.md`. The
/// cluster grows from three nodes to five and shrinks again. Each test continues with the cluster
/// that the previous one leaves.
@Tag("services")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReassignmentApiTest {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 8;
    private static final int RECORDS_PER_PARTITION = 20;
    private static final String THROTTLE = "replica.catchup.bytes.per.second";
    private static final String MIN_FREE = "replica.reassignment.min.free.bytes";

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static WeirClient client;
    private static Admin admin;
    private static ReassignmentAdmin reassignments;

    @BeforeAll
    static void start() {
        // Without racks, the new node gets an equal share.
        cluster = TestCluster.ofThree(directory, Map.of("broker.rack", "main"));
        client = WeirClient.connect(address(2) + "," + address(3));
        admin = client.admin();
        reassignments = admin.reassignments();
        create(TOPIC, PARTITIONS, 3);
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static String address(int node) {
        return "127.0.0.1:" + cluster.node(node).port();
    }

    /// Creates a topic whose partitions have different sizes.
    private static void create(String topic, int partitions, int replicationFactor) {
        admin.createTopic(new NewTopic(topic, partitions, replicationFactor, Map.of()), false);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < partitions * RECORDS_PER_PARTITION; i++) {
                int partition = i % partitions;
                var _ =
                        producer.send(
                                ProducerRecord.of(topic, null, new byte[100_000 / (1 + partition)])
                                        .withPartition(partition));
            }
            assertThat(producer.flush(Duration.ofMinutes(1))).isTrue();
        }
    }

    private static <T> T await(Supplier<T> value, Predicate<T> condition) {
        return Await.await().until(value::get, condition);
    }

    private static void awaitCompletion() {
        cluster.awaitMetadataSync();
        await(reassignments::list, list -> list.getReassignmentsCount() == 0);
        cluster.awaitMetadataSync();
    }

    private static void set(String key, Object value) {
        admin.alterConfigs(new ConfigResource.Cluster(), Map.of(key, value.toString()), List.of());
    }

    private static void reset(String key) {
        admin.alterConfigs(new ConfigResource.Cluster(), Map.of(), List.of(key));
    }

    private static List<PartitionDescription> partitions(String topic) {
        return admin.describeTopic(topic).getTopic().getPartitionsList();
    }

    private static void assertRejected(ThrowingCallable call, ErrorReason reason, String message) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo(reason.name()))
                .hasMessageContaining(message);
    }

    private static List<Integer> voters() {
        return admin.describeQuorum().getVotersList().stream().map(QuorumVoter::getNodeId).toList();
    }

    private static boolean contains(List<ReplicaUsage> replicas, ReplicaUsage replica) {
        return replicas.stream()
                .filter(each -> each.getPartition() == replica.getPartition())
                .anyMatch(each -> each.getNodeId() == replica.getNodeId());
    }

    private static boolean isComplete(DecommissionNodeResponse response) {
        return response.getStage() == DecommissionStage.DECOMMISSION_STAGE_COMPLETE;
    }

    /// A decommission never starts and does not say why:
    /// <https://github.com/redpanda-data/redpanda/issues/7526>
    @Test
    @Order(1)
    void decommissionIsRefusedIfTooFewNodesWouldRemain() {
        assertRejected(
                () -> reassignments.decommission(3, false),
                ErrorReason.INVALID_REPLICATION_FACTOR,
                "need 3 nodes, but 2 would remain");
        assertThat(reassignments.list().getNodesList()).isEmpty();
    }

    @Test
    @Order(2)
    void newNodeReceivesItsShareOfReplicasAndLeadershipsAutomatically() {
        cluster.startObserver(4, Map.of("broker.rack", "main"));
        cluster.awaitMetadataSync();

        await(reassignments::list, list -> list.getNodesCount() == 0);
        awaitCompletion();

        assertThat(partitions(TOPIC))
                .filteredOn(partition -> partition.getIsrList().contains(4))
                .hasSize(PARTITIONS * 3 / 4);
        assertThat(partitions(TOPIC))
                .filteredOn(partition -> partition.getLeader() == 4)
                .hasSize(PARTITIONS / 4);
        assertThat(reassignments.balance(true).getPlan().getTotalPartitions()).isZero();
    }

    @Test
    @Order(3)
    void lackOfDiskSpaceIsRefusedBeforeAnythingChanges() {
        set(MIN_FREE, Long.MAX_VALUE);

        var full = ErrorReason.INSUFFICIENT_DISK_SPACE;
        assertRejected(
                () ->
                        reassignments.reassign(
                                Map.of(new TopicPartition(TOPIC, 0), List.of(1, 2, 3, 4)), false),
                full,
                MIN_FREE);
        assertRejected(
                () -> reassignments.changeReplicationFactor(TOPIC, 4, false),
                full,
                "would receive");
        assertRejected(() -> reassignments.decommission(4, false), full, "would receive");

        try (var kafka =
                org.apache.kafka.clients.admin.Admin.create(
                        Map.<String, Object>of("bootstrap.servers", address(2)))) {
            var target = Optional.of(new NewPartitionReassignment(List.of(1, 2, 3, 4)));
            var result =
                    kafka.alterPartitionReassignments(
                            Map.of(new org.apache.kafka.common.TopicPartition(TOPIC, 0), target));
            assertThatThrownBy(() -> result.all().get())
                    .hasMessageContaining("not enough disk space");
        }

        reset(MIN_FREE);
        assertThat(reassignments.list().getReassignmentsList()).isEmpty();
        assertThat(reassignments.list().getNodesList()).isEmpty();
    }

    @Test
    @Order(4)
    void changesTheReplicationFactorAndThePreferredLeader() {
        create("small", 1, 1);
        assertThat(
                        reassignments
                                .changeReplicationFactor("small", 2, true)
                                .getPlan()
                                .getTotalPartitions())
                .isOne();
        assertThat(reassignments.list().getReassignmentsList()).isEmpty();

        reassignments.changeReplicationFactor("small", 2, false);
        awaitCompletion();
        var reversed = partitions("small").getFirst().getIsrList().reversed();
        reassignments.reassign(Map.of(new TopicPartition("small", 0), reversed), false);
        cluster.awaitMetadataSync();

        assertThat(reversed).hasSize(2);
        assertThat(AdminResults.leader(partitions("small").getFirst()))
                .hasValue(reversed.getFirst());
        admin.deleteTopic("small");
    }

    @Test
    @Order(5)
    void cancelledDecommissionLeavesTheNodeItsReplicas() {
        set(THROTTLE, 1_000);
        var started = reassignments.decommission(4, false);
        assertThat(started.getStage()).isEqualTo(DecommissionStage.DECOMMISSION_STAGE_REASSIGNING);
        assertThat(reassignments.decommission(4, false).getPlan().getTotalPartitions()).isZero();

        assertThat(reassignments.cancelDecommission(4).getCancelledPartitions()).isPositive();

        reset(THROTTLE);
        awaitCompletion();
        assertThat(reassignments.list().getNodesList()).isEmpty();
        assertThat(partitions(TOPIC)).anyMatch(partition -> partition.getLeader() == 4);
    }

    /// Cruise Control issue 664: a reassignment whose target died hung forever.
    /// <https://github.com/linkedin/cruise-control/issues/664>
    @Test
    @Order(6)
    void reassignmentToADeadNodeSaysSoAndEndsWithACancelOrAnotherTarget() {
        set("replica.balance.on.join.enable", false);
        cluster.startObserver(5, Map.of("broker.rack", "main"));
        create("single", 2, 1);
        var first = new TopicPartition("single", 0);
        var second = new TopicPartition("single", 1);
        reassignments.reassign(Map.of(first, List.of(2), second, List.of(2)), false);
        awaitCompletion();
        create("stranded", 1, 1);
        reassignments.reassign(Map.of(new TopicPartition("stranded", 0), List.of(5)), false);
        awaitCompletion();
        set(THROTTLE, 1_000);
        reassignments.reassign(Map.of(first, List.of(5), second, List.of(5)), false);

        cluster.stop(5);

        var blocked =
                await(
                        reassignments::list,
                        list ->
                                list.getReassignmentsCount() == 2
                                        && list.getReassignments(0)
                                                .getWaitingFor()
                                                .contains("down for"));
        assertThat(blocked.getReassignments(0).getWaitingFor())
                .startsWith("node 5, which has been down for");
        assertThat(blocked.getReassignments(0).getState())
                .isEqualTo(ReassignmentState.REASSIGNMENT_STATE_BLOCKED);
        assertThat(blocked.getProgress().hasRemainingMs()).isFalse();

        reset(THROTTLE);
        assertThat(reassignments.cancel(List.of(first)).getCancelledPartitions()).isOne();
        reassignments.reassign(Map.of(second, List.of(3)), false);
        awaitCompletion();
        assertThat(partitions("single"))
                .extracting(PartitionDescription::getReplicasList)
                .containsExactly(List.of(2), List.of(3));
    }

    /// Strimzi issue 4090: a node was removed while it still had replicas.
    /// <https://github.com/strimzi/strimzi-kafka-operator/issues/4090>
    @Test
    @Order(7)
    void decommissionOfADeadNodeNamesItsOnlyCopiesAndEndsWhenTheyAreGivenUp() {
        assertRejected(
                () -> admin.removeBroker(5),
                ErrorReason.BROKER_IN_USE,
                "weir cluster decommission 5");

        var status = reassignments.decommission(5, false);
        assertThat(status.getBlocked()).isTrue();
        assertThat(status.getWaitingFor()).contains("only complete copy of stranded-0;");

        admin.deleteTopic("stranded");
        admin.deleteTopic("single");
        await(() -> reassignments.decommission(5, false), ReassignmentApiTest::isComplete);
        await(admin::describeCluster, description -> description.getBrokersCount() == 4);
        assertThat(isComplete(reassignments.decommission(5, false))).isTrue();
    }

    @Test
    @Order(8)
    void voterServesItsOwnDecommissionAndCopiesThePlannedBytes() {
        var before = admin.describeReplicas(TOPIC).getReplicasList();
        var planned = reassignments.decommission(1, true);
        assertThat(planned.getStage()).isEqualTo(DecommissionStage.DECOMMISSION_STAGE_NOT_STARTED);
        assertThat(planned.getTargetVotersList()).containsExactly(2, 3, 4);
        assertThat(reassignments.list().getNodesList()).isEmpty();

        var leaving = ReassignmentServiceGrpc.newBlockingStub(cluster.channel(1));
        await(
                () ->
                        leaving.decommissionNode(
                                DecommissionNodeRequest.newBuilder().setNodeId(1).build()),
                ReassignmentApiTest::isComplete);

        cluster.awaitMetadataSync();
        long copiedBytes =
                admin.describeReplicas(TOPIC).getReplicasList().stream()
                        .filter(replica -> !contains(before, replica))
                        .mapToLong(ReplicaUsage::getSizeBytes)
                        .sum();
        assertThat(planned.getPlan().getTotalBytes())
                .isPositive()
                .isCloseTo(copiedBytes, withinPercentage(10));
        await(ReassignmentApiTest::voters, List.of(2, 3, 4)::equals);
    }

    @Test
    @Order(9)
    void decommissionedNodeIsNotAdvertisedAndCannotRestart() throws Exception {
        var request = DescribeTopicRequest.newBuilder();
        request.getTopicBuilder().setName(TOPIC);
        assertThat(
                        MetadataServiceGrpc.newBlockingStub(cluster.channel(1))
                                .describeTopic(request.build())
                                .getBrokerAddressesList())
                .containsExactly(address(2), address(3), address(4));
        try (var kafka =
                org.apache.kafka.clients.admin.Admin.create(
                        Map.<String, Object>of("bootstrap.servers", address(1)))) {
            var described = kafka.describeCluster();
            assertThat(described.nodes().get())
                    .extracting(node -> node.id())
                    .containsExactlyInAnyOrder(2, 3, 4);
            assertThat(described.controller().get().id()).isNotEqualTo(1);
        }

        cluster.stop(1);

        await(admin::describeCluster, description -> description.getBrokersCount() == 3);
        assertThatThrownBy(() -> cluster.start(1))
                .hasMessageContaining("node 1 was decommissioned");
        assertThat(partitions(TOPIC))
                .allSatisfy(
                        partition ->
                                assertThat(AdminResults.highWatermark(partition))
                                        .hasValue(RECORDS_PER_PARTITION));
    }

    /// KAFKA-14424: a cancel whose original replicas were offline left the partition without a
    /// leader. <https://issues.apache.org/jira/browse/KAFKA-14424>
    @Test
    @Order(10)
    void cancelIsRefusedIfTheOriginalReplicasAreDead() {
        var partition = new TopicPartition("moving", 0);
        cluster.startObserver(6);
        cluster.startObserver(7);
        create("moving", 1, 1);
        reassignments.reassign(Map.of(partition, List.of(6)), false);
        awaitCompletion();
        admin.alterConfigs(new ConfigResource.Broker(7), Map.of(THROTTLE, "1000"), List.of());
        reassignments.reassign(Map.of(partition, List.of(2, 7)), false);
        await(() -> partitions("moving").getFirst().getIsrList(), isr -> isr.contains(2));

        cluster.stop(6);

        assertRejected(
                () -> reassignments.cancel(List.of(partition)),
                ErrorReason.INVALID_REPLICA_ASSIGNMENT,
                "none of its original replicas [6] is live and in sync");
        var response = reassignments.cancelAll();
        assertThat(response.getSkippedPartitions()).isOne();
        assertThat(response.getWarningsList()).singleElement().asString().contains("moving-0");
        assertThat(AdminResults.leader(partitions("moving").getFirst())).hasValue(2);
    }

    @Test
    @Order(11)
    void stoppedVoterCannotBeUnregisteredButCanBeDecommissioned() {
        admin.deleteTopic("moving");
        admin.alterConfigs(new ConfigResource.Broker(7), Map.of(), List.of(THROTTLE));
        reassignments.decommission(4, false);
        awaitCompletion();
        cluster.stop(4);
        assertRejected(() -> admin.removeBroker(4), ErrorReason.BROKER_IN_USE, "is a voter");

        await(() -> reassignments.decommission(4, false), ReassignmentApiTest::isComplete);

        await(ReassignmentApiTest::voters, List.of(2, 3, 7)::equals);
    }
}
