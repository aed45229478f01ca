// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.kafka.KafkaShareFixture.next;
import static dev.weir.broker.kafka.KafkaShareFixture.receive;
import static dev.weir.broker.kafka.RawShareMember.ACCEPT;
import static dev.weir.broker.kafka.RawShareMember.batch;
import static dev.weir.broker.kafka.RawShareMember.partition;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.share.model.ShareAdminService;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Tests Kafka's share protocol when a partition's leader changes. Node 3 is a gateway.
@Tag("long")
class KafkaShareClusterTest {

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static KafkaShareFixture queues;

    @BeforeAll
    static void start() {
        var address = "127.0.0.1:" + FreePorts.next();
        var gateway = new HashMap<String, String>();
        gateway.put("listen.address", address);
        gateway.put("kafka.advertised.address", address);
        cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(id -> id == 3 ? gateway : Map.of())
                        .start();
        queues = new KafkaShareFixture(address);
    }

    @AfterAll
    static void stop() {
        queues.close();
        cluster.close();
    }

    @Test
    void consumerAtGatewayKeepsItsRecordsWhenLeaderChanges() throws Exception {
        createAtNode1("relayed");
        try (var consumer = queues.consumer("relayed")) {
            var records = next(consumer);
            assertThat(records).hasSize(2);

            moveToNode2("relayed");

            records.forEach(consumer::acknowledge);
            assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
            queues.produce("relayed", 0, 1);
            assertThat(receive(consumer, 1, AcknowledgeType.ACCEPT))
                    .extracting(ConsumerRecord::offset)
                    .containsExactly(2L);
        }
        assertThat(queues.offsets("relayed").startOffset()).isEqualTo(3);
        assertThat(queues.admin.listGroups().all().get())
                .extracting(GroupListing::groupId)
                .containsOnlyOnce("relayed");
    }

    @Test
    void formerLeaderAppliesAcknowledgementsAndReleasesOtherRecords() throws Exception {
        createAtNode1("moved");
        try (var atFormer = new RawShareMember(cluster.node(1).port(), "moved");
                var atNew = new RawShareMember(cluster.node(2).port(), "moved")) {
            assertThat(atFormer.acquire(2)).containsExactly("0#1", "1#1");
            moveToNode2("moved");

            var response = atFormer.send(atFormer.request(2, 0, batch(0, 0, ACCEPT)));

            assertThat(partition(response).acknowledgeErrorCode()).isZero();
            assertThat(partition(response).errorCode())
                    .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
            assertThat(partition(response).currentLeader().leaderId()).isEqualTo(2);
            assertThat(response.nodeEndpoints().find(2).port()).isEqualTo(cluster.node(2).port());
            assertThat(atNew.acquire(2)).containsExactly("1#1");
        }
    }

    /// A load balancer can give the two connections of a client to different nodes. At least one of
    /// the sessions is not on the coordinator.
    @Test
    void gatewayTakesAcknowledgementsToNodeThatHasSession() throws Exception {
        createAtNode1("balanced");
        try (var member = new RawShareMember(cluster.node(1).port(), "balanced");
                var gateway = new RawKafkaClient(cluster.node(3).port())) {
            assertThat(member.acquire(2)).hasSize(2);
            assertThat(member.acceptOn(gateway, 0)).isEqualTo(Errors.NONE);
            assertThat(member.acceptOn(gateway, 1)).isEqualTo(Errors.NONE);
            assertThat(member.acceptOn(gateway, 1)).isEqualTo(Errors.INVALID_RECORD_STATE);

            moveToNode2("balanced");
            for (int nodeId = 2; nodeId <= 3; nodeId++) {
                member.send(member.request(0).setShareSessionEpoch(-1));
                assertThat(member.acceptOn(gateway, 1)).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);

                long offset = queues.offsets("balanced").startOffset();
                queues.produce("balanced", 0, 1);
                member.reconnect(cluster.node(nodeId).port()).close();
                assertThat(member.acquire(1)).containsExactly(offset + "#1");
                assertThat(member.acceptOn(gateway, offset)).isEqualTo(Errors.NONE);
            }
        }
        assertThat(queues.offsets("balanced").startOffset()).isEqualTo(4);
    }

    @Test
    void resetChangesNothingWithoutALeaderAndClientsRetryIt() throws Exception {
        createAtNode1("offline");
        var partition = new TopicPartition("offline", 0);
        queues.admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
        queues.admin.alterShareGroupOffsets("offline", Map.of(partition, 2L)).all().get();
        var service = TestShareMember.servicesOf(cluster.node(3)).admin();
        var zero = List.of(new ShareAdminService.StartOffset("offline", 0, 0));
        ThrowingCallable reset = () -> service.resetOffsets("offline", zero, CALLER).join();
        var grpcZero = Map.of(new dev.weir.client.TopicPartition("offline", 0), 0L);

        try (var client = WeirClient.connect(cluster.bootstrap())) {
            var groups = client.admin().shareGroups();
            cluster.stop(1);
            var kafkaReset = queues.admin.alterShareGroupOffsets("offline", Map.of(partition, 0L));
            var grpcReset =
                    CompletableFuture.runAsync(
                            () -> groups.resetShareOffsets("offline", grpcZero),
                            Thread::startVirtualThread);
            try {
                // Two failures outlast the first attempts of the clients.
                for (int i = 0; i < 2; i++) {
                    await().untilAsserted(
                                    () ->
                                            assertThatThrownBy(reset)
                                                    .hasMessageContaining(
                                                            "no leader of offline-0"));
                }
                assertThat(
                                groups.describeWithoutBacklog("offline")
                                        .getPartitions(0)
                                        .getStartOffset())
                        .isEqualTo(2);
            } finally {
                cluster.start(1);
            }
            kafkaReset.all().get();
            grpcReset.get();
        }
        assertThat(queues.offsets("offline").startOffset()).isOne();
    }

    private static void createAtNode1(String name) throws Exception {
        var request = CreateTopicRequest.newBuilder().setName(name);
        request.addReplicaAssignmentBuilder().addNodeIds(1);
        var _ = AdminServiceGrpc.newBlockingStub(cluster.channel(1)).createTopic(request.build());
        queues.configure(name, "share.auto.offset.reset", "earliest");
        queues.configure(name, "share.record.lock.duration.ms", "600000");
        cluster.awaitMetadataSync();
        queues.produce(name, 0, 2);
    }

    private static void moveToNode2(String name) {
        var request = ReassignPartitionsRequest.newBuilder();
        request.addPartitionsBuilder().addTargetReplicas(2).getTopicBuilder().setName(name);
        var _ =
                ReassignmentServiceGrpc.newBlockingStub(cluster.channel(1))
                        .reassignPartitions(request.build());
        var lookup =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName(name)));
        try (var client = new RawKafkaClient(cluster.node(1).port())) {
            await("node 2 leads")
                    .until(
                            () ->
                                    client.call(
                                            KafkaApi.METADATA,
                                            12,
                                            lookup,
                                            new MetadataResponseData()),
                            found ->
                                    found.topics().find(name).partitions().getFirst().leaderId()
                                            == 2);
        }
        cluster.awaitMetadataSync();
    }
}
