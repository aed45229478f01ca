// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests how work outside a partition's mailbox (truncations, flushes and blocking reads)
/// interleaves with replication, shutdown and full queues.
class PartitionConcurrencyTest {

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);

    /// Returns node 1 with a truncation pending. It wrote an uncommitted record as leader, and now
    /// follows node 2.
    private InMemoryReplicaNode truncating(boolean flushPending) {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        cluster.partition(1, 2, true);
        cluster.partition(1, 3, true);
        cluster.node(1).flushesHeld = flushPending;
        cluster.leader().produce("lost", TestBatches.of("never committed"), Acks.ALL);
        cluster.settle();
        cluster.elect(2, 2, 3);
        cluster.leader().produce("b", TestBatches.of("other"), Acks.ALL);
        cluster.settle();
        cluster.node(1).syncsHeld = true;
        cluster.heal();
        cluster.advanceTime(2_000);
        assertThat(cluster.node(1).syncs).hasSize(1);
        return cluster.node(1);
    }

    @Test
    void defersFlushCompletionUntilTruncationEnds() {
        var node = truncating(true);
        assertThat(node.flushes).hasSize(1);

        node.flushesHeld = false;
        cluster.settle();

        assertThat(node.partition.status().durableEndOffset()).isZero();
        node.syncsHeld = false;
        cluster.advanceTime(1_000);
        assertThat(node.records()).containsExactly("other");
        assertThat(node.partition.status().durableEndOffset()).isEqualTo(1);
    }

    @Test
    void releasesFlushSlotGrantedDuringTruncation() {
        var others = cluster.node(1).flushScheduler;
        assertThat(others.request(() -> {})).isTrue();
        var node = truncating(true);

        others.release();
        cluster.settle();

        assertThat(node.flushes).isEmpty();
        node.flushesHeld = false;
        assertThat(others.request(() -> {})).isTrue();
        others.release();
        node.syncsHeld = false;
        cluster.advanceTime(1_000);
        assertThat(node.records()).containsExactly("other");
        assertThat(node.partition.status().durableEndOffset()).isEqualTo(1);
    }

    @Test
    void closeWaitsForTruncation() {
        var node = truncating(false);

        var closed = node.partition.close();
        cluster.settle();

        assertThat(closed).isNotDone();
        node.syncsHeld = false;
        cluster.settle();
        assertThat(closed).isDone();
    }

    @Test
    void closesAfterTruncationFailsWithPendingFlush() {
        var node = truncating(true);
        node.flushesHeld = false;
        cluster.settle();
        node.disk.inject(
                _ -> {
                    throw new IllegalStateException("a bug");
                });
        node.syncsHeld = false;
        cluster.settle();
        assertThat(node.partition.status().offlineReason()).isPresent();

        var closed = node.partition.close();
        cluster.settle();

        assertThat(closed).isDone();
    }

    @Test
    void confirmsSessionWithEmptyPushBeforeLargeFirstBatch() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        cluster.partition(1, 3, true);
        cluster.leader()
                .produce(
                        "large",
                        TestBatches.ofBytes(FollowerPushStream.PUSH_BYTES + 10_000),
                        Acks.ALL);
        cluster.settle();
        cluster.advanceTime(1_000);
        cluster.delivered.clear();

        cluster.partition(1, 3, false);
        cluster.advanceTime(3_000);

        var session =
                cluster.delivered.stream()
                        .filter(ReplicaMessage.OpenSession.class::isInstance)
                        .findFirst()
                        .orElseThrow()
                        .session();
        assertThat(cluster.delivered)
                .filteredOn(
                        one -> one instanceof ReplicaMessage.Push && one.session().equals(session))
                .extracting(push -> ((ReplicaMessage.Push) push).batches().sizeBytes() > 0)
                .startsWith(false, true);
    }

    @Test
    void coldReadAfterStreamStopsPushesNothing() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        cluster.partition(1, 3, true);
        cluster.isr.remove(Integer.valueOf(3));
        cluster.partitionEpoch++;
        cluster.publish();
        for (var i = 0; i < 30; i++) {
            cluster.leader().produce("x" + i, TestBatches.ofBytes(200 << 10), Acks.ALL);
            cluster.settle();
        }
        cluster.leader().readersHeld = true;
        cluster.partition(1, 3, false);
        cluster.advanceTime(1_000);
        cluster.hold(1, 3, ReplicationLane.CATCHING_UP, true);
        assertThat(cluster.leader().readers).isNotEmpty();
        var held = cluster.bytesHeld;
        cluster.leader().partition.onLinkBroken(3, ReplicationLane.CATCHING_UP);
        cluster.settle();

        cluster.leader().readersHeld = false;
        cluster.settle();

        assertThat(cluster.bytesHeld).isEqualTo(held);
    }

    @Test
    void pushesAppendedBytesToCaughtUpFollowersWithoutCopy() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        var batch = TestBatches.ofBytes(200 << 10);

        cluster.leader().produce("a", batch, Acks.ALL);
        cluster.settle();

        assertThat(cluster.pushedArrays).hasSize(2).allMatch(array -> array == batch.array());
        assertThat(cluster.node(2).log.logEndOffset()).isEqualTo(1);
        assertThat(cluster.node(3).log.logEndOffset()).isEqualTo(1);
    }

    @Test
    void dropsPushWithCorruptBatch() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        var batch = TestBatches.of("damaged");
        batch.put(batch.limit() - 1, (byte) (batch.get(batch.limit() - 1) + 1));
        var released = new AtomicInteger();
        var session =
                cluster.delivered.stream()
                        .filter(ReplicaMessage.OpenSession.class::isInstance)
                        .map(ReplicaMessage::session)
                        .filter(id -> id.incarnation().equals(cluster.node(2).incarnation))
                        .reduce((_, last) -> last)
                        .orElseThrow();

        cluster.node(2)
                .partition
                .receive(1, ReplicationLane.IN_SYNC, push(session, batch, released));
        cluster.settle();

        assertThat(released).hasValue(1);
        assertThat(cluster.node(2).log.logEndOffset()).isZero();
        assertThat(cluster.node(2).partition.status().offlineReason()).isEmpty();
    }

    private static ReplicaMessage.Push push(
            ReplicationSessionId session, ByteBuffer batch, AtomicInteger released) {
        return new ReplicaMessage.Push(
                session,
                1,
                0,
                new PushedBatches() {
                    @Override
                    public ByteBuffer buffer() {
                        return batch;
                    }

                    @Override
                    public int sizeBytes() {
                        return batch.remaining();
                    }

                    @Override
                    public void release() {
                        released.incrementAndGet();
                    }
                },
                0,
                0);
    }

    @Test
    void followerAcceptsBatchAboveItsClientLimit() {
        cluster.maxBatchBytes = 1 << 10;
        cluster.start(3, new SimulatedDisk());
        cluster.elect(1, 1, 2, 3);
        cluster.settle();

        cluster.leader().produce("large", TestBatches.ofBytes(100 << 10), Acks.ALL);
        cluster.settle();

        assertThat(cluster.leader().outcomes.get("large"))
                .isInstanceOf(ProduceOutcome.Accepted.class);
        assertThat(cluster.node(3).log.logEndOffset()).isEqualTo(1);
    }

    @Test
    void acknowledgementBypassesFullMailbox() {
        cluster.elect(1, 1, 2, 3);
        cluster.settle();
        cluster.hold(2, 1, ReplicationLane.IN_SYNC, true);
        cluster.leader().produce("a", TestBatches.of("one"), Acks.ALL);
        cluster.settle();
        assertThat(cluster.leader().outcomes).isEmpty();
        // This event schedules the mailbox on a worker that does not run yet, so later events queue
        // up.
        cluster.leader().partition.onLinkBroken(9, ReplicationLane.IN_SYNC);
        for (var i = 0; i <= PartitionContext.MAILBOX_CAPACITY; i++) {
            cluster.leader().produce("x" + i, TestBatches.of("x"), Acks.LEADER);
        }
        assertThat(cluster.leader().outcomes.values())
                .hasAtLeastOneElementOfType(ProduceOutcome.Overloaded.class);

        cluster.deliverHeld(2, 1, ReplicationLane.IN_SYNC);
        cluster.settle();

        assertThat(cluster.leader().outcomes.get("a")).isInstanceOf(ProduceOutcome.Accepted.class);
    }
}
