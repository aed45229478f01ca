// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.CatchUpRateLimiter;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.throttle.CatchUpThrottle;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the catch-up throttle with real partitions and logs, in virtual time. Node 1 leads, node 2
/// is in sync, and node 3 has a backlog of 2 MB.
class ThrottledCatchUpTest {
    private static final int BATCH_BYTES = 10_000;
    private static final int BACKLOG_BATCHES = 200;

    private final InMemoryReplicaCluster cluster = new InMemoryReplicaCluster(3);
    private final CatchUpThrottle sender = cluster.throttles(1).outgoing();
    private final CatchUpThrottle receiver = cluster.throttles(3).incoming();

    @BeforeEach
    void writeBacklog() {
        cluster.hold(3, 1, ReplicationLane.CATCHING_UP, true);
        cluster.elect(1, 1, 2);
        produce(BACKLOG_BATCHES);
    }

    @AfterEach
    void assertNothingIsLeft() {
        sender.setRate(CatchUpRateLimiter.UNLIMITED);
        receiver.setRate(CatchUpRateLimiter.UNLIMITED);
        cluster.advanceTime(20_000);
        assertThat(cluster.isr).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.bytesHeld).isZero();
        assertThat(cluster.pushesHeld).isZero();
        assertThat(cluster.pendingTimers()).isZero();
    }

    private void produce(int batches) {
        for (int i = 0; i < batches; i++) {
            cluster.leader().produce("last", TestBatches.ofBytes(BATCH_BYTES), Acks.ALL);
            cluster.settle();
            assertThat(cluster.leader().outcomes.remove("last"))
                    .isInstanceOf(ProduceOutcome.Accepted.class);
        }
    }

    private void connect() {
        cluster.heal();
        cluster.settle();
    }

    /// Returns how long node 3 takes to join the ISR while the partition is written.
    private long timeToJoinMs(int batchesPerTick) {
        long elapsedMs = 0;
        for (; !cluster.isr.contains(3) && elapsedMs < 30_000; elapsedMs += 50) {
            produce(batchesPerTick);
            cluster.advanceTime(50);
        }
        return elapsedMs;
    }

    @ParameterizedTest
    @ValueSource(strings = {"sender", "receiver", "both"})
    void copiesTheBacklogAtTheLimitInSmallPushes(String limited) {
        sender.setRate(limited.equals("receiver") ? CatchUpRateLimiter.UNLIMITED : 1_000_000);
        receiver.setRate(limited.equals("sender") ? CatchUpRateLimiter.UNLIMITED : 1_000_000);
        connect();

        assertThat(timeToJoinMs(0)).isCloseTo(2_000, withinPercentage(6));
        assertThat(sender.transferredBytes())
                .isEqualTo(receiver.transferredBytes())
                .isCloseTo(2_000_000, withinPercentage(2));
        assertThat(cluster.delivered)
                .noneMatch(
                        message ->
                                message instanceof ReplicaMessage.Push push
                                        && push.batches().sizeBytes() > 64_000);
    }

    @Test
    void catchesUpAlthoughWritesAreFasterThanTheLimit() {
        sender.setRate(1_000_000);
        receiver.setRate(1_000_000);
        connect();

        assertThat(timeToJoinMs(10)).isCloseTo(2_000, withinPercentage(10));
    }

    /// Reassignments slow down producers: <https://github.com/linkedin/cruise-control/issues/150>
    @Test
    void lowestLimitNeitherDelaysTheIsrNorEndsTheSession() {
        sender.setRate(1_000);
        receiver.setRate(1_000);
        cluster.throttles(2).incoming().setRate(1_000);
        connect();
        cluster.delivered.clear();

        produce(3);
        cluster.advanceTime(60_000);

        assertThat(cluster.isr).containsExactly(1, 2);
        assertThat(receiver.transferredBytes()).isBetween(50_000L, 80_000L);
        assertThat(cluster.delivered).noneMatch(ReplicaMessage.OpenSession.class::isInstance);
    }

    @ParameterizedTest
    @ValueSource(longs = {100_000_000, CatchUpRateLimiter.UNLIMITED})
    void higherLimitAppliesToAWaitingSession(long bytesPerSecond) {
        sender.setRate(1_000);
        receiver.setRate(1_000);
        connect();
        cluster.advanceTime(1_000);

        sender.setRate(bytesPerSecond);
        receiver.setRate(bytesPerSecond);

        assertThat(timeToJoinMs(0)).isLessThanOrEqualTo(50);
    }

    @Test
    void readsTheBacklogOnlyOnReaderThreads() {
        cluster.leader().readersHeld = true;
        connect();

        assertThat(cluster.node(3).log.logEndOffset()).isZero();
        cluster.leader().readersHeld = false;
    }
}
