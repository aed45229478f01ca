// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.core.MemberEffect.Acknowledge;
import dev.weir.client.core.MemberEffect.AskNode;
import dev.weir.client.core.MemberEffect.Changed;
import dev.weir.client.core.MemberEffect.Commit;
import dev.weir.client.core.MemberEffect.Committed;
import dev.weir.client.core.MemberEffect.GiveUpStream;
import dev.weir.client.core.MemberEffect.Leave;
import dev.weir.client.core.MemberEffect.NotCommitted;
import dev.weir.client.core.MemberEffect.OpenStream;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// Each rule of a member on its own.
class GroupMemberTest {

    private static final long SECOND_NS = 1_000_000_000L;
    private static final RuntimeException CAUSE = new IllegalStateException("a cause");
    private static final GroupPartition A = new GroupPartition("t", "01", 0);
    private static final GroupPartition B = new GroupPartition("t", "01", 1);

    private long nowNs = SECOND_NS;
    private final GroupMember<String> member = new GroupMember<>(30 * SECOND_NS, 1, nowNs);
    private final List<MemberEffect<String>> effects = new ArrayList<>();
    private long streamId;

    @Test
    void joinsAsANewMemberAndAfterABreakAsTheSame() {
        tick();
        assertThat(effects).containsExactly(new OpenStream<>(1, ""));
        join(1, A);
        breakStream();
        assertThat(opened()).as("not at the very moment").hasSize(1);

        passMs(30);

        assertThat(opened()).endsWith(new OpenStream<>(2, "m"));
    }

    @Test
    void aBrokenStreamTakesNothingAwayFromTheProgram() {
        joined(A);
        breakStream();
        passMs(30);
        join(1, A);

        assertThat(only(Changed.class)).isEmpty();
        assertThat(member.take().lost()).isEmpty();
    }

    @Test
    void aNodeThatTakesNobodyInIsLeftForAnother() {
        tick();
        effects.clear();

        passMs(5_000);

        assertThat(effects).containsExactly(new GiveUpStream<>(), new OpenStream<>(2, ""));
    }

    @Test
    void joinTimeoutDoublesWhileJoinsExpire() {
        passMs(0);
        passMs(5_000);
        effects.clear();

        passMs(9_999);
        assertThat(effects).isEmpty();
        passMs(1);

        assertThat(effects).containsExactly(new GiveUpStream<>(), new OpenStream<>(3, ""));
    }

    @Test
    void aNodeThatFallsSilentIsAskedAndLeftWhenItDoesNotAnswer() {
        joined(A);
        passMs(1_000);
        assertThat(effects).isEmpty();
        passMs(1_000);
        assertThat(effects).containsExactly(new AskNode<>(1));
        keep(member.onNodeAsked(1, true, nowNs));
        passMs(2_000);
        effects.clear();

        keep(member.onNodeAsked(1, false, nowNs));
        passMs(30);

        assertThat(effects).containsExactly(new GiveUpStream<>(), new OpenStream<>(2, "m"));
    }

    @Test
    void anAssignmentThatOnlyAddsIsAcknowledgedWhileTheProgramIsBusy() {
        joined(A);

        join(2, A, B);

        assertThat(effects).contains(new Acknowledge<>(2), new Changed<>());
        assertThat(member.take().added()).containsOnlyKeys(B);
    }

    @Test
    void whatIsTakenAwayIsAcknowledgedOnlyAfterTheProgramLetGo() {
        joined(A, B);
        join(2, A);
        assertThat(member.take().revoked()).containsExactly(B);
        assertThat(only(Acknowledge.class)).isEmpty();

        keep(member.released(nowNs));

        assertThat(effects).endsWith(new Acknowledge<>(2));
    }

    @Test
    void whatIsTakenAwayIsAcknowledgedOnlyAfterItsLastCommitIsStored() {
        joined(A, B);
        join(2, A);
        member.take();
        keep(member.commit(Map.of(B, 9L), "last", nowNs));
        keep(member.released(nowNs));
        assertThat(only(Acknowledge.class)).isEmpty();

        answer(new CommitOutcome.Stored());

        assertThat(effects).containsSequence(new Committed<>("last"), new Acknowledge<>(2));
    }

    @Test
    void aPartitionThatWasNeverTakenIsGivenBackWithoutTheProgram() {
        joined();
        join(2, A);
        join(3);

        assertThat(effects).endsWith(new Acknowledge<>(3));
        assertThat(member.take().added()).isEmpty();
    }

