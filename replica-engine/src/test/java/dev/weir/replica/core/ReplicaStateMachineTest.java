// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.leading;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests when [ReplicaStateMachine] completes or rejects produce requests, for each acks level and
/// durability and across metadata changes.
class ReplicaStateMachineTest {

    @Test
    void completesAcksAllOnlyAfterFlush() {
        var replica = leading();

        replica.produce("a", plain(3), Acks.ALL);

        assertThat(replica.outcome("a")).isEmpty();
        assertThat(replica.flushRequested).isTrue();
        assertThat(replica.highWatermark()).isZero();
        replica.flush();
        assertThat(replica.receipt("a"))
                .isEqualTo(
                        new ProduceReceipt(
                                0,
                                3,
                                1,
                                Durability.FSYNC,
                                List.of(NODE),
                                List.of(NODE),
                                false,
                                ProduceReceipt.NO_TIMESTAMP));
        assertThat(replica.highWatermark()).isEqualTo(3);
    }

    @Test
    void flushDoesNotCoverLaterBatch() {
        var replica = leading();
        replica.produce("a", plain(3), Acks.ALL);
        replica.produce("b", plain(2), Acks.ALL);

        replica.step(new ReplicaEvent.FlushDone(3));

        assertThat(replica.receipt("a").baseOffset()).isZero();
        assertThat(replica.outcome("b")).isEmpty();
        assertThat(replica.flushRequested).isTrue();
    }

    @Test
    void replicatedTopicCompletesAcksAllOnAppend() {
        var replica = new ReplicaHarness();
        replica.image(alone(1), config(Durability.REPLICATED, 1));

        replica.produce("a", plain(3), Acks.ALL);

        assertThat(replica.receipt("a").durability()).isEqualTo(Durability.REPLICATED);
        assertThat(replica.receipt("a").durableReplicas()).isEmpty();
        assertThat(replica.flushRequested).isFalse();
        assertThat(replica.highWatermark()).isEqualTo(3);
    }

    @Test
    void replicatedTopicFlushesOnTick() {
        var replica = new ReplicaHarness();
        replica.image(alone(1), config(Durability.REPLICATED, 1));
        replica.produce("a", plain(3), Acks.ALL);
        assertThat(replica.replica.view().wantsTicks()).isTrue();

        replica.step(new ReplicaEvent.Tick());

        assertThat(replica.flushRequested).isTrue();
    }

    @Test
    void completesAcksLeaderOnAppendWithLeaderDurability() {
        var replica = leading();

        replica.produce("leader", plain(3), Acks.LEADER);
        replica.produce("none", plain(1), Acks.NONE);

        assertThat(replica.receipt("leader").durability()).isEqualTo(Durability.LEADER);
        assertThat(replica.receipt("leader").durableReplicas()).isEmpty();
        assertThat(replica.receipt("none").baseOffset()).isEqualTo(3);
        assertThat(replica.highWatermark()).isZero();
    }

    @Test
    void batchesOfOneTurnGetConsecutiveOffsets() {
        var replica = leading();
        replica.holdAppends = true;

        replica.produce("a", plain(3), Acks.LEADER);
        replica.produce("b", plain(2), Acks.LEADER);

        assertThat(replica.outcomes).isEmpty();
        assertThat(replica.appends).extracting(ReplicaEffect.Append::baseOffset).contains(0L, 3L);
        replica.completeAppends();
        assertThat(replica.receipt("b").baseOffset()).isEqualTo(3);
    }

