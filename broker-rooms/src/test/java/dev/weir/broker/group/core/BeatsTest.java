// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import static dev.weir.broker.group.core.GroupFixture.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// Members without streams.
class BeatsTest {

    private final GroupFixture groups = new GroupFixture();

    private static GroupEffect.BeatAnswered answered(GroupEffect effect) {
        return (GroupEffect.BeatAnswered) effect;
    }

    private static Collection<TopicIdPartition> partitions(GroupEffect effect) {
        return answered(effect).partitions().orElseThrow().stream()
                .map(GroupEffect.Given::partition)
                .toList();
    }

    private static GroupEffect refused(GroupEffect effect, GroupRefusal why) {
        return new GroupEffect.CallAnswered(effect.to(), Optional.of(why));
    }

    @Test
    void theFirstAnswerSaysWhatToRead() {
        groups.createTopic("t", 2);

        var first = groups.beat("a", 0, List.of(), "t");

        assertThat(partitions(first)).containsExactly(partition("t", 0), partition("t", 1));
        assertThat(answered(first).epoch()).isEqualTo(1);
        assertThat(answered(groups.beat("a", 1, null, "t")).partitions()).isEmpty();
    }

    @Test
    void aPartitionIsTheNextOnesWhenTheFirstNoLongerNamesIt() {
        groups.createTopic("t", 2);
        groups.beat("a", 0, List.of(), "t");

        var second = groups.beat("b", 0, List.of(), "t");
        assertThat(partitions(second)).isEmpty();
        assertThat(answered(second).isAwaited()).isTrue();
        var fewer = groups.beat("a", 1, null, "t");
        assertThat(partitions(fewer)).hasSize(1);

        // It still reads both, and says so
        groups.beat("a", 2, List.of(partition("t", 0), partition("t", 1)), "t");
        assertThat(partitions(groups.beat("b", 0, List.of(), "t"))).isEmpty();

        groups.beat("a", 2, partitions(fewer), "t");
        var more = groups.beat("b", 2, null, "t");
        assertThat(partitions(more)).hasSize(1).doesNotContainAnyElementsOf(partitions(fewer));
        assertThat(answered(more).isAwaited()).isFalse();
    }

    @Test
    void whoDoesNotKnowItsEpochIsToldAgain() {
        groups.createTopic("t", 2);
        groups.beat("a", 0, List.of(), "t");
        groups.beat("b", 0, List.of(), "t");

        var lost = groups.beat("a", 1, null, "t");
        var again = groups.beat("a", 1, null, "t");

        assertThat(partitions(again)).isEqualTo(partitions(lost)).hasSize(1);
        assertThat(answered(again).epoch()).isEqualTo(answered(lost).epoch());
    }

    @Test
    void whoBeginsAnewCannotCommitWithWhatItKnewBefore() {
        groups.createTopic("t", 1);
        groups.beat("a", 0, List.of(), "t");
        assertThat(commit("a", 1, 10)).isEqualTo(List.of());

        assertThat(partitions(groups.beat("a", 0, List.of(), "t"))).hasSize(1);

        assertThat(commit("a", 1, 5)).isEqualTo(List.of(partition("t", 0)));
        assertThat(commit("a", 2, 11)).isEqualTo(List.of());
    }

    private List<TopicIdPartition> commit(String memberId, int epoch, long offset) {
        var who = new ClassicEvent.Who(memberId, "", epoch);
        var taken = (GroupEffect.ProgressTaken) groups.progress(who, partition("t", 0), offset);
        assertThat(taken.why()).isEmpty();
        return taken.refused();
    }

    @Test
    void isGoneWhenItWasSilentForItsSession() {
        groups.createTopic("t", 1);
        groups.beat("a", 0, List.of(), "t");
        groups.beat("b", 0, List.of(), "t");
        groups.pass(44_000);
        groups.beat("b", 1, null, "t");

        groups.pass(1_000);

        assertThat(partitions(groups.beat("b", 1, null, "t"))).hasSize(1);
        var late = groups.beat("a", 1, null, "t");
        assertThat(late).isEqualTo(refused(late, GroupRefusal.UNKNOWN_MEMBER));
        assertThat(groups.progress(new ClassicEvent.Who("a", "", 1), partition("t", 0), 3))
                .extracting("why")
                .isEqualTo(Optional.of(ClassicRefusal.UNKNOWN_MEMBER));
    }

