// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.plain;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

/// Tests the error that writers get when full disks have shrunk the ISR.
class FullDiskIsrTest {

    private static final List<Integer> REPLICAS = List.of(NODE, OTHER, 3);

    @Test
    void leaderReportsFullDiskWhenThatKeepsTheIsrBelowItsMinimum() {
        var leader = new ReplicaHarness();
        leader.image(assignment(NODE, 1, 1, REPLICAS, List.of(NODE)), config(Durability.FSYNC, 2));

        leader.receive(OTHER, open(1, true));
        leader.produce("full", plain(1), Acks.ALL);
        assertThat(leader.replica.isBlockedByFullFollowers()).isTrue();
        leader.receive(OTHER, open(2, false));
        leader.produce("freed", plain(1), Acks.ALL);

        assertThat(leader.outcome("full")).containsInstanceOf(ProduceOutcome.LogDirFull.class);
        assertThat(leader.outcome("freed")).contains(new ProduceOutcome.NotEnoughReplicas(1, 2));
    }

    @Test
    void formerLeaderReportsItsFullDiskToTheNextLeader() {
        var replica = new ReplicaHarness();
        replica.image(assignment(NODE, 1, 1, REPLICAS, REPLICAS), config(Durability.FSYNC, 2));
        replica.holdAppends = true;
        replica.produce("refused", plain(1), Acks.ALL);
        replica.step(new ReplicaEvent.AppendRejected(new ProduceOutcome.LogDirFull("full")));

        replica.image(
                assignment(OTHER, 2, 2, REPLICAS, List.of(OTHER)), config(Durability.FSYNC, 2));

        assertThat(replica.sent(ReplicaMessage.OpenSession.class))
                .singleElement()
                .matches(ReplicaMessage.OpenSession::isDiskFull);
    }

    private static ReplicaMessage.OpenSession open(long number, boolean isDiskFull) {
        return new ReplicaMessage.OpenSession(
                session(OTHER, number),
                1,
                directory(OTHER),
                ReplicationLane.CATCHING_UP,
                0,
                -1,
                0,
                isDiskFull);
    }

    @Test
    void fullDiskOfFencedOrRestartedFollowerIsNotReported() {
        var self = new AssignedReplica(NODE, new UUID(100, NODE), directory(NODE), true);
        var incarnation = session(OTHER, 1).incarnation();
        for (var follower :
                List.of(
                        new AssignedReplica(OTHER, incarnation, directory(OTHER), false),
                        new AssignedReplica(OTHER, new UUID(9, 9), directory(OTHER), true))) {
            var leader = new ReplicaHarness();
            var config = config(Durability.FSYNC, 2);
            leader.image(assignment(NODE, 1, 1, List.of(NODE, OTHER), List.of(NODE)), config);
            leader.receive(OTHER, open(1, true));

            leader.image(AssignmentBuilder.of(self, follower).isr(List.of(NODE)).build(), config);
            leader.produce("a", plain(1), Acks.ALL);

            assertThat(leader.outcome("a")).contains(new ProduceOutcome.NotEnoughReplicas(1, 2));
        }
    }
}
