// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.replication.ReplicaMessage;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.OptionalInt;

/// Tests which replica offsets determine the high watermark of a partition with several replicas.
class ReplicatedHighWatermarkTest {

    private static final List<Integer> BOTH = List.of(NODE, OTHER);

    private final ReplicaHarness leader = new ReplicaHarness();

    private void lead(Durability durability, int minIsr) {
        leader.image(assignment(NODE, 1, 1, BOTH, BOTH), config(durability, minIsr));
        leader.open(OTHER, 7, 1, 0, -1);
    }

    @Test
    void fsyncTopicUsesDurableOffsetsOfAllReplicas() {
        lead(Durability.FSYNC, 2);
        leader.produce("a", plain(3), Acks.ALL);
        leader.flush();

        leader.ack(OTHER, 7, 1, 3, 2);
        assertThat(leader.outcome("a")).isEmpty();
        leader.ack(OTHER, 7, 1, 3, 3);

        assertThat(leader.receipt("a"))
                .isEqualTo(
                        new ProduceReceipt(
                                0,
                                3,
                                1,
                                Durability.FSYNC,
                                BOTH,
                                BOTH,
                                false,
                                ProduceReceipt.NO_TIMESTAMP));
    }

    @Test
    void fsyncTopicWaitsForLeadersOwnFlush() {
        lead(Durability.FSYNC, 2);
        leader.produce("a", plain(3), Acks.ALL);
        leader.ack(OTHER, 7, 1, 3, 3);
        assertThat(leader.highWatermark()).isZero();

        leader.flush();

        assertThat(leader.highWatermark()).isEqualTo(3);
    }

    @Test
    void replicatedTopicUsesAppendedOffsets() {
        lead(Durability.REPLICATED, 2);
        leader.produce("a", plain(3), Acks.ALL);
        assertThat(leader.outcome("a")).isEmpty();

        leader.ack(OTHER, 7, 1, 3, 0);

        assertThat(leader.receipt("a"))
                .isEqualTo(
                        new ProduceReceipt(
                                0,
                                3,
                                1,
                                Durability.REPLICATED,
                                BOTH,
                                List.of(),
                                false,
                                ProduceReceipt.NO_TIMESTAMP));
    }

    @Test
    void currentEpochAckCommitsRecordsOfOlderEpoch() {
        var later = new ReplicaHarness(new RecoveredLogState(0, 9, 9, 3, 4), ReplicaLimits.DEFAULT);
        later.image(assignment(NODE, 4, 1, BOTH, BOTH), config(Durability.FSYNC, 2));
        assertThat(later.replica.view().isHighWatermarkCurrent()).isFalse();
        assertThat(
                        later.replica
                                .view()
                                .checkFetch(
                                        0, OptionalInt.empty(), 0, IsolationLevel.READ_COMMITTED))
                .isEqualTo(new FetchDecision.Read(4));
        later.open(OTHER, 7, 4, 9, 3);

        later.ack(OTHER, 7, 4, 9, 9);

        assertThat(later.highWatermark()).isEqualTo(9);
        assertThat(later.replica.view().isHighWatermarkCurrent()).isTrue();
    }

    @Test
    void ignoresAckOfOlderEpoch() {
        lead(Durability.FSYNC, 1);
        leader.produce("a", plain(3), Acks.LEADER);
        leader.flush();
        leader.image(assignment(NODE, 2, 2, BOTH, BOTH), config(Durability.FSYNC, 1));
        leader.open(OTHER, 8, 2, 0, -1);

        leader.receive(
                OTHER, new ReplicaMessage.Ack(ReplicaHarness.session(OTHER, 8), 1, 3, 3, 0, false));

        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void doesNotAdvanceWhileCommittedIsrIsBelowMinimum() {
        leader.image(
                assignment(NODE, 1, 1, List.of(NODE, OTHER, 3), List.of(NODE)),
                config(Durability.FSYNC, 2));
        leader.open(OTHER, 7, 1, 0, -1);
        leader.produce("a", plain(1), Acks.LEADER);
        leader.flush();

        leader.ack(OTHER, 7, 1, 1, 1);

        assertThat(leader.take(ReplicaEffect.ProposeIsr.class)).hasSize(1);
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void batchArrivingDuringFlushWaitsForNextFlush() {
        lead(Durability.FSYNC, 2);
        leader.produce("a", plain(3), Acks.ALL);
        leader.produce("b", plain(2), Acks.ALL);
        leader.ack(OTHER, 7, 1, 5, 5);

        leader.step(new ReplicaEvent.FlushDone(3));

        assertThat(leader.receipt("a").baseOffset()).isZero();
        assertThat(leader.outcome("b")).isEmpty();
        leader.flush();
        assertThat(leader.receipt("b").durableReplicas()).isEqualTo(BOTH);
    }

    @Test
    void onlyLeaderRemovesRecordsThatAreCommittedAndFlushedEverywhere() {
        lead(Durability.REPLICATED, 2);
        leader.produce("a", plain(3), Acks.ALL);
        leader.flush();
        leader.ack(OTHER, 7, 1, 3, 2);
        assertThat(leader.replica.removableEnd()).isEqualTo(2);

        leader.image(assignment(OTHER, 2, 2, BOTH, BOTH), config(Durability.REPLICATED, 2));
        assertThat(leader.replica.removableEnd()).isZero();
    }
}
