// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests when a leader confirms that all ISR and ELR members have flushed their records, after a
/// topic's durability changes from `replicated` to `fsync`.
class FsyncConfirmationTrackerTest {

    private static final List<Integer> ALL = List.of(NODE, OTHER, 3);

    private final ReplicaHarness leader = new ReplicaHarness();

    /// Returns an assignment with `NODE` and `OTHER` in the ISR and node 3 in the ELR.
    private static PartitionAssignment state(
            int leaderEpoch, int partitionEpoch, boolean unconfirmed) {
        return AssignmentBuilder.of(assignment(NODE, 1, 1, ALL, ALL).replicas())
                .leader(NODE)
                .epochs(leaderEpoch, partitionEpoch)
                .isr(List.of(NODE, OTHER))
                .elr(List.of(3))
                .fsyncUnconfirmed(unconfirmed)
                .build();
    }

    @BeforeEach
    void appendTwoRecordsAndSwitchToFsync() {
        leader.image(state(1, 1, false), config(Durability.REPLICATED, 1));
        leader.produce("a", plain(2), Acks.LEADER);
        leader.open(OTHER, 7, 1, 0, -1);
        leader.open(3, 7, 1, ReplicationLane.CATCHING_UP, 0, -1);
        leader.ack(OTHER, 7, 1, 2, 0);
        leader.ack(3, 7, 1, 2, 0);
        leader.image(state(1, 2, true), config(Durability.FSYNC, 1));
    }

    private List<ReplicaEffect.ConfirmFsync> reports() {
        return leader.take(ReplicaEffect.ConfirmFsync.class);
    }

    @Test
    void confirmsOnceAllIsrAndElrMembersHaveFlushed() {
        leader.tick(1);
        assertThat(reports()).isEmpty();
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.tick(1);
        assertThat(reports()).as("the ELR member has not flushed").isEmpty();

        leader.ack(3, 7, 1, 2, 2);
        leader.tick(1);

        assertThat(reports())
                .singleElement()
                .satisfies(report -> assertThat(report.leaderEpoch()).isEqualTo(1))
                .satisfies(report -> assertThat(report.partitionEpoch()).isEqualTo(2))
                .satisfies(report -> assertThat(report.covered()).containsExactly(1, 2, 3));
    }

    @Test
    void waitsForLeadersOwnFlush() {
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);

        leader.tick(1);
        assertThat(reports()).isEmpty();
        leader.flush();
        leader.tick(1);

        assertThat(reports()).hasSize(1);
    }

    @Test
    void ignoresRecordsAppendedAfterChange() {
        leader.produce("b", plain(1), Acks.LEADER);
        leader.step(new ReplicaEvent.FlushDone(2));
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);

        leader.tick(1);

        assertThat(reports()).hasSize(1);
    }

    @Test
    void newPartitionEpochRaisesRequiredOffset() {
        leader.produce("b", plain(1), Acks.LEADER);
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);
        leader.image(state(1, 4, true), config(Durability.FSYNC, 1));

        leader.tick(1);
        assertThat(reports()).isEmpty();
        leader.ack(OTHER, 7, 1, 3, 3);
        leader.ack(3, 7, 1, 3, 3);
        leader.tick(1);

        assertThat(reports())
                .singleElement()
                .satisfies(report -> assertThat(report.partitionEpoch()).isEqualTo(4));
    }

    @Test
    void newLeaderRequiresItsOwnLogEnd() {
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);
        leader.image(state(2, 3, true), config(Durability.FSYNC, 1));

        leader.tick(1);
        assertThat(reports()).as("follower offsets are unknown in the new epoch").isEmpty();
        leader.open(OTHER, 8, 2, 2, 1);
        leader.open(3, 8, 2, 2, 1);
        leader.ack(OTHER, 8, 2, 2, 2);
        leader.ack(3, 8, 2, 2, 2);
        leader.tick(1);

        assertThat(reports())
                .singleElement()
                .satisfies(report -> assertThat(report.leaderEpoch()).isEqualTo(2));
    }

    @Test
    void retriesUntilImageShowsConfirmation() {
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);
        leader.tick(1);
        assertThat(reports()).hasSize(1);
        assertThat(leader.replica.view().wantsTicks()).isTrue();
        leader.tick(1);
        assertThat(reports()).isEmpty();
        leader.tick(FsyncConfirmationTracker.RETRY_MS);
        assertThat(reports()).hasSize(1);

        leader.image(state(1, 3, false), config(Durability.FSYNC, 1));
        leader.tick(FsyncConfirmationTracker.RETRY_MS);

        assertThat(reports()).isEmpty();
    }

    @Test
    void usesElrFromImageAfterIsrResponse() {
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.step(
                new ReplicaEvent.IsrResponse(
                        1, new AlterIsrOutcome.Accepted(1, 3, List.of(NODE, OTHER), List.of())));
        leader.image(
                AssignmentBuilder.of(assignment(NODE, 1, 1, ALL, ALL).replicas())
                        .leader(NODE)
                        .epochs(1, 3)
                        .isr(List.of(NODE, OTHER))
                        .fsyncUnconfirmed(true)
                        .build(),
                config(Durability.FSYNC, 1));

        leader.tick(1);

        assertThat(reports())
                .singleElement()
                .satisfies(report -> assertThat(report.partitionEpoch()).isEqualTo(3))
                .satisfies(report -> assertThat(report.covered()).containsExactly(1, 2));
    }

    @Test
    void coversPendingIsrMember() {
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.image(
                AssignmentBuilder.of(assignment(NODE, 1, 1, ALL, ALL).replicas())
                        .leader(NODE)
                        .epochs(1, 3)
                        .isr(List.of(NODE, OTHER))
                        .fsyncUnconfirmed(true)
                        .build(),
                config(Durability.FSYNC, 1));
        leader.open(3, 8, 1, 2, 1);
        leader.ack(3, 8, 1, 2, 2);
        assertThat(leader.take(ReplicaEffect.ProposeIsr.class)).hasSize(1);

        leader.tick(1);

        assertThat(reports())
                .singleElement()
                .satisfies(report -> assertThat(report.covered()).containsExactly(1, 2, 3));
    }

    @Test
    void confirmsNothingAfterChangeBackToReplicated() {
        leader.flush();
        leader.ack(OTHER, 7, 1, 2, 2);
        leader.ack(3, 7, 1, 2, 2);

        leader.image(state(1, 2, true), config(Durability.REPLICATED, 1));
        leader.tick(1);

        assertThat(reports()).isEmpty();
    }
}
