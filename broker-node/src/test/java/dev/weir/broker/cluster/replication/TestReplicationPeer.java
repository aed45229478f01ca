// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.ReplicationLinkMeters;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.testkit.Await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// A test peer that runs a node's replication transport with a real listener on loopback, and
/// records the messages and link failures that it receives.
final class TestReplicationPeer implements ReplicaInbox, ReplicationLinkMeters, AutoCloseable {

    static final UUID CLUSTER = new UUID(1, 1);
    static final long LANE_BYTES = 2 << 20;

    /// Too long for gRPC's keepalive to end a stream during a test.
    private static final long KEEP_ALIVE_TIMEOUT_MS = 600_000;

    record Received(
            int from, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message) {}

    record BrokenLink(int node, ReplicationLane lane, TopicIdPartition partition) {}

    final ConcurrentLinkedQueue<Received> received = new ConcurrentLinkedQueue<>();
    final ConcurrentLinkedQueue<BrokenLink> broken = new ConcurrentLinkedQueue<>();
    final AtomicInteger slowTransfers = new AtomicInteger();
    final AtomicInteger links = new AtomicInteger();
    final AtomicLong pushedBytes = new AtomicLong();
    final Map<ReplicationLane, MemoryBudget> budgets = new EnumMap<>(ReplicationLane.class);
    final ReplicationTransport transport;

    /// True by default, so that a silent stream ends soon.
    volatile boolean areOthersFenced = true;

    /// The extension that a node has when it is repeatedly paused.
    volatile long timeoutExtensionMs;

    private final int nodeId;
    private final EventLoops loops = EventLoops.start(1);
    private final NodeMetrics metrics = new NodeMetrics();
    private final NodeChannels channels;
    private final GrpcServer server;
    private volatile Consumer<Received> handler;
    private volatile Runnable onBroken = () -> {};

    /// Starts the peer.
    ///
    /// @param addresses the addresses of all nodes, to which this peer adds its own
    TestReplicationPeer(
            UUID cluster, int nodeId, UUID incarnation, Map<Integer, Endpoint> addresses) {
        this.nodeId = nodeId;
        channels = new NodeChannels(loops, node -> Optional.ofNullable(addresses.get(node)), null);
        for (var lane : ReplicationLane.values()) {
            budgets.put(lane, new MemoryBudget(LANE_BYTES));
        }
        handler = TestReplicationPeer::release;
        transport =
                new ReplicationTransport(
                        new NodeIdentity(cluster, nodeId, incarnation),
                        this,
                        channels,
                        loops.workers(),
                        new ReplicationTransport.Resources(
                                budgets, this, _ -> areOthersFenced, () -> timeoutExtensionMs));
        var known = addresses.get(nodeId);
        try {
            server =
                    GrpcServer.start(
                            new GrpcServer.ListenerConfig(
                                    new InetSocketAddress(
                                            "127.0.0.1", known == null ? 0 : known.port()),
                                    NodeChannels.MAX_MESSAGE_BYTES,
                                    100,
                                    100,
                                    KEEP_ALIVE_TIMEOUT_MS,
                                    GrpcServer.PeerType.NODES,
                                    AuthenticationService.NONE,
                                    cluster),
                            loops,
                            List.of(transport.service()),
                            new NodeReadiness(),
                            metrics);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        addresses.put(nodeId, new Endpoint("127.0.0.1", server.port()));
    }

    Endpoint address() {
        return new Endpoint("127.0.0.1", server.port());
    }

    static TestReplicationPeer start(int nodeId, Map<Integer, Endpoint> addresses) {
        return new TestReplicationPeer(CLUSTER, nodeId, UUID.randomUUID(), addresses);
    }

    static Map<Integer, Endpoint> addresses() {
        return new ConcurrentHashMap<>();
    }

    /// Sets the handler for messages received from now on. The default handler releases pushes
    /// immediately.
    void onReceived(Consumer<Received> next) {
        handler = next;
    }

    /// Sets an action that runs whenever a broken link is reported for a partition.
    void onBroken(Runnable next) {
        onBroken = next;
    }

    static void release(Received one) {
        if (one.message() instanceof ReplicaMessage.Push push) {
            push.batches().release();
        }
    }

    /// Releases the batches of all pushes received so far.
    void releaseAll() {
        received.forEach(TestReplicationPeer::release);
    }

    /// Sends an `OpenSession` message to a leader, which opens a stream if there is none.
    void open(int leader, ReplicationLane lane) {
        transport.send(leader, lane, TestReplicaMessages.PARTITION, TestReplicaMessages.open(lane));
    }

    /// Calls [#open] and waits until the leader has received the message. In a cold or busy JVM the
    /// handshake can time out; this method then retries, as a replica does.
    void connect(TestReplicationPeer leader, ReplicationLane lane) {
        int before = leader.received.size();
        var failure = new BrokenLink(leader.nodeId, lane, TestReplicaMessages.PARTITION);
        open(leader.nodeId, lane);
        await(
                "a session",
                () -> {
                    if (leader.received.size() > before) {
                        return true;
                    }
                    if (broken.remove(failure)) {
                        open(leader.nodeId, lane);
                    }
                    return false;
                });
    }

    @Override
    public void receive(
            int fromNode,
            ReplicationLane lane,
            TopicIdPartition partition,
            ReplicaMessage message) {
        var one = new Received(fromNode, lane, partition, message);
        received.add(one);
        handler.accept(one);
    }

    @Override
    public void linkBroken(int node, ReplicationLane lane, TopicIdPartition partition) {
        broken.add(new BrokenLink(node, lane, partition));
        onBroken.run();
    }

    @Override
    public void slowTransfer(int node, ReplicationLane lane, TopicIdPartition partition) {
        slowTransfers.incrementAndGet();
    }

    @Override
    public void links(int change) {
        links.addAndGet(change);
    }

    @Override
    public void pushed(long bytes) {
        pushedBytes.addAndGet(bytes);
    }

    @Override
    public void close() {
        transport.close();
        channels.close();
        server.close();
        loops.close();
        metrics.close();
    }

    /// Waits until the condition holds, and fails after 20 seconds.
    static void await(String description, BooleanSupplier condition) {
        Await.await(description).atMost(Duration.ofSeconds(20)).until(condition::getAsBoolean);
    }
}
