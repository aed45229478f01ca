// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AssignedPartition;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.DeleteGroupRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.broker.TestNode;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.net.ErrorMapping;

import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

/// What members and callers of groups are told when it cannot be done.
class GroupErrorsTest {

    private static TestNode node;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestNode.start(directory, Map.of());
        AdminServiceGrpc.newBlockingStub(node.channel())
                .createTopic(CreateTopicRequest.newBuilder().setName("t").setPartitions(2).build());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void aSecondStreamOfAMemberEndsTheFirst() {
        var first = new TestMember(node.channel(), TestMember.of("moved", "t").build());
        var memberId = first.awaitPartitions(2).getMemberId();

        var again =
                new TestMember(
                        node.channel(), TestMember.of("moved", "t").setMemberId(memberId).build());

        again.awaitPartitions(2);
        assertThat(first.awaitError()).isEqualTo(ErrorReason.MEMBER_MOVED);
    }

    @Test
    void aMemberThatDoesNotLetGoIsRemovedAndNotKnownAfterwards() {
        var stubborn =
                new TestMember(
                        node.channel(),
                        TestMember.of("stubborn", "t").setRebalanceTimeoutMs(200).build(),
                        false);
        var memberId = stubborn.awaitPartitions(2).getMemberId();

        var other = new TestMember(node.channel(), TestMember.of("stubborn", "t").build());

        assertThat(stubborn.awaitError()).isEqualTo(ErrorReason.REBALANCE_TIMED_OUT);
        other.awaitPartitions(2);
        var late =
                new TestMember(
                        node.channel(),
                        TestMember.of("stubborn", "t").setMemberId(memberId).build());
        assertThat(late.awaitError()).isEqualTo(ErrorReason.UNKNOWN_MEMBER);
    }

    @Test
    void offsetsOfOthersPartitionsAreNotCommitted() {
        var member = new TestMember(node.channel(), TestMember.of("fenced", "t").build());
        var assignment = member.awaitPartitions(2);
        var missing = AssignedPartition.newBuilder(assignment.getPartitions(0)).setPartition(7);

        var answer = member.commit(assignment.getMemberEpoch(), missing.build(), 5);

        var error = ErrorMapping.toError(answer.getError());
        assertThat(error.reason()).isEqualTo(ErrorReason.FENCED_MEMBER_EPOCH);
        assertThat(error.metadata()).containsEntry("rejected_partitions", "t-7");
    }

    @Test
    void twoLiveMembersCannotHaveOneInstanceId() {
        var membership = TestMember.of("static", "t").setInstanceId("a").build();
        new TestMember(node.channel(), membership).awaitPartitions(2);

        assertThat(new TestMember(node.channel(), membership).awaitError())
                .isEqualTo(ErrorReason.INSTANCE_ID_IN_USE);
    }

    @Test
    void aGroupIsForgottenOnlyWithoutMembers() {
        new TestMember(node.channel(), TestMember.of("busy", "t").build()).awaitPartitions(2);

        assertThat(deleting("busy")).isEqualTo(ErrorReason.GROUP_NOT_EMPTY);
        assertThat(deleting("nobody")).isEqualTo(ErrorReason.UNKNOWN_GROUP);
    }

    private static ErrorReason deleting(String group) {
        var refusal = new ErrorReason[1];
        assertThatThrownBy(
                        () ->
                                GroupServiceGrpc.newBlockingStub(node.channel())
                                        .deleteGroup(
                                                DeleteGroupRequest.newBuilder()
                                                        .setGroup(group)
                                                        .build()))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        refused ->
                                refusal[0] =
                                        ErrorMapping.toError(StatusProto.fromThrowable(refused))
                                                .reason());
        return refusal[0];
    }
}
