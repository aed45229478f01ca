// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Tests which ISR changes a leader proposes, and how a pending proposal holds back the high
/// watermark until its outcome is known.
class IsrProposalTrackerTest {

    private static final List<Integer> ALL = List.of(NODE, OTHER, 3);
    private static final UUID NEXT_INCARNATION = new UUID(101, OTHER);
    private static final long LAG_MS = ReplicaLimits.DEFAULT_LAG_TIME_MAX_MS;

    private final ReplicaHarness leader = new ReplicaHarness();

    private void image(int partitionEpoch, List<Integer> isr) {
        leader.image(assignment(NODE, 1, partitionEpoch, ALL, isr), config(Durability.FSYNC, 1));
    }

    private static PartitionAssignment image(
            int partitionEpoch, UUID incarnationOfOther, boolean eligible) {
        var replicas = new ArrayList<AssignedReplica>();
        for (var node : ALL) {
            var incarnation = node == OTHER ? incarnationOfOther : incarnation(node);
            replicas.add(
                    new AssignedReplica(
                            node, incarnation, directory(node), node != OTHER || eligible));
        }
        return AssignmentBuilder.of(replicas)
                .leader(NODE)
                .epochs(1, partitionEpoch)
                .isr(List.of(NODE, 3))
                .build();
    }

    private void syncFollower(int node, long end) {
        leader.open(node, 7, 1, end, end == 0 ? -1 : 1);
        leader.ack(node, 7, 1, end, end);
    }

    private static IsrMember member(int node) {
        return new IsrMember(node, incarnation(node));
    }

    private List<ReplicaEffect.ProposeIsr> proposals() {
        return leader.take(ReplicaEffect.ProposeIsr.class);
    }

    private ReplicaEffect.ProposeIsr proposal() {
        var proposals = proposals();
        assertThat(proposals).hasSize(1);
        return proposals.getFirst();
    }

