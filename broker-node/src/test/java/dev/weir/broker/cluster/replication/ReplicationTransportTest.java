// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.PARTITION;
import static dev.weir.broker.cluster.replication.TestReplicationPeer.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Tests message order, backpressure and the release of buffers in [ReplicationTransport], with two
/// peers on loopback.
class ReplicationTransportTest {

    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;

    @Test
    void messagesOfLaneArriveInOrder() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            for (long end = 1; end <= 20_000; end++) {
                follower.transport.send(
                        LEADER, ReplicationLane.IN_SYNC, PARTITION, TestReplicaMessages.ack(end));
            }
            await("all acks", () -> leader.received.size() == 20_000);

            assertThat(leader.received)
                    .extracting(one -> ((ReplicaMessage.Ack) one.message()).appendedEnd())
                    .containsExactlyElementsOf(LongStream.rangeClosed(1, 20_000).boxed().toList());
            assertThat(leader.received)
                    .allMatch(
                            one -> one.from() == FOLLOWER && one.lane() == ReplicationLane.IN_SYNC);
        }
    }

    @Test
    void repeatedStreamFailuresLoseButNeverReorderMessages() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            for (long first = 1; first < 50_000; first += 2_000) {
                resendUntilReceived(follower, leader, first);
                LongStream.range(first + 1, first + 500).forEach(end -> sendAck(follower, end));
                resendUntilReceived(follower, leader, first + 500);
                LongStream.range(first + 501, first + 2_000).forEach(end -> sendAck(follower, end));
                int failures = follower.broken.size();
                // Metadata with a different follower incarnation ends the stream on both sides.
                leader.transport.updateIncarnations(Map.of(FOLLOWER, new UUID(0, first)));
                await("the failure of the stream", () -> follower.broken.size() > failures);
            }
            resendUntilReceived(follower, leader, 50_001);

            assertThat(leader.received)
                    .extracting(one -> ((ReplicaMessage.Ack) one.message()).appendedEnd())
                    .isSorted();
            assertThat(leader.received.size()).isGreaterThan(5_000);
            assertThat(follower.broken).isNotEmpty();
        }
    }

    private static long last(java.util.Queue<TestReplicationPeer.Received> received) {
        long last = 0;
        for (var one : received) {
            last = ((ReplicaMessage.Ack) one.message()).appendedEnd();
        }
        return last;
    }

    private static void resendUntilReceived(
            TestReplicationPeer follower, TestReplicationPeer leader, long end) {
        await(
                "the ack of " + end,
                () -> {
                    sendAck(follower, end);
                    return last(leader.received) == end;
                });
    }

    private static void sendAck(TestReplicationPeer follower, long end) {
        follower.transport.send(
                LEADER, ReplicationLane.IN_SYNC, PARTITION, TestReplicaMessages.ack(end));
    }

    @Test
    void deliversPushesAndReleasesBytesOnBothSides() {
        var addresses = TestReplicationPeer.addresses();
        var sent =
                IntStream.range(0, 200)
                        .mapToObj(i -> new TestReplicaMessages.Bytes(20_000, i))
                        .toList();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            var contents = new ArrayList<byte[]>();
            follower.onReceived(
                    one -> {
                        contents.add(bytes((ReplicaMessage.Push) one.message()));
                        TestReplicationPeer.release(one);
                    });
            follower.connect(leader, ReplicationLane.IN_SYNC);

            for (var i = 0; i < sent.size(); i++) {
                leader.transport.send(
                        FOLLOWER,
                        ReplicationLane.IN_SYNC,
                        PARTITION,
                        TestReplicaMessages.push(i, sent.get(i)));
            }
            await("all pushes", () -> follower.received.size() == sent.size());

            for (var i = 0; i < sent.size(); i++) {
                assertThat(contents.get(i))
                        .isEqualTo(bytes(TestReplicaMessages.push(i, sent.get(i))));
            }
            await("released", () -> sent.stream().allMatch(one -> one.releases.get() == 1));
            assertThat(leader.pushedBytes.get()).isEqualTo(200L * 20_000);
            assertThat(follower.budgets.get(ReplicationLane.IN_SYNC).usedBytes()).isZero();
        }
        assertThat(sent).allMatch(one -> one.releases.get() == 1);
    }

    @Test
    void releasesPushToNodeWithoutStream() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses)) {
            var bytes = new TestReplicaMessages.Bytes(100, 1);

            leader.transport.send(
                    FOLLOWER,
                    ReplicationLane.IN_SYNC,
                    PARTITION,
                    TestReplicaMessages.push(0, bytes));

            assertThat(bytes.releases).hasValue(1);
            assertThat(leader.transport.isWritable(FOLLOWER, ReplicationLane.IN_SYNC, () -> {}))
                    .isFalse();
        }
    }

    @Test
    void stalledFollowerCausesBoundedBackpressureAndResumes() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.onReceived(_ -> {});
            follower.connect(leader, ReplicationLane.IN_SYNC);
            var resumed = new AtomicInteger();

            var sent = pushUntilBlocked(leader, ReplicationLane.IN_SYNC, resumed);

            // The bound covers the follower's budget, both flow-control windows, and the bytes in
            // the transport and the queue.
            assertThat(sent.size() * 64L * 1024)
                    .isLessThan(TestReplicationPeer.LANE_BYTES + (12L << 20));
            assertThat(resumed).hasValue(0);
            follower.onReceived(TestReplicationPeer::release);
            follower.releaseAll();
            await("resumed", () -> resumed.get() == 1);
            await("all pushes", () -> follower.received.size() == sent.size());
            await("released", () -> sent.stream().allMatch(one -> one.releases.get() == 1));
            assertThat(leader.transport.isWritable(FOLLOWER, ReplicationLane.IN_SYNC, () -> {}))
                    .isTrue();
            assertThat(leader.links).hasValue(1);
        }
    }

    @Test
    void blockedCatchUpLaneDoesNotDelayInSyncLane() {
        var addresses = TestReplicationPeer.addresses();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.onReceived(
                    one -> {
                        if (one.lane() == ReplicationLane.IN_SYNC) {
                            TestReplicationPeer.release(one);
                        }
                    });
            follower.connect(leader, ReplicationLane.CATCHING_UP);
            follower.connect(leader, ReplicationLane.IN_SYNC);
            var sent = pushUntilBlocked(leader, ReplicationLane.CATCHING_UP, new AtomicInteger());

            for (var i = 0; i < 100; i++) {
                var bytes = new TestReplicaMessages.Bytes(64 * 1024, i);
                sent.add(bytes);
                leader.transport.send(
                        FOLLOWER,
                        ReplicationLane.IN_SYNC,
                        PARTITION,
                        TestReplicaMessages.push(i, bytes));
            }

            await(
                    "the other lane's pushes",
                    () ->
                            follower.received.stream()
                                            .filter(one -> one.lane() == ReplicationLane.IN_SYNC)
                                            .count()
                                    == 100);
            assertThat(leader.transport.isWritable(FOLLOWER, ReplicationLane.CATCHING_UP, () -> {}))
                    .isFalse();
            follower.onReceived(TestReplicationPeer::release);
            follower.releaseAll();
            await("released", () -> sent.stream().allMatch(one -> one.releases.get() == 1));
        }
    }

    @Test
    void releasesQueuedPushesWhenStreamEnds() {
        var addresses = TestReplicationPeer.addresses();
        var sent = new ArrayList<TestReplicaMessages.Bytes>();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.onReceived(_ -> {});
            follower.connect(leader, ReplicationLane.IN_SYNC);
            sent.addAll(pushUntilBlocked(leader, ReplicationLane.IN_SYNC, new AtomicInteger()));
        }
        await("released", () -> sent.stream().allMatch(one -> one.releases.get() == 1));
    }

    @Test
    void endsStreamWhenQueueExceedsLimit() {
        var addresses = TestReplicationPeer.addresses();
        var sent = new ArrayList<TestReplicaMessages.Bytes>();
        try (var leader = TestReplicationPeer.start(LEADER, addresses);
                var follower = TestReplicationPeer.start(FOLLOWER, addresses)) {
            follower.onReceived(_ -> {});
            follower.connect(leader, ReplicationLane.IN_SYNC);
            // This leader ignores backpressure: it never calls isWritable.
            for (var i = 0; i < 1_000 && leader.broken.isEmpty(); i++) {
                var bytes = new TestReplicaMessages.Bytes(256 * 1024, i);
                sent.add(bytes);
                leader.transport.send(
                        FOLLOWER,
                        ReplicationLane.IN_SYNC,
                        PARTITION,
                        TestReplicaMessages.push(i, bytes));
            }

            await("the stream ends", () -> !leader.broken.isEmpty());

            assertThat(sent.size() * 256L * 1024)
                    .isLessThan(
                            FrameOutbox.MAX_BYTES + TestReplicationPeer.LANE_BYTES + (12L << 20));
            await("released", () -> sent.stream().allMatch(one -> one.releases.get() == 1));
        }
    }

    private static List<TestReplicaMessages.Bytes> pushUntilBlocked(
            TestReplicationPeer leader, ReplicationLane lane, AtomicInteger resumed) {
        var sent = new ArrayList<TestReplicaMessages.Bytes>();
        var stuck = new AtomicBoolean();
        while (!stuck.get()) {
            while (leader.transport.isWritable(FOLLOWER, lane, () -> {})) {
                var bytes = new TestReplicaMessages.Bytes(64 * 1024, sent.size());
                sent.add(bytes);
                leader.transport.send(
                        FOLLOWER, lane, PARTITION, TestReplicaMessages.push(sent.size(), bytes));
            }
            stuck.set(staysBlocked(leader, lane));
        }
        assertThat(leader.transport.isWritable(FOLLOWER, lane, resumed::incrementAndGet)).isFalse();
        return sent;
    }

    /// Returns whether the lane stays unwritable for one second. Counts polls instead of measuring
    /// time, so that a JVM pause does not count towards that second.
    private static boolean staysBlocked(TestReplicationPeer leader, ReplicationLane lane) {
        for (int poll = 0; poll < 200; poll++) {
            if (leader.transport.isWritable(FOLLOWER, lane, () -> {})) {
                return false;
            }
            java.util.concurrent.locks.LockSupport.parkNanos(5_000_000);
        }
        return true;
    }

    private static byte[] bytes(ReplicaMessage.Push push) {
        var bytes = new byte[push.batches().sizeBytes()];
        push.batches().buffer().get(bytes);
        return bytes;
    }
}
