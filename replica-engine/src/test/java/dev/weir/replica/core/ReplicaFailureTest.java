// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests the replica state machine on a full disk, a log failure, an invariant violation, shutdown
/// and restart.
class ReplicaFailureTest {

    @Test
    void fullDiskRejectsOnlyUnwrittenBatches() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);
        replica.holdAppends = true;
        replica.produce("b", plain(1), Acks.ALL);
        replica.produce("c", plain(1), Acks.LEADER);

        replica.step(new ReplicaEvent.AppendRejected("no room"));

        assertThat(replica.outcome("b")).contains(new ProduceOutcome.LogDirFull("no room"));
        assertThat(replica.outcome("c")).contains(new ProduceOutcome.LogDirFull("no room"));
        assertThat(replica.outcome("a")).isEmpty();
        replica.holdAppends = false;
        replica.appends.clear();
        replica.produce("d", plain(1), Acks.ALL);
        replica.flush();
        assertThat(replica.receipt("a").baseOffset()).isZero();
        assertThat(replica.receipt("d").baseOffset()).isEqualTo(1);
    }

    @Test
    void rejectedAppendRequestsFlushUntilOneSucceeds() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);
        replica.flush();
        replica.holdAppends = true;
        replica.produce("b", plain(1), Acks.ALL);

        replica.step(new ReplicaEvent.AppendRejected("no room"));
        assertThat(replica.flushRequested).isTrue();

        // That flush also fails for lack of space, so it is retried until it succeeds.
        replica.flushRequested = false;
        replica.step(new ReplicaEvent.FlushRejected("no room"));
        assertThat(replica.replica.view().wantsTicks()).isTrue();
        replica.step(new ReplicaEvent.Tick());
        assertThat(replica.flushRequested).isTrue();
        replica.flush();
        replica.holdAppends = false;
        replica.appends.clear();
        replica.produce("c", plain(1), Acks.LEADER);
        assertThat(replica.receipt("c").baseOffset()).isEqualTo(1);
    }

    @Test
    void rejectedFlushRejectsProducesUntilOneSucceeds() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);

        replica.step(new ReplicaEvent.FlushRejected("no room"));
        replica.produce("b", plain(1), Acks.ALL);

        assertThat(replica.outcome("a")).isEmpty();
        assertThat(replica.outcome("b")).contains(new ProduceOutcome.LogDirFull("no room"));
        replica.step(new ReplicaEvent.Tick());
        assertThat(replica.flushRequested).isTrue();
        replica.flush();
        assertThat(replica.receipt("a").baseOffset()).isZero();
        replica.produce("c", plain(1), Acks.LEADER);
        assertThat(replica.receipt("c").baseOffset()).isEqualTo(1);
    }

    @Test
    void failedReplicaRejectsWritesButServesCommittedReads() {
        var replica = leading();
        replica.produce("a", plain(2), Acks.ALL);
        replica.flush();
        replica.produce("b", plain(2), Acks.ALL);
        replica.park("f", 2);

        replica.step(new ReplicaEvent.Failed("flush failed", true));
        replica.flushRequested = false;
        replica.step(new ReplicaEvent.FlushDone(2));
        assertThat(replica.flushRequested).isFalse();
        replica.flush();
        replica.produce("c", plain(1), Acks.LEADER);

        assertThat(replica.outcome("b"))
                .contains(new ProduceOutcome.LogDirOffline("flush failed", true));
        assertThat(replica.outcome("c"))
                .contains(new ProduceOutcome.LogDirOffline("flush failed", false));
        assertThat(replica.completedFetches)
                .containsEntry("f", new FetchDecision.Offline("flush failed"));
        assertThat(replica.highWatermark()).isEqualTo(2);
        var view = replica.replica.view();
        assertThat(view.checkFetch(0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Read(2));
        assertThat(view.checkOffsetQuery(OptionalInt.empty())).isEqualTo(new FetchDecision.Read(2));
        assertThat(view.checkFetch(2, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Offline("flush failed"));
    }

    @Test
    void failedLeaderKnowsRangeUntilAnotherMayHaveLed() {
        var replica = leading();
        replica.produce("a", plain(2), Acks.ALL);
        replica.flush();
        replica.step(new ReplicaEvent.Failed("flush failed", true));
        assertThat(replica.replica.view().isHighWatermarkCurrent()).isTrue();
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        9, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.OutOfRange());

        replica.image(leaderless(2), PartitionConfig.DEFAULT);
        assertThat(replica.replica.view().isHighWatermarkCurrent()).isTrue();
        replica.image(leaderless(4), PartitionConfig.DEFAULT);

        assertThat(replica.replica.view().isHighWatermarkCurrent()).isFalse();
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        9, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Offline("flush failed"));
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Read(2));
    }

    @Test
    void failedFollowerDoesNotKnowRange() {
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 5, 5, 1, 3), ReplicaLimits.DEFAULT);
        replica.step(new ReplicaEvent.Failed("flush failed", true));

        replica.image(leaderless(2), PartitionConfig.DEFAULT);

        assertThat(replica.replica.view().isHighWatermarkCurrent()).isFalse();
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        6, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Offline("flush failed"));
    }

    /// Returns an assignment with no leader and only this node in the ISR.
    private static PartitionAssignment leaderless(int epoch) {
        return assignment(
                PartitionAssignment.NO_LEADER, epoch, epoch, List.of(NODE), List.of(NODE));
    }

    @Test
    void imageDoesNotReviveFailedReplica() {
        var replica = leading();
        replica.step(new ReplicaEvent.Failed("broken", false));

        replica.image(alone(2), PartitionConfig.DEFAULT);

        assertThat(replica.replica.view().role())
                .isEqualTo(new ReplicaRole.Offline(NODE, 2, "broken", false, false));
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Offline("broken"));
    }

    @Test
    void invariantViolationThrows() {
        var replica = leading();
        replica.produce("a", plain(2), Acks.ALL);

        assertThatThrownBy(() -> replica.step(new ReplicaEvent.FlushDone(3)))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(
                        () ->
                                replica.image(
                                        assignment(
                                                OTHER, 1, 2, List.of(NODE, OTHER), List.of(OTHER)),
                                        PartitionConfig.DEFAULT))
                .isInstanceOf(IllegalStateException.class);
        replica.step(new ReplicaEvent.Failed("invariant", false));
        assertThat(replica.outcome("a"))
                .contains(new ProduceOutcome.LogDirOffline("invariant", true));
    }

    @Test
    void logWithNewerEpochThanLeaderViolatesInvariant() {
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 5, 5, 9, 5), ReplicaLimits.DEFAULT);

        assertThatThrownBy(() -> replica.image(alone(8), PartitionConfig.DEFAULT))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void drainRejectsNewProducesAndCompletesPendingOnes() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);

        replica.step(new ReplicaEvent.Drain());
        replica.produce("b", plain(1), Acks.ALL);

        assertThat(replica.outcome("b")).contains(new ProduceOutcome.Closed(false));
        assertThat(replica.replica.isDrained()).isFalse();
        replica.flush();
        assertThat(replica.receipt("a").baseOffset()).isZero();
        assertThat(replica.replica.isDrained()).isTrue();
    }

    @Test
    void closeCompletesAllPendingRequests() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);
        replica.park("f", 0);

        replica.step(new ReplicaEvent.Close());

        assertThat(replica.outcome("a")).contains(new ProduceOutcome.Closed(true));
        assertThat(replica.completedFetches).containsEntry("f", new FetchDecision.Closed());
        assertThat(
                        replica.replica
                                .view()
                                .checkFetch(
                                        0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Closed());
    }

    @Test
    void restartUsesCheckpointedHighWatermark() {
        var replica =
                new ReplicaHarness(new RecoveredLogState(2, 9, 9, 3, 4), ReplicaLimits.DEFAULT);
        assertThat(replica.highWatermark()).isEqualTo(4);

        replica.image(alone(4), PartitionConfig.DEFAULT);

        assertThat(replica.highWatermark()).isEqualTo(9);
        assertThat(new RecoveredLogState(2, 9, 9, 3, 40).startingHighWatermark()).isEqualTo(9);
        assertThat(new RecoveredLogState(2, 9, 9, 3, 0).startingHighWatermark()).isEqualTo(2);
    }

    @Test
    void drainFlushesReplicatedTopicUnlessTheReplicaIsOffline() {
        for (var isOffline : List.of(false, true)) {
            var replica = new ReplicaHarness();
            replica.image(alone(1), ReplicaHarness.config(Durability.REPLICATED, 1));
            replica.produce("a", plain(1), Acks.ALL);
            if (isOffline) {
                replica.step(new ReplicaEvent.Failed("disk", true));
            }

            replica.step(new ReplicaEvent.Drain());

            assertThat(replica.flushRequested).isEqualTo(!isOffline);
        }
    }

    @Test
    void leaderThatFailsBeforeCommittingInItsEpochDoesNotKnowRange() {
        var replica =
                new ReplicaHarness(new RecoveredLogState(0, 5, 5, 1, 3), ReplicaLimits.DEFAULT);
        var both = List.of(NODE, OTHER);
        replica.image(assignment(NODE, 2, 2, both, both), PartitionConfig.DEFAULT);

        replica.step(new ReplicaEvent.Failed("flush failed", true));

        assertThat(replica.replica.view().isHighWatermarkCurrent()).isFalse();
    }
}