    @Test
    void anotherCoordinatorWaitsForItsSession() {
        groups.createTopic("t", 1);
        groups.beat("a", 0, List.of(), "t");

        groups.failOver();
        groups.pass(44_999);

        assertThat(answered(groups.beat("a", 1, null, "t")).partitions()).isEmpty();
    }

    @Test
    void sharesWithMembersThatHaveStreams() {
        groups.createTopic("t", 2);
        long stream = groups.join("t");

        groups.beat("a", 0, List.of(), "t");
        groups.settle();

        assertThat(groups.partitions(stream)).hasSize(1);
        assertThat(partitions(groups.beat("a", 1, null, "t"))).hasSize(1);
    }

    @Test
    void whoLooksAfterTheGroupCanDismissAMember() {
        groups.createTopic("t", 2);
        groups.beat("a", "one", 0, List.of(), "t");
        groups.beat("b", 0, List.of(), "t");
        var gone = new ClassicEvent.Who("", "one", 0);

        for (long call = 1_000; call < 1_002; call++) {
            groups.on(new GroupEvent.Classic(new ClassicEvent.Left(call, List.of(gone))));
        }

        assertThat(partitions(groups.beat("b", 1, null, "t"))).hasSize(2);
        assertThat(groups.saidTo(1_000)).containsExactly(left(1_000, Optional.empty()));
        assertThat(groups.saidTo(1_001))
                .containsExactly(left(1_001, Optional.of(ClassicRefusal.UNKNOWN_MEMBER)));
    }

    private static GroupEffect left(long call, Optional<ClassicRefusal> why) {
        return new GroupEffect.ClassicAnswered(call, new ClassicAnswer.Gone(List.of(why)));
    }

    @Test
    void aStaticMembersPartitionsWaitForItIfItSaysSo() {
        groups.createTopic("t", 2);
        groups.beat("a", "one", 0, List.of(), "t");
        var live = groups.beat("b", "one", 0, List.of(), "t");
        assertThat(live).isEqualTo(refused(live, GroupRefusal.INSTANCE_ID_IN_USE));

        groups.ask(call -> new GroupEvent.Parted(call, "a", true));
        groups.beat("c", 0, List.of(), "t");
        var back = groups.beat("b", "one", 0, List.of(), "t");

        assertThat(partitions(back)).hasSize(1);
        groups.ask(call -> new GroupEvent.Parted(call, "b", false));
        assertThat(partitions(groups.beat("c", 1, null, "t"))).hasSize(2);
    }

    private static final TopicIdPartition T0 = partition("t", 0);
    private static final TopicIdPartition T1 = partition("t", 1);

    /// Leaves member a with t-0 in epoch 2 and member b with t-1, both acknowledged.
    private void shareTwoPartitions() {
        groups.createTopic("t", 2);
        groups.beat("a", 0, List.of(), "t");
        groups.beat("a", 1, List.of(T0, T1), "t");
        groups.beat("b", 0, List.of(), "t");
        assertThat(partitions(groups.beat("a", 1, null, "t"))).containsExactly(T0);
        groups.beat("a", 2, List.of(T0), "t");
        assertThat(partitions(groups.beat("b", 1, null, "t"))).containsExactly(T1);
        groups.beat("b", 2, List.of(T1), "t");
    }

    private void leave(String memberId) {
        groups.ask(call -> new GroupEvent.Parted(call, memberId, false));
    }

    @Test
    void restartBetweenTwoHeartbeatsOfAnotherMemberReassignsAtOnce() {
        shareTwoPartitions();
        leave("b");
        assertThat(groups.snapshot().isReconciling()).isTrue();

        assertThat(partitions(groups.beat("c", 0, List.of(), "t"))).containsExactly(T1);
        assertThat(answered(groups.beat("a", 2, null, "t")).partitions()).isEmpty();
        assertThat(groups.snapshot().isReconciling()).isFalse();
    }

    @Test
    void lostAssignmentIsRepeatedBeforeItIsRevoked() {
        shareTwoPartitions();
        leave("b");
        groups.beat("a", 2, null, "t");
        groups.beat("c", 0, List.of(), "t");

        assertThat(partitions(groups.beat("a", 2, List.of(T0), "t"))).containsExactly(T0, T1);
        assertThat(partitions(groups.beat("a", 3, List.of(T0, T1), "t"))).containsExactly(T0);
        groups.beat("a", 4, List.of(T0), "t");
        assertThat(partitions(groups.beat("c", 1, null, "t"))).containsExactly(T1);
    }

