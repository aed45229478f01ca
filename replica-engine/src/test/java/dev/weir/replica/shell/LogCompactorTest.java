// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.WellCompressedBatch;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;

class LogCompactorTest {

    /// More than twice as many as the node's offset map holds.
    private static final int KEYS = 4_500;

    private InMemoryReplicaCluster cluster;

    @BeforeEach
    void startOneReplica() {
        start(1);
        cluster.elect(1, 1);
    }

    private void start(int nodes) {
        cluster = new InMemoryReplicaCluster(nodes);
        cluster.logConfig =
                new LogConfig(
                        10_000,
                        1_000_000_000L,
                        4_096,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));
    }

    @Test
    void oneCheckClearsABacklogThatNeedsSeveralPasses() {
        for (int i = 0; i < KEYS; i++) {
            put(i);
            if (i % 50 == 0) {
                cluster.settle();
            }
        }
        cluster.settle();
        var partition = cluster.leader().partition;
        assertThat(partition.compactionBacklog().endOffset()).isGreaterThan(KEYS - 200);

        partition.checkCompaction();
        cluster.settle();

        assertThat(partition.compactionBacklog().bytes()).isZero();
    }

    @Test
    void segmentThatNoAppendFlushesIsCompacted() {
        put(0);
        cluster.settle();
        assertThat(cluster.leader().log.sealToFreeSpace()).isTrue();
        var partition = cluster.leader().partition;
        assertThat(partition.compactionBacklog().bytes()).isPositive();

        for (int check = 0; check < 2; check++) {
            partition.checkCompaction();
            cluster.settle();
        }

        assertThat(partition.compactionBacklog().bytes()).isZero();
    }

    @Test
    void passThatBecomesDueDuringAnotherFollowsWithoutACheck() {
        fillSegments();
        cluster.leader().syncsHeld = true;
        cluster.leader().partition.checkCompaction();
        fillSegments();

        cluster.leader().syncsHeld = false;
        cluster.settle();

        assertThat(cluster.leader().partition.compactionBacklog().bytes()).isZero();
    }

    @Test
    void corruptionThatAPassFindsIsReportedForRepair() {
        fillSegments();
        var node = cluster.leader();
        node.disk.corruptCache(node.log.segments().getFirst().file(), 65, 1);

        node.partition.checkCompaction();
        cluster.settle();

        assertThat(node.failures)
                .singleElement()
                .isInstanceOf(LogException.CorruptLogException.class);
        assertThat(node.partition.status().offlineReason()).isEmpty();
    }

    @Test
    void repairUsesTheReplicaThatHasNotCompactedYet() {
        start(3);
        cluster.servesRepairs = true;
        cluster.elect(1, 1, 2, 3);
        fillSegments();
        cluster.leader().partition.checkCompaction();
        cluster.settle();
        var node = cluster.node(2);
        node.disk.corruptCache(node.log.segments().getFirst().file(), 65, 1);

        assertThat(node.partition.scrub(0, _ -> {}).repairedRanges()).isOne();
    }

    /// Health reports only the partitions that are not idle.
    @Test
    void partitionThatCannotRemoveTombstonesDoesNotBecomeIdle() throws IOException {
        var node = cluster.leader();
        node.produce("batch", WellCompressedBatch.of(0), Acks.ALL);
        node.produce("tombstone", TestBatches.keyed("k1", null), Acks.ALL);
        cluster.settle();
        assertThat(node.partition.isQuiescent()).isTrue();

        for (int pass = 0; pass < 2; pass++) {
            do {
                fillSegments();
            } while (node.partition.compactionBacklog().isEmpty());
            node.partition.checkCompaction();
            cluster.settle();
        }

        assertThat(node.log.blockingBatchOffset()).hasValue(0);
        assertThat(node.partition.isQuiescent()).isFalse();
    }

    private void fillSegments() {
        for (int i = 0; i < 300; i++) {
            put(i % 10);
            cluster.settle();
        }
    }

    private void put(int key) {
        cluster.leader()
                .produce("record-" + key, TestBatches.keyed("key-" + key, "value"), Acks.ALL);
    }
}