    @Test
    void aPartitionThatComesBackBeforeItWentGoesOnAtItsLastCommit() {
        joined(A);
        join(2);
        member.take();
        keep(member.commit(Map.of(A, 100L), "last", nowNs));
        keep(member.onAssignment(streamId, assignment(3, Map.of(A, 50L)), nowNs));
        keep(member.released(nowNs));

        assertThat(member.take().added()).containsEntry(A, OptionalLong.of(100));
    }

    @Test
    void aPartitionThatOthersHadGoesOnAtTheirCommit() {
        joined(A);
        commit(100, "mine");
        answer(new CommitOutcome.Stored());
        join(2);
        member.take();
        keep(member.released(nowNs));
        keep(member.onAssignment(streamId, assignment(3, Map.of(A, 200L)), nowNs));

        assertThat(member.take().added()).containsEntry(A, OptionalLong.of(200));
    }

    @Test
    void aTopicMadeAnewUnderItsNameIsAnotherPartition() {
        joined(A);
        var again = new GroupPartition("t", "02", 0);
        join(2, again);

        var change = member.take();

        assertThat(change.revoked()).containsExactly(A);
        assertThat(change.added()).containsOnlyKeys(again);
    }

    @Test
    void oneCommitIsOnItsWayAndTheOthersAreMergedToTheNewest() {
        joined(A, B);
        commit(1, "first");
        commit(2, "second");
        keep(member.commit(Map.of(B, 7L), "other", nowNs));
        commit(3, "third");
        assertThat(commits()).containsExactly(Map.of(A, 1L));

        answer(new CommitOutcome.Stored());

        assertThat(commits()).containsExactly(Map.of(A, 1L), Map.of(A, 3L, B, 7L));
        answer(new CommitOutcome.Stored());
        assertThat(effects)
                .endsWith(
                        new Committed<>("second"),
                        new Committed<>("other"),
                        new Committed<>("third"));
    }

    @Test
    void anUnansweredCommitIsSentAgainButNeverOverANewerOne() {
        joined(A, B);
        keep(member.commit(Map.of(A, 5L, B, 5L), "old", nowNs));
        commit(6, "new");
        breakStream();
        passMs(30);
        assertThat(commits()).as("nothing before the member is known again").hasSize(1);

        join(1, A, B);

        assertThat(commits().getLast()).isEqualTo(Map.of(A, 6L, B, 5L));
        answer(new CommitOutcome.Stored());
        assertThat(effects).contains(new Committed<>("old"), new Committed<>("new"));
    }

    @Test
    void aCommitThatCannotBeStoredNowIsSentAgainLater() {
        joined(A);
        commit(5, "c");
        answer(new CommitOutcome.Again(100));
        passMs(90);
        assertThat(commits()).hasSize(1);

        passMs(10);

        assertThat(commits()).containsExactly(Map.of(A, 5L), Map.of(A, 5L));
    }

    @Test
    void aRefusalIsToldToThoseWhoseOffsetsItConcerns() {
        joined(A, B);
        commit(1, "on its way");
        commit(2, "a");
        keep(member.commit(Map.of(B, 7L), "b", nowNs));
        answer(new CommitOutcome.Stored());

        answer(new CommitOutcome.Refused(Set.of(B), CAUSE));

        assertThat(effects).endsWith(new Committed<>("a"), new NotCommitted<>("b", CAUSE));
    }

    @Test
    void whatTheGroupHasAlreadyIsNotSent() {
        keep(member.onTick(nowNs));
        keep(member.onAssignment(1, assignment(1, Map.of(A, 40L)), nowNs));
        member.take();

        commit(40, "again");

        assertThat(commits()).isEmpty();
        assertThat(effects).endsWith(new Committed<>("again"));
    }

    @Test
    void aCommitWithoutOffsetsWaitsForThoseBefore() {
        joined(A);
        commit(1, "one");
        keep(member.commit(Map.of(), "all", nowNs));
        assertThat(only(Committed.class)).isEmpty();

        answer(new CommitOutcome.Stored());

        assertThat(effects).endsWith(new Committed<>("one"), new Committed<>("all"));
    }

