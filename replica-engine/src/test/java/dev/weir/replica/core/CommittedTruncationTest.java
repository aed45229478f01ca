// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.Entry;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/// Tests a follower whose leader lacks committed records. The follower may truncate them only after
/// an unclean election.
class CommittedTruncationTest {

    /// A follower with nine records, the first six committed. Epoch 2 wrote offsets [0, 2), and
    /// epoch 3 the rest.
    private final ReplicaHarness follower =
            new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 6), ReplicaLimits.DEFAULT);

    CommittedTruncationTest() {
        follower.log.epochs = new LeaderEpochHistory(List.of(new Entry(2, 0), new Entry(3, 2)));
    }

    /// Makes the replica a follower and returns the session that it opens.
    ///
    /// @param uncleanEpoch the last leader epoch whose leader may have started without committed
    ///   records
    private ReplicationSessionId follow(int leaderEpoch, int uncleanEpoch) {
        return follow(leaderEpoch, uncleanEpoch, List.of(OTHER, NODE), List.of());
    }

    private ReplicationSessionId follow(
            int leaderEpoch, int uncleanEpoch, List<Integer> isr, List<Integer> elr) {
        return follow(
                AssignmentBuilder.of(
                                Stream.of(OTHER, NODE)
                                        .map(
                                                n ->
                                                        new AssignedReplica(
                                                                n,
                                                                incarnation(n),
                                                                directory(n),
                                                                true))
                                        .toList())
                        .leader(OTHER)
                        .epochs(leaderEpoch, leaderEpoch)
                        .isr(isr)
                        .elr(elr)
                        .uncleanEpoch(uncleanEpoch)
                        .build());
    }

    private ReplicationSessionId follow(PartitionAssignment assignment) {
        follower.image(assignment, config(Durability.FSYNC, 1));
        return follower.sent(ReplicaMessage.OpenSession.class).getLast().session();
    }

    private void diverged(int uncleanEpoch, long end) {
        var session = follow(5, uncleanEpoch);
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, end, false));
    }

    private void truncateTo(long end) {
        assertThat(follower.take(ReplicaEffect.TruncateTo.class))
                .containsExactly(new ReplicaEffect.TruncateTo(end));
        follower.endOffset = end;
        follower.step(new ReplicaEvent.Truncated(end));
    }

    private static ReplicaMessage.Reset reset(ReplicationSessionId session, long logStart) {
        return new ReplicaMessage.Reset(
                session, 5, logStart, ByteBuffer.allocate(4), ByteBuffer.allocate(1));
    }

    private void assertKeepsLog(long leaderEnd) {
        assertThat(follower.take(ReplicaEffect.ReportIncompleteLeader.class))
                .containsExactly(new ReplicaEffect.ReportIncompleteLeader(OTHER, 5, leaderEnd, 6));
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.ResetTo.class)).isEmpty();
        assertThat(follower.replica.view().isAheadOfLeader()).isTrue();
        assertThat(follower.replica.view().logEndOffset()).isEqualTo(9);
    }

    @Test
    void keepsCommittedRecordsThatLeaderLacks() {
        diverged(0, 4);
        assertKeepsLog(4);
    }

    @Test
    void elrMemberWithTheLongerLogAsksToLeadInsteadOfTruncating() {
        var session = follow(5, 0, List.of(OTHER), List.of(NODE));

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 7, true));

        assertThat(follower.take(ReplicaEffect.ReportIncompleteLeader.class))
                .singleElement()
                .matches(ReplicaEffect.ReportIncompleteLeader::isLossUncertain);
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(follower.replica.view().isAheadOfLeader()).as("not a finding").isFalse();
    }

    @Test
    void fencedElrMemberKeepsTheLongerLogWithoutAskingToLead() {
        var leader = new AssignedReplica(OTHER, incarnation(OTHER), directory(OTHER), true);
        var fenced = new AssignedReplica(NODE, incarnation(NODE), directory(NODE), false);
        var alone = AssignmentBuilder.of(leader, fenced).epochs(5, 5).isr(List.of(OTHER));
        var session = follow(alone.elr(List.of(NODE)).build());

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 7, true));

        assertThat(follower.take(ReplicaEffect.ReportIncompleteLeader.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
    }

    @Test
    void replicaOutsideTheElrTruncatesTheLongerLog() {
        var alone = assignment(OTHER, 5, 5, List.of(OTHER, NODE, 3), List.of(OTHER));
        var session = follow(AssignmentBuilder.from(alone).elr(List.of(3)).build());

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 7, true));

        truncateTo(7);
    }

    @Test
    void elrMemberTruncatesALongerLogFromBeforeAnUncleanElection() {
        var session = follow(5, 4, List.of(OTHER), List.of(NODE));

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 7, true));

        truncateTo(7);
    }

    @Test
    void elrMemberTruncatesUncommittedRecordsForALeaderThatHasLaterOnes() {
        var session = follow(5, 0, List.of(OTHER), List.of(NODE));

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 7, false));

        truncateTo(7);
    }

    @Test
    void isrMemberTruncatesUncommittedRecordsAfterAFailover() {
        follower.receive(OTHER, new ReplicaMessage.Diverged(follow(5, 0), 5, 3, 7, true));

        truncateTo(7);
    }

    @Test
    void leaderAfterAQuorumRecoveryIsNoEvidenceAgainstEarlierRecords() {
        follow(5, 2);
        assertThat(follower.replica.firstCompleteEpoch()).isEqualTo(2);

        follow(5 + RecoveredLeaderEpochs.SKIPPED, 2);

        assertThat(follower.replica.firstCompleteEpoch())
                .isBetween(1_000, RecoveredLeaderEpochs.SKIPPED);
    }

    @Test
    void rejectsResetBelowHighWatermark() {
        follower.receive(OTHER, reset(follow(5, 0), 4));
        assertKeepsLog(4);
    }

    @Test
    void earlierUncleanElectionDoesNotPermitTruncation() {
        diverged(3, 4);
        assertKeepsLog(4);
    }

    @Test
    void retriesWithBackoffAndReportsEachTime() {
        diverged(0, 4);
        assertKeepsLog(4);
        for (var pauseMs : List.of(500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000)) {
            follower.tick(pauseMs - 1);
            assertThat(follower.sent(ReplicaMessage.OpenSession.class)).isEmpty();
            follower.tick(1);
            var again = follower.sent(ReplicaMessage.OpenSession.class).getLast();
            assertThat(again.highWatermark()).isEqualTo(6);
            follower.receive(OTHER, new ReplicaMessage.Diverged(again.session(), 5, 3, 4, false));
            assertKeepsLog(4);
        }
    }

    @Test
    void followsNextLeaderThatHasTheRecords() {
        diverged(0, 4);

        var session = follow(6, 0);
        follower.receive(OTHER, new ReplicaMessage.Push(session, 6, 9, PushedBatches.NONE, 9, 0));

        assertThat(follower.replica.view().isAheadOfLeader()).isFalse();
        assertThat(follower.sent(ReplicaMessage.Ack.class)).hasSize(1);
    }

    @Test
    void truncatesAndReportsAfterUncleanElection() {
        diverged(4, 4);
        truncateTo(4);

        assertThat(follower.take(ReplicaEffect.ReportCommittedTruncation.class))
                .containsExactly(new ReplicaEffect.ReportCommittedTruncation(6, 4));
        assertThat(follower.take(ReplicaEffect.ReportIncompleteLeader.class)).isEmpty();
        assertThat(follower.highWatermark()).isEqualTo(4);
    }

    @Test
    void truncatesUncommittedRecordsWithoutReport() {
        diverged(0, 6);
        truncateTo(6);

        assertThat(follower.take(ReplicaEffect.ReportCommittedTruncation.class)).isEmpty();
    }

    @Test
    void resetsWhenLeaderDeletedCommittedRecords() {
        var reset = reset(follow(5, 0), 12);
        follower.receive(OTHER, reset);

        assertThat(follower.take(ReplicaEffect.ResetTo.class))
                .containsExactly(new ReplicaEffect.ResetTo(reset));
    }

    @Test
    void uncommittedRecordsOfLaterEpochDoNotPreventTruncationAfterUncleanElection() {
        follower.log.epochs = follower.log.epochs.assign(4, 7);

        diverged(4, 4);

        truncateTo(4);
    }
}
