// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests fetching from a follower (KIP-392): which records it serves, and when it redirects the
/// consumer to the leader.
class FollowerFetchTest {

    private static final FetchDecision NOT_LEADER =
            new FetchDecision.Rejected(new NotLeaderHint(OTHER, 5));

    /// A follower with offsets [0, 9) and a high watermark of 2.
    private final ReplicaHarness follower =
            new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 2), ReplicaLimits.DEFAULT);

    private ReplicationSessionId follow(int partitionEpoch, List<Integer> isr) {
        follower.image(
                assignment(OTHER, 5, partitionEpoch, List.of(OTHER, NODE), isr),
                config(Durability.FSYNC, 1));
        return opened();
    }

    private ReplicationSessionId opened() {
        return follower.sent(ReplicaMessage.OpenSession.class).getLast().session();
    }

    private ReplicationSessionId inSync() {
        var session = follow(5, List.of(OTHER, NODE));
        push(session, 9, 0, 2);
        return session;
    }

    private void push(
            ReplicationSessionId session, long baseOffset, int records, long highWatermark) {
        var batches = records == 0 ? PushedBatches.NONE : new ReplicaHarness.Pushed(records, 5);
        follower.receive(
                OTHER, new ReplicaMessage.Push(session, 5, baseOffset, batches, highWatermark, 0));
    }

    private FetchDecision checkFetch(long offset) {
        return follower.replica
                .view()
                .checkFetch(offset, OptionalInt.empty(), true, 0, IsolationLevel.READ_COMMITTED);
    }

    @Test
    void servesOnlyBelowOwnHighWatermark() {
        inSync();

        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Read(2));
        assertThat(checkFetch(2)).isEqualTo(new FetchDecision.Wait());
        assertThat(checkFetch(9)).isEqualTo(new FetchDecision.Wait());
    }

    @Test
    void servesCommittedReadsOnlyBelowOwnLastStableOffset() {
        var session = inSync();
        follower.log.firstOpenOffset = 4;
        push(session, 9, 0, 7);
        follower.park("r", 4, true);

        push(session, 9, 0, 8);
        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Read(4));
        assertThat(follower.completedFetches).isEmpty();
        follower.log.firstOpenOffset = Long.MAX_VALUE;
        push(session, 9, 0, 9);

        assertThat(follower.completedFetches).containsEntry("r", new FetchDecision.Read(9));
    }

    @Test
    void keepsLastStableOffsetWhileTruncationRebuildsProducerState() {
        follower.log.firstOpenOffset = 4;
        push(inSync(), 9, 0, 6);
        follower.image(
                assignment(OTHER, 6, 6, List.of(OTHER, NODE), List.of(OTHER, NODE)),
                config(Durability.FSYNC, 1));
        follower.receive(OTHER, new ReplicaMessage.Diverged(opened(), 6, 3, 7, false));
        assertThat(follower.take(ReplicaEffect.TruncateTo.class)).hasSize(1);

        follower.log.firstOpenOffset = Long.MAX_VALUE;
        follower.tick(50);
        assertThat(follower.replica.view().lastStableOffset()).isEqualTo(4);
        follower.step(new ReplicaEvent.Failed("broken", true));
        follower.step(new ReplicaEvent.Truncated(7));

        assertThat(follower.replica.view().lastStableOffset()).isEqualTo(4);
    }

    @Test
    void redirectsToLeaderInsteadOfOutOfRange() {
        inSync();

        assertThat(checkFetch(10)).isEqualTo(NOT_LEADER);
        assertThat(checkFetch(-1)).isEqualTo(NOT_LEADER);
        assertThat(
                        follower.replica
                                .view()
                                .checkFetch(
                                        3,
                                        OptionalInt.empty(),
                                        true,
                                        4,
                                        IsolationLevel.READ_COMMITTED))
                .isEqualTo(NOT_LEADER);
    }

    @Test
    void rejectsLeaderOnlyFetchAndNewerEpoch() {
        inSync();

        assertThat(
                        follower.replica
                                .view()
                                .checkFetch(
                                        0,
                                        OptionalInt.empty(),
                                        false,
                                        0,
                                        IsolationLevel.READ_COMMITTED))
                .isEqualTo(NOT_LEADER);
        assertThat(
                        follower.replica
                                .view()
                                .checkFetch(
                                        0,
                                        OptionalInt.of(6),
                                        true,
                                        0,
                                        IsolationLevel.READ_COMMITTED))
                .isEqualTo(NOT_LEADER);
        assertThat(follower.replica.view().checkOffsetQuery(OptionalInt.empty()))
                .isEqualTo(NOT_LEADER);
    }

    @Test
    void rejectsFetchBeforeFirstPush() {
        var session = follow(5, List.of(OTHER, NODE));
        assertThat(checkFetch(0)).isEqualTo(NOT_LEADER);

        push(session, 9, 0, 2);

        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Read(2));
    }

    @Test
    void rejectsFetchOutsideIsr() {
        push(follow(5, List.of(OTHER)), 9, 0, 2);
        // The follower has caught up and may join the ISR.
        push(opened(), 9, 0, 2);
        assertThat(checkFetch(0)).isEqualTo(NOT_LEADER);

        follower.image(
                assignment(OTHER, 5, 6, List.of(OTHER, NODE), List.of(OTHER, NODE)),
                config(Durability.FSYNC, 1));

        assertThat(checkFetch(0)).isEqualTo(new FetchDecision.Read(2));
    }

    @Test
    void completesParkedFetchWhenHighWatermarkAdvances() {
        var session = inSync();
        follower.park("low", 2, true);
        follower.park("high", 5, true);
        assertThat(follower.completedFetches).isEmpty();

        push(session, 9, 1, 4);

        assertThat(follower.completedFetches).containsOnlyKeys("low");
        assertThat(follower.completedFetches).containsEntry("low", new FetchDecision.Read(4));
    }

    @Test
    void redirectsParkedFetchWhenSessionEnds() {
        inSync();
        follower.park("r", 2, true);

        follower.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));

        assertThat(follower.completedFetches).containsEntry("r", NOT_LEADER);
    }

    @Test
    void redirectsParkedFetchWhenLeavingIsr() {
        inSync();
        follower.park("r", 2, true);

        follower.image(
                assignment(OTHER, 5, 6, List.of(OTHER, NODE), List.of(OTHER)),
                config(Durability.FSYNC, 1));

        assertThat(follower.completedFetches).containsEntry("r", NOT_LEADER);
    }

    @Test
    void servesParkedFetchAfterBecomingLeader() {
        inSync();
        follower.park("r", 2, true);

        follower.image(
                assignment(NODE, 6, 6, List.of(OTHER, NODE), List.of(NODE)),
                config(Durability.FSYNC, 1));

        assertThat(follower.completedFetches).containsEntry("r", new FetchDecision.Read(9));
    }

    @Test
    void reportsWaitingReadersToLeaderOnce() {
        var session = inSync();
        follower.sent(ReplicaMessage.Ack.class);

        follower.park("a", 2, true);
        follower.park("b", 2, true);

        assertThat(follower.sent(ReplicaMessage.Ack.class))
                .containsExactly(new ReplicaMessage.Ack(session, 5, 9, 9, 2, true));
    }

    @Test
    void leaderPushesHighWatermarkImmediatelyToWaitingReaders() {
        var leader = new ReplicaHarness();
        leader.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER, 3), List.of(NODE, OTHER, 3)),
                config(Durability.REPLICATED, 1));
        leader.open(OTHER, 7, 1, 0, -1);
        leader.open(3, 7, 1, 0, -1);
        leader.ack(3, 7, 1, 0, 0);
        leader.receive(OTHER, new ReplicaMessage.Ack(session(OTHER, 7), 1, 0, 0, 0, true));
        leader.produce("a", ReplicaHarness.plain(3), Acks.ALL);
        leader.ack(3, 7, 1, 3, 0);
        assertThat(leader.take(ReplicaEffect.ForcePush.class)).isEmpty();

        leader.receive(OTHER, new ReplicaMessage.Ack(session(OTHER, 7), 1, 3, 0, 0, true));

        assertThat(leader.highWatermark()).isEqualTo(3);
        assertThat(leader.take(ReplicaEffect.ForcePush.class))
                .containsExactly(new ReplicaEffect.ForcePush(OTHER));
    }
}
