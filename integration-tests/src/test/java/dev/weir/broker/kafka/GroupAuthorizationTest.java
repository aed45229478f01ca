// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.MemberCommit;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.api.TestGroupMember;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.broker.kafka.protocol.KafkaApi;

import io.grpc.ManagedChannel;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// Tests that the consumer group APIs, over both the Kafka protocol and gRPC, reveal no topic for
/// which the caller lacks the `DESCRIBE` permission.
@Tag("long")
@Timeout(60)
class GroupAuthorizationTest {
    private static final TopicPartition OPEN = new TopicPartition("open", 0);
    private static final TopicPartition SECRET = new TopicPartition("secret", 0);

    /// Whether all operations on topics named `secret...` are denied.
    private static volatile boolean isRestricted;

    /// The resources that have been authorized.
    private static final Set<Resource> CHECKED = ConcurrentHashMap.newKeySet();

    private static TestNode node;
    private static ManagedChannel channel;
    private static Admin admin;

    /// Stays open, because a classic group reacts to the closed connection of a member.
    private static RawKafkaClient client;

    private static Uuid openId;
    private static Uuid secretId;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Authorizer authorizer =
                (_, action) -> {
                    CHECKED.add(action.resource());
                    return !(isRestricted
                            && action.resource() instanceof Resource.Topic(var name)
                            && name.startsWith("secret"));
                };
        node = TestCluster.builder(directory).authorizer(authorizer).startSingleNode();
        channel = node.channel();
        admin = Admin.create(Map.of("bootstrap.servers", node.address()));
        client = new RawKafkaClient(node.node().port());
        var created =
                admin.createTopics(
                        List.of(
                                new NewTopic("open", 1, (short) 1),
                                new NewTopic("secret", 1, (short) 1)));
        openId = created.topicId("open").get();
        secretId = created.topicId("secret").get();
        // The first commit creates the offsets topic, and listing waits until all of it is loaded.
        commitBothTopics("first");
        admin.listGroups().all().get();
    }

    @AfterAll
    static void stop() {
        client.close();
        admin.close();
        node.close();
    }

    @BeforeEach
    void allowAll() {
        isRestricted = false;
    }

    @Test
    void offsetFetchHidesTopicWhetherOrNotItExists() throws Exception {
        commitBothTopics("fetch");
        isRestricted = true;

        assertThat(fetch(9, null)).map(OffsetFetchResponseTopics::name).containsExactly("open");
        assertThat(
                        fetch(
                                9,
                                List.of(
                                        topic().setName("secret"),
                                        topic().setName("secret-missing"),
                                        topic().setName("open"))))
                .map(GroupAuthorizationTest::result)
                .containsExactly(
                        "TOPIC_AUTHORIZATION_FAILED -1", "TOPIC_AUTHORIZATION_FAILED -1", "NONE 7");
        assertThat(
                        fetch(
                                10,
                                List.of(
                                        topic().setTopicId(secretId),
                                        topic().setTopicId(Uuid.randomUuid()),
                                        topic().setTopicId(openId))))
                .map(GroupAuthorizationTest::result)
                .containsExactly("UNKNOWN_TOPIC_ID -1", "UNKNOWN_TOPIC_ID -1", "NONE 7");
    }

    @Test
    void offsetFetchOfMemberDoesNotFilterTheWholeGroup() {
        var joined =
                heartbeat(joining("member").setSubscribedTopicNames(List.of("open", "secret")));
        var group =
                new OffsetFetchRequestGroup()
                        .setGroupId("member")
                        .setMemberId("m")
                        .setMemberEpoch(joined.memberEpoch())
                        .setTopics(List.of(topic().setName("open")));
        var request = new OffsetFetchRequestData().setGroups(List.of(group));
        CHECKED.clear();

        var response =
                client.call(KafkaApi.OFFSET_FETCH, 9, request, new OffsetFetchResponseData());

        assertThat(response.groups().getFirst().errorCode()).isZero();
        assertThat(CHECKED)
                .contains(new Resource.Topic("open"))
                .doesNotContain(new Resource.Topic("secret"));
    }

    /// The first draft of `OffsetDelete` authorized only the group, and so revealed which topics
    /// exist: <https://github.com/apache/kafka/pull/7276>
    @Test
    void offsetDeleteKeepsOffsetsOfDeniedTopic() throws Exception {
        commitBothTopics("delete");
        var request = new OffsetDeleteRequestData().setGroupId("delete");
        for (var name : List.of("secret", "secret-missing", "open")) {
            request.topics()
                    .add(
                            new OffsetDeleteRequestTopic()
                                    .setName(name)
                                    .setPartitions(List.of(new OffsetDeleteRequestPartition())));
        }
        isRestricted = true;

        var response =
                client.call(KafkaApi.OFFSET_DELETE, 0, request, new OffsetDeleteResponseData());

        assertThat(response.topics().valuesList())
                .map(topic -> Errors.forCode(topic.partitions().find(0).errorCode()))
                .containsExactly(
                        Errors.TOPIC_AUTHORIZATION_FAILED,
                        Errors.TOPIC_AUTHORIZATION_FAILED,
                        Errors.NONE);
        isRestricted = false;
        assertThat(admin.listConsumerGroupOffsets("delete").partitionsToOffsetAndMetadata().get())
                .containsOnlyKeys(SECRET);
    }

    @Test
    void heartbeatRejectsDeniedNameAndFiltersPattern() {
        isRestricted = true;

        for (var name : List.of("secret", "secret-missing")) {
            var byName = heartbeat(joining("heartbeat").setSubscribedTopicNames(List.of(name)));
            assertThat(byName.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        }
        var byPattern = heartbeat(joining("heartbeat").setSubscribedTopicRegex(".*"));
        assertThat(byPattern.assignment().topicPartitions())
                .map(each -> each.topicId())
                .containsExactly(openId);
    }

    @Test
    void descriptionsHideTopicsOfOtherMembers() throws Exception {
        commitBothTopics("describe");
        heartbeat(joining("describe").setSubscribedTopicNames(List.of("open", "secret")));
        isRestricted = true;

        var kafka =
                client.call(
                        KafkaApi.CONSUMER_GROUP_DESCRIBE,
                        1,
                        new ConsumerGroupDescribeRequestData().setGroupIds(List.of("describe")),
                        new ConsumerGroupDescribeResponseData());

        assertThat(kafka.groups().getFirst().errorCode())
                .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        assertThat(kafka.groups().getFirst().members()).isEmpty();
        assertThat(describe("describe")).contains("open").doesNotContain("secret");
    }

    @Test
    void classicGroupHidesSubscriptionsAndAssignmentsOfOtherMembers() {
        var joined = join("", "secret");
        var assignment =
                Utils.toArray(
                        ConsumerProtocol.serializeAssignment(
                                new ConsumerPartitionAssignor.Assignment(List.of(SECRET))));
        var sync =
                new SyncGroupRequestData()
                        .setGroupId("classic")
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId())
                        .setAssignments(
                                List.of(
                                        new SyncGroupRequestAssignment()
                                                .setMemberId(joined.memberId())
                                                .setAssignment(assignment)));
        assertThat(
                        client.call(KafkaApi.SYNC_GROUP, 2, sync, new SyncGroupResponseData())
                                .assignment())
                .isEqualTo(assignment);
        isRestricted = true;

        var member =
                client.call(
                                KafkaApi.DESCRIBE_GROUPS,
                                5,
                                new DescribeGroupsRequestData().setGroups(List.of("classic")),
                                new DescribeGroupsResponseData())
                        .groups()
                        .getFirst()
                        .members()
                        .getFirst();

        assertThat(member.memberMetadata()).isEmpty();
        assertThat(member.memberAssignment()).isEmpty();
        assertThat(describe("classic")).doesNotContain("secret");
        assertThat(
                        client.call(KafkaApi.SYNC_GROUP, 2, sync, new SyncGroupResponseData())
                                .errorCode())
                .isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED.code());
        // The leader is told its own subscription, but not that of another member.
        try (var other = new RawKafkaClient(node.node().port())) {
            assertThat(join(joined.memberId(), "secret").errorCode()).isZero();
            other.send(KafkaApi.JOIN_GROUP, 3, joinRequest("", "secret"));
            await("two members").until(() -> describe("classic").split("member_id").length >= 3);
            assertThat(join(joined.memberId(), "open").errorCode())
                    .isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED.code());
        }
    }

    @Test
    void memberStreamRevealsNoTopicInAssignmentOrCommitResult() {
        isRestricted = true;
        var pattern = Subscription.newBuilder().setTopicPattern(".*");
        var member =
                new TestGroupMember(
                        channel,
                        TestGroupMember.of("stream").setSubscription(pattern).build(),
                        false);
        assertThat(member.awaitPartitions(1).getPartitions(0).getTopic()).isEqualTo("open");

        var byId =
                AssignedPartition.newBuilder()
                        .setTopicId(TopicRefs.bytes(KafkaUuids.toJava(secretId)));
        var hidden = member.commit(1, byId.build(), 1);
        var unknown =
                member.commit(1, byId.setTopicId(TopicRefs.bytes(UUID.randomUUID())).build(), 1);
        assertThat(ApiErrorMapper.toError(hidden.getError()))
                .isEqualTo(ApiErrorMapper.toError(unknown.getError()));

        var byName =
                GroupOffset.newBuilder().setTopic(TopicRef.newBuilder().setName("secret-missing"));
        member.send(
                JoinRequest.newBuilder()
                        .setCommit(MemberCommit.newBuilder().addOffsets(byName))
                        .build());
        assertThat(member.awaitError()).isEqualTo(ErrorReason.ACL_DENIED);
    }

    private static void commitBothTopics(String group) throws Exception {
        var offset = new OffsetAndMetadata(7);
        admin.alterConsumerGroupOffsets(group, Map.of(OPEN, offset, SECRET, offset)).all().get();
    }

    private static OffsetFetchRequestTopics topic() {
        return new OffsetFetchRequestTopics().setPartitionIndexes(List.of(0));
    }

    private static List<OffsetFetchResponseTopics> fetch(
            int version, @Nullable List<OffsetFetchRequestTopics> topics) {
        var group = new OffsetFetchRequestGroup().setGroupId("fetch").setTopics(topics);
        var request = new OffsetFetchRequestData().setGroups(List.of(group));
        return client.call(KafkaApi.OFFSET_FETCH, version, request, new OffsetFetchResponseData())
                .groups()
                .getFirst()
                .topics();
    }

    private static String result(OffsetFetchResponseTopics topic) {
        var partition = topic.partitions().getFirst();
        return Errors.forCode(partition.errorCode()).name() + " " + partition.committedOffset();
    }

    private static ConsumerGroupHeartbeatRequestData joining(String group) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("m")
                .setRebalanceTimeoutMs(60_000)
                .setTopicPartitions(List.of());
    }

    private static ConsumerGroupHeartbeatResponseData heartbeat(
            ConsumerGroupHeartbeatRequestData request) {
        return client.call(
                KafkaApi.CONSUMER_GROUP_HEARTBEAT,
                1,
                request,
                new ConsumerGroupHeartbeatResponseData());
    }

    private static JoinGroupRequestData joinRequest(String memberId, String topic) {
        var metadata =
                ConsumerProtocol.serializeSubscription(
                        new ConsumerPartitionAssignor.Subscription(List.of(topic)));
        var request =
                new JoinGroupRequestData()
                        .setGroupId("classic")
                        .setMemberId(memberId)
                        .setProtocolType("consumer")
                        .setSessionTimeoutMs(30_000)
                        .setRebalanceTimeoutMs(30_000);
        request.protocols()
                .add(
                        new JoinGroupRequestProtocol()
                                .setName("range")
                                .setMetadata(Utils.toArray(metadata)));
        return request;
    }

    private static JoinGroupResponseData join(String memberId, String topic) {
        return client.call(
                KafkaApi.JOIN_GROUP, 3, joinRequest(memberId, topic), new JoinGroupResponseData());
    }

    private static String describe(String group) {
        var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
        return GroupServiceGrpc.newBlockingStub(channel).describeGroup(request).toString();
    }
}
