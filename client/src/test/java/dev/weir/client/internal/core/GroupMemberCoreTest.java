// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.internal.core.GroupMemberEffect.AbandonStream;
import dev.weir.client.internal.core.GroupMemberEffect.Acknowledge;
import dev.weir.client.internal.core.GroupMemberEffect.AssignmentChanged;
import dev.weir.client.internal.core.GroupMemberEffect.Commit;
import dev.weir.client.internal.core.GroupMemberEffect.CommitFailed;
import dev.weir.client.internal.core.GroupMemberEffect.CommitSucceeded;
import dev.weir.client.internal.core.GroupMemberEffect.Leave;
import dev.weir.client.internal.core.GroupMemberEffect.OpenStream;
import dev.weir.client.internal.core.GroupMemberEffect.ProbeNode;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Tests the [GroupMemberCore] state machine one behavior at a time, by supplying events and
/// checking its effects.
class GroupMemberCoreTest {

    private static final long SECOND_NS = 1_000_000_000L;
    private static final RuntimeException CAUSE = new IllegalStateException("a cause");
    private static final GroupTopicPartition A = new GroupTopicPartition("t", "01", 0);
    private static final GroupTopicPartition B = new GroupTopicPartition("t", "01", 1);

    private long nowNs = SECOND_NS;
    private final GroupMemberCore<String> member = new GroupMemberCore<>(30 * SECOND_NS, 1, nowNs);
    private final List<GroupMemberEffect<String>> effects = new ArrayList<>();
    private long streamId;

    @Test
    void rejoinsWithSameMemberIdAfterDisconnect() {
        tick();
        assertThat(effects).containsExactly(new OpenStream<>(1, ""));
        join(1, A);
        breakStream();
        assertThat(opened()).as("the member backs off before reconnecting").hasSize(1);

        advanceMs(30);

        assertThat(opened()).endsWith(new OpenStream<>(2, "m"));
    }

    @Test
    void newMembershipCommitsNoTransactionBeforeTheConsumerLearnsOfItsLoss() {
        joined(A);
        assertThat(member.prepareTransactionalCommit(Set.of(A))).isNotNull();

        collect(member.rejoin(CAUSE, nowNs));
        advanceMs(30);
        assertThat(opened()).endsWith(new OpenStream<>(2, ""));
        collect(member.onAssignment(streamId, assignment(2, Map.of(A, 7L)), nowNs));

        assertThat(member.prepareTransactionalCommit(Set.of(A))).isNull();
        var change = member.pollChange();
        assertThat(change.lost()).containsExactly(A);
        assertThat(change.added()).containsEntry(A, Optional.of(OffsetAndEpoch.of(7)));
        assertThat(member.prepareTransactionalCommit(Set.of(A))).isNotNull();
    }

    @Test
    void commitOfEarlierOffsetIsSentAfterATransactionalCommit() {
        joined(A);
        commit(5, "before");
        respond(new CommitOutcome.Stored());

        assertThat(member.prepareTransactionalCommit(Set.of(A))).isNotNull();
        commit(5, "after");

        assertThat(commits()).containsExactly(Map.of(A, 5L), Map.of(A, 5L));
    }

    @Test
    void disconnectKeepsAssignment() {
        joined(A);
        breakStream();
        advanceMs(30);
        join(1, A);

        assertThat(effectsOf(AssignmentChanged.class)).isEmpty();
        assertThat(member.pollChange().lost()).isEmpty();
    }

    @Test
    void switchesNodeWhenJoinTimesOut() {
        tick();
        effects.clear();

        advanceMs(5_000);

        assertThat(effects).containsExactly(new AbandonStream<>(), new OpenStream<>(2, ""));
    }

    @Test
    void joinTimeoutDoublesWhileJoinsExpire() {
        advanceMs(0);
        advanceMs(5_000);
        effects.clear();

        advanceMs(9_999);
        assertThat(effects).isEmpty();
        advanceMs(1);

        assertThat(effects).containsExactly(new AbandonStream<>(), new OpenStream<>(3, ""));
    }