    @Test
    void rejectsAcksAllBelowMinIsr() {
        var replica = new ReplicaHarness();
        replica.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER, 3), List.of(NODE)),
                config(Durability.FSYNC, 2));

        replica.produce("all", plain(1), Acks.ALL);
        replica.produce("leader", plain(1), Acks.LEADER);

        assertThat(replica.outcome("all")).contains(new ProduceOutcome.NotEnoughReplicas(1, 2));
        assertThat(replica.receipt("leader").baseOffset()).isZero();
    }

    @Test
    void leaderFromTheElrAppendsNothingUntilTheOtherMembersHadTimeToCompareLogs() {
        var replica = new ReplicaHarness();
        var alone = assignment(NODE, 1, 1, List.of(NODE, OTHER, 3), List.of(NODE));
        replica.image(
                AssignmentBuilder.from(alone).elr(List.of(OTHER)).build(),
                config(Durability.FSYNC, 2));

        replica.produce("early", plain(1), Acks.LEADER);
        replica.tick(LogComparisonWindow.TIMEOUT_MS);
        replica.produce("late", plain(1), Acks.LEADER);

        assertThat(replica.outcome("early")).contains(new ProduceOutcome.NotEnoughReplicas(1, 2));
        assertThat(replica.receipt("late").baseOffset()).isZero();
    }

    @Test
    void leaderFromTheElrAppendsAsSoonAsAFollowerJoins() {
        var replica = new ReplicaHarness();
        var both = List.of(NODE, OTHER);
        var alone = assignment(NODE, 1, 1, both, List.of(NODE));
        var config = config(Durability.FSYNC, 2);
        replica.image(AssignmentBuilder.from(alone).elr(List.of(OTHER)).build(), config);

        replica.image(assignment(NODE, 1, 2, both, both), config);
        replica.produce("a", plain(1), Acks.LEADER);

        assertThat(replica.receipt("a").baseOffset()).isZero();
    }

    @Test
    void leaderFromTheElrAppendsAtOnceIfMinIsrIsOne() {
        var replica = new ReplicaHarness();
        var alone = assignment(NODE, 1, 1, List.of(NODE, OTHER), List.of(NODE));
        replica.image(
                AssignmentBuilder.from(alone).elr(List.of(OTHER)).build(),
                config(Durability.FSYNC, 1));

        replica.produce("a", plain(1), Acks.LEADER);

        assertThat(replica.receipt("a").baseOffset()).isZero();
    }

    @Test
    void replicaThatWasOutOfSyncJoinsOnlyAfterTheElrHadTimeToCompareLogs() {
        var replica = new ReplicaHarness();
        var alone = assignment(NODE, 1, 1, List.of(NODE, OTHER, 3), List.of(NODE));
        replica.image(
                AssignmentBuilder.from(alone).elr(List.of(3)).build(), config(Durability.FSYNC, 2));
        replica.open(OTHER, 1, 1, 0, -1);
        replica.ack(OTHER, 1, 1, 0, 0);
        assertThat(replica.take(ReplicaEffect.ProposeIsr.class)).isEmpty();

        replica.tick(LogComparisonWindow.TIMEOUT_MS);
        replica.ack(OTHER, 1, 1, 0, 0);

        assertThat(replica.take(ReplicaEffect.ProposeIsr.class)).hasSize(1);
    }

    @Test
    void minIsrIsCappedAtReplicaCount() {
        var replica = new ReplicaHarness();
        replica.image(alone(1), config(Durability.REPLICATED, 3));

        replica.produce("a", plain(1), Acks.ALL);

        assertThat(replica.receipt("a").baseOffset()).isZero();
    }

    @Test
    void highWatermarkDoesNotAdvanceBelowMinIsr() {
        var replica = new ReplicaHarness();
        replica.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER), List.of(NODE)),
                config(Durability.REPLICATED, 2));

        replica.produce("leader", plain(1), Acks.LEADER);

        assertThat(replica.highWatermark()).isZero();
    }

    @Test
    void isrMemberWithoutAckHoldsBackHighWatermark() {
        var replica = new ReplicaHarness();
        replica.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER), List.of(NODE, OTHER)),
                config(Durability.FSYNC, 1));
        replica.produce("a", plain(1), Acks.ALL);

        replica.flush();

        assertThat(replica.outcome("a")).isEmpty();
        assertThat(replica.highWatermark()).isZero();
        // The follower leaves the ISR, so the records that the remaining members have are
        // committed.
        replica.image(
                assignment(NODE, 1, 2, List.of(NODE, OTHER), List.of(NODE)),
                config(Durability.FSYNC, 1));
        assertThat(replica.receipt("a").replicas()).containsExactly(NODE);
    }

    @Test
    void rejectsProduceWithOtherLeaderEpoch() {
        var replica = new ReplicaHarness();
        replica.image(alone(5), PartitionConfig.DEFAULT);

        replica.produce("old", plain(1), Acks.ALL, OptionalInt.of(4), Long.MAX_VALUE);
        replica.produce("new", plain(1), Acks.ALL, OptionalInt.of(6), Long.MAX_VALUE);
        replica.produce("same", plain(1), Acks.LEADER, OptionalInt.of(5), Long.MAX_VALUE);

        var rejected = new ProduceOutcome.Rejected(new NotLeaderHint(NODE, 5), false);
        assertThat(replica.outcome("old")).contains(rejected);
        assertThat(replica.outcome("new")).contains(rejected);
        assertThat(replica.receipt("same").leaderEpoch()).isEqualTo(5);
    }

    @Test
    void followerRejectsWithLeaderHint() {
        var replica = new ReplicaHarness();
        replica.image(
                assignment(OTHER, 7, 1, List.of(NODE, OTHER), List.of(NODE, OTHER)),
                PartitionConfig.DEFAULT);

        replica.produce("a", plain(1), Acks.ALL);
        replica.park("f", 0);

        assertThat(replica.outcome("a"))
                .contains(new ProduceOutcome.Rejected(new NotLeaderHint(OTHER, 7), false));
        assertThat(replica.completedFetches)
                .containsEntry("f", new FetchDecision.Rejected(new NotLeaderHint(OTHER, 7)));
    }

    @Test
    void losingLeadershipFailsPendingWithUnknownOutcome() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);
        replica.park("f", 0);

        replica.image(
                assignment(OTHER, 2, 2, List.of(NODE, OTHER), List.of(OTHER)),
                PartitionConfig.DEFAULT);

        var hint = new NotLeaderHint(OTHER, 2);
        assertThat(replica.outcome("a")).contains(new ProduceOutcome.Rejected(hint, true));
        assertThat(replica.completedFetches).containsEntry("f", new FetchDecision.Rejected(hint));
        assertThat(replica.highWatermark()).isZero();
    }

    @Test
    void newEpochOfSameLeaderKeepsPendingProduces() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL);

        replica.image(alone(2), PartitionConfig.DEFAULT);
        replica.flush();

        assertThat(replica.receipt("a").leaderEpoch()).isEqualTo(2);
    }

    @Test
    void ignoresAnImageOfAnOlderEpoch() {
        var replica = new ReplicaHarness();
        replica.image(alone(5), PartitionConfig.DEFAULT);

        replica.image(
                assignment(OTHER, 4, 4, List.of(NODE, OTHER), List.of(OTHER)),
                PartitionConfig.DEFAULT);
        replica.image(
                assignment(OTHER, 4, 6, List.of(NODE, OTHER), List.of(OTHER)),
                PartitionConfig.DEFAULT);

        assertThat(replica.replica.view().role()).isEqualTo(new ReplicaRole.Leader(NODE, 5, 0));
    }

    @Test
    void maxTimestampLimitDoesNotOverflow() {
        var config = new PartitionConfig(Durability.FSYNC, 1, Long.MAX_VALUE);

        assertThat(config.maxTimestampMs(1_000)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aChangeToFsyncNeverLowersTheHighWatermark() {
        var replica = new ReplicaHarness();
        replica.image(alone(1), config(Durability.REPLICATED, 1));
        replica.produce("a", plain(5), Acks.ALL);
        assertThat(replica.highWatermark()).isEqualTo(5);

        replica.image(alone(1), config(Durability.FSYNC, 1));

        assertThat(replica.highWatermark()).isEqualTo(5);
        assertThat(replica.flushRequested).isTrue();
        replica.produce("b", plain(1), Acks.ALL);
        assertThat(replica.outcome("b")).isEmpty();
        replica.flush();
        assertThat(replica.receipt("b").durability()).isEqualTo(Durability.FSYNC);
    }

    @Test
    void changeToReplicatedCommitsAppendedRecords() {
        var replica = leading();
        replica.produce("a", plain(5), Acks.ALL);

        replica.image(alone(1), config(Durability.REPLICATED, 1));

        assertThat(replica.receipt("a").durability()).isEqualTo(Durability.REPLICATED);
    }

    @Test
    void pendingProduceTimesOutAtDeadline() {
        var replica = leading();
        replica.produce("a", plain(1), Acks.ALL, OptionalInt.empty(), replica.nowMs + 100);

        replica.nowMs += 99;
        replica.step(new ReplicaEvent.Tick());
        assertThat(replica.outcome("a")).isEmpty();
        replica.nowMs += 1;
        replica.step(new ReplicaEvent.Tick());

        assertThat(replica.outcome("a")).contains(new ProduceOutcome.TimedOut());
        replica.flush();
        assertThat(replica.highWatermark()).isEqualTo(1);
    }

    @Test
    void limitsPendingProduces() {
        var replica =
                new ReplicaHarness(
                        new RecoveredLogState(0, 0, 0, -1, 0), new ReplicaLimits(2, 5, 1, 10_000));
        replica.image(alone(1), PartitionConfig.DEFAULT);
        replica.produce("a", plain(1), Acks.ALL);
        replica.produce("b", plain(1), Acks.ALL);

        replica.produce("c", plain(1), Acks.ALL);

        assertThat(replica.outcome("c"))
                .contains(new ProduceOutcome.Overloaded("pending produce requests"));
        replica.flush();
        replica.produce("d", plain(1), Acks.ALL);
        assertThat(replica.outcome("d")).isEmpty();
    }
}
