// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;
import static dev.weir.replica.core.ReplicaHarness.plain;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.status.ReplicaProgress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests a leader that receives late, misdirected or inconsistent input from other replicas and the
/// controller. No such input may commit a record or stop the replica.
class UnexpectedReplicationInputTest {

    private static final int UNKNOWN_NODE = 9;
    private static final List<Integer> ALL = List.of(NODE, OTHER, 3);
    private static final List<Integer> ISR = List.of(NODE, OTHER);
    private static final ReplicationLane LANE = ReplicationLane.IN_SYNC;
    private static final long LAG_MS = ReplicaLimits.DEFAULT_LAG_TIME_MAX_MS;

    private final ReplicaHarness leader = new ReplicaHarness();

    /// The leader has flushed two records, which `OTHER` has not acknowledged.
    UnexpectedReplicationInputTest() {
        leader.image(assignment(NODE, 1, 1, ALL, ISR), PartitionConfig.DEFAULT);
        leader.open(OTHER, 7, 1, 0, -1);
        leader.produce("a", plain(2), Acks.ALL);
        leader.flush();
        leader.otherEffects.clear();
    }

    private void respond(long proposalNumber, AlterIsrOutcome outcome) {
        leader.step(new ReplicaEvent.IsrResponse(proposalNumber, outcome));
    }

