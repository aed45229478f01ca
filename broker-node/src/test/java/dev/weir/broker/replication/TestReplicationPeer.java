// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.broker.metrics.ReplicationLinkMeters;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.Endpoint;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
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

/// The replication part of a node, with a real listener on loopback, and an inbox that remembers.
final class TestReplicationPeer implements ReplicaInbox, ReplicationLinkMeters, AutoCloseable {

    static final UUID CLUSTER = new UUID(1, 1);
    static final long LANE_BYTES = 2 << 20;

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
    private final int nodeId;
    private final EventLoops loops = EventLoops.start(1);
    private final NodeMetrics metrics = new NodeMetrics();
    private final NodeChannels channels;
    private final GrpcServer server;
    private volatile Consumer<Received> handler;
    private volatile Runnable onBroken = () -> {};

    /// @param addresses of all nodes; this one adds its own
    TestReplicationPeer(
            UUID cluster, int nodeId, UUID incarnation, Map<Integer, Endpoint> addresses) {
        this.nodeId = nodeId;
        channels = new NodeChannels(loops, node -> Optional.ofNullable(addresses.get(node)));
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
                        new ReplicationTransport.Resources(budgets, this));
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
                                    1_500,
                                    GrpcServer.PeerType.NODES,
                                    cluster),
                            loops,
                            List.of(transport.service()),
                            new NodeReadiness(),
                            metrics,
                            null);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        addresses.put(nodeId, new Endpoint("127.0.0.1", server.port()));
    }

    /// Where it listens.
    Endpoint address() {
        return new Endpoint("127.0.0.1", server.port());
    }

    static TestReplicationPeer start(int nodeId, Map<Integer, Endpoint> addresses) {
        return new TestReplicationPeer(CLUSTER, nodeId, UUID.randomUUID(), addresses);
    }

    static Map<Integer, Endpoint> addresses() {
        return new ConcurrentHashMap<>();
    }

    /// Takes what comes from now on; by default pushes are released at once.
    void onReceived(Consumer<Received> next) {
        handler = next;
    }

    /// Is run whenever a partition is told of a broken link.
    void onBroken(Runnable next) {
        onBroken = next;
    }

    static void release(Received one) {
        if (one.message() instanceof ReplicaMessage.Push push) {
            push.batches().release();
        }
    }

    /// Gives back what was kept.
    void releaseAll() {
        received.forEach(TestReplicationPeer::release);
    }

    /// Says something to a leader, so that there is a stream.
    void open(int leader, ReplicationLane lane) {
        transport.send(leader, lane, TestReplicaMessages.PARTITION, TestReplicaMessages.open(lane));
    }

    /// The same, and waits until it has come. In a cold or busy JVM a handshake can time out; this
    /// then tries again, as a replica does.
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

    /// Waits for it, at most 20 s.
    static void await(String description, BooleanSupplier condition) {
        long deadlineNs = System.nanoTime() + 20_000_000_000L;
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadlineNs) {
                throw new AssertionError("not in 20 s: " + description);
            }
            Thread.onSpinWait();
            java.util.concurrent.locks.LockSupport.parkNanos(1_000_000);
        }
    }
}
