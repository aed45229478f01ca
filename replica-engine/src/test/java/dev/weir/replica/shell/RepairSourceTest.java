// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.log.LogConfig;
import dev.weir.log.repair.LogScrubber.ScanResult;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests repairs from a replica outside the ISR. The leader's first segment has two corrupt ranges.
class RepairSourceTest {

    private static final int VALUE_BYTES = 5_000;

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(2);

    @BeforeEach
    void start() {
        cluster.minInsync = 1;
        cluster.logConfig = new LogConfig(16_000, 1_000_000_000L, 4_096);
        cluster.elect(1, 1, 2);
        for (int i = 0; i < 4; i++) {
            cluster.settle();
            cluster.leader().produce("v" + i, TestBatches.of("v".repeat(VALUE_BYTES)), Acks.ALL);
        }
        cluster.advanceTime(500);
        cluster.partition(1, 2, true);
        cluster.elect(1, 1);
        cluster.settle();
        corrupt(1, 100);
        corrupt(1, 100 + 2 * VALUE_BYTES + 1_000);
    }

    @Test
    void rangesAreRepairedOnceTheReplicaIsReachable() {
        assertThat(scrubLeader().repairedRanges()).isZero();

        cluster.servesRepairs = true;

        assertThat(scrubLeader().repairedRanges()).isEqualTo(2);
    }

    @Test
    void replicaThatIsCorruptInOneRangeRepairsTheOther() {
        cluster.servesRepairs = true;
        corrupt(2, 100);

        var result = scrubLeader();

        assertThat(result.corruptRanges()).isEqualTo(2);
        assertThat(result.repairedRanges()).isOne();
        assertThat(cluster.node(2).failures).as("starts its own repair").isNotEmpty();
    }

    /// The other replica has the same batch from an earlier epoch, as after a producer's retry.
    @Test
    void divergedReplicaDoesNotConfirmACorruptEpoch() {
        var diverged = new InMemoryReplicaCluster(2);
        diverged.minInsync = 1;
        diverged.logConfig = new LogConfig(100, 1_000_000_000L, 4_096);
        diverged.servesRepairs = true;
        diverged.partition(1, 2, true);
        diverged.leaderEpoch = 1;
        for (int leader : new int[] {2, 1}) {
            diverged.elect(leader, leader);
            diverged.settle();
            diverged.leader().produce("a", TestBatches.of("a"), Acks.ALL);
            diverged.leader().produce("b", TestBatches.of("b"), Acks.ALL);
            diverged.advanceTime(500);
        }
        var node = diverged.leader();
        // Changes the first batch's epoch from 3 to 2.
        node.disk.corruptCache(node.log.segments().getFirst().file(), 15, 1);

        var result = node.partition.scrub(0, _ -> {});

        assertThat(result.corruptRanges()).isOne();
        assertThat(result.repairedRanges()).isZero();
    }

    /// A replica that is catching up needs the whole segment, including its deleted records.
    @Test
    void leaderRepairsDeletedRecordsWhileAReplicaIsOutOfSync() {
        var three = new InMemoryReplicaCluster(3);
        three.logConfig = cluster.logConfig;
        three.servesRepairs = true;
        three.partition(1, 3, true);
        three.elect(1, 1, 2);
        for (int i = 0; i < 4; i++) {
            three.settle();
            three.leader().produce("v" + i, TestBatches.of("v".repeat(VALUE_BYTES)), Acks.ALL);
        }
        three.advanceTime(500);
        three.deletion = new DeletionBoundary(1, three.leaderEpoch);
        three.partitionEpoch++;
        three.publish();
        three.settle();
        var leader = three.leader();
        leader.disk.corruptCache(leader.log.segments().getFirst().file(), 100, 1);

        assertThat(leader.partition.scrub(0, _ -> {}).repairedRanges()).isOne();

        three.heal();
        three.advanceTime(5_000);
        assertThat(three.isr).contains(3);
    }

    private void corrupt(int nodeId, int position) {
        var node = cluster.node(nodeId);
        node.disk.corruptCache(node.log.segments().getFirst().file(), position, 1);
    }

    private ScanResult scrubLeader() {
        return cluster.leader().partition.scrub(0, _ -> {});
    }
}