    private List<ReplicaEffect.ProposeIsr> proposals() {
        return leader.take(ReplicaEffect.ProposeIsr.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {NODE, UNKNOWN_NODE})
    void ignoresEventsOfNodeThatIsNotAFollower(int node) {
        leader.open(node, 7, 0, 0, -1);
        leader.ack(node, 7, 1, 2, 2);
        leader.step(new ReplicaEvent.LinkBroken(node, LANE));
        leader.step(new ReplicaEvent.SlowTransfer(node, LANE));
        leader.step(new ReplicaEvent.PushFailed(node, session(node, 7)));

        assertThat(leader.otherEffects).isEmpty();
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void releasesPushOfFormerLeader() {
        var batches = new ReplicaHarness.Pushed(1, 0);

        leader.receive(OTHER, new ReplicaMessage.Push(session(NODE, 1), 0, 2, batches, 2, 0));

        assertThat(leader.otherEffects).containsExactly(new ReplicaEffect.ReleasePushed(batches));
    }

    @Test
    void rejectsSessionAfterThePartitionHasLostItsLeader() {
        var leaderless = assignment(PartitionAssignment.NO_LEADER, 2, 2, ALL, List.of());
        leader.image(leaderless, PartitionConfig.DEFAULT);
        leader.otherEffects.clear();

        leader.open(OTHER, 8, 1, 2, 1);

        assertThat(leader.sent(ReplicaMessage.class))
                .containsExactly(new ReplicaMessage.Rejected(session(OTHER, 8), 2));
    }

    @Test
    void ignoresFingerprintThatWasReadInAnEarlierEpoch() {
        var open =
                new ReplicaMessage.OpenSession(
                        session(OTHER, 8), 1, directory(OTHER), LANE, 2, 1, 0, false);
        leader.image(assignment(NODE, 2, 2, ALL, ISR), PartitionConfig.DEFAULT);
        leader.otherEffects.clear();

        leader.step(new ReplicaEvent.FingerprintRead(OTHER, open, LogFingerprint.NONE));

        assertThat(leader.otherEffects).isEmpty();
    }

    @Test
    void endsSessionOfFollowerThatFlushedMoreThanItAppended() {
        leader.ack(OTHER, 7, 1, 1, 2);

        assertThat(leader.sent(ReplicaMessage.Rejected.class)).hasSize(1);
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void requestOfUnregisteredIncarnationDoesNotEndTheCurrentSession() {
        var other = new ReplicationSessionId(new UUID(1, 1), 1);

        leader.receive(
                OTHER,
                new ReplicaMessage.OpenSession(other, 1, directory(OTHER), LANE, 0, -1, 0, false));
        leader.ack(OTHER, 7, 1, 2, 2);

        assertThat(leader.sent(ReplicaMessage.Rejected.class))
                .containsExactly(new ReplicaMessage.Rejected(other, 1));
        assertThat(leader.highWatermark()).isEqualTo(2);
    }

    @Test
    void slowTransferWithoutAPushStreamDoesNotKeepFollowerInIsr() {
        leader.step(new ReplicaEvent.LinkBroken(OTHER, LANE));
        leader.tick(LAG_MS);

        leader.step(new ReplicaEvent.SlowTransfer(OTHER, LANE));
        leader.tick(1);

        assertThat(proposals().getFirst().isr())
                .extracting(IsrMember::nodeId)
                .containsExactly(NODE);
    }

    @Test
    void slowTransferDoesNotLetLaggingFollowerJoinIsr() {
        leader.open(3, 7, 1, 0, -1);
        leader.nowMs += LAG_MS + 1;

        leader.step(new ReplicaEvent.SlowTransfer(3, LANE));
        leader.ack(3, 7, 1, 0, 0);

        assertThat(proposals()).isEmpty();
    }

    @Test
    void stopsPushingToFollowerThatIsNoLongerAssigned() {
        leader.open(3, 7, 1, 0, -1);

        leader.image(assignment(NODE, 1, 2, ISR, ISR), PartitionConfig.DEFAULT);

        assertThat(leader.take(ReplicaEffect.StopPush.class))
                .containsExactly(new ReplicaEffect.StopPush(3));
        assertThat(leader.replica.report(leader.nowMs).replicas())
                .extracting(ReplicaProgress::nodeId)
                .isEqualTo(ISR);
    }

    @Test
    void keepsEarlySessionRequestsOfReplicasButOnlyAFewOfUnknownNodes() {
        var unknown = IntStream.range(100, 120).boxed().toList();
        unknown.forEach(node -> leader.open(node, 7, 2, 0, -1));
        leader.open(3, 7, 2, 0, -1);

        leader.image(assignment(NODE, 1, 2, ALL, ISR), PartitionConfig.DEFAULT);
        assertThat(leader.otherEffects).isEmpty();
        var replicas = Stream.concat(ALL.stream(), unknown.stream()).toList();
        leader.image(assignment(NODE, 2, 3, replicas, ISR), PartitionConfig.DEFAULT);

        assertThat(leader.take(ReplicaEffect.StartPush.class))
                .extracting(ReplicaEffect.StartPush::follower)
                .hasSize(1 + 16)
                .contains(3);
    }

    @Test
    void ignoresIsrResponseThatOmitsTheLeader() {
        respond(1, new AlterIsrOutcome.Accepted(1, 2, List.of(OTHER), List.of()));

        assertThat(leader.replica.view().isr()).isEqualTo(ISR);
    }

    @Test
    void unknownMemberInIsrResponseHoldsBackCommitsAndConfirmations() {
        var unconfirmed =
                AssignmentBuilder.from(assignment(NODE, 1, 2, ALL, ISR)).fsyncUnconfirmed(true);
        leader.image(unconfirmed.build(), PartitionConfig.DEFAULT);

        respond(1, new AlterIsrOutcome.Accepted(1, 3, List.of(NODE, UNKNOWN_NODE), List.of()));
        var removal = proposals().getFirst();
        respond(removal.proposalNumber(), new AlterIsrOutcome.Rejected(true, 3));
        leader.tick(IsrProposalTracker.RETRY_MS);

        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.take(ReplicaEffect.ConfirmFsync.class)).isEmpty();
        assertThat(proposals().getFirst().isr())
                .contains(new IsrMember(UNKNOWN_NODE, AssignedReplica.UNREGISTERED));
    }

    @Test
    void ignoresResponsesToProposalsThatAreNotPending() {
        respond(1, new AlterIsrOutcome.Rejected(true, 1));
        respond(1, new AlterIsrOutcome.Unknown());
        leader.tick(1);
        assertThat(proposals()).isEmpty();

        leader.tick(LAG_MS);
        var pending = proposals().getFirst();
        respond(pending.proposalNumber() - 1, new AlterIsrOutcome.Unknown());
        leader.tick(1);
        assertThat(proposals()).isEmpty();
    }

    @Test
    void caughtUpFollowerThatIsFencedNeedsNoTicks() {
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.step(new ReplicaEvent.LinkBroken(OTHER, LANE));
        var self = new AssignedReplica(NODE, incarnation(NODE), directory(NODE), true);
        var fenced = new AssignedReplica(OTHER, incarnation(OTHER), directory(OTHER), false);

        leader.image(AssignmentBuilder.of(self, fenced).build(), PartitionConfig.DEFAULT);

        assertThat(leader.replica.view().wantsTicks()).isFalse();
    }
}
