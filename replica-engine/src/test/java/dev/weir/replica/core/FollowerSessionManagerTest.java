// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;
import static dev.weir.replica.core.ReplicaHarness.plain;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// Tests the leader's side of replication: which follower sessions it accepts, and which
/// acknowledgements count toward the high watermark.
class FollowerSessionManagerTest {

    private static final UUID NEXT_INCARNATION = new UUID(101, OTHER);

    private final ReplicaHarness leader = new ReplicaHarness();

    @BeforeEach
    void becomeLeader() {
        leader.image(bothInSync(1, 1), config(Durability.FSYNC, 1));
    }

    private static PartitionAssignment bothInSync(int leaderEpoch, int partitionEpoch) {
        return assignment(
                NODE, leaderEpoch, partitionEpoch, List.of(NODE, OTHER), List.of(NODE, OTHER));
    }

    private static PartitionAssignment withFollowerIncarnation(
            UUID incarnation, int partitionEpoch) {
        return AssignmentBuilder.of(
                        new AssignedReplica(NODE, incarnation(NODE), directory(NODE), true),
                        new AssignedReplica(OTHER, incarnation, directory(OTHER), true))
                .leader(NODE)
                .epochs(1, partitionEpoch)
                .isr(List.of(NODE, OTHER))
                .build();
    }

    /// Appends three records to the leader's log without flushing them.
    private void appendThreeRecords() {
        leader.produce("a", plain(3), Acks.ALL);
    }

    private List<ReplicaEffect.StartPush> startedPushes() {
        return leader.take(ReplicaEffect.StartPush.class);
    }

    private List<ReplicaMessage.Rejected> rejections() {
        return leader.sent(ReplicaMessage.Rejected.class);
    }

    @Test
    void pushesFromFollowerLogEnd() {
        appendThreeRecords();

        leader.open(OTHER, 7, 1, 2, 1);

        assertThat(startedPushes())
                .containsExactly(
                        new ReplicaEffect.StartPush(
                                OTHER, session(OTHER, 7), ReplicationLane.IN_SYNC, 2));
    }

    @Test
    void sendsDivergedToDivergedFollowerWithoutPushing() {
        appendThreeRecords();

        leader.open(OTHER, 7, 1, 5, 1);

        assertThat(leader.sent(ReplicaMessage.Diverged.class))
                .containsExactly(new ReplicaMessage.Diverged(session(OTHER, 7), 1, 1, 3, true));
        assertThat(startedPushes()).isEmpty();
    }

    @Test
    void sendsResetToFollowerBelowLogStart() {
        var trimmed =
                new ReplicaHarness(new RecoveredLogState(5, 9, 9, 0, 5), ReplicaLimits.DEFAULT);
        trimmed.image(bothInSync(1, 1), config(Durability.FSYNC, 1));

        trimmed.open(OTHER, 7, 1, 0, -1);

        assertThat(trimmed.sent(ReplicaMessage.Reset.class))
                .singleElement()
                .satisfies(reset -> assertThat(reset.logStart()).isEqualTo(5))
                .satisfies(reset -> assertThat(reset.session()).isEqualTo(session(OTHER, 7)));
    }

    @Test
    void rejectsUnregisteredIncarnation() {
        leader.receive(
                OTHER,
                new ReplicaMessage.OpenSession(
                        new ReplicationSessionId(NEXT_INCARNATION, 7),
                        1,
                        directory(OTHER),
                        ReplicationLane.IN_SYNC,
                        0,
                        -1,
                        0,
                        false));

        assertThat(startedPushes()).isEmpty();
        assertThat(rejections())
                .containsExactly(
                        new ReplicaMessage.Rejected(
                                new ReplicationSessionId(NEXT_INCARNATION, 7), 1));
    }

    @Test
    void rejectsSessionOfOtherDirectory() {
        leader.receive(
                OTHER,
                new ReplicaMessage.OpenSession(
                        session(OTHER, 7),
                        1,
                        new UUID(9, 9),
                        ReplicationLane.IN_SYNC,
                        0,
                        -1,
                        0,
                        false));

        assertThat(startedPushes()).isEmpty();
        assertThat(rejections()).hasSize(1);
    }

    @Test
    void rejectsOlderEpochAndIgnoresNonReplica() {
        leader.image(bothInSync(2, 2), config(Durability.FSYNC, 1));

        leader.open(OTHER, 7, 1, 0, -1);
        leader.open(3, 7, 2, 0, -1);

        assertThat(startedPushes()).isEmpty();
        assertThat(rejections()).containsExactly(new ReplicaMessage.Rejected(session(OTHER, 7), 2));
    }

