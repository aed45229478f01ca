// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import static dev.weir.broker.service.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// Tests group members that use heartbeat requests (KIP-848) instead of a gRPC stream.
class HeartbeatMembersTest {

    private final GroupFixture groups = new GroupFixture();

    private static GroupEffect.HeartbeatResponse heartbeatResponse(GroupEffect effect) {
        return (GroupEffect.HeartbeatResponse) effect;
    }

    private static Collection<TopicIdPartition> partitions(GroupEffect effect) {
        return heartbeatResponse(effect).partitions().orElseThrow().stream()
                .map(GroupEffect.AssignedPartition::partition)
                .toList();
    }

    private static GroupEffect rejected(GroupEffect effect, GroupError error) {
        return new GroupEffect.StatusResponse(effect.recipient(), Optional.of(error));
    }

    @Test
    void firstHeartbeatReturnsAssignment() {
        groups.createTopic("t", 2);

        var first = groups.heartbeat("a", 0, List.of(), "t");

        assertThat(partitions(first)).containsExactly(partition("t", 0), partition("t", 1));
        assertThat(heartbeatResponse(first).epoch()).isEqualTo(1);
        assertThat(heartbeatResponse(groups.heartbeat("a", 1, null, "t")).partitions()).isEmpty();
    }

    @Test
    void partitionMovesAfterOwnerStopsReportingIt() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", 0, List.of(), "t");

        var second = groups.heartbeat("b", 0, List.of(), "t");
        assertThat(partitions(second)).isEmpty();
        assertThat(heartbeatResponse(second).hasPendingPartitions()).isTrue();
        var fewer = groups.heartbeat("a", 1, null, "t");
        assertThat(partitions(fewer)).hasSize(1);

        // Member a still reports both partitions as owned.
        groups.heartbeat("a", 2, List.of(partition("t", 0), partition("t", 1)), "t");
        assertThat(partitions(groups.heartbeat("b", 0, List.of(), "t"))).isEmpty();