    @Test
    void probesIdleNodeAndLeavesItIfUnresponsive() {
        joined(A);
        advanceMs(1_000);
        assertThat(effects).isEmpty();
        advanceMs(1_000);
        assertThat(effects).containsExactly(new ProbeNode<>(1));
        collect(member.onProbeResult(1, true, nowNs));
        advanceMs(2_000);
        effects.clear();

        collect(member.onProbeResult(1, false, nowNs));
        advanceMs(30);

        assertThat(effects).containsExactly(new AbandonStream<>(), new OpenStream<>(2, "m"));
    }

    @Test
    void acknowledgesAdditiveAssignmentWithoutPoll() {
        joined(A);

        join(2, A, B);

        assertThat(effects).contains(new Acknowledge<>(2), new AssignmentChanged<>());
        assertThat(member.pollChange().added()).containsOnlyKeys(B);
    }

    @Test
    void acknowledgesRevocationOnlyAfterRelease() {
        joined(A, B);
        join(2, A);
        assertThat(member.pollChange().revoked()).containsExactly(B);
        assertThat(effectsOf(Acknowledge.class)).isEmpty();

        collect(member.onPartitionsReleased(nowNs));

        assertThat(effects).endsWith(new Acknowledge<>(2));
    }

    @Test
    void acknowledgesRevocationOnlyAfterFinalCommit() {
        joined(A, B);
        join(2, A);
        member.pollChange();
        collect(member.commit(bare(Map.of(B, 9L)), "last", nowNs));
        collect(member.onPartitionsReleased(nowNs));
        assertThat(effectsOf(Acknowledge.class)).isEmpty();

        respond(new CommitOutcome.Stored());

        assertThat(effects).containsSequence(new CommitSucceeded<>("last"), new Acknowledge<>(2));
    }

    @Test
    void releasesUnpolledPartitionWithoutApplication() {
        joined();
        join(2, A);
        join(3);

        assertThat(effects).endsWith(new Acknowledge<>(3));
        assertThat(member.pollChange().added()).isEmpty();
    }

    @Test
    void reassignedPartitionResumesAtPendingCommit() {
        joined(A);
        join(2);
        member.pollChange();
        collect(member.commit(bare(Map.of(A, 100L)), "last", nowNs));
        collect(member.onAssignment(streamId, assignment(3, Map.of(A, 50L)), nowNs));
        collect(member.onPartitionsReleased(nowNs));

        assertThat(member.pollChange().added())
                .containsEntry(A, Optional.of(OffsetAndEpoch.of(100)));
    }

    @Test
    void partitionThatReturnsBeforeItsReleaseIsReportedAsAChange() {
        joined(A);
        join(2);
        member.pollChange();
        join(3, A);
        effects.clear();

        collect(member.onPartitionsReleased(nowNs));

        assertThat(effects).contains(new AssignmentChanged<>());
    }

    @Test
    void reassignedPartitionResumesAtOtherMembersCommit() {
        joined(A);
        commit(100, "mine");
        respond(new CommitOutcome.Stored());
        join(2);
        member.pollChange();
        collect(member.onPartitionsReleased(nowNs));
        collect(member.onAssignment(streamId, assignment(3, Map.of(A, 200L)), nowNs));

        assertThat(member.pollChange().added())
                .containsEntry(A, Optional.of(OffsetAndEpoch.of(200)));
    }

    @Test
    void recreatedTopicIsRevokedAndReassigned() {
        joined(A);
        var again = new GroupTopicPartition("t", "02", 0);
        join(2, again);

        var change = member.pollChange();

        assertThat(change.revoked()).containsExactly(A);
        assertThat(change.added()).containsOnlyKeys(again);
    }