    @Test
    void defersSessionOfNewerEpochUntilImageArrives() {
        leader.open(OTHER, 7, 2, 0, -1);
        assertThat(leader.otherEffects).isEmpty();

        leader.image(bothInSync(2, 2), config(Durability.FSYNC, 1));

        assertThat(startedPushes())
                .containsExactly(
                        new ReplicaEffect.StartPush(
                                OTHER, session(OTHER, 7), ReplicationLane.IN_SYNC, 0));
    }

    @Test
    void repeatedOrStaleRequestGetsAResponseAndKeepsTheSession() {
        leader.open(OTHER, 7, 1, 0, -1);
        leader.otherEffects.clear();

        leader.open(OTHER, 7, 1, 0, -1);
        leader.open(OTHER, 6, 1, 0, -1);

        assertThat(leader.take(ReplicaEffect.ForcePush.class)).hasSize(1);
        assertThat(rejections()).containsExactly(new ReplicaMessage.Rejected(session(OTHER, 6), 1));
        assertThat(leader.otherEffects).isEmpty();
    }

    @Test
    void newSessionClearsFollowerOffsets() {
        appendThreeRecords();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 3, 3);

        leader.open(OTHER, 8, 1, 1, 1);
        leader.flush();

        assertThat(leader.highWatermark()).isZero();
        leader.ack(OTHER, 8, 1, 3, 3);
        assertThat(leader.highWatermark()).isEqualTo(3);
    }

    @Test
    void newLeaderEpochClearsFollowerOffsets() {
        appendThreeRecords();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 3, 3);

        leader.image(bothInSync(2, 2), config(Durability.FSYNC, 1));
        leader.flush();

        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.take(ReplicaEffect.StopPush.class)).hasSize(1);
    }

    @Test
    void clearsOffsetsOfReplacedIncarnation() {
        appendThreeRecords();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 3, 3);

        leader.image(withFollowerIncarnation(NEXT_INCARNATION, 1), config(Durability.FSYNC, 1));
        leader.flush();

        assertThat(leader.highWatermark()).isZero();
        assertThat(leader.take(ReplicaEffect.StopPush.class))
                .containsExactly(new ReplicaEffect.StopPush(OTHER));
    }

    @Test
    void ignoresAckOfOtherSession() {
        appendThreeRecords();
        leader.flush();
        leader.open(OTHER, 7, 1, 3, 1);
        leader.open(OTHER, 8, 1, 1, 1);

        leader.ack(OTHER, 7, 1, 3, 3);

        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void ignoresAckOfOtherIncarnation() {
        appendThreeRecords();
        leader.flush();
        leader.open(OTHER, 7, 1, 0, -1);

        leader.receive(
                OTHER,
                new ReplicaMessage.Ack(
                        new ReplicationSessionId(NEXT_INCARNATION, 7), 1, 3, 3, 0, false));

        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void ignoresAckAfterDiverged() {
        appendThreeRecords();
        leader.flush();
        leader.open(OTHER, 7, 1, 5, 1);

        leader.ack(OTHER, 7, 1, 3, 3);

        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void ignoresAckAfterReset() {
        var trimmed =
                new ReplicaHarness(new RecoveredLogState(5, 9, 9, 0, 5), ReplicaLimits.DEFAULT);
        trimmed.image(bothInSync(1, 1), config(Durability.FSYNC, 1));
        trimmed.open(OTHER, 7, 1, 0, -1);

        trimmed.ack(OTHER, 7, 1, 9, 9);

        assertThat(trimmed.highWatermark()).isEqualTo(5);
    }

    @Test
    void rejectsAckBeyondLeaderLogEnd() {
        appendThreeRecords();
        leader.flush();
        leader.open(OTHER, 7, 1, 0, -1);

        leader.ack(OTHER, 7, 1, 4, 4);

        assertThat(leader.highWatermark()).isZero();
        assertThat(rejections()).hasSize(1);
        leader.ack(OTHER, 7, 1, 3, 3);
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void keepsAckedOffsetsAfterLinkBreaks() {
        appendThreeRecords();
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 3, 3);

        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.CATCHING_UP));
        assertThat(leader.take(ReplicaEffect.StopPush.class)).isEmpty();
        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        leader.flush();

        assertThat(leader.take(ReplicaEffect.StopPush.class)).hasSize(1);
        assertThat(leader.highWatermark()).isEqualTo(3);
    }

    /// The follower may have been elected and have accepted more records. A leader that resumes
    /// from a pause still has its sessions, and a replica outside the ISR can be elected too.
    @Test
    void offsetBeyondTheEndNeedsConfirmationWhateverTheSessionsAndTheIsr() {
        var confirm = new FetchDecision.ConfirmLeadership();
        assertThat(checkFetch(50)).isEqualTo(confirm);

        leader.open(OTHER, 7, 1, 0, -1);
        assertThat(checkFetch(50)).isEqualTo(confirm);

        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        assertThat(checkFetch(50)).isEqualTo(confirm);
        assertThat(checkFetch(-1)).isEqualTo(new FetchDecision.OutOfRange());

        leader.image(
                assignment(NODE, 1, 2, List.of(NODE, OTHER), List.of(NODE)),
                config(Durability.FSYNC, 1));
        assertThat(checkFetch(50)).isEqualTo(confirm);

        leader.image(
                assignment(NODE, 1, 3, List.of(NODE), List.of(NODE)), config(Durability.FSYNC, 1));
        assertThat(checkFetch(50)).isEqualTo(new FetchDecision.OutOfRange());
    }

    private FetchDecision checkFetch(long offset) {
        return leader.replica
                .view()
                .checkFetch(offset, OptionalInt.empty(), 0, IsolationLevel.READ_UNCOMMITTED);
    }

    @Test
    void rejectsSessionAfterPushFails() {
        leader.open(OTHER, 7, 1, 0, -1);
        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        assertThat(leader.replica.view().wantsTicks()).isTrue();

        leader.tick(FollowerSessionManager.REJECT_INTERVAL_MS);
        assertThat(rejections()).containsExactly(new ReplicaMessage.Rejected(session(OTHER, 7), 1));
        leader.open(OTHER, 8, 1, 0, -1);
        leader.step(new ReplicaEvent.PushFailed(OTHER, session(OTHER, 7)));
        assertThat(rejections()).isEmpty();
        leader.step(new ReplicaEvent.PushFailed(OTHER, session(OTHER, 8)));

        assertThat(rejections()).hasSize(1);
    }

    @Test
    void ackAdvancesPushWindow() {
        appendThreeRecords();
        leader.open(OTHER, 7, 1, 0, -1);

        leader.ack(OTHER, 7, 1, 2, 0);

        assertThat(leader.take(ReplicaEffect.AdvancePushWindow.class))
                .containsExactly(new ReplicaEffect.AdvancePushWindow(OTHER, 2));
    }

    @Test
    void forcesPushToIdleLaggingFollower() {
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 0, 0);
        appendThreeRecords();
        leader.flush();

        leader.tick(FollowerSessionManager.IDLE_PUSH_MS - 1);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).isEmpty();
        leader.tick(1);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).hasSize(1);
        leader.tick(1);

        assertThat(leader.take(ReplicaEffect.ForcePush.class)).isEmpty();
    }

    @Test
    void idlePushesBackOffUntilTheFollowerReportsProgress() {
        leader.open(OTHER, 7, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 0, 0);
        appendThreeRecords();
        leader.flush();

        for (int i = 0; i < 25; i++) {
            leader.tick(FollowerSessionManager.IDLE_PUSH_MS);
        }
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).as("within 5 s").hasSize(3);

        leader.ack(OTHER, 7, 1, 0, 0);
        leader.tick(FollowerSessionManager.IDLE_PUSH_MS);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).isEmpty();

        leader.ack(OTHER, 7, 1, 1, 1);
        leader.tick(FollowerSessionManager.IDLE_PUSH_MS);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).hasSize(1);
    }

    @Test
    void stopsPushingOnceHighWatermarkIsAcknowledged() {
        leader.open(OTHER, 7, 1, 0, -1);
        appendThreeRecords();
        leader.flush();
        leader.ack(OTHER, 7, 1, 3, 3);
        assertThat(leader.highWatermark()).isEqualTo(3);
        assertThat(leader.replica.view().wantsTicks()).isTrue();

        leader.tick(FollowerSessionManager.IDLE_PUSH_MS);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).hasSize(1);
        leader.tick(
                FollowerSessionManager.IDLE_PUSH_BACKOFF_FACTOR
                        * FollowerSessionManager.IDLE_PUSH_MS);
        assertThat(leader.take(ReplicaEffect.ForcePush.class))
                .as("an unacknowledged push is retried")
                .hasSize(1);
        leader.ack(OTHER, 7, 1, 3, 3);

        assertThat(leader.replica.view().wantsTicks()).isFalse();
        leader.tick(5_000);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).isEmpty();
    }

    @Test
    void offlineReplicaIgnoresReplication() {
        leader.open(OTHER, 7, 1, 0, -1);
        appendThreeRecords();

        leader.step(new ReplicaEvent.Failed("disk", true));
        assertThat(leader.take(ReplicaEffect.StopPush.class)).hasSize(1);
        leader.otherEffects.clear();
        leader.open(OTHER, 8, 1, 0, -1);
        leader.ack(OTHER, 7, 1, 3, 3);
        leader.image(
                assignment(OTHER, 2, 2, List.of(NODE, OTHER), List.of(OTHER)),
                config(Durability.FSYNC, 1));
        leader.tick(20_000);

        assertThat(leader.otherEffects).isEmpty();
        assertThat(leader.highWatermark()).isZero();
    }
}