        groups.heartbeat("a", 2, partitions(fewer), "t");
        var more = groups.heartbeat("b", 2, null, "t");
        assertThat(partitions(more)).hasSize(1).doesNotContainAnyElementsOf(partitions(fewer));
        assertThat(heartbeatResponse(more).hasPendingPartitions()).isFalse();
    }

    @Test
    void staleEpochReceivesAssignmentAgain() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", 0, List.of(), "t");
        groups.heartbeat("b", 0, List.of(), "t");

        var lost = groups.heartbeat("a", 1, null, "t");
        var again = groups.heartbeat("a", 1, null, "t");

        assertThat(partitions(again)).isEqualTo(partitions(lost)).hasSize(1);
        assertThat(heartbeatResponse(again).epoch()).isEqualTo(heartbeatResponse(lost).epoch());
    }

    @Test
    void rejoinFencesCommitsFromEarlierEpoch() {
        groups.createTopic("t", 1);
        groups.heartbeat("a", 0, List.of(), "t");
        assertThat(commit("a", 1, 10)).isEqualTo(List.of());

        assertThat(partitions(groups.heartbeat("a", 0, List.of(), "t"))).hasSize(1);

        assertThat(commit("a", 1, 5)).isEqualTo(List.of(partition("t", 0)));
        assertThat(commit("a", 2, 11)).isEqualTo(List.of());
    }

    private List<TopicIdPartition> commit(String memberId, int epoch, long offset) {
        var identity = new ClassicRequest.MemberIdentity(memberId, "", epoch);
        var response =
                (GroupEffect.OffsetCommitResponse)
                        groups.commitOffset(identity, partition("t", 0), offset);
        assertThat(response.error()).isEmpty();
        return response.rejected();
    }

    @Test
    void removesMemberAfterSessionTimeout() {
        groups.createTopic("t", 1);
        groups.heartbeat("a", 0, List.of(), "t");
        groups.heartbeat("b", 0, List.of(), "t");
        groups.advanceTime(44_000);
        groups.heartbeat("b", 1, null, "t");

        groups.advanceTime(1_000);

        assertThat(partitions(groups.heartbeat("b", 1, null, "t"))).hasSize(1);
        var late = groups.heartbeat("a", 1, null, "t");
        assertThat(late).isEqualTo(rejected(late, GroupError.UNKNOWN_MEMBER));
        assertThat(
                        groups.commitOffset(
                                new ClassicRequest.MemberIdentity("a", "", 1),
                                partition("t", 0),
                                3))
                .extracting("error")
                .isEqualTo(Optional.of(ClassicGroupError.UNKNOWN_MEMBER));
    }

    @Test
    void memberKeepsFullSessionAfterFailover() {
        groups.createTopic("t", 1);
        groups.heartbeat("a", 0, List.of(), "t");

        groups.failOver();
        groups.advanceTime(44_999);

        assertThat(heartbeatResponse(groups.heartbeat("a", 1, null, "t")).partitions()).isEmpty();
    }

    @Test
    void sharesPartitionsWithStreamMembers() {
        groups.createTopic("t", 2);
        long stream = groups.join("t");

        groups.heartbeat("a", 0, List.of(), "t");
        groups.acknowledgeUntilStable();

        assertThat(groups.partitions(stream)).hasSize(1);
        assertThat(partitions(groups.heartbeat("a", 1, null, "t"))).hasSize(1);
    }

    @Test
    void adminCanRemoveMember() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", "one", 0, List.of(), "t");
        groups.heartbeat("b", 0, List.of(), "t");
        var gone = new ClassicRequest.MemberIdentity("", "one", 0);

        for (long call = 1_000; call < 1_002; call++) {
            groups.handle(new GroupEvent.Classic(new ClassicRequest.Leave(call, List.of(gone))));
        }

        assertThat(partitions(groups.heartbeat("b", 1, null, "t"))).hasSize(2);
        assertThat(groups.effectsFor(1_000))
                .containsExactly(leaveResponse(1_000, Optional.empty()));
        assertThat(groups.effectsFor(1_001))
                .containsExactly(
                        leaveResponse(1_001, Optional.of(ClassicGroupError.UNKNOWN_MEMBER)));
    }

    private static GroupEffect leaveResponse(long call, Optional<ClassicGroupError> error) {
        return new GroupEffect.ClassicReply(call, new ClassicResponse.Left(List.of(error)));
    }

    @Test
    void temporaryLeaveKeepsStaticMembersPartitions() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", "one", 0, List.of(), "t");
        var live = groups.heartbeat("b", "one", 0, List.of(), "t");
        assertThat(live).isEqualTo(rejected(live, GroupError.INSTANCE_ID_IN_USE));

        groups.request(call -> new GroupEvent.LeaveGroup(call, "a", true));
        groups.heartbeat("c", 0, List.of(), "t");
        var back = groups.heartbeat("b", "one", 0, List.of(), "t");

        assertThat(partitions(back)).hasSize(1);
        groups.request(call -> new GroupEvent.LeaveGroup(call, "b", false));
        assertThat(partitions(groups.heartbeat("c", 1, null, "t"))).hasSize(2);
    }

    private static final TopicIdPartition T0 = partition("t", 0);
    private static final TopicIdPartition T1 = partition("t", 1);

    /// Leaves member a with t-0 in epoch 2 and member b with t-1, both acknowledged.
    private void shareTwoPartitions() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", 0, List.of(), "t");
        groups.heartbeat("a", 1, List.of(T0, T1), "t");
        groups.heartbeat("b", 0, List.of(), "t");
        assertThat(partitions(groups.heartbeat("a", 1, null, "t"))).containsExactly(T0);
        groups.heartbeat("a", 2, List.of(T0), "t");
        assertThat(partitions(groups.heartbeat("b", 1, null, "t"))).containsExactly(T1);
        groups.heartbeat("b", 2, List.of(T1), "t");
    }

    private void leave(String memberId) {
        groups.request(call -> new GroupEvent.LeaveGroup(call, memberId, false));
    }

    @Test
    void restartBetweenTwoHeartbeatsOfAnotherMemberReassignsAtOnce() {
        shareTwoPartitions();
        leave("b");
        assertThat(groups.snapshot().isReconciling()).isTrue();

        assertThat(partitions(groups.heartbeat("c", 0, List.of(), "t"))).containsExactly(T1);
        assertThat(heartbeatResponse(groups.heartbeat("a", 2, null, "t")).partitions()).isEmpty();
        assertThat(groups.snapshot().isReconciling()).isFalse();
    }

    /// A heartbeat response or an acknowledgement is lost during a rebalance with
    /// `group.protocol=consumer` (KAFKA-17170).
    @Test
    void lostAssignmentIsRepeatedBeforeItIsRevoked() {
        shareTwoPartitions();
        leave("b");
        groups.heartbeat("a", 2, null, "t");
        groups.heartbeat("c", 0, List.of(), "t");

        assertThat(partitions(groups.heartbeat("a", 2, List.of(T0), "t"))).containsExactly(T0, T1);
        assertThat(partitions(groups.heartbeat("a", 3, List.of(T0, T1), "t"))).containsExactly(T0);
        groups.heartbeat("a", 4, List.of(T0), "t");
        assertThat(partitions(groups.heartbeat("c", 1, null, "t"))).containsExactly(T1);
    }

    @Test
    void revocationBackToTheLastReportWaitsForTheAcknowledgement() {
        shareTwoPartitions();
        leave("b");
        assertThat(partitions(groups.heartbeat("a", 2, null, "t"))).containsExactly(T0, T1);
        groups.heartbeat("c", 0, List.of(), "t");

        assertThat(heartbeatResponse(groups.heartbeat("a", 3, null, "t")).partitions()).isEmpty();
        assertThat(partitions(groups.heartbeat("a", 3, List.of(T0, T1), "t"))).containsExactly(T0);
    }

    @Test
    void memberThatNeverTakesAPartitionIsAskedForAReportAfterOneSession() {
        shareTwoPartitions();
        leave("b");
        groups.heartbeat("a", 2, null, "t");
        groups.heartbeat("c", 0, List.of(), "t");
        for (int i = 0; i < 3; i++) {
            assertThat(heartbeatResponse(groups.heartbeat("a", 3, null, "t")).partitions())
                    .isEmpty();
            groups.heartbeat("c", 1, null, "t");
            groups.advanceTime(15_000);
        }

        assertThat(partitions(groups.heartbeat("a", 3, null, "t"))).containsExactly(T0);
        assertThat(groups.heartbeat("a", 4, null, "t"))
                .isInstanceOf(GroupEffect.OwnershipRequested.class);
        groups.heartbeat("a", 4, List.of(T0), "t");
        assertThat(partitions(groups.heartbeat("c", 1, null, "t"))).containsExactly(T1);
    }

    @Test
    void newCoordinatorAsksOnceForTheReportThatItWaitsFor() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", 0, List.of(), "t");
        groups.heartbeat("b", 0, List.of(), "t");
        groups.heartbeat("a", 1, null, "t");
        groups.failOver();

        assertThat(groups.heartbeat("a", 2, null, "t"))
                .isInstanceOf(GroupEffect.OwnershipRequested.class);
        assertThat(groups.heartbeat("a", 2, null, "t"))
                .isInstanceOf(GroupEffect.HeartbeatResponse.class);
    }

    @Test
    void partitionsOfADeletedTopicNeedNoAcknowledgement() {
        shareTwoPartitions();
        groups.deleteTopic("t");
        assertThat(partitions(groups.heartbeat("a", 2, null, "t"))).isEmpty();
        groups.heartbeat("a", 3, null, "t");

        assertThat(groups.snapshot().members().getFirst().state().ownership()).isEmpty();
    }

    @Test
    void absentStaticMemberDoesNotHoldBackPartitionsOfOthers() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", "one", 0, List.of(), "t");
        groups.request(call -> new GroupEvent.LeaveGroup(call, "a", true));

        assertThat(partitions(groups.heartbeat("c", 0, List.of(), "t"))).containsExactly(T1);
        assertThat(partitions(groups.heartbeat("b", "one", 0, List.of(), "t"))).containsExactly(T0);
    }

    @Test
    void staticMemberThatLeftCanBeReplacedAfterAFailover() {
        groups.createTopic("t", 2);
        groups.heartbeat("a", "one", 0, List.of(), "t");
        groups.request(call -> new GroupEvent.LeaveGroup(call, "a", true));
        groups.failOver();

        assertThat(partitions(groups.heartbeat("b", "one", 0, List.of(), "t"))).hasSize(2);
    }

    @Test
    void configuredSessionTimeoutAppliesAlsoAfterAFailover() {
        groups.createTopic("t", 1);
        groups.configure("consumer.session.timeout.ms", 6_000);
        groups.heartbeat("a", 0, List.of(), "t");
        assertThat(groups.shard.deadlineMs()).isEqualTo(groups.nowMs + 6_000);

        groups.failOver();
        groups.advanceTime(5_999);
        assertThat(groups.snapshot().members()).hasSize(1);
        groups.advanceTime(1);
        assertThat(groups.snapshot().members()).isEmpty();
    }

    @Test
    void assignmentIntervalPostponesTheNextTargetAssignment() {
        groups.createTopic("t", 2);
        groups.configure("consumer.assignment.interval.ms", 2_000);
        groups.heartbeat("a", 0, List.of(), "t");
        groups.heartbeat("b", 0, List.of(), "t");
        assertThat(groups.shard.deadlineMs()).isEqualTo(groups.nowMs + 2_000);

        groups.advanceTime(1_999);
        assertThat(heartbeatResponse(groups.heartbeat("a", 1, List.of(T0, T1), "t")).partitions())
                .isEmpty();
        groups.advanceTime(1);
        assertThat(partitions(groups.heartbeat("a", 1, null, "t"))).containsExactly(T0);
    }
}
