// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Tests boundary cases of Kafka group requests. The expected values are those of Apache Kafka
/// 4.3.1. Each test's group is named after its topic.
class KafkaGroupBoundariesTest {

    @TempDir private static Path directory;

    private static TestNode node;

    private RawKafkaClient client;
    private String topic;

    @BeforeAll
    static void start() throws Exception {
        node = TestCluster.singleNode(directory);
        try (var admin =
                Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + node.node().port()))) {
            // The first lookup creates the offsets topic, and listing waits until all of it is
            // loaded.
            admin.listConsumerGroupOffsets("first").partitionsToOffsetAndMetadata().get();
            admin.listGroups().all().get();
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void connect(TestInfo test) {
        client = new RawKafkaClient(node.node().port());
        topic = test.getTestMethod().orElseThrow().getName();
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            weir.admin().createTopic(new NewTopic(topic, 1, 1, Map.of()), false);
        }
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private static void assertError(short code, Errors expected) {
        assertThat(Errors.forCode(code)).isEqualTo(expected);
    }

    @Test
    void consumerHeartbeatRejectsMalformedRequests() {
        List<Consumer<ConsumerGroupHeartbeatRequestData>> faults =
                List.of(
                        request -> request.setGroupId(" "),
                        request -> request.setMemberId(""),
                        request -> request.setInstanceId(""),
                        request -> request.setRackId(""),
                        request -> request.setRebalanceTimeoutMs(-1),
                        request -> request.setTopicPartitions(null),
                        request -> request.setMemberEpoch(-2));
        for (var fault : faults) {
            var request = joining();
            fault.accept(request);
            var response = heartbeat(request);

            assertError(response.errorCode(), Errors.INVALID_REQUEST);
            assertThat(response.memberId()).isNull();
        }
    }

    @Test
    void consumerHeartbeatChecksInstanceIdAndEpoch() {
        int epoch = heartbeat(joining().setInstanceId("instance")).memberEpoch();

        assertError(
                heartbeat(joining().setMemberEpoch(epoch).setInstanceId("other")).errorCode(),
                Errors.UNKNOWN_MEMBER_ID);
        assertError(
                heartbeat(
                                joining()
                                        .setMemberEpoch(epoch)
                                        .setInstanceId("instance")
                                        .setMemberId("old"))
                        .errorCode(),
                Errors.FENCED_INSTANCE_ID);
        assertError(
                heartbeat(joining().setMemberEpoch(-2).setInstanceId("instance").setMemberId("old"))
                        .errorCode(),
                Errors.FENCED_INSTANCE_ID);
        assertError(
                heartbeat(joining().setMemberEpoch(epoch + 9)).errorCode(),
                Errors.FENCED_MEMBER_EPOCH);
    }

    @Test
    void offsetRequestsOfConsumerMembersNeedTheCurrentEpoch() {
        int epoch = heartbeat(joining()).memberEpoch();

        assertError(fetchOffsets("member", epoch), Errors.NONE);
        assertError(fetchOffsets("member", epoch + 1), Errors.STALE_MEMBER_EPOCH);
        assertError(fetchOffsets("other", epoch), Errors.UNKNOWN_MEMBER_ID);
        assertError(commit(8, "member", epoch, topic, 0), Errors.UNSUPPORTED_VERSION);
        assertError(commit(9, "member", epoch, topic, 0), Errors.NONE);
    }

    @Test
    void commitToInvalidNameOrNegativePartitionReturnsUnknownTopicOrPartition() {
        assertError(commit(9, "", -1, "a b", 0), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertError(commit(9, "", -1, topic, -1), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void groupCanBeListedAndDeletedAfterItsLastOffsetIsDeleted() {
        commit(9, "", -1, topic, 0);
        var offsets = new OffsetDeleteRequestData().setGroupId(topic);
        offsets.topics()
                .add(
                        new OffsetDeleteRequestTopic()
                                .setName(topic)
                                .setPartitions(List.of(new OffsetDeleteRequestPartition())));
        assertError(
                client.call(KafkaApi.OFFSET_DELETE, 0, offsets, new OffsetDeleteResponseData())
                        .errorCode(),
                Errors.NONE);

        assertThat(
                        client.call(
                                        KafkaApi.LIST_GROUPS,
                                        5,
                                        new ListGroupsRequestData(),
                                        new ListGroupsResponseData())
                                .groups())
                .extracting(group -> group.groupId() + " " + group.groupType())
                .contains(topic + " classic");
        assertThat(deleteTwice()).containsExactly(Errors.NONE);
        assertThat(deleteTwice()).containsExactly(Errors.GROUP_ID_NOT_FOUND);
    }

    @Test
    void classicHeartbeatWithAnUnknownInstanceIdIsRejected() {
        var join =
                new JoinGroupRequestData()
                        .setGroupId(topic)
                        .setSessionTimeoutMs(60_000)
                        .setRebalanceTimeoutMs(1)
                        .setProtocolType("test");
        join.protocols().add(new JoinGroupRequestProtocol().setName("range"));
        var idRequired = client.call(KafkaApi.JOIN_GROUP, 9, join, new JoinGroupResponseData());
        var joined =
                client.call(
                        KafkaApi.JOIN_GROUP,
                        9,
                        join.setMemberId(idRequired.memberId()).setRebalanceTimeoutMs(60_000),
                        new JoinGroupResponseData());
        var heartbeat =
                new HeartbeatRequestData()
                        .setGroupId(topic)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId());

        assertThat(idRequired.protocolName()).isNull();
        assertError(
                client.call(KafkaApi.HEARTBEAT, 4, heartbeat, new HeartbeatResponseData())
                        .errorCode(),
                Errors.NONE);
        assertError(
                client.call(
                                KafkaApi.HEARTBEAT,
                                4,
                                heartbeat.setGroupInstanceId("other"),
                                new HeartbeatResponseData())
                        .errorCode(),
                Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void leaveGroupWithTheInstanceIdOfAnotherMemberIsFenced() {
        var join =
                new JoinGroupRequestData()
                        .setGroupId(topic)
                        .setGroupInstanceId("instance")
                        .setSessionTimeoutMs(60_000)
                        .setRebalanceTimeoutMs(60_000)
                        .setProtocolType("test");
        join.protocols().add(new JoinGroupRequestProtocol().setName("range"));
        client.call(KafkaApi.JOIN_GROUP, 9, join, new JoinGroupResponseData());
        var leave =
                new LeaveGroupRequestData()
                        .setGroupId(topic)
                        .setMembers(
                                List.of(
                                        new MemberIdentity()
                                                .setMemberId("old")
                                                .setGroupInstanceId("instance")));

        assertError(
                client.call(KafkaApi.LEAVE_GROUP, 5, leave, new LeaveGroupResponseData())
                        .members()
                        .getFirst()
                        .errorCode(),
                Errors.FENCED_INSTANCE_ID);
    }

    private ConsumerGroupHeartbeatRequestData joining() {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(topic)
                .setMemberId("member")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of(topic))
                .setTopicPartitions(List.of());
    }

    private ConsumerGroupHeartbeatResponseData heartbeat(
            ConsumerGroupHeartbeatRequestData request) {
        return client.call(
                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                1,
                request,
                new ConsumerGroupHeartbeatResponseData());
    }

    private short fetchOffsets(String memberId, int epoch) {
        var group =
                new OffsetFetchRequestGroup()
                        .setGroupId(topic)
                        .setMemberId(memberId)
                        .setMemberEpoch(epoch);
        return client.call(
                        KafkaApi.OFFSET_FETCH,
                        9,
                        new OffsetFetchRequestData().setGroups(List.of(group)),
                        new OffsetFetchResponseData())
                .groups()
                .getFirst()
                .errorCode();
    }

    private short commit(int version, String memberId, int epoch, String name, int partition) {
        var offset = new OffsetCommitRequestPartition().setPartitionIndex(partition);
        var request =
                new OffsetCommitRequestData()
                        .setGroupId(topic)
                        .setMemberId(memberId)
                        .setGenerationIdOrMemberEpoch(epoch)
                        .setTopics(
                                List.of(
                                        new OffsetCommitRequestTopic()
                                                .setName(name)
                                                .setPartitions(List.of(offset))));
        return client.call(KafkaApi.OFFSET_COMMIT, version, request, new OffsetCommitResponseData())
                .topics()
                .getFirst()
                .partitions()
                .getFirst()
                .errorCode();
    }

    private List<Errors> deleteTwice() {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of(topic, topic));
        return client
                .call(KafkaApi.DELETE_GROUPS, 2, request, new DeleteGroupsResponseData())
                .results()
                .stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .toList();
    }
}
