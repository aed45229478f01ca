// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.epoch.LeaderEpochHistory.Entry;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;

/// Tests the follower's side of replication: sessions, truncation, pushes and acknowledgements.
class FollowerStateTest {

    /// A follower in whose log epoch 2 wrote offsets [0, 4) and epoch 3 wrote [4, 9).
    private final ReplicaHarness follower =
            new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 2), ReplicaLimits.DEFAULT);

    FollowerStateTest() {
        follower.log.epochs = new LeaderEpochHistory(List.of(new Entry(2, 0), new Entry(3, 4)));
    }

    private static PartitionAssignment ledBy(
            int leader, int leaderEpoch, int partitionEpoch, boolean inIsr) {
        return assignment(
                leader,
                leaderEpoch,
                partitionEpoch,
                List.of(OTHER, NODE, 3),
                inIsr || leader == NODE
                        ? List.of(leader, NODE).stream().distinct().toList()
                        : List.of(leader));
    }

    private ReplicaMessage.OpenSession follow(Durability durability, boolean inIsr) {
        follower.image(ledBy(OTHER, 5, 5, inIsr), config(durability, 1));
        return opened();
    }

    private ReplicaMessage.OpenSession opened() {
        var opened = follower.sent(ReplicaMessage.OpenSession.class);
        assertThat(opened).hasSize(1);
        return opened.getFirst();
    }

    /// Like [#opened], but fails if any other message was sent instead of discarding it.
    private ReplicaMessage.OpenSession openedWithoutAck() {
        var sent = follower.sent(ReplicaMessage.class);
        assertThat(sent).hasExactlyElementsOfTypes(ReplicaMessage.OpenSession.class);
        return (ReplicaMessage.OpenSession) sent.getFirst();
    }

    private boolean opensNothing() {
        return follower.sent(ReplicaMessage.OpenSession.class).isEmpty();
    }

    private List<ReplicaMessage.Ack> acks() {
        return follower.sent(ReplicaMessage.Ack.class);
    }

    private void push(
            ReplicationSessionId session, long baseOffset, int records, long highWatermark) {
        follower.receive(
                OTHER,
                new ReplicaMessage.Push(
                        session, 5, baseOffset, batches(records), highWatermark, 0));
    }

    private static PushedBatches batches(int records) {
        return records == 0 ? PushedBatches.NONE : new ReplicaHarness.Pushed(records, 5);
    }

    private long logEnd() {
        return follower.replica.view().logEndOffset();
    }

    // ---- opening sessions

    @Test
    void opensSessionOnLaneMatchingIsrMembership() {
        var opened = follow(Durability.FSYNC, true);

        assertThat(opened)
                .isEqualTo(
                        new ReplicaMessage.OpenSession(
                                opened.session(),
                                5,
                                directory(NODE),
                                ReplicationLane.IN_SYNC,
                                9,
                                3,
                                2,
                                false));
        var outside = new ReplicaHarness();
        outside.image(ledBy(OTHER, 5, 5, false), config(Durability.FSYNC, 1));
        assertThat(outside.sent(ReplicaMessage.OpenSession.class))
                .singleElement()
                .satisfies(open -> assertThat(open.lane()).isEqualTo(ReplicationLane.CATCHING_UP))
                .satisfies(open -> assertThat(open.lastEpoch()).isEqualTo(-1));
    }

    @Test
    void emptyLogReportsNoLastEpoch() {
        var empty = new ReplicaHarness(new RecoveredLogState(9, 9, 9, 3, 9), ReplicaLimits.DEFAULT);

        empty.image(ledBy(OTHER, 5, 5, true), config(Durability.FSYNC, 1));

        assertThat(empty.sent(ReplicaMessage.OpenSession.class))
                .singleElement()
                .satisfies(open -> assertThat(open.lastEpoch()).isEqualTo(-1));
    }

    @Test
    void doesNotTruncateBeforeLeaderResponds() {
        follow(Durability.FSYNC, true);

        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(logEnd()).isEqualTo(9);
    }

    @Test
    void repeatsItsRequestAndReopensWithHigherSessionNumberOnlyIfRejected() {
        var first = follow(Durability.FSYNC, true);

        for (int waitMs : List.of(500, 1_000, 2_000, 2_000)) {
            follower.tick(waitMs - 1);
            assertThat(opensNothing()).as("within %d ms", waitMs).isTrue();
            follower.tick(1);
            assertThat(opened()).isEqualTo(first);
        }
        follower.receive(OTHER, new ReplicaMessage.Rejected(first.session(), 5));
        assertThat(opensNothing()).isTrue();
        follower.tick(FollowerState.MIN_BACKOFF_MS);

        assertThat(opened().session().number()).isGreaterThan(first.session().number());
    }

    @Test
    void keepsWaitingForFirstResponseDuringSlowTransfer() {
        var session = follow(Durability.FSYNC, true).session();

        for (int i = 0; i < 200; i++) {
            follower.tick(400);
            follower.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));
        }
        push(session, 9, 1, 2);

        assertThat(opensNothing()).isTrue();
        assertThat(logEnd()).isEqualTo(10);
    }

    @Test
    void ignoresSlowTransferOfOtherNodeOrLane() {
        follow(Durability.FSYNC, true);

        follower.step(new ReplicaEvent.SlowTransfer(3, ReplicationLane.IN_SYNC));
        follower.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.CATCHING_UP));
        follower.tick(FollowerState.OPEN_TIMEOUT_MS);
        follower.tick(FollowerState.MIN_BACKOFF_MS);

        opened();
    }

    @Test
    void establishesSessionWhenFirstResponseTakesFiveSeconds() {
        var responsesAtMs = new TreeMap<Long, ReplicationSessionId>();
        responsesAtMs.put(follower.nowMs + 5_000, follow(Durability.FSYNC, true).session());

        for (int i = 0; i < 1_200 && logEnd() == 9; i++) {
            follower.tick(50);
            for (var open : follower.sent(ReplicaMessage.OpenSession.class)) {
                responsesAtMs.put(follower.nowMs + 5_000, open.session());
            }
            var responded = responsesAtMs.remove(follower.nowMs);
            if (responded != null) {
                push(responded, 9, 1, 2);
            }
        }

        assertThat(logEnd()).isEqualTo(10);
    }

    @Test
    void rejectionBackoffDoublesUpToOneSecond() {
        var session = follow(Durability.FSYNC, true).session();

        for (var pauseMs : List.of(50, 100, 200, 400, 800, 1_000, 1_000)) {
            follower.receive(OTHER, new ReplicaMessage.Rejected(session, 5));
            follower.tick(pauseMs - 1);
            assertThat(opensNothing()).as("within %d ms", pauseMs).isTrue();
            follower.tick(1);
            session = opened().session();
        }
    }

    @Test
    void acceptedPushResetsBackoff() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Rejected(session, 5));
        follower.tick(50);
        session = opened().session();
        push(session, 9, 0, 2);

        follower.receive(OTHER, new ReplicaMessage.Rejected(session, 5));
        follower.tick(50);

        opened();
    }

    @Test
    void brokenLinkOnOwnLaneEndsSession() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 0, 2);

        follower.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.CATCHING_UP));
        follower.step(new ReplicaEvent.LinkBroken(3, ReplicationLane.IN_SYNC));
        assertThat(follower.replica.view().wantsTicks()).isFalse();
        follower.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        assertThat(follower.replica.view().wantsTicks()).isTrue();
        follower.tick(50);

        opened();
    }

    @Test
    void sessionNumbersIncreaseAcrossReplicaInstances() {
        var first = follow(Durability.FSYNC, true).session();
        var again = new ReplicaHarness();
        again.nowMs = follower.nowMs + 1;

        again.image(ledBy(OTHER, 5, 5, true), config(Durability.FSYNC, 1));

        assertThat(again.sent(ReplicaMessage.OpenSession.class).getFirst().session().number())
                .isGreaterThan(first.number());
    }

    // ---- acknowledgements

    @Test
    void acknowledgesNothingBeforeFirstPush() {
        var unflushed =
                new ReplicaHarness(new RecoveredLogState(0, 9, 4, 3, 2), ReplicaLimits.DEFAULT);
        unflushed.image(ledBy(OTHER, 5, 5, true), config(Durability.FSYNC, 1));
        var session = unflushed.sent(ReplicaMessage.OpenSession.class).getFirst().session();

        unflushed.flush();
        unflushed.tick(50);
        assertThat(unflushed.sent(ReplicaMessage.Ack.class)).isEmpty();
        unflushed.receive(OTHER, new ReplicaMessage.Push(session, 5, 9, PushedBatches.NONE, 2, 0));

        assertThat(unflushed.sent(ReplicaMessage.Ack.class))
                .containsExactly(new ReplicaMessage.Ack(session, 5, 9, 9, 2, false));
    }

    @Test
    void acknowledgesFsyncTopicAfterFlush() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 0, 2);
        assertThat(acks()).hasSize(1);
        follower.flushRequested = false;

        push(session, 9, 3, 2);
        assertThat(acks()).isEmpty();
        assertThat(follower.flushRequested).isTrue();
        follower.flush();

        assertThat(acks()).containsExactly(new ReplicaMessage.Ack(session, 5, 12, 12, 2, false));
    }

    @Test
    void acknowledgesReplicatedTopicAfterAppend() {
        var session = follow(Durability.REPLICATED, true).session();
        push(session, 9, 0, 2);
        assertThat(acks()).hasSize(1);

        push(session, 9, 3, 2);
        assertThat(acks()).containsExactly(new ReplicaMessage.Ack(session, 5, 12, 9, 2, false));
        follower.flush();

        assertThat(acks()).isEmpty();
    }

    @Test
    void emptyPushTriggersAcknowledgement() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 0, 2);
        push(session, 9, 3, 2);
        acks();

        push(session, 12, 0, 2);

        assertThat(acks()).containsExactly(new ReplicaMessage.Ack(session, 5, 12, 9, 2, false));
    }

    @Test
    void changeToFsyncAcknowledgesDurableOffset() {
        var session = follow(Durability.REPLICATED, true).session();
        push(session, 9, 3, 2);
        follower.flush();
        acks();

        follower.image(ledBy(OTHER, 5, 6, true), config(Durability.FSYNC, 1));

        assertThat(acks()).containsExactly(new ReplicaMessage.Ack(session, 5, 12, 12, 2, false));
    }

    // ---- pushes

    @Test
    void appendsPushAndCapsHighWatermarkAtLogEnd() {
        var session = follow(Durability.FSYNC, true).session();

        push(session, 9, 3, 100);
        assertThat(logEnd()).isEqualTo(12);
        assertThat(follower.highWatermark()).isEqualTo(12);
        push(session, 12, 1, 11);

        assertThat(follower.highWatermark()).isEqualTo(12);
        assertThat(logEnd()).isEqualTo(13);
    }

    @Test
    void pushAtWrongOffsetEndsSessionAndIsReleased() {
        var session = follow(Durability.FSYNC, true).session();
        var tooFar = new ReplicaHarness.Pushed(1, 5);

        follower.receive(OTHER, new ReplicaMessage.Push(session, 5, 10, tooFar, 2, 0));

        assertThat(follower.take(ReplicaEffect.ReleasePushed.class))
                .containsExactly(new ReplicaEffect.ReleasePushed(tooFar));
        push(session, 9, 1, 2);
        assertThat(logEnd()).isEqualTo(9);
        follower.tick(50);
        opened();
    }

    @Test
    void duplicatePushEndsSession() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 1, 2);

        push(session, 9, 1, 2);

        assertThat(logEnd()).isEqualTo(10);
        push(session, 10, 1, 2);
        assertThat(logEnd()).isEqualTo(10);
    }

    @Test
    void ignoresMessagesOfOtherSessionIncarnationOrNode() {
        var session = follow(Durability.FSYNC, true).session();
        var older = new ReplicationSessionId(session.incarnation(), session.number() - 1);
        var earlierIncarnation = new ReplicationSessionId(new UUID(1, 1), session.number());

        push(older, 9, 1, 9);
        push(earlierIncarnation, 9, 1, 9);
        follower.receive(3, new ReplicaMessage.Push(session, 5, 9, batches(1), 9, 0));
        follower.receive(OTHER, new ReplicaMessage.Diverged(older, 5, 2, 4, false));
        follower.receive(OTHER, new ReplicaMessage.Diverged(earlierIncarnation, 5, 2, 4, false));

        assertThat(logEnd()).isEqualTo(9);
        assertThat(follower.highWatermark()).isEqualTo(2);
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.ReleasePushed.class)).hasSize(3);
    }

    @Test
    void newLeaderEpochEndsSession() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 1, 2);
        assertThat(acks()).hasSize(1);

        follower.image(ledBy(3, 6, 6, true), config(Durability.FSYNC, 1));
        push(session, 10, 1, 2);

        assertThat(logEnd()).isEqualTo(10);
        assertThat(openedWithoutAck().leaderEpoch()).isEqualTo(6);
    }

    @Test
    void pushOnFullDiskEndsSessionWithoutAck() {
        var full = new ReplicaHarness();
        full.image(ledBy(OTHER, 5, 5, true), config(Durability.REPLICATED, 1));
        var session = full.sent(ReplicaMessage.OpenSession.class).getFirst().session();

        var effects =
                full.replica.step(
                        new ReplicaEvent.Received(
                                OTHER, new ReplicaMessage.Push(session, 5, 0, batches(1), 0, 0)),
                        full.nowMs);
        assertThat(effects).hasOnlyElementsOfType(ReplicaEffect.AppendReplicated.class);
        full.step(new ReplicaEvent.AppendRejected("no room"));

        assertThat(full.sent(ReplicaMessage.Ack.class)).isEmpty();
        assertThat(full.replica.view().logEndOffset()).isZero();
        full.tick(50);
        assertThat(full.sent(ReplicaMessage.OpenSession.class)).hasSize(1);
    }

    @Test
    void advancesLogStartWithLeader() {
        var session = follow(Durability.FSYNC, true).session();

        follower.receive(OTHER, new ReplicaMessage.Push(session, 5, 9, PushedBatches.NONE, 9, 4));
        follower.receive(OTHER, new ReplicaMessage.Push(session, 5, 9, PushedBatches.NONE, 9, 20));

        assertThat(follower.take(ReplicaEffect.AdvanceLogStart.class))
                .containsExactly(new ReplicaEffect.AdvanceLogStart(4));
    }

    // ---- lanes

    @Test
    void switchesToInSyncLaneAtHighWatermark() {
        var opened = follow(Durability.FSYNC, false);
        assertThat(opened.lane()).isEqualTo(ReplicationLane.CATCHING_UP);

        push(opened.session(), 9, 2, 11);
        assertThat(opensNothing()).as("appended, not durable").isTrue();
        follower.flush();

        var next = opened();
        assertThat(next.lane()).isEqualTo(ReplicationLane.IN_SYNC);
        assertThat(next.session().number()).isGreaterThan(opened.session().number());
        assertThat(next.fetchOffset()).isEqualTo(11);
    }

    @Test
    void switchesToCatchUpLaneWhenRemovedFromIsr() {
        var opened = follow(Durability.FSYNC, true);
        push(opened.session(), 9, 0, 9);

        follower.image(ledBy(OTHER, 5, 6, false), config(Durability.FSYNC, 1));

        assertThat(opened().lane()).isEqualTo(ReplicationLane.CATCHING_UP);
    }

    @Test
    void staysOnInSyncLaneWhileAwaitingIsrExpansion() {
        var opened = follow(Durability.FSYNC, false);
        push(opened.session(), 9, 0, 9);
        assertThat(opened().lane()).isEqualTo(ReplicationLane.IN_SYNC);

        follower.image(ledBy(OTHER, 5, 6, false), config(Durability.FSYNC, 1));

        assertThat(opensNothing()).isTrue();
    }

    // ---- truncation and reset

    @Test
    void truncatesToSmallerEpochEndAndReopens() {
        var session = follow(Durability.FSYNC, true).session();

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 2, 7, false));
        assertThat(follower.take(ReplicaEffect.TruncateTo.class))
                .containsExactly(new ReplicaEffect.TruncateTo(4));
        assertThat(opensNothing()).isTrue();
        follower.log.epochs = follower.log.epochs.truncateFromEnd(4);
        follower.endOffset = 4;
        follower.step(new ReplicaEvent.Truncated(4));

        var next = opened();
        assertThat(next.fetchOffset()).isEqualTo(4);
        assertThat(next.lastEpoch()).isEqualTo(2);
        assertThat(logEnd()).isEqualTo(4);
        assertThat(follower.replica.view().durableEndOffset()).isEqualTo(4);
    }

    @Test
    void truncationClearsEarlierDiskFullRejection() {
        var session = follow(Durability.FSYNC, true).session();
        follower.step(new ReplicaEvent.FlushRejected("no room"));
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 2, 7, false));
        follower.log.epochs = follower.log.epochs.truncateFromEnd(4);
        follower.endOffset = 4;

        follower.step(new ReplicaEvent.Truncated(4));

        // After the truncation there is nothing to flush, so no successful flush can clear the
        // disk-full state.
        follower.image(ledBy(NODE, 6, 6, true), config(Durability.FSYNC, 1));
        follower.produce("a", plain(1), Acks.LEADER);
        assertThat(follower.outcome("a")).containsInstanceOf(ProduceOutcome.Accepted.class);
    }

    @Test
    void truncatesToLeaderEpochEndWhenSmaller() {
        var session = follow(Durability.FSYNC, true).session();

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));

        assertThat(follower.take(ReplicaEffect.TruncateTo.class))
                .containsExactly(new ReplicaEffect.TruncateTo(6));
    }

    @Test
    void truncatesEverythingWithoutCommonEpoch() {
        var nothingCommitted =
                new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 0), ReplicaLimits.DEFAULT);
        nothingCommitted.image(ledBy(OTHER, 5, 5, true), config(Durability.FSYNC, 1));
        var session = nothingCommitted.sent(ReplicaMessage.OpenSession.class).getFirst().session();

        nothingCommitted.receive(OTHER, new ReplicaMessage.Diverged(session, 5, -1, 0, false));

        assertThat(nothingCommitted.take(ReplicaEffect.TruncateTo.class))
                .containsExactly(new ReplicaEffect.TruncateTo(0));
    }

    @Test
    void ignoresMessagesWhileTruncating() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));
        follower.take(ReplicaEffect.TruncateTo.class);

        push(session, 9, 1, 9);
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 2, 4, false));
        follower.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        follower.tick(10_000);

        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.AppendReplicated.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.ReleasePushed.class)).hasSize(1);
        assertThat(opensNothing()).isTrue();
        assertThat(follower.highWatermark()).isEqualTo(2);
    }

    @Test
    void ignoresDivergedOrResetAfterFirstPush() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 1, 2);

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));
        follower.receive(
                OTHER,
                new ReplicaMessage.Reset(
                        session, 5, 20, ByteBuffer.allocate(0), ByteBuffer.allocate(0)));

        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).isEmpty();
        assertThat(follower.take(ReplicaEffect.ResetTo.class)).isEmpty();
        push(session, 10, 1, 2);
        assertThat(logEnd()).isEqualTo(11);
    }

    @Test
    void resetsToLeaderLogStart() {
        var session = follow(Durability.FSYNC, false).session();
        var reset =
                new ReplicaMessage.Reset(
                        session, 5, 20, ByteBuffer.allocate(4), ByteBuffer.allocate(1));

        follower.receive(OTHER, reset);
        assertThat(follower.take(ReplicaEffect.ResetTo.class))
                .containsExactly(new ReplicaEffect.ResetTo(reset));
        follower.log.startOffset = 20;
        follower.log.epochs = LeaderEpochHistory.empty();
        follower.step(new ReplicaEvent.ResetDone(20));

        var next = openedWithoutAck();
        assertThat(next.fetchOffset()).isEqualTo(20);
        assertThat(next.lastEpoch()).isEqualTo(-1);
        assertThat(follower.highWatermark()).isEqualTo(20);
    }

    @Test
    void defersLeadershipUntilTruncationCompletes() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));

        follower.image(ledBy(NODE, 6, 6, true), config(Durability.FSYNC, 1));
        follower.produce("early", plain(1), Acks.ALL);
        assertThat(follower.outcome("early"))
                .contains(new ProduceOutcome.Rejected(new NotLeaderHint(OTHER, 5), false));
        follower.endOffset = 6;
        follower.step(new ReplicaEvent.Truncated(6));

        assertThat(follower.replica.view().role()).isEqualTo(new ReplicaRole.Leader(NODE, 6, 6));
        assertThat(opensNothing()).isTrue();
    }

    @Test
    void truncationThatRaisesLogEndViolatesInvariant() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));

        assertThatThrownBy(() -> follower.step(new ReplicaEvent.Truncated(10)))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void rejectsOpenSessionAsFollower() {
        follow(Durability.FSYNC, true);

        follower.open(3, 7, 5, 0, -1);

        assertThat(follower.sent(ReplicaMessage.Rejected.class))
                .containsExactly(new ReplicaMessage.Rejected(ReplicaHarness.session(3, 7), 5));
    }

    @Test
    void switchesToInSyncLaneWhenAddedToIsr() {
        follow(Durability.FSYNC, false);

        follower.image(ledBy(OTHER, 5, 6, true), config(Durability.FSYNC, 1));

        assertThat(opened().lane()).isEqualTo(ReplicationLane.IN_SYNC);
    }

    @Test
    void divergenceThatRemovesNothingEndsSessionWithBackoff() {
        var session = follow(Durability.FSYNC, true).session();

        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 9, false));

        assertThat(follower.replica.isFollowingIn(session)).isFalse();
        assertThat(follower.otherEffects).isEmpty();
        follower.tick(FollowerState.MIN_BACKOFF_MS);
        assertThat(follower.replica.isFollowingIn(opened().session())).isTrue();
    }

    @Test
    void slowTransferDoesNotProlongBackoff() {
        var session = follow(Durability.FSYNC, true).session();
        push(session, 9, 0, 2);
        follower.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));
        follower.receive(OTHER, new ReplicaMessage.Rejected(session, 5));

        follower.step(new ReplicaEvent.SlowTransfer(OTHER, ReplicationLane.IN_SYNC));
        follower.tick(FollowerState.MIN_BACKOFF_MS);

        assertThat(opened().session()).isNotEqualTo(session);
    }

    @Test
    void ignoresLateEventsOfItsOwnLeadership() {
        var session = follow(Durability.FSYNC, true).session();

        follower.step(new ReplicaEvent.PushFailed(OTHER, session));
        follower.step(new ReplicaEvent.IsrResponse(1, new AlterIsrOutcome.Unknown()));

        assertThat(follower.otherEffects).isEmpty();
        assertThat(follower.replica.isFollowingIn(session)).isTrue();
    }

    @Test
    void closeDuringTruncationStartsNoNewSession() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 6, false));
        assertThat(follower.replica.view().wantsTicks()).isFalse();

        follower.step(new ReplicaEvent.Close());
        follower.step(new ReplicaEvent.Truncated(6));
        follower.image(ledBy(OTHER, 6, 6, true), config(Durability.FSYNC, 1));

        assertThat(opensNothing()).isTrue();
        assertThat(follower.replica.isFollowingIn(session)).isFalse();
        assertThat(logEnd()).isEqualTo(6);
    }

    @Test
    void replicaThatIsNoLongerAssignedDoesNotFollow() {
        follower.image(
                assignment(OTHER, 5, 5, List.of(OTHER), List.of(OTHER)),
                config(Durability.FSYNC, 1));

        follower.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        follower.tick(5_000);

        assertThat(follower.otherEffects).isEmpty();
    }

    @Test
    void reportsFullDiskOnlyIfThatRejectedTheLastAppend() {
        var session = follow(Durability.FSYNC, true).session();
        var push = new ReplicaMessage.Push(session, 5, 9, batches(1), 2, 0);
        follower.replica.step(new ReplicaEvent.Received(OTHER, push), follower.nowMs);

        follower.step(new ReplicaEvent.AppendRejected(new ProduceOutcome.Overloaded("files")));
        follower.tick(FollowerState.MIN_BACKOFF_MS);

        assertThat(opened().isDiskFull()).isFalse();
    }

    @Test
    void ignoresFingerprintOfAnEarlierSession() {
        var earlier = follow(Durability.FSYNC, true);
        follower.image(ledBy(OTHER, 6, 6, true), config(Durability.FSYNC, 1));
        assertThat(opened().session()).isNotEqualTo(earlier.session());

        follower.step(new ReplicaEvent.FingerprintRead(OTHER, earlier, LogFingerprint.NONE));

        assertThat(opensNothing()).isTrue();
    }

    @Test
    void ignoresFingerprintOfAnAcceptedSession() {
        var open = follow(Durability.FSYNC, true);
        follower.receive(
                OTHER, new ReplicaMessage.Push(open.session(), 5, 9, PushedBatches.NONE, 9, 0));

        follower.step(new ReplicaEvent.FingerprintRead(OTHER, open, LogFingerprint.NONE));

        assertThat(opensNothing()).isTrue();
    }

    @Test
    void advancesLogStartAlthoughThePushedBatchesDoNotFit() {
        var session = follow(Durability.FSYNC, true).session();
        var push = new ReplicaMessage.Push(session, 5, 9, batches(1), 9, 4);
        follower.replica.step(new ReplicaEvent.Received(OTHER, push), follower.nowMs);

        follower.step(new ReplicaEvent.AppendRejected("no room"));

        assertThat(follower.take(ReplicaEffect.AdvanceLogStart.class))
                .containsExactly(new ReplicaEffect.AdvanceLogStart(4));
    }

    @Test
    void truncationThatIsRejectedAfterCloseOpensNoSession() {
        var session = follow(Durability.FSYNC, true).session();
        follower.receive(OTHER, new ReplicaMessage.Diverged(session, 5, 3, 4, false));
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).hasSize(1);
        follower.step(new ReplicaEvent.Close());

        follower.step(new ReplicaEvent.TruncationRejected(new ProduceOutcome.LogDirFull("full")));
        follower.tick(FollowerState.MAX_BACKOFF_MS);

        assertThat(opensNothing()).isTrue();
    }

    @Test
    void isCaughtUpInCurrentEpochOnlyAtTheHighWatermarkOfARunningSession() {
        var session = follow(Durability.FSYNC, true).session();
        follower.log.epochs = follower.log.epochs.assign(5, 8);
        assertThat(follower.replica.isCaughtUpInCurrentEpoch()).isFalse();

        follower.receive(OTHER, new ReplicaMessage.Push(session, 5, 9, PushedBatches.NONE, 9, 0));
        assertThat(follower.replica.isCaughtUpInCurrentEpoch()).isTrue();

        follower.step(new ReplicaEvent.Close());
        assertThat(follower.replica.isCaughtUpInCurrentEpoch()).isFalse();
    }
}
