// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the replica state machine while a reassignment adds and removes replicas.
class ReassignedReplicaTest {
    private final ReplicaHarness replica = new ReplicaHarness();

    private static PartitionAssignment adding(int partitionEpoch) {
        return AssignmentBuilder.from(
                        assignment(NODE, 1, partitionEpoch, List.of(NODE, OTHER), List.of(NODE)))
                .replicationFactor(1)
                .build();
    }

    @Test
    void addedReplicaDoesNotRaiseTheMinimumIsr() {
        replica.image(adding(1), config(Durability.FSYNC, 2));

        replica.produce("a", plain(3), Acks.ALL);
        replica.flush();

        assertThat(replica.replica.view().highWatermark()).isEqualTo(3);
    }

    @Test
    void leaderAnswersANewReplicaThatReceivedTheMetadataFirst() {
        replica.image(
                assignment(NODE, 1, 1, List.of(NODE), List.of(NODE)), config(Durability.FSYNC, 1));
        replica.open(OTHER, 7, 1, ReplicationLane.CATCHING_UP, 0, -1);
        assertThat(replica.take(ReplicaEffect.StartPush.class)).isEmpty();

        replica.image(adding(2), config(Durability.FSYNC, 1));

        assertThat(replica.take(ReplicaEffect.StartPush.class)).hasSize(1);
    }
}
