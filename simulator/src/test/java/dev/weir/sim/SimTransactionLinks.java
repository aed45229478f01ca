// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionalProducerIds;
import dev.weir.replica.throttle.CatchUpThrottles;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Carries the outgoing messages of a node in a [TransactionSimulation]: replication, requests to
/// the controller, and the messages between transaction coordinators and participants.
final class SimTransactionLinks implements ReplicaLinks, ReplicaControllerChannel {

    private static final int LATE_MS = 1_500;

    /// Off by default, because replication messages outnumber all others.
    private static final boolean TRACES_REPLICATION = Boolean.getBoolean("sim.replication");

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Bytes(byte[] bytes) implements PushedBatches {

        @Override
        public ByteBuffer buffer() {
            return ByteBuffer.wrap(bytes);
        }

        @Override
        public int sizeBytes() {
            return bytes.length;
        }

        @Override
        public void release() {}
    }

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimTransactionNode node;

    SimTransactionLinks(TransactionSimulation simulation, SimTransactionNode node) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
    }

    PartitionDependencies dependencies() {
        return new PartitionDependencies(
                this, this, this::send, CatchUpThrottles.unlimited(), _ -> {});
    }

    /// Always confirms, which also exposes producers to the rejections of former leaders.
    @Override
    public CompletableFuture<Boolean> confirmLeadership(
            TopicIdPartition partition, int leaderEpoch, OptionalLong receivedNs) {
        return CompletableFuture.completedFuture(true);
    }

    /// Sends a transaction message to the leader in this node's metadata. Copies of it may arrive
    /// much later, and at any node that is then the leader.
    void send(TransactionMessage message) {
        var partition =
                message instanceof TransactionMessage.ToCoordinator
                        ? new TopicIdPartition(
                                TransactionSimulation.TRANSACTION_STATE,
                                TransactionalProducerIds.shardOf(message.producerId()))
                        : message.participant();
        var leader = node.leaderOf(partition);
        var rates = simulation.plan().transactionMessages();
        if (!node.isUp() || leader.isEmpty()) {
            return;
        }
        var target = simulation.node(leader.getAsInt());
        if (simulation.net().isBlocked(node.id(), target.id())
                || simulation.isFaulty(rates.dropPerMille())) {
            simulation.counters().dropped++;
            return;
        }
        boolean isLate = simulation.isFaulty(rates.latePerMille());
        deliver(target, partition, message, engine.nextInt(isLate ? lateMs() : 4));
        if (simulation.isFaulty(rates.dupPerMille())) {
            simulation.counters().duplicatedMessages++;
            engine.schedule(
                    engine.nextInt(lateMs()),
                    "duplicate",
                    () -> deliver(simulation.presumedLeader(partition), partition, message, 0));
        }
    }

    private int lateMs() {
        return engine.pick(40, 200, LATE_MS);
    }

    private void deliver(
            SimTransactionNode target,
            TopicIdPartition partition,
            TransactionMessage message,
            int delayMs) {
        long sentMs = engine.nowMs();
        engine.deliverTo(
                target,
                delayMs,
                "transaction message",
                () -> {
                    if (engine.isTracing()) {
                        engine.trace(
                                node.id()
                                        + "->"
                                        + target.id()
                                        + " (sent "
                                        + sentMs
                                        + ") "
                                        + simulation.describe(message));
                    }
                    target.receive(partition, message);
                });
    }

    @Override
    public void send(
            int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message) {
        var copy = message instanceof ReplicaMessage.Push push ? copyAndRelease(push) : message;
        if (!node.isUp()) {
            return;
        }
        if (TRACES_REPLICATION && engine.isTracing()) {
            engine.trace(
                    node.id()
                            + "->"
                            + toNode
                            + " "
                            + simulation.nameOf(partition)
                            + " "
                            + simulation.describe(copy));
        }
        var target = simulation.node(toNode);
        Runnable arrival =
                () -> target.local(partition).ifPresent(it -> it.receive(node.id(), lane, copy));
        Runnable loss =
                () -> {
                    int delayMs = engine.nextInt(engine.pick(30, 500));
                    notifyBroken(node, target, lane, delayMs);
                    notifyBroken(target, node, lane, delayMs);
                };
        simulation
                .net()
                .send(
                        node.id(),
                        toNode,
                        lane.ordinal(),
                        new SimNetwork.Packet(target, "replication", arrival, arrival, loss));
    }

    private static ReplicaMessage copyAndRelease(ReplicaMessage.Push push) {
        var source = push.batches().buffer();
        var bytes = new byte[source.remaining()];
        source.get(bytes);
        push.batches().release();
        return new ReplicaMessage.Push(
                push.session(),
                push.leaderEpoch(),
                push.baseOffset(),
                bytes.length == 0 ? PushedBatches.NONE : new Bytes(bytes),
                push.highWatermark(),
                push.logStart(),
                push.isThrottled());
    }

    /// Tells the other nodes that their connections to this one have broken.
    void onProcessDied() {
        for (var other : simulation.nodes()) {
            for (var lane : ReplicationLane.values()) {
                notifyBroken(other, node, lane, engine.nextInt(40));
            }
        }
    }

    private void notifyBroken(
            SimTransactionNode at, SimTransactionNode peer, ReplicationLane lane, int delayMs) {
        engine.scheduleOn(
                at,
                1 + delayMs,
                "link broken",
                () -> at.partitions().forEach(it -> it.onLinkBroken(peer.id(), lane)));
    }

    @Override
    public boolean isWritable(int toNode, ReplicationLane lane, Runnable resume) {
        if (!simulation.isFaulty(10)) {
            return true;
        }
        engine.scheduleOn(node, engine.nextInt(60), "writable", resume);
        return false;
    }

    @Override
    public void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {
        engine.scheduleOn(
                node,
                1 + engine.nextInt(20),
                "propose ISR",
                () -> {
                    var outcome =
                            simulation
                                    .controller()
                                    .alterIsr(partition, node.id(), node.incarnation(), proposal);
                    node.local(partition)
                            .ifPresent(it -> it.onIsrResponse(proposal.proposalNumber(), outcome));
                });
    }

    @Override
    public void confirmFsync(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {}

    @Override
    public void reportIncompleteLeader(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report) {
        if (!report.isLossUncertain()) {
            simulation.checker().fail("BROKEN", node + " reports " + report);
        }
        engine.scheduleOn(
                node,
                1 + engine.nextInt(20),
                "report leader",
                () ->
                        simulation
                                .controller()
                                .replaceLeader(partition, node.id(), report.leaderEpoch()));
    }
}
