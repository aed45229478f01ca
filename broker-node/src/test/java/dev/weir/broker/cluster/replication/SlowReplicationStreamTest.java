// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import static dev.weir.broker.cluster.replication.TestReplicaMessages.PARTITION;
import static dev.weir.broker.cluster.replication.TestReplicationPeer.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.mailbox.OutputCork;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.testkit.Latency;
import dev.weir.testkit.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Tests a replication stream over a throttled connection, on which one frame takes longer to
/// transfer than the stream's inactivity timeout.
@Tag("long")
class SlowReplicationStreamTest {

    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;

    private final Map<Integer, Endpoint> addresses = TestReplicationPeer.addresses();
    private final TestReplicationPeer leader = TestReplicationPeer.start(LEADER, addresses);
    private final TestReplicationPeer follower = TestReplicationPeer.start(FOLLOWER, addresses);
    private final TcpProxy link = TcpProxy.withDeepQueueTo(leader.address().port());

    @BeforeEach
    void connect() {
        addresses.put(LEADER, new Endpoint("127.0.0.1", link.port()));
        follower.connect(leader, ReplicationLane.IN_SYNC);
        // Less than one HTTP/2 frame of 512 KiB per timeout.
        link.limit(200_000);
    }

    @AfterEach
    void close() throws IOException {
        follower.close();
        leader.close();
        link.close();
    }

    @Test
    void deliversSlowPushAndNotifiesPartitionsOnBothSides() {
        push(450_000);

        await("the push", () -> !follower.received.isEmpty() || !follower.broken.isEmpty());

        assertThat(follower.broken).isEmpty();
        assertThat(leader.broken).isEmpty();
        assertThat(follower.slowTransfers).hasPositiveValue();
        assertThat(leader.slowTransfers).hasPositiveValue();
    }

    @Test
    void deliversSlowFrameFromFollower() {
        link.limit(15_000);
        // As one item, all acknowledgements are sent in one frame.
        OutputCork.forEach(
                List.of(502),
                limit -> {
                    for (int end = 2; end < limit; end++) {
                        follower.transport.send(
                                LEADER,
                                ReplicationLane.IN_SYNC,
                                PARTITION,
                                TestReplicaMessages.ack(end));
                    }
                });

        await("the acks", () -> leader.received.size() > 500 || !leader.broken.isEmpty());

        assertThat(leader.broken).isEmpty();
        assertThat(leader.slowTransfers).hasValue(0);
    }

    /// The network cable is unplugged during a large write (grpc/grpc#15871).
    @Test
    void endsStreamWhenBytesStopInTheMiddleOfAFrame() {
        push(2_000_000);
        await("a transfer", () -> follower.slowTransfers.get() > 0);

        link.limit(0);
        long stoppedNs = System.nanoTime();

        // The keepalive timeout of the peers is too long to end the stream within this wait.
        await(
                "the stream ends on both sides",
                () -> !follower.broken.isEmpty() && !leader.broken.isEmpty());
        Latency.reportSince("end of a stalled replication stream", stoppedNs);
    }

    private void push(int bytes) {
        leader.transport.send(
                FOLLOWER,
                ReplicationLane.IN_SYNC,
                PARTITION,
                TestReplicaMessages.push(0, new TestReplicaMessages.Bytes(bytes, 1)));
    }
}
