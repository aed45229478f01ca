// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.TestTransactionalProducer;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.PeerClient;

import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the errors that the gRPC group service returns to group members and administrators.
class GroupApiErrorsTest {

    @SharedCluster private static TestNode node;

    @BeforeAll
    static void start() {
        AdminServiceGrpc.newBlockingStub(node.channel())
                .createTopic(
                        CreateTopicRequest.newBuilder()
                                .setName("group-errors")
                                .setPartitions(2)
                                .build());
    }

    @Test
    @Tag("long")
    void groupIsNotDeletedWhileATransactionHasOffsetsForIt() throws Exception {
        var transaction = TransactionServiceGrpc.newBlockingV2Stub(node.channel()).transact();
        var request = TransactRequest.newBuilder();
        request.getStartBuilder().setTransactionalId("pending");
        transaction.write(request.build());
        request.getOffsetsBuilder()
                .setGroup("pending")
                .addOffsetsBuilder()
                .getTopicBuilder()
                .setName("group-errors");
        transaction.write(request.build());
        var groups = GroupServiceGrpc.newBlockingStub(node.channel());
        var describe = DescribeGroupRequest.newBuilder().setGroup("pending").build();
        TestTransactionalProducer.eventually(
                () -> assertThat(groups.describeGroup(describe).getPartitionsCount()).isOne());

        var failure =
                catchThrowable(
                        () ->
                                groups.deleteGroup(
                                        DeleteGroupRequest.newBuilder()
                                                .setGroup("pending")
                                                .build()));

        assertThat(((ApiException) PeerClient.failure(0, failure, true)).error().reason())
                .isEqualTo(ErrorReason.UNSTABLE_OFFSET_COMMIT);
        transaction.halfClose();
    }

    @Test
    void halfClosedJoinEndsAfterItsAssignment() {
        var stream = join("half-closed-join");
        stream.complete();

        assertThat(stream.next().hasAssignment()).isTrue();
        stream.awaitCompletion();
    }

    @Test
    void halfClosedJoinEndsAfterTheResponseToItsCommit() {
        var stream = join("half-closed-commit");
        var request = JoinRequest.newBuilder();
        request.getCommitBuilder()
                .setRequestId(7)
                .setMemberEpoch(stream.next().getAssignment().getMemberEpoch())
                .addOffsetsBuilder()
                .setTopic(TestApiClient.topic("group-errors"));
        stream.send(request.build());
        stream.complete();

        var response = stream.next();
        while (!response.hasCommitted()) {
            response = stream.next();
        }
        assertThat(response.getCommitted().getRequestId()).isEqualTo(7);
        stream.awaitCompletion();
    }

    private static RecordedStream<JoinRequest, JoinResponse> join(String group) {
        var stream = RecordedStream.open(GroupServiceGrpc.newStub(node.channel())::join);
        stream.send(
                JoinRequest.newBuilder()
                        .setJoin(TestGroupMember.of(group, "group-errors"))
                        .build());
        return stream;
    }

    @Test
    void secondStreamOfMemberEndsFirst() {
        var first =
                new TestGroupMember(
                        node.channel(), TestGroupMember.of("moved", "group-errors").build());
        var memberId = first.awaitPartitions(2).getMemberId();

        var again =
                new TestGroupMember(
                        node.channel(),
                        TestGroupMember.of("moved", "group-errors").setMemberId(memberId).build());

        again.awaitPartitions(2);
        assertThat(first.awaitError()).isEqualTo(ErrorReason.MEMBER_MOVED);
    }

    @Test
    void memberThatDoesNotRevokeIsRemoved() {
        var stubborn =
                new TestGroupMember(
                        node.channel(),
                        TestGroupMember.of("stubborn", "group-errors")
                                .setRebalanceTimeoutMs(200)
                                .build(),
                        false);
        var memberId = stubborn.awaitPartitions(2).getMemberId();

        var other =
                new TestGroupMember(
                        node.channel(), TestGroupMember.of("stubborn", "group-errors").build());

        assertThat(stubborn.awaitError()).isEqualTo(ErrorReason.REBALANCE_TIMED_OUT);
        other.awaitPartitions(2);
        var late =
                new TestGroupMember(
                        node.channel(),
                        TestGroupMember.of("stubborn", "group-errors")
                                .setMemberId(memberId)
                                .build());
        assertThat(late.awaitError()).isEqualTo(ErrorReason.UNKNOWN_MEMBER);
    }

    @Test
    void rejectsCommitForUnassignedPartition() {
        var member =
                new TestGroupMember(
                        node.channel(), TestGroupMember.of("fenced", "group-errors").build());
        var assignment = member.awaitPartitions(2);
        var missing = AssignedPartition.newBuilder(assignment.getPartitions(0)).setPartition(7);

        var response = member.commit(assignment.getMemberEpoch(), missing.build(), 5);

        var error = ApiErrorMapper.toError(response.getError());
        assertThat(error.reason()).isEqualTo(ErrorReason.FENCED_MEMBER_EPOCH);
        assertThat(error.metadata()).containsEntry("rejected_partitions", "group-errors-7");
    }

    @Test
    void rejectsDuplicateInstanceId() {
        var membership = TestGroupMember.of("static", "group-errors").setInstanceId("a").build();
        new TestGroupMember(node.channel(), membership).awaitPartitions(2);

        assertThat(new TestGroupMember(node.channel(), membership).awaitError())
                .isEqualTo(ErrorReason.INSTANCE_ID_IN_USE);
    }

    @Test
    void rejectsDeletionOfNonEmptyOrUnknownGroup() {
        new TestGroupMember(node.channel(), TestGroupMember.of("busy", "group-errors").build())
                .awaitPartitions(2);

        assertThat(deleteError("busy")).isEqualTo(ErrorReason.GROUP_NOT_EMPTY);
        assertThat(deleteError("nobody")).isEqualTo(ErrorReason.UNKNOWN_GROUP);
    }

    private static ErrorReason deleteError(String group) {
        var rejection = new ErrorReason[1];
        assertThatThrownBy(
                        () ->
                                GroupServiceGrpc.newBlockingStub(node.channel())
                                        .deleteGroup(
                                                DeleteGroupRequest.newBuilder()
                                                        .setGroup(group)
                                                        .build()))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        rejected ->
                                rejection[0] =
                                        ApiErrorMapper.toError(StatusProto.fromThrowable(rejected))
                                                .reason());
        return rejection[0];
    }
}
