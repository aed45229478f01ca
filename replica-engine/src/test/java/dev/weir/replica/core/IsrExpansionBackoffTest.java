// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Tests when a leader proposes a follower for the ISR again after the controller rejected it.
class IsrExpansionBackoffTest {

    private static final int THIRD = 3;

    private final ReplicaHarness leader = new ReplicaHarness();

    /// The current partition epoch, incremented as the controller would.
    private int partitionEpoch = 1;

    private void image(List<Integer> isr, boolean isOtherEligible) {
        var replicas = new ArrayList<AssignedReplica>();
        for (var node : List.of(NODE, OTHER, THIRD)) {
            replicas.add(
                    new AssignedReplica(
                            node,
                            incarnation(node),
                            directory(node),
                            node != OTHER || isOtherEligible));
        }
        leader.image(
                AssignmentBuilder.of(replicas)
                        .leader(NODE)
                        .epochs(1, partitionEpoch)
                        .isr(isr)
                        .build(),
                config(Durability.FSYNC, 1));
    }

    private void syncFollower(int node, long session) {
        leader.open(node, session, 1, 0, -1);
        leader.ack(node, session, 1, 0, 0);
    }

    private List<List<Integer>> proposed() {
        return proposals().stream()
                .map(one -> one.isr().stream().map(IsrMember::nodeId).toList())
                .toList();
    }

    private List<ReplicaEffect.ProposeIsr> proposals() {
        return leader.take(ReplicaEffect.ProposeIsr.class);
    }

    /// Rejects the latest proposal as ineligible, then accepts the leader's follow-up proposal of
    /// the unchanged `isr`.
    ///
    /// @return the node ids in the rejected proposal
    private List<Integer> reject(List<Integer> isr) {
        return reject(proposals().getLast(), isr);
    }

    private List<Integer> reject(ReplicaEffect.ProposeIsr proposal, List<Integer> isr) {
        leader.step(
                new ReplicaEvent.IsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Rejected(true, partitionEpoch)));
        leader.tick(IsrProposalTracker.RETRY_MS);
        var committed = proposals().getLast();
        assertThat(committed.isr()).extracting(IsrMember::nodeId).containsExactlyElementsOf(isr);
        partitionEpoch++;
        leader.step(
                new ReplicaEvent.IsrResponse(
                        committed.proposalNumber(),
                        new AlterIsrOutcome.Accepted(1, partitionEpoch, isr, List.of())));
        return proposal.isr().stream().map(IsrMember::nodeId).toList();
    }

    private void rejectOnce() {
        image(List.of(NODE, THIRD), true);
        syncFollower(THIRD, 7);
        syncFollower(OTHER, 7);
        assertThat(reject(List.of(NODE, THIRD))).containsExactly(NODE, OTHER, THIRD);
    }

    @Test
    void reproposesRejectedFollowerWithExponentialBackoff() {
        rejectOnce();

        var waitsMs = new ArrayList<Long>();
        for (int rejections = 0; rejections < 7; rejections++) {
            // `reject` has already advanced the clock by this much.
            long waitedMs = IsrProposalTracker.RETRY_MS;
            var pending = proposals();
            while (pending.isEmpty()) {
                image(List.of(NODE, THIRD), true);
                leader.tick(IsrProposalTracker.RETRY_MS);
                waitedMs += IsrProposalTracker.RETRY_MS;
                pending = proposals();
            }
            waitsMs.add(waitedMs);
            reject(pending.getLast(), List.of(NODE, THIRD));
        }

        assertThat(waitsMs)
                .containsExactly(1_000L, 2_000L, 4_000L, 8_000L, 16_000L, 30_000L, 30_000L);
    }

    @Test
    void reproposesFollowerWithNewSession() {
        rejectOnce();

        syncFollower(OTHER, 8);

        assertThat(proposed()).containsExactly(List.of(NODE, OTHER, THIRD));
    }

    @Test
    void reproposesFollowerAfterReplicaChange() {
        rejectOnce();

        image(List.of(NODE, THIRD), false);
        assertThat(proposed()).isEmpty();
        image(List.of(NODE, THIRD), true);

        assertThat(proposed()).containsExactly(List.of(NODE, OTHER, THIRD));
    }

    @Test
    void imageBeforeRejectionCausesNoBackoff() {
        image(List.of(NODE, THIRD), true);
        syncFollower(OTHER, 7);

        image(List.of(NODE, THIRD), false);
        image(List.of(NODE, THIRD), true);
        reject(List.of(NODE, THIRD));

        assertThat(proposed()).containsExactly(List.of(NODE, OTHER, THIRD));
    }

    @Test
    void reproposesFollowerAfterBackoff() {
        rejectOnce();
        assertThat(leader.replica.view().wantsTicks()).isTrue();

        leader.tick(IsrExpansionBackoff.MIN_RETRY_MS);

        assertThat(proposed()).containsExactly(List.of(NODE, OTHER, THIRD));
    }

    @Test
    void proposesJointlyRejectedFollowersIndividually() {
        image(List.of(NODE), true);
        leader.step(new ReplicaEvent.LinkBroken(OTHER, ReplicationLane.IN_SYNC));
        image(List.of(NODE), false);
        syncFollower(OTHER, 7);
        leader.open(THIRD, 7, 1, ReplicationLane.IN_SYNC, 0, -1);
        image(List.of(NODE), true);
        // The first eligible follower is proposed immediately, and the second with the next
        // proposal.
        partitionEpoch++;
        proposals();
        leader.ack(THIRD, 7, 1, 0, 0);
        image(List.of(NODE), true);

        assertThat(reject(List.of(NODE))).containsExactly(NODE, OTHER, THIRD);
        assertThat(reject(List.of(NODE))).containsExactly(NODE, OTHER);

        assertThat(proposed()).containsExactly(List.of(NODE, THIRD));
    }
}
