// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.FindingCode;
import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.GroupOffset;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.GroupState;
import dev.weir.api.v1.ListGroupsRequest;
import dev.weir.api.v1.MemberJoin;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.Subscription;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.ExplainApiTest;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.api.TestGroupMember;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;

import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.junit.jupiter.api.Test;

/// Tests the gRPC group service on three nodes, where a member may be connected to any node and not
/// only to its coordinator.
class GroupGrpcHandlerTest {

    @SharedCluster private static TestCluster cluster;

    @Test
    void membersOnAnyNodeShareTopicAndResumeFromCommits() {
        // Given
        createTopic("shared", 4);
        var first =
                new TestGroupMember(
                        cluster.channel(1), TestGroupMember.of("sharers", "shared").build());
        var alone = first.awaitPartitions(4);
        assertThat(alone.getPartitionsList()).noneMatch(p -> p.hasCommittedOffset());
        for (var partition : alone.getPartitionsList()) {
            var response =
                    first.commit(alone.getMemberEpoch(), partition, partition.getPartition() + 10);
            assertThat(response.hasError()).isFalse();
        }

        // When
        var second =
                new TestGroupMember(
                        cluster.channel(2), TestGroupMember.of("sharers", "shared").build());

        // Then
        var halfOfSecond = second.awaitPartitions(2);
        var halfOfFirst = first.awaitPartitions(2);
        assertThat(halfOfSecond.getPartitionsList())
                .allSatisfy(
                        p -> assertThat(p.getCommittedOffset()).isEqualTo(p.getPartition() + 10))
                .doesNotContainAnyElementsOf(halfOfFirst.getPartitionsList());
        var group = describe(3, "sharers");
        assertThat(group.getState()).isEqualTo(GroupState.GROUP_STATE_STABLE);
        assertThat(group.getMembersList()).hasSize(2).allMatch(member -> member.getConnected());
        assertThat(group.getPartitionsList())
                .extracting(GroupPartition::getPartition)
                .containsExactly(0, 1, 2, 3);
        assertThat(group.getPartitionsList())
                .allMatch(partition -> !partition.getOwner().isEmpty())
                .allMatch(GroupPartition::hasHighWatermark);
        second.leave();
        second.awaitCompletion();
        first.awaitPartitions(4);
        first.leave();
        first.awaitCompletion();
    }

    @Test
    void offsetsOfEmptyGroupCanBeSetAndDeleted() {
        createTopic("set", 1);
        var request =
                CommitOffsetsRequest.newBuilder()
                        .setGroup("setters")
                        .addOffsets(GroupOffset.newBuilder().setTopic(topic("set")).setOffset(3))
                        .build();

        groups(1).commitOffsets(request);

        assertThat(describe(2, "setters").getPartitions(0).getCommittedOffset()).isEqualTo(3);
        assertThat(groups(3).listGroups(ListGroupsRequest.getDefaultInstance()).getGroupsList())
                .extracting(GroupListing::getGroup)
                .contains("setters");
        var delete = DeleteGroupRequest.newBuilder().setGroup("setters").build();
        groups(3).deleteGroup(delete);
        assertRejected(() -> groups(2).deleteGroup(delete), ErrorReason.UNKNOWN_GROUP);
        assertRejected(() -> describe(1, "setters"), ErrorReason.UNKNOWN_GROUP);
    }

    @Test
    void anyNodeExplainsGroup() {
        // Given
        createTopic("explained", 1);
        append("explained");
        var start = GroupOffset.newBuilder().setTopic(topic("explained")).setOffset(0);
        groups(1)
                .commitOffsets(
                        CommitOffsetsRequest.newBuilder()
                                .setGroup("why")
                                .addOffsets(start)
                                .build());
        var first =
                new TestGroupMember(
                        cluster.channel(1), TestGroupMember.of("why", "explained").build());
        var partition = first.awaitPartitions(1);
        var second =
                new TestGroupMember(
                        cluster.channel(2), TestGroupMember.of("why", "explained").build());
        second.awaitPartitions(0);

        // Then
        for (int node = 1; node <= 3; node++) {
            var explained = explain(node, "why");
            assertThat(ExplainApiTest.codes(explained.getFindingsList()))
                    .containsExactly(
                            FindingCode.FINDING_CODE_GROUP_LAG,
                            FindingCode.FINDING_CODE_GROUP_MEMBERS_STANDBY);
            assertThat(explained.getFindings(0).getRecords()).isEqualTo(1);
            assertThat(explained.getGroup().getPartitions(0).getLag()).isEqualTo(1);
            assertThat(explained.getNodeId())
                    .as("the coordinator produces the findings")
                    .isEqualTo(explained.getGroup().getCoordinator());
            assertThat(ExplainApiTest.codes(explain(node, "nobody").getFindingsList()))
                    .containsExactly(FindingCode.FINDING_CODE_GROUP_UNKNOWN);
        }

        // When
        first.commit(partition.getMemberEpoch(), partition.getPartitions(0), 1);
        second.leave();
        second.awaitCompletion();
        first.leave();
        first.awaitCompletion();

        // Then
        assertThat(ExplainApiTest.codes(explain(1, "why").getFindingsList()))
                .containsExactly(FindingCode.FINDING_CODE_GROUP_EMPTY);
        assertRejected(() -> explain(1, "g".repeat(1_025)), ErrorReason.INVALID_REQUEST);
    }