    @Test
    void revocationBackToTheLastReportWaitsForTheAcknowledgement() {
        shareTwoPartitions();
        leave("b");
        assertThat(partitions(groups.beat("a", 2, null, "t"))).containsExactly(T0, T1);
        groups.beat("c", 0, List.of(), "t");

        assertThat(answered(groups.beat("a", 3, null, "t")).partitions()).isEmpty();
        assertThat(partitions(groups.beat("a", 3, List.of(T0, T1), "t"))).containsExactly(T0);
    }

    @Test
    void memberThatNeverTakesAPartitionIsAskedForAReportAfterOneSession() {
        shareTwoPartitions();
        leave("b");
        groups.beat("a", 2, null, "t");
        groups.beat("c", 0, List.of(), "t");
        for (int i = 0; i < 3; i++) {
            assertThat(answered(groups.beat("a", 3, null, "t")).partitions()).isEmpty();
            groups.beat("c", 1, null, "t");
            groups.pass(15_000);
        }

        assertThat(partitions(groups.beat("a", 3, null, "t"))).containsExactly(T0);
        assertThat(groups.beat("a", 4, null, "t"))
                .isInstanceOf(GroupEffect.OwnershipRequested.class);
        groups.beat("a", 4, List.of(T0), "t");
        assertThat(partitions(groups.beat("c", 1, null, "t"))).containsExactly(T1);
    }

    @Test
    void newCoordinatorAsksOnceForTheReportThatItWaitsFor() {
        groups.createTopic("t", 2);
        groups.beat("a", 0, List.of(), "t");
        groups.beat("b", 0, List.of(), "t");
        groups.beat("a", 1, null, "t");
        groups.failOver();

        assertThat(groups.beat("a", 2, null, "t"))
                .isInstanceOf(GroupEffect.OwnershipRequested.class);
        assertThat(groups.beat("a", 2, null, "t")).isInstanceOf(GroupEffect.BeatAnswered.class);
    }

    @Test
    void partitionsOfADeletedTopicNeedNoAcknowledgement() {
        shareTwoPartitions();
        groups.deleteTopic("t");
        assertThat(partitions(groups.beat("a", 2, null, "t"))).isEmpty();
        groups.beat("a", 3, null, "t");

        assertThat(groups.snapshot().members().getFirst().state().grants()).isEmpty();
    }

    @Test
    void absentStaticMemberDoesNotHoldBackPartitionsOfOthers() {
        groups.createTopic("t", 2);
        groups.beat("a", "one", 0, List.of(), "t");
        groups.ask(call -> new GroupEvent.Parted(call, "a", true));

        assertThat(partitions(groups.beat("c", 0, List.of(), "t"))).containsExactly(T1);
        assertThat(partitions(groups.beat("b", "one", 0, List.of(), "t"))).containsExactly(T0);
    }

    @Test
    void staticMemberThatLeftCanBeReplacedAfterAFailover() {
        groups.createTopic("t", 2);
        groups.beat("a", "one", 0, List.of(), "t");
        groups.ask(call -> new GroupEvent.Parted(call, "a", true));
        groups.failOver();

        assertThat(partitions(groups.beat("b", "one", 0, List.of(), "t"))).hasSize(2);
    }

    @Test
    void configuredSessionTimeoutAppliesAlsoAfterAFailover() {
        groups.createTopic("t", 1);
        groups.configure("consumer.session.timeout.ms", 6_000);
        groups.beat("a", 0, List.of(), "t");
        assertThat(groups.shard.deadlineMs()).isEqualTo(groups.nowMs + 6_000);

        groups.failOver();
        groups.pass(5_999);
        assertThat(groups.snapshot().members()).hasSize(1);
        groups.pass(1);
        assertThat(groups.snapshot().members()).isEmpty();
    }

    @Test
    void assignmentIntervalPostponesTheNextTargetAssignment() {
        groups.createTopic("t", 2);
        groups.configure("consumer.assignment.interval.ms", 2_000);
        groups.beat("a", 0, List.of(), "t");
        groups.beat("b", 0, List.of(), "t");
        assertThat(groups.shard.deadlineMs()).isEqualTo(groups.nowMs + 2_000);

        groups.pass(1_999);
        assertThat(answered(groups.beat("a", 1, List.of(T0, T1), "t")).partitions()).isEmpty();
        groups.pass(1);
        assertThat(partitions(groups.beat("a", 1, null, "t"))).containsExactly(T0);
    }
}
