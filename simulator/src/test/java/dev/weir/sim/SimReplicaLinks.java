// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Carries one node's replication messages over the simulated network.
final class SimReplicaLinks implements ReplicaLinks {

    /// The payload of a push. Checks that the receiver releases it at most once.
    private static final class Bytes implements PushedBatches {
        private final byte[] bytes;
        private final ClusterInvariantChecker checker;
        private boolean isReleased;

        Bytes(byte[] bytes, ClusterInvariantChecker checker) {
            this.bytes = bytes;
            this.checker = checker;
        }

        @Override
        public ByteBuffer buffer() {
            return ByteBuffer.wrap(bytes);
        }

        @Override
        public int sizeBytes() {
            return bytes.length;
        }

        @Override
        public void release() {
            if (isReleased) {
                checker.fail("W", "the buffer of a push was released twice");
            }
            isReleased = true;
        }
    }

    private final ClusterSimulation simulation;
    private final SimNode node;
    private final SimRepairFetcher repairFetcher;

    SimReplicaLinks(ClusterSimulation simulation, SimNode node) {
        this.simulation = simulation;
        this.node = node;
        this.repairFetcher = new SimRepairFetcher(simulation, node);
    }

    SimRepairFetcher repairFetcher() {
        return repairFetcher;
    }

    @Override
    public CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        return repairFetcher.read(fromNode, partition, offset, maxBytes, isolation);
    }

    @Override
    public CompletableFuture<ByteBuffer> readStoredBatches(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return repairFetcher.readStored(fromNode, partition, offset, maxBytes);
    }

    /// Confirms every leader. Simulated consumers send their leader epoch, which must by itself
    /// protect them from a former leader.
    @Override
    public CompletableFuture<Boolean> confirmLeadership(
            TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs) {
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public void send(
            int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message) {
        if (message instanceof ReplicaMessage.Ack ack) {
            simulation.checker().onFollowerAck(partition.partition(), node, ack.appendedEnd());
        }
        if (!(message instanceof ReplicaMessage.Push push)) {
            send(toNode, lane, partition, message, message);
            return;
        }
        var source = push.batches().buffer();
        var bytes = new byte[source.remaining()];
        source.get(bytes);
        push.batches().release();
        send(toNode, lane, partition, copy(push, bytes), copy(push, bytes.clone()));
    }

    private ReplicaMessage copy(ReplicaMessage.Push push, byte[] bytes) {
        return new ReplicaMessage.Push(
                push.session(),
                push.leaderEpoch(),
                push.baseOffset(),
                bytes.length == 0 ? PushedBatches.NONE : new Bytes(bytes, simulation.checker()),
                push.highWatermark(),
                push.logStart(),
                push.isThrottled());
    }

    private void send(
            int toNode,
            ReplicationLane lane,
            TopicIdPartition partition,
            ReplicaMessage message,
            ReplicaMessage duplicate) {
        if (node.isDying() || !node.isUp()) {
            return;
        }
        var target = simulation.node(toNode);
        var label =
                switch (message) {
                    case ReplicaMessage.OpenSession _ -> "open session";
                    case ReplicaMessage.Ack _ -> "ack";
                    case ReplicaMessage.Diverged _ -> "diverged";
                    case ReplicaMessage.Reset _ -> "reset";
                    case ReplicaMessage.Push _ -> "push";
                    case ReplicaMessage.Rejected _ -> "rejected";
                };
        if (simulation.engine().isTracing()) {
            simulation
                    .engine()
                    .trace(
                            node.id()
                                    + "->"
                                    + toNode
                                    + " "
                                    + lane
                                    + " p"
                                    + partition.partition()
                                    + " "
                                    + message);
        }
        simulation
                .net()
                .send(
                        node.id(),
                        toNode,
                        lane.ordinal(),
                        new SimNetwork.Packet(
                                target,
                                label,
                                () -> deliver(target, lane, partition, message),
                                () -> deliver(target, lane, partition, duplicate),
                                () -> onMessageLost(target, lane)));
    }

    private void deliver(
            SimNode target,
            ReplicationLane lane,
            TopicIdPartition partition,
            ReplicaMessage message) {
        var broker = target.broker();
        if (broker != null) {
            broker.storage()
                    .local(partition)
                    .ifPresent(local -> local.receive(node.id(), lane, message));
        }
    }

    /// Breaks the connection that lost a message. The two ends may notice much later.
    private void onMessageLost(SimNode target, ReplicationLane lane) {
        var engine = simulation.engine();
        var delayMs = engine.nextInt(2) == 0 ? engine.nextInt(60) : 300 + engine.nextInt(2_000);
        breakLink(simulation, node, target, lane, delayMs);
    }

    /// Notifies both ends of a broken connection after at least `delayMs`.
    static void breakLink(
            ClusterSimulation simulation, SimNode a, SimNode b, ReplicationLane lane, int delayMs) {
        notify(simulation, a, b.id(), lane, delayMs);
        notify(simulation, b, a.id(), lane, delayMs);
    }

    static void notify(
            ClusterSimulation simulation,
            SimNode node,
            int peer,
            ReplicationLane lane,
            int delayMs) {
        var engine = simulation.engine();
        engine.scheduleOn(
                node,
                delayMs + 1 + engine.nextInt(20),
                "link broken",
                () -> {
                    var broker = node.broker();
                    if (broker != null) {
                        broker.storage().partitions().forEach(p -> p.onLinkBroken(peer, lane));
                    }
                });
    }

    @Override
    public boolean isWritable(int toNode, ReplicationLane lane, Runnable resume) {
        var engine = simulation.engine();
        if (!simulation.net().isFaulty() || engine.nextInt(50) > 0) {
            return true;
        }
        engine.scheduleOn(node, engine.nextInt(40), "admitted", resume);
        return false;
    }
}
