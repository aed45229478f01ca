// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.DeletionBoundary;
import dev.weir.log.LogConfig;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Tests replication, truncation, retention and compaction with real partitions and logs in an
/// [InMemoryReplicaCluster].
class PartitionReplicationTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);

    private static void assertAccepted(InMemoryReplicaNode leader, String name) {
        assertThat(leader.outcomes.get(name)).as(name).isInstanceOf(ProduceOutcome.Accepted.class);
    }

    @AfterEach
    void assertAllBytesReleased() {
        cluster.heal();
        cluster.advanceTime(2_000);
        assertThat(cluster.bytesHeld).isZero();
        assertThat(cluster.pushesHeld).isZero();
    }

    private void leadAndSettle() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
    }

    @Test
    void acksAllWaitsForFlushOnAllIsrMembers() {
        leadAndSettle();
        cluster.node(3).flushesHeld = true;

        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();

        assertThat(cluster.node(3).records()).containsExactly("one");
        assertThat(cluster.leader().outcomes).isEmpty();
        assertThat(cluster.leader().partition.isQuiescent()).isFalse();
        assertThat(cluster.node(3).partition.isQuiescent()).isFalse();

        cluster.node(3).flushesHeld = false;
        cluster.settle();
        assertAccepted(cluster.leader(), "a");
        assertThat(cluster.node(2).records()).containsExactly("one");
    }

    @Test
    void replicatedTopicDoesNotWaitForFlush() {
        cluster.durability = Durability.REPLICATED;
        leadAndSettle();
        cluster.nodes.values().forEach(node -> node.flushesHeld = true);

        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();

        assertAccepted(cluster.leader(), "a");
    }

    @Test
    void followersLearnHighWatermark() {
        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("one", "two"), Acks.ALL);
        cluster.settle();

        cluster.advanceTime(500);

        for (var node : cluster.nodes.values()) {
            assertThat(node.partition.status().highWatermark()).isEqualTo(2);
        }
    }

    /// Each partition flushes its leader epoch file after a leader change (KAFKA-15046).
    @Test
    void leaderAndIsrChangesOfIdlePartitionWriteNothing() {
        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.advanceTime(1_000);
        var before = cluster.nodes.values().stream().map(node -> node.disk.operations()).toList();

        cluster.elect(2, 2, 3);
        cluster.advanceTime(1_000);

        assertThat(cluster.isr).hasSize(3);
        assertThat(cluster.nodes.values())
                .extracting(node -> node.disk.operations())
                .isEqualTo(before);
    }

    @Test
    void onlyIdlePartitionDefersBrokenLink() {
        leadAndSettle();
        var follower = cluster.node(2).partition;
        cluster.advanceTime(1_000);
        cluster.delivered.clear();

        assertThat(follower.deferLinkBroken(1, ReplicationLane.IN_SYNC)).isTrue();
        cluster.advanceTime(1_000);
        assertThat(cluster.delivered).isEmpty();

        follower.processDeferred();
        cluster.advanceTime(1_000);
        assertThat(cluster.delivered).anyMatch(ReplicaMessage.OpenSession.class::isInstance);

        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.advanceTime(1_000);
        assertThat(follower.deferLinkBroken(1, ReplicationLane.IN_SYNC)).isFalse();
    }

    @Test
    void deferredBrokenLinkDoesNotEndLaterSession() {
        leadAndSettle();
        var leader = cluster.leader().partition;
        assertThat(leader.deferLinkBroken(2, ReplicationLane.IN_SYNC)).isTrue();
        cluster.node(2).partition.onLinkBroken(1, ReplicationLane.IN_SYNC);
        cluster.advanceTime(500);

        leader.processDeferred();
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();

        assertAccepted(cluster.leader(), "a");
    }

    @Test
    void anIdlePartitionSendsNothing() {
        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();
        cluster.advanceTime(1_000);
        cluster.delivered.clear();

        cluster.advanceTime(20_000);

        assertThat(cluster.delivered).isEmpty();
        assertThat(cluster.nodes.values()).allMatch(node -> node.partition.isQuiescent());
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void divergedFollowerTruncatesAndCatchesUp() {
        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("committed"), Acks.ALL);
        cluster.settle();
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        cluster.leader().produce("lost", TestBatches.of("never committed"), Acks.ALL);
        cluster.settle();
        assertThat(cluster.node(1).records()).containsExactly("committed", "never committed");

        cluster.elect(2, 2, 3);
        cluster.settle();
        cluster.leader().produce("b", TestBatches.of("other"), Acks.ALL);
        cluster.settle();
        assertAccepted(cluster.leader(), "b");
        cluster.partition(1, 2, false);
        cluster.partition(1, 3, false);
        cluster.advanceTime(3_000);

        assertThat(cluster.node(1).records()).containsExactly("committed", "other");
        assertThat(cluster.node(1).outcomes.get("lost"))
                .isInstanceOf(ProduceOutcome.Rejected.class);
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.delivered).anyMatch(ReplicaMessage.Diverged.class::isInstance);
    }

    @Test
    void retriesTruncationAfterFullDisk() {
        leadAndSettle();
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        cluster.leader().produce("lost", TestBatches.of("never committed"), Acks.ALL);
        cluster.settle();
        cluster.elect(2, 2, 3);
        cluster.leader().produce("b", TestBatches.of("other"), Acks.ALL);
        cluster.settle();
        cluster.node(1).disk.limitTo(0);
        cluster.partition(1, 2, false);
        cluster.advanceTime(3_000);
        assertThat(cluster.node(1).partition.status().logEndOffset()).isEqualTo(1);

        cluster.node(1).disk.limitTo(Long.MAX_VALUE);
        cluster.advanceTime(3_000);

        assertThat(cluster.node(1).records()).containsExactly("other");
        assertThat(cluster.node(1).failures).isEmpty();
    }

    @Test
    void followerBelowLogStartResetsToLeaderLogStart() {
        restartFirstNodeAt(new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 100));

        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("at a hundred"), Acks.ALL);
        cluster.settle();
        cluster.advanceTime(1_000);

        assertAccepted(cluster.leader(), "a");
        for (var node : cluster.nodes.values()) {
            assertThat(node.log.logStartOffset()).isEqualTo(100);
            assertThat(node.records()).containsExactly("at a hundred");
        }
        assertThat(cluster.delivered).anyMatch(ReplicaMessage.Reset.class::isInstance);
    }

    @Test
    void followerEvictsTheExcessProducersOfAResetWithoutAnAppend() {
        var states = new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 0);
        long wallMs = TestBatches.WALL_MS;
        for (int id = 0; id < 200; id++) {
            states.append(id, (short) 0, new ProducerBatchMetadata(0, 0, id, id, wallMs), wallMs);
        }
        restartFirstNodeAt(states);
        var budget = new ProducerStateBudget(3_000);
        cluster.node(2).log.limitProducers(budget, wallMs);

        leadAndSettle();
        cluster.advanceTime(1_000);

        assertThat(cluster.node(2).log.logStartOffset()).isEqualTo(200);
        assertThat(budget.usedBytes()).isBetween(1L, budget.limitBytes());
    }

    /// Gives node 1 an empty log that starts where `states` ends.
    private void restartFirstNodeAt(ProducerStates states) {
        var disk = new SimulatedDisk();
        var first = cluster.start(1, disk);
        first.log.resetTo(states.mapEndOffset(), new LeaderEpochHistory(List.of()), states);
        first.log.close();
        first.directory.close();
        cluster.start(1, disk);
    }

    private void clean() {
        cluster.nodes.values().forEach(node -> node.partition.clean());
        cluster.settle();
    }

    private void setRetentionBytes(long bytes) {
        cluster.logConfig =
                new LogConfig(
                        1 << 10,
                        1L << 40,
                        100,
                        true,
                        new RetentionPolicy(-1, bytes),
                        CompactionConfig.OFF);
        cluster.publish();
        cluster.settle();
    }

    @Test
    void retentionDeletesSegmentsOnAllReplicas() {
        leadAndSettle();
        setRetentionBytes(1 << 10);
        for (var i = 0; i < 20; i++) {
            cluster.leader().produce("x" + i, TestBatches.ofBytes(400), Acks.ALL);
            cluster.settle();
        }
        cluster.advanceTime(1_000);

        clean();
        cluster.advanceTime(100);
        clean();

        var start = cluster.leader().log.logStartOffset();
        assertThat(start).isBetween(10L, 19L);
        for (var node : cluster.nodes.values()) {
            assertThat(node.log.logStartOffset()).isEqualTo(start);
            assertThat(node.log.segments().getFirst().baseOffset()).isEqualTo(start);
            assertThat(node.log.sizeBytes()).isLessThan(3 << 10);
        }
        setRetentionBytes(0);
        clean();
        clean();
        for (var node : cluster.nodes.values()) {
            assertThat(node.log.segments()).isEmpty();
        }
        cluster.leader().produce("again", TestBatches.of("again"), Acks.ALL);
        cluster.settle();
        assertAccepted(cluster.leader(), "again");
        assertThat(cluster.node(3).records()).containsExactly("again");
    }

    @Test
    void deleteRecordsRemovesSegmentsOnAllReplicasAndHidesRest() {
        leadAndSettle();
        setRetentionBytes(-1);
        for (var i = 0; i < 20; i++) {
            cluster.leader().produce("x" + i, TestBatches.ofBytes(400), Acks.ALL);
            cluster.settle();
        }
        cluster.advanceTime(1_000);
        var second = cluster.leader().log.segments().get(1).baseOffset();
        var third = cluster.leader().log.segments().get(2).baseOffset();

        cluster.deletion = new DeletionBoundary(third - 1, cluster.leaderEpoch);
        cluster.publish();
        clean();
        cluster.advanceTime(100);
        clean();

        assertThat(second).isLessThan(third - 1);
        for (var node : cluster.nodes.values()) {
            assertThat(node.log.logStartOffset()).isEqualTo(second);
            assertThat(node.log.segments().getFirst().baseOffset()).isEqualTo(second);
        }
        assertThat(cluster.leader().partition.status().logStartOffset()).isEqualTo(third - 1);
        cluster.elect(2, 1, 2, 3);
        cluster.settle();
        assertThat(cluster.node(2).partition.status().logStartOffset()).isEqualTo(third - 1);
    }

    @Test
    void retentionKeepsRecordsNotDurableOnAllIsrMembers() {
        leadAndSettle();
        setRetentionBytes(0);
        cluster.node(3).flushesHeld = true;
        cluster.leader().produce("a", TestBatches.of("one"), Acks.LEADER);
        cluster.advanceTime(1_000);

        clean();

        assertThat(cluster.leader().log.logStartOffset()).isZero();
        cluster.node(3).flushesHeld = false;
        cluster.advanceTime(1_000);
        clean();
        assertThat(cluster.leader().log.logStartOffset()).isEqualTo(1);
    }

    @Test
    void deletedKeyStaysDeletedAfterReplicaReconnects() {
        leadAndSettle();
        enableCompaction();
        cluster.leader().produce("a", TestBatches.keyed("victim", "alive"), Acks.ALL);
        fill("before");
        assertThat(cluster.node(3).records()).contains("alive");

        // when: the key is deleted and compacted away while one replica is disconnected
        cluster.partition(1, 3, true);
        cluster.partition(2, 3, true);
        cluster.isr = new ArrayList<>(List.of(1, 2));
        cluster.partitionEpoch++;
        cluster.publish();
        cluster.leader().produce("b", TestBatches.keyed("victim", null), Acks.ALL);
        for (var i = 0; i < 4; i++) {
            fill("away" + i);
            clean();
        }
        assertThat(cluster.leader().records()).doesNotContain("alive");

        // then: that replica also removes the key after it reconnects
        cluster.partition(1, 3, false);
        cluster.partition(2, 3, false);
        cluster.advanceTime(3_000);
        assertThat(cluster.isr).contains(3);
        for (var i = 0; i < 4; i++) {
            fill("back" + i);
            clean();
        }
        assertThat(cluster.node(3).records()).doesNotContain("alive");
    }

    private void enableCompaction() {
        cluster.logConfig =
                new LogConfig(
                        16 << 10,
                        1L << 40,
                        100,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, CompactionConfig.NO_MAX_LAG));
        cluster.publish();
        cluster.settle();
    }

    /// Writes enough records to trigger a compaction pass.
    private void fill(String round) {
        for (var i = 0; i < 1_000; i++) {
            cluster.leader()
                    .produce(round + i, TestBatches.keyed("k" + i % 50, round + i), Acks.ALL);
            cluster.settle();
        }
        cluster.advanceTime(1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"compaction", "retention"})
    void newReplicaThatBecomesLeaderDetectsDuplicateOfRemovedBatch(String removedBy) {
        cluster.hold(3, 1, ReplicationLane.CATCHING_UP, true);
        cluster.elect(1, 1, 2);
        Supplier<ByteBuffer> batch = () -> TestBatches.keyedSequenced(7, "k0", "first");
        cluster.leader().produce("first", batch.get(), Acks.ALL);
        cluster.settle();
        if (removedBy.equals("compaction")) {
            enableCompaction();
        } else {
            setRetentionBytes(1 << 10);
        }
        fill("later");
        clean();
        cluster.advanceTime(100);
        clean();
        assertThat(cluster.leader().records()).doesNotContain("first");
        cluster.heal();
        cluster.advanceTime(3_000);
        assertThat(cluster.isr).contains(3);

        cluster.elect(3, 2, 3);
        cluster.settle();
        cluster.leader().produce("retry", batch.get(), Acks.ALL);
        cluster.settle();

        var receipt = ((ProduceOutcome.Accepted) cluster.leader().outcomes.get("retry")).receipt();
        assertThat(receipt.duplicate()).isTrue();
        assertThat(receipt.baseOffset()).isZero();
    }

    @Test
    void followerCatchesUpFromCompactedLog() {
        leadAndSettle();
        cluster.partition(1, 3, true);
        cluster.partition(2, 3, true);
        cluster.isr = new ArrayList<>(List.of(1, 2));
        cluster.partitionEpoch++;
        enableCompaction();
        for (var i = 0; i < 2_000; i++) {
            cluster.leader()
                    .produce("x" + i, TestBatches.keyed("k" + i * i % 97, "v" + i), Acks.ALL);
            cluster.settle();
        }
        cluster.advanceTime(1_000);
        clean();
        var compacted = cluster.leader().records();
        assertThat(compacted).hasSizeLessThan(600).contains("v1999");
        cluster.delivered.clear();

        cluster.partition(1, 3, false);
        cluster.partition(2, 3, false);
        cluster.advanceTime(3_000);

        assertThat(cluster.node(3).records()).isEqualTo(compacted);
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        var sessions =
                cluster.delivered.stream()
                        .filter(ReplicaMessage.OpenSession.class::isInstance)
                        .count();
        assertThat(sessions).as("sessions until it is in sync").isLessThan(5);
    }

    @Test
    void slowLinkHoldsAtMostOneWindow() {
        cluster.minInsync = 1;
        leadAndSettle();
        cluster.hold(2, 1, ReplicationLane.IN_SYNC, true);
        cluster.hold(1, 3, ReplicationLane.IN_SYNC, true);
        cluster.hold(1, 2, ReplicationLane.IN_SYNC, true);

        for (var i = 0; i < 100; i++) {
            cluster.leader().produce("x" + i, TestBatches.ofBytes(100 << 10), Acks.LEADER);
            cluster.settle();
        }

        assertThat(cluster.leader().log.sizeBytes())
                .isGreaterThan(2L * FollowerPushStream.WINDOW_BYTES);
        assertThat(cluster.peakBytesHeld)
                .isGreaterThan(FollowerPushStream.WINDOW_BYTES)
                .isLessThanOrEqualTo(2 * FollowerPushStream.WINDOW_BYTES);
        cluster.hold(1, 3, ReplicationLane.IN_SYNC, false);
        cluster.hold(1, 2, ReplicationLane.IN_SYNC, false);
        cluster.hold(2, 1, ReplicationLane.IN_SYNC, false);
        cluster.advanceTime(1_000);
        assertThat(cluster.node(2).log.logEndOffset()).isEqualTo(100);
        assertThat(cluster.node(3).log.logEndOffset()).isEqualTo(100);
        assertThat(cluster.bytesHeld).isZero();
    }

    @Test
    void sendsNothingOnUnwritableLink() {
        leadAndSettle();
        cluster.setWritable(1, 2, ReplicationLane.IN_SYNC, false);
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();
        assertThat(cluster.node(2).log.logEndOffset()).isZero();

        cluster.setWritable(1, 2, ReplicationLane.IN_SYNC, true);
        cluster.settle();

        assertAccepted(cluster.leader(), "a");
    }

    @Test
    void reconnectedFollowerUsesCatchUpLane() {
        leadAndSettle();
        cluster.partition(1, 3, true);
        cluster.partition(2, 3, true);
        cluster.isr = new ArrayList<>(List.of(1, 2));
        cluster.partitionEpoch++;
        cluster.publish();
        cluster.settle();
        for (var i = 0; i < 60; i++) {
            cluster.leader().produce("x" + i, TestBatches.ofBytes(200 << 10), Acks.ALL);
            cluster.settle();
        }
        assertAccepted(cluster.leader(), "x59");
        cluster.delivered.clear();
        cluster.partition(1, 3, false);
        cluster.partition(2, 3, false);

        cluster.advanceTime(3_000);

        assertThat(cluster.node(3).records()).isEqualTo(cluster.leader().records());
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        var lanes =
                cluster.delivered.stream()
                        .filter(ReplicaMessage.OpenSession.class::isInstance)
                        .map(open -> ((ReplicaMessage.OpenSession) open).lane())
                        .toList();
        assertThat(lanes.getLast()).isEqualTo(ReplicationLane.IN_SYNC);
        assertThat(lanes).contains(ReplicationLane.CATCHING_UP);
    }

    @Test
    void restartedFollowerResumesReplication() {
        leadAndSettle();
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();
        var disk = cluster.node(2).disk;
        cluster.start(2, disk.restarted());
        cluster.partitionEpoch++;
        cluster.publish();
        cluster.settle();

        cluster.leader().produce("b", TestBatches.of("two"), Acks.ALL);
        cluster.advanceTime(1_000);

        assertAccepted(cluster.leader(), "b");
        assertThat(cluster.node(2).records()).containsExactly("one", "two");
    }

    @Test
    void replicasMatchAfterRepeatedLeaderChanges() {
        leadAndSettle();
        for (var round = 0; round < 9; round++) {
            var leader = round % 3 + 1;
            cluster.elect(leader, 1, 2, 3);
            cluster.settle();
            for (var i = 0; i < 5; i++) {
                cluster.leader()
                        .produce(round + "/" + i, TestBatches.of(round + "/" + i), Acks.ALL);
            }
            cluster.settle();
            assertAccepted(cluster.leader(), round + "/4");
        }
        var all = IntStream.range(0, 45).mapToObj(i -> i / 5 + "/" + i % 5).toList();
        for (var node : cluster.nodes.values()) {
            assertThat(node.records()).isEqualTo(all);
            assertThat(node.log.epochs()).isEqualTo(cluster.leader().log.epochs());
        }
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.Diverged.class::isInstance);
    }
}