    @Test
    void coalescesCommitsWhileOneIsInFlight() {
        joined(A, B);
        commit(1, "first");
        commit(2, "second");
        collect(member.commit(bare(Map.of(B, 7L)), "other", nowNs));
        commit(3, "third");
        assertThat(commits()).containsExactly(Map.of(A, 1L));

        respond(new CommitOutcome.Stored());

        assertThat(commits()).containsExactly(Map.of(A, 1L), Map.of(A, 3L, B, 7L));
        respond(new CommitOutcome.Stored());
        assertThat(effects)
                .endsWith(
                        new CommitSucceeded<>("second"),
                        new CommitSucceeded<>("other"),
                        new CommitSucceeded<>("third"));
    }

    @Test
    void resentCommitNeverOverwritesNewerOffset() {
        joined(A, B);
        collect(member.commit(bare(Map.of(A, 5L, B, 5L)), "old", nowNs));
        commit(6, "new");
        breakStream();
        advanceMs(30);
        assertThat(commits()).as("no commit is sent before the member has rejoined").hasSize(1);

        join(1, A, B);

        assertThat(commits().getLast()).isEqualTo(Map.of(A, 6L, B, 5L));
        respond(new CommitOutcome.Stored());
        assertThat(effects).contains(new CommitSucceeded<>("old"), new CommitSucceeded<>("new"));
    }

    @Test
    void retriesCommitAfterDelay() {
        joined(A);
        commit(5, "c");
        respond(new CommitOutcome.Retry(100));
        advanceMs(90);
        assertThat(commits()).hasSize(1);

        advanceMs(10);

        assertThat(commits()).containsExactly(Map.of(A, 5L), Map.of(A, 5L));
    }

    @Test
    void rejectionFailsOnlyAffectedCommits() {
        joined(A, B);
        commit(1, "in flight");
        commit(2, "a");
        collect(member.commit(bare(Map.of(B, 7L)), "b", nowNs));
        respond(new CommitOutcome.Stored());

        respond(new CommitOutcome.Rejected(Set.of(B), CAUSE));

        assertThat(effects).endsWith(new CommitSucceeded<>("a"), new CommitFailed<>("b", CAUSE));
    }

    @Test
    void skipsAlreadyCommittedOffsets() {
        collect(member.onTick(nowNs));
        collect(member.onAssignment(1, assignment(1, Map.of(A, 40L)), nowNs));
        member.pollChange();

        commit(40, "again");

        assertThat(commits()).isEmpty();
        assertThat(effects).endsWith(new CommitSucceeded<>("again"));
    }

    @Test
    void commitsTheSameOffsetAgainInAnotherLeaderEpoch() {
        joined(A);
        collect(member.commit(Map.of(A, new OffsetAndEpoch(5, 0)), "lost", nowNs));
        respond(new CommitOutcome.Stored());

        collect(member.commit(Map.of(A, new OffsetAndEpoch(5, 1)), "new", nowNs));

        assertThat(sentCommits.getLast().offsets()).containsEntry(A, new OffsetAndEpoch(5, 1));
    }

    @Test
    void emptyCommitWaitsForEarlierCommits() {
        joined(A);
        commit(1, "one");
        collect(member.commit(Map.of(), "all", nowNs));
        assertThat(effectsOf(CommitSucceeded.class)).isEmpty();

        respond(new CommitOutcome.Stored());

        assertThat(effects).endsWith(new CommitSucceeded<>("one"), new CommitSucceeded<>("all"));
    }

    @Test
    void timedOutCommitFailsAndUnblocksRevocation() {
        joined(A);
        commit(1, "c");
        join(2);
        member.pollChange();
        collect(member.onPartitionsReleased(nowNs));

        advanceMs(30_000);

        assertThat(effects)
                .containsSubsequence(new CommitFailed<>("c", null), new Acknowledge<>(2));
    }

    @Test
    void removedMemberLosesAssignmentAndRejoins() {
        joined(A);
        commit(1, "c");
        collect(member.onStreamEnded(streamId, new MembershipEndReason.Removed(CAUSE), nowNs));
        assertThat(effects).endsWith(new CommitFailed<>("c", CAUSE), new AssignmentChanged<>());
        advanceMs(30);
        assertThat(opened().getLast()).isEqualTo(new OpenStream<>(2, ""));
        join(1, A);

        commit(2, "too late");
        var change = member.pollChange();

        assertThat(effects).endsWith(new CommitFailed<>("too late", CAUSE));
        assertThat(change.lost()).containsExactly(A);
        assertThat(change.added()).containsOnlyKeys(A);
    }