    @Test
    void subscribedTopicIsAssignedOnceCreated() {
        createTopic("there", 1);
        var member =
                new TestGroupMember(
                        cluster.channel(1),
                        TestGroupMember.of("early", "there", "to-come").build());
        member.awaitPartitions(1);

        createTopic("to-come", 2);

        member.awaitPartitions(3);
        member.leave();
        member.awaitCompletion();
    }

    @Test
    void rejectsInvalidJoinRequests() {
        createTopic("strict", 1);

        assertThat(joinError(TestGroupMember.of("strict", "missing")))
                .isEqualTo(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(joinError(TestGroupMember.of("", "strict")))
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(joinError(TestGroupMember.of("strict"))).isEqualTo(ErrorReason.INVALID_REQUEST);
        assertThat(joinError(TestGroupMember.of("strict", "strict").setMemberId("nobody")))
                .isEqualTo(ErrorReason.UNKNOWN_MEMBER);
        assertThat(
                        joinError(
                                TestGroupMember.of("strict")
                                        .setSubscription(
                                                Subscription.newBuilder().setTopicPattern("("))))
                .isEqualTo(ErrorReason.INVALID_REQUEST);
        var huge = Subscription.newBuilder().setTopicPattern("(((a{100}){100}){100}){100}");
        assertThat(joinError(TestGroupMember.of("strict").setSubscription(huge)))
                .isEqualTo(ErrorReason.INVALID_REQUEST);
    }

    @Test
    void offsetsTopicRejectsClientWritesAndDeletion() {
        createTopic("any", 1);
        groups(1)
                .commitOffsets(
                        CommitOffsetsRequest.newBuilder()
                                .setGroup("guarded")
                                .addOffsets(GroupOffset.newBuilder().setTopic(topic("any")))
                                .build());

        assertRejected(
                () ->
                        ProduceServiceGrpc.newBlockingStub(cluster.channel(1))
                                .append(
                                        AppendRequest.newBuilder()
                                                .setTopic(topic("__consumer_offsets"))
                                                .setRecords(
                                                        RecordSet.newBuilder()
                                                                .addRecords(
                                                                        NewRecord
                                                                                .getDefaultInstance()))
                                                .build()),
                ErrorReason.ACL_DENIED);
        assertRejected(
                () ->
                        AdminServiceGrpc.newBlockingStub(cluster.channel(2))
                                .deleteTopic(
                                        DeleteTopicRequest.newBuilder()
                                                .setTopic(topic("__consumer_offsets"))
                                                .build()),
                ErrorReason.ACL_DENIED);
    }

    private static ErrorReason joinError(MemberJoin.Builder membership) {
        return new TestGroupMember(cluster.channel(1), membership.build()).awaitError();
    }

    private static void assertRejected(Runnable call, ErrorReason reason) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        rejection ->
                                assertThat(
                                                ApiErrorMapper.toError(
                                                                StatusProto.fromThrowable(
                                                                        rejection))
                                                        .reason())
                                        .isEqualTo(reason));
    }

    private static GroupServiceGrpc.GroupServiceBlockingStub groups(int node) {
        return GroupServiceGrpc.newBlockingStub(cluster.channel(node));
    }

    private static DescribeGroupResponse describe(int node, String group) {
        return groups(node)
                .describeGroup(DescribeGroupRequest.newBuilder().setGroup(group).build());
    }

    private static ExplainGroupResponse explain(int node, String group) {
        return ExplainServiceGrpc.newBlockingStub(cluster.channel(node))
                .explainGroup(ExplainGroupRequest.newBuilder().setGroup(group).build());
    }

    private static void append(String topic) {
        new TestApiClient(cluster.channel(1)).append(topic(topic), TestApiClient.batch("a"));
    }

    private static TopicRef topic(String name) {
        return TopicRef.newBuilder().setName(name).build();
    }

    private static void createTopic(String name, int partitions) {
        AdminServiceGrpc.newBlockingStub(cluster.channel(1))
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName(name)
                                .setPartitions(partitions)
                                .build());
    }
}