    /// Starts with the leader and node 3 in the ISR, lets `OTHER` catch up, and returns the
    /// proposal to add it.
    private ReplicaEffect.ProposeIsr proposeExpansion() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);
        syncFollower(OTHER, 0);
        return proposal();
    }

    /// Writes one record that the leader and node 3 have, but the joining follower lacks.
    private void writeWithoutJoiningFollower() {
        leader.produce("a", plain(1), Acks.ALL);
        leader.flush();
        leader.ack(3, 7, 1, 1, 1);
    }

    @Test
    void proposesCaughtUpFollowerWithIncarnations() {
        var proposal = proposeExpansion();

        assertThat(proposal.leaderEpoch()).isEqualTo(1);
        assertThat(proposal.partitionEpoch()).isEqualTo(1);
        assertThat(proposal.isr()).containsExactly(member(NODE), member(OTHER), member(3));
    }

    @Test
    void pendingMemberHoldsBackHighWatermark() {
        proposeExpansion();

        writeWithoutJoiningFollower();

        assertThat(leader.highWatermark()).isZero();
        leader.ack(OTHER, 7, 1, 1, 1);
        assertThat(leader.highWatermark()).isEqualTo(1);
    }

    @Test
    void rejectedProposalStaysPending() {
        var proposal = proposeExpansion();
        writeWithoutJoiningFollower();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(), new AlterIsrOutcome.Rejected(false, 1)));

        assertThat(leader.highWatermark()).isZero();
        assertThat(proposals()).isEmpty();
        leader.tick(IsrProposalTracker.RETRY_MS);
        assertThat(proposal()).isEqualTo(proposal);
    }

    @Test
    void timedOutProposalStaysPendingAndIsRetried() {
        var proposal = proposeExpansion();
        writeWithoutJoiningFollower();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(), new AlterIsrOutcome.Unknown()));
        assertThat(leader.highWatermark()).isZero();
        leader.tick(0);
        assertThat(proposal()).isEqualTo(proposal);
        leader.tick(IsrProposalTracker.RETRY_MS);

        assertThat(leader.highWatermark()).isZero();
        assertThat(proposal()).isEqualTo(proposal);
    }

    @Test
    void retryKeepsOriginalIncarnation() {
        var proposal = proposeExpansion();

        leader.image(image(1, NEXT_INCARNATION, true), config(Durability.FSYNC, 1));
        leader.tick(IsrProposalTracker.RETRY_MS);

        assertThat(proposal()).isEqualTo(proposal);
    }

    @Test
    void ineligibleMemberRejectionReproposesCommittedIsr() {
        var proposal = proposeExpansion();
        writeWithoutJoiningFollower();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(), new AlterIsrOutcome.Rejected(true, 1)));
        leader.tick(IsrProposalTracker.RETRY_MS);

        var next = proposal();
        assertThat(next.isr()).containsExactly(member(NODE), member(3));
        assertThat(next.partitionEpoch()).isEqualTo(1);
        assertThat(next.proposalNumber()).isGreaterThan(proposal.proposalNumber());
        leader.ack(3, 7, 1, 1, 1);
        assertThat(leader.highWatermark()).isZero();
        // The accepted proposal raises the partition epoch, so the first one can no longer be
        // committed.
        leader.step(
                new ReplicaEvent.IsrResponse(
                        next.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, List.of(NODE, 3), List.of())));
        assertThat(leader.highWatermark()).isEqualTo(1);
    }

    @Test
    void ignoresRejectionOfEarlierProposal() {
        var proposal = proposeExpansion();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber() - 1, new AlterIsrOutcome.Rejected(true, 1)));
        leader.tick(IsrProposalTracker.RETRY_MS);

        assertThat(proposal()).isEqualTo(proposal);
    }

    @Test
    void acceptedProposalUpdatesIsr() {
        var proposal = proposeExpansion();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, ALL, List.of())));

        assertThat(leader.replica.view().isr()).isEqualTo(ALL);
        assertThat(leader.replica.view().partitionEpoch()).isEqualTo(2);
        writeWithoutJoiningFollower();
        assertThat(leader.highWatermark()).isZero();
    }

    /// `min.insync.replicas` was raised to 3, but this leader's metadata does not show it yet. The
    /// controller keeps the removed member in the ELR, although it lacks the records.
    @Test
    void nonEmptyElrHoldsBackHighWatermark() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);
        leader.tick(LAG_MS + 1);
        var removal = proposal();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        removal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, List.of(NODE, 3), List.of(OTHER))));
        assertThat(leader.highWatermark()).isZero();

        image(3, List.of(NODE, 3));
        assertThat(leader.highWatermark()).isEqualTo(2);
    }

    @Test
    void ignoresResponseWithStalePartitionEpoch() {
        var proposal = proposeExpansion();
        image(3, List.of(NODE, 3));

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, List.of(NODE), List.of())));

        assertThat(leader.replica.view().isr()).containsExactly(NODE, 3);
        assertThat(leader.replica.view().partitionEpoch()).isEqualTo(3);
    }

    @Test
    void ignoresImageOlderThanResponse() {
        var proposal = proposeExpansion();
        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, ALL, List.of())));

        image(1, List.of(NODE, 3));

        assertThat(leader.replica.view().isr()).isEqualTo(ALL);
        assertThat(leader.replica.view().partitionEpoch()).isEqualTo(2);
    }

    @Test
    void ignoresResponseOfOtherLeaderEpoch() {
        var proposal = proposeExpansion();
        leader.image(assignment(NODE, 2, 4, ALL, List.of(NODE, 3)), config(Durability.FSYNC, 1));

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 9, ALL, List.of())));

        assertThat(leader.replica.view().isr()).containsExactly(NODE, 3);
    }

    @Test
    void higherPartitionEpochClearsPendingProposal() {
        proposeExpansion();
        writeWithoutJoiningFollower();
        assertThat(leader.highWatermark()).isZero();

        image(2, List.of(NODE, 3));

        assertThat(leader.highWatermark()).isEqualTo(1);
    }

    @Test
    void samePartitionEpochKeepsPendingProposal() {
        proposeExpansion();
        writeWithoutJoiningFollower();

        image(1, List.of(NODE, 3));

        assertThat(leader.highWatermark()).isZero();
    }

    // ---- ISR expansion

    @Test
    void doesNotAddFollowerBelowHighWatermark() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);
        writeWithoutJoiningFollower();
        assertThat(leader.highWatermark()).isEqualTo(1);

        syncFollower(OTHER, 0);
        assertThat(proposals()).isEmpty();
        leader.ack(OTHER, 7, 1, 1, 1);

        assertThat(proposals()).hasSize(1);
    }

    @Test
    void doesNotAddFollowerBelowEpochStart() {
        var later = new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 4), ReplicaLimits.DEFAULT);
        later.image(assignment(NODE, 4, 1, ALL, List.of(NODE, 3)), config(Durability.FSYNC, 1));
        later.open(OTHER, 7, 4, 4, 3);

        later.ack(OTHER, 7, 4, 8, 8);
        assertThat(later.take(ReplicaEffect.ProposeIsr.class)).isEmpty();
        later.ack(OTHER, 7, 4, 9, 9);

        assertThat(later.take(ReplicaEffect.ProposeIsr.class)).hasSize(1);
    }

    @Test
    void fsyncTopicRequiresDurableOffsetToJoin() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);
        writeWithoutJoiningFollower();
        leader.open(OTHER, 7, 1, 0, -1);

        leader.ack(OTHER, 7, 1, 1, 0);
        assertThat(proposals()).isEmpty();
        leader.ack(OTHER, 7, 1, 1, 1);

        assertThat(proposals()).hasSize(1);
    }

    @Test
    void doesNotAddFollowerWithoutAck() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);

        leader.open(OTHER, 7, 1, 0, -1);
        leader.tick(50);

        assertThat(proposals()).isEmpty();
    }

    @Test
    void doesNotAddFollowerOnCatchUpLane() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);

        leader.open(OTHER, 7, 1, ReplicationLane.CATCHING_UP, 0, -1);
        leader.ack(OTHER, 7, 1, 0, 0);
        assertThat(proposals()).isEmpty();
        leader.open(OTHER, 8, 1, ReplicationLane.IN_SYNC, 0, -1);
        leader.ack(OTHER, 8, 1, 0, 0);

        assertThat(proposals()).hasSize(1);
    }

    @Test
    void doesNotAddFollowerWithBrokenLink() {
        leader.image(image(1, incarnation(OTHER), false), config(Durability.FSYNC, 1));
        syncFollower(3, 0);
        syncFollower(OTHER, 0);
        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));

        leader.image(image(1, incarnation(OTHER), true), config(Durability.FSYNC, 1));

        assertThat(proposals()).isEmpty();
    }

    @Test
    void doesNotAddFencedFollower() {
        leader.image(image(1, incarnation(OTHER), false), config(Durability.FSYNC, 1));
        syncFollower(3, 0);
        syncFollower(OTHER, 0);
        assertThat(proposals()).isEmpty();

        leader.image(image(1, incarnation(OTHER), true), config(Durability.FSYNC, 1));

        assertThat(proposals()).hasSize(1);
    }

    // ---- ISR shrinking

    private void allInSyncAndTwoRecords() {
        image(1, ALL);
        syncFollower(OTHER, 0);
        syncFollower(3, 0);
        leader.produce("a", plain(2), Acks.ALL);
        leader.flush();
    }

    @Test
    void removesMemberThatExceedsLagTime() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);

        leader.tick(LAG_MS);
        assertThat(proposals()).isEmpty();
        leader.tick(1);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void pauseOfTheLeaderDoesNotCountAsLagOfItsFollowers() {
        allInSyncAndTwoRecords();

        leader.nowMs += 100 * LAG_MS;
        leader.tick(0);
        leader.ack(3, 7, 1, 2, 2);
        assertThat(proposals()).isEmpty();

        leader.tick(FollowerSessionManager.PAUSE_MS);
        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void keepsMembersWhoseDisksAreAsSlowAsTheLeaders() {
        image(1, ALL);
        syncFollower(OTHER, 0);
        syncFollower(3, 0);
        leader.produce("a", plain(2), Acks.ALL);

        leader.tick(12_000);
        leader.flush();
        leader.tick(23_000);
        leader.ack(3, 7, 1, 2, 2);
        assertThat(proposals()).isEmpty();

        leader.tick(1_001);
        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void oneFastFlushOfASlowLeaderDoesNotRemoveAnEquallySlowMember() {
        image(1, ALL);
        syncFollower(OTHER, 0);
        syncFollower(3, 0);
        leader.produce("slow", plain(2), Acks.ALL);
        leader.tick(6_000);
        leader.flush();
        leader.produce("fast", plain(2), Acks.ALL);
        leader.flush();
        leader.ack(3, 7, 1, 4, 4);

        leader.tick(6_000);
        assertThat(proposals()).isEmpty();

        leader.tick(4_000);
        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void keepsMemberThatReceivesLargeBatchForThreeLagTimes() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);

        for (int i = 0; i < 6; i++) {
            leader.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));
            leader.tick(LAG_MS / 2);
        }
        assertThat(proposals()).isEmpty();
        leader.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));
        leader.tick(50);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void removesMemberOneLagTimeAfterItsTransferStopped() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);
        leader.tick(LAG_MS / 2);
        leader.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));

        leader.tick(LAG_MS);
        assertThat(proposals()).isEmpty();
        leader.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.CATCHING_UP));
        leader.tick(1);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void measuresLagOnOffsetUsedByHighWatermark() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);

        leader.tick(LAG_MS / 2);
        leader.ack(OTHER, 7, 1, 2, 1);
        leader.tick(LAG_MS / 2 + 1);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void keepsMemberThatKeepsUpWithGrowingLog() {
        allInSyncAndTwoRecords();

        for (var i = 0; i < 40; i++) {
            leader.produce("more" + i, plain(2), Acks.LEADER);
            leader.flush();
            leader.ack(3, 7, 1, 2L * i + 2, 2L * i + 2);
            leader.ack(OTHER, 7, 1, 2L * i + 2, 2L * i + 2);
            leader.tick(LAG_MS / 2);
        }

        assertThat(proposals()).isEmpty();
    }

    @Test
    void idlePeriodDoesNotCountAsLag() {
        image(1, ALL);
        syncFollower(OTHER, 0);
        syncFollower(3, 0);

        leader.nowMs += 100 * LAG_MS;
        leader.produce("a", plain(2), Acks.ALL);
        leader.tick(1);
        assertThat(proposals()).isEmpty();
        // Idle time is not lag either when a caught-up follower opens a new session.
        leader.flush();
        leader.ack(3, 7, 1, 2, 2);
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.nowMs += 100 * LAG_MS;
        leader.open(OTHER, 8, 1, 2, 1);
        leader.tick(1);

        assertThat(proposals()).isEmpty();
    }

    @Test
    void durabilityChangeRestartsLagTime() {
        leader.image(assignment(NODE, 1, 1, ALL, ALL), config(Durability.REPLICATED, 1));
        syncFollower(OTHER, 0);
        syncFollower(3, 0);
        leader.produce("a", plain(2), Acks.ALL);
        leader.ack(3, 7, 1, 2, 0);
        leader.ack(OTHER, 7, 1, 2, 0);
        leader.nowMs += 100 * LAG_MS;

        leader.image(assignment(NODE, 1, 2, ALL, ALL), config(Durability.FSYNC, 1));
        leader.tick(1);

        assertThat(proposals()).isEmpty();
    }

    @Test
    void removesMemberThatNeverOpensSession() {
        image(1, ALL);
        syncFollower(3, 0);
        assertThat(leader.replica.view().wantsTicks()).isTrue();

        leader.tick(LAG_MS + 1);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void removedMemberHoldsBackHighWatermarkUntilCommitted() {
        allInSyncAndTwoRecords();
        leader.ack(3, 7, 1, 2, 2);
        leader.tick(LAG_MS + 1);
        var proposal = proposal();
        assertThat(leader.highWatermark()).isZero();

        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, List.of(NODE, 3), List.of())));

        assertThat(leader.highWatermark()).isEqualTo(2);
    }

    @Test
    void doesNotReaddLaggingMemberWithoutProgress() {
        leader.image(assignment(NODE, 1, 1, ALL, ALL), config(Durability.FSYNC, 3));
        syncFollower(OTHER, 0);
        syncFollower(3, 0);
        leader.produce("a", plain(2), Acks.ALL);
        leader.flush();
        leader.ack(3, 7, 1, 2, 2);
        leader.tick(LAG_MS + 1);
        var removal = proposal();

        // Below the minimum ISR size the high watermark stops, at an offset that the lagging
        // follower has already reached.
        leader.step(
                new ReplicaEvent.IsrResponse(
                        removal.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, 2, List.of(NODE, 3), List.of())));
        leader.tick(1);

        assertThat(proposals()).isEmpty();
        leader.ack(OTHER, 7, 1, 2, 2);
        assertThat(proposals()).hasSize(1);
    }

    @Test
    void replacesLaggingMemberWithCaughtUpFollowerInOneProposal() {
        image(1, List.of(NODE, 3));
        syncFollower(3, 0);
        leader.produce("a", plain(2), Acks.ALL);
        leader.flush();
        leader.tick(LAG_MS);
        leader.nowMs++;

        syncFollower(OTHER, 2);

        assertThat(proposal().isr()).containsExactly(member(NODE), member(OTHER));
    }

    @Test
    void overloadedLeaderRepeatsAProposalLessOften() {
        leader.timeoutExtensionMs = 2_000;
        var proposal = proposeExpansion();

        leader.tick(4_499);
        assertThat(proposals()).isEmpty();

        leader.tick(1);
        assertThat(proposals()).containsExactly(proposal);
    }

    @Test
    void overloadedLeaderToleratesAtMostThreeTimesTheLag() {
        leader.timeoutExtensionMs = 8_000;
        image(1, ALL);
        syncFollower(3, 0);
        writeWithoutJoiningFollower();

        leader.tick(3 * LAG_MS);
        assertThat(proposals()).isEmpty();

        leader.tick(1);
        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void isrOfAnIdlePartitionShrinksOnlyAfterTheOverload() {
        leader.timeoutExtensionMs = FollowerSessionManager.OVERLOAD_EXTENSION_MS;
        image(1, ALL);
        syncFollower(3, 0);

        leader.tick(10 * LAG_MS);
        assertThat(proposals()).isEmpty();

        leader.timeoutExtensionMs = 0;
        leader.tick(1);
        assertThat(proposal().isr()).containsExactly(member(NODE), member(3));
    }

    @Test
    void leaderIsCaughtUpInItsEpochOnceItHasAppended() {
        image(1, ALL);
        assertThat(leader.replica.isCaughtUpInCurrentEpoch()).isFalse();

        leader.log.epochs = leader.log.epochs.assign(1, 0);

        assertThat(leader.replica.isCaughtUpInCurrentEpoch()).isTrue();
    }
}