    @Test
    void rejectedMemberDoesNotRetry() {
        tick();
        collect(member.onStreamEnded(1, new MembershipEndReason.Rejected(CAUSE), nowNs));

        advanceMs(60_000);

        assertThat(opened()).hasSize(1);
        assertThat(member.rejection()).isEqualTo(CAUSE);
    }

    @Test
    void leaveSendsRequestAndStopsRejoining() {
        joined(A);
        collect(member.leave(true));
        assertThat(effects).endsWith(new Leave<>());
        breakStream();
        effects.clear();

        advanceMs(60_000);

        assertThat(opened()).isEmpty();
    }

    @Test
    void ignoresEventsFromStaleStream() {
        joined(A);
        commit(1, "c");
        long old = streamId;
        breakStream();
        advanceMs(30);
        effects.clear();

        collect(member.onAssignment(old, assignment(9, Map.of()), nowNs));
        collect(member.onCommitResponse(old, 1, new CommitOutcome.Stored(), nowNs));
        collect(member.onStreamEnded(old, new MembershipEndReason.Removed(CAUSE), nowNs));

        assertThat(effects).isEmpty();
    }

    private void joined(GroupTopicPartition... partitions) {
        tick();
        join(1, partitions);
        member.pollChange();
        effects.clear();
    }

    private void join(long epoch, GroupTopicPartition... partitions) {
        var offsets = new LinkedHashMap<GroupTopicPartition, Long>();
        for (var partition : partitions) {
            offsets.put(partition, null);
        }
        collect(member.onAssignment(Math.max(1, streamId), assignment(epoch, offsets), nowNs));
    }

    private static MemberAssignment assignment(long epoch, Map<GroupTopicPartition, Long> offsets) {
        var partitions = new LinkedHashMap<GroupTopicPartition, Optional<OffsetAndEpoch>>();
        offsets.forEach(
                (partition, offset) ->
                        partitions.put(
                                partition, Optional.ofNullable(offset).map(OffsetAndEpoch::of)));
        return new MemberAssignment("m", epoch, partitions, Set.of());
    }

    private void breakStream() {
        collect(member.onStreamEnded(streamId, new MembershipEndReason.Disconnected(0), nowNs));
    }

    private void commit(long offset, String name) {
        collect(member.commit(bare(Map.of(A, offset)), name, nowNs));
    }

    private void respond(CommitOutcome outcome) {
        collect(member.onCommitResponse(streamId, commitIds().getLast(), outcome, nowNs));
    }

    private void advanceMs(long ms) {
        nowNs += ms * 1_000_000;
        tick();
    }

    private void tick() {
        collect(member.onTick(nowNs));
    }

    private void collect(List<GroupMemberEffect<String>> more) {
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

    private List<Map<GroupTopicPartition, Long>> commits() {
        return sentCommits.stream()
                .map(commit -> mapValues(commit.offsets(), OffsetAndEpoch::offset))
                .toList();
    }

    private static Map<GroupTopicPartition, OffsetAndEpoch> bare(
            Map<GroupTopicPartition, Long> offsets) {
        return mapValues(offsets, OffsetAndEpoch::of);
    }

    private static <V, W> Map<GroupTopicPartition, W> mapValues(
            Map<GroupTopicPartition, V> map, Function<V, W> mapper) {
        var mapped = new LinkedHashMap<GroupTopicPartition, W>();
        map.forEach((partition, value) -> mapped.put(partition, mapper.apply(value)));
        return mapped;
    }

    private List<GroupMemberEffect<String>> opened() {
        return effectsOf(OpenStream.class);
    }

    private List<GroupMemberEffect<String>> effectsOf(Class<?> type) {
        return effects.stream().filter(type::isInstance).toList();
    }
}