    @Test
    void aCommitThatNobodyAnswersFailsInTimeAndHoldsNoPartitionBack() {
        joined(A);
        commit(1, "c");
        join(2);
        member.take();
        keep(member.released(nowNs));

        passMs(30_000);

        assertThat(effects)
                .containsSubsequence(new NotCommitted<>("c", null), new Acknowledge<>(2));
    }

    @Test
    void aMemberThatWasRemovedLosesEverythingAndJoinsAnew() {
        joined(A);
        commit(1, "c");
        keep(member.onStreamEnded(streamId, new MembershipEnd.Removed(CAUSE), nowNs));
        assertThat(effects).endsWith(new NotCommitted<>("c", CAUSE), new Changed<>());
        passMs(30);
        assertThat(opened().getLast()).isEqualTo(new OpenStream<>(2, ""));
        join(1, A);

        commit(2, "too late");
        var change = member.take();

        assertThat(effects).endsWith(new NotCommitted<>("too late", CAUSE));
        assertThat(change.lost()).containsExactly(A);
        assertThat(change.added()).containsOnlyKeys(A);
    }

    @Test
    void aMemberThatIsRefusedDoesNotTryAgain() {
        tick();
        keep(member.onStreamEnded(1, new MembershipEnd.Refused(CAUSE), nowNs));

        passMs(60_000);

        assertThat(opened()).hasSize(1);
        assertThat(member.refusal()).isEqualTo(CAUSE);
    }

    @Test
    void aMemberThatLeavesSaysSoAndDoesNotComeBack() {
        joined(A);
        keep(member.leave(true));
        assertThat(effects).endsWith(new Leave<>());
        breakStream();
        effects.clear();

        passMs(60_000);

        assertThat(opened()).isEmpty();
    }

    @Test
    void whatAnOldStreamSaysMeansNothing() {
        joined(A);
        commit(1, "c");
        long old = streamId;
        breakStream();
        passMs(30);
        effects.clear();

        keep(member.onAssignment(old, assignment(9, Map.of()), nowNs));
        keep(member.onCommitAnswer(old, 1, new CommitOutcome.Stored(), nowNs));
        keep(member.onStreamEnded(old, new MembershipEnd.Removed(CAUSE), nowNs));

        assertThat(effects).isEmpty();
    }

    private void joined(GroupPartition... partitions) {
        tick();
        join(1, partitions);
        member.take();
        effects.clear();
    }

    private void join(long epoch, GroupPartition... partitions) {
        var offsets = new LinkedHashMap<GroupPartition, Long>();
        for (var partition : partitions) {
            offsets.put(partition, null);
        }
        keep(member.onAssignment(Math.max(1, streamId), assignment(epoch, offsets), nowNs));
    }

    private static GroupAssignment assignment(long epoch, Map<GroupPartition, Long> offsets) {
        var partitions = new LinkedHashMap<GroupPartition, OptionalLong>();
        offsets.forEach(
                (partition, offset) ->
                        partitions.put(
                                partition,
                                offset == null ? OptionalLong.empty() : OptionalLong.of(offset)));
        return new GroupAssignment("m", epoch, partitions, Set.of());
    }

    private void breakStream() {
        keep(member.onStreamEnded(streamId, new MembershipEnd.Broken(0), nowNs));
    }

    private void commit(long offset, String name) {
        keep(member.commit(Map.of(A, offset), name, nowNs));
    }

    private void answer(CommitOutcome outcome) {
        keep(member.onCommitAnswer(streamId, commitIds().getLast(), outcome, nowNs));
    }

    private void passMs(long ms) {
        nowNs += ms * 1_000_000;
        tick();
    }

    private void tick() {
        keep(member.onTick(nowNs));
    }

    private void keep(List<MemberEffect<String>> more) {
        effects.addAll(more);
        for (var effect : more) {
            if (effect instanceof OpenStream<String> open) {
                streamId = open.streamId();
            } else if (effect instanceof Commit<String> commit) {
                sentCommits.add(commit);
            }
        }
    }

    private final List<Commit<String>> sentCommits = new ArrayList<>();

    private List<Long> commitIds() {
        return sentCommits.stream().map(Commit::requestId).toList();
    }

    private List<Map<GroupPartition, Long>> commits() {
        return sentCommits.stream().map(Commit::offsets).toList();
    }

    private List<MemberEffect<String>> opened() {
        return only(OpenStream.class);
    }

    private List<MemberEffect<String>> only(Class<?> type) {
        return effects.stream().filter(type::isInstance).toList();
    }
}
