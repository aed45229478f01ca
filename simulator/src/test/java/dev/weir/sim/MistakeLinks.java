// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// The simulated network for the replication messages of one broker ([MistakeProcess]). It delivers
/// them in order and without losses, to the addresses in that broker's metadata.
final class MistakeLinks implements ReplicaLinks {
    private final MistakeCluster cluster;
    private final MistakeProcess sender;
    private long lastArrivalMs;

    private static final class CopiedBatches implements PushedBatches {
        private final ByteBuffer bytes;

        CopiedBatches(ByteBuffer source) {
            bytes = copyOf(source);
        }

        @Override
        public ByteBuffer buffer() {
            return bytes.duplicate();
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void release() {}
    }

    MistakeLinks(MistakeCluster cluster, MistakeProcess sender) {
        this.cluster = cluster;
        this.sender = sender;
    }

    static ByteBuffer copyOf(ByteBuffer source) {
        return ByteBuffer.allocate(source.remaining()).put(source.duplicate()).flip();
    }

    @Override
    public void send(
            int toNode, ReplicationLane lane, TopicIdPartition id, ReplicaMessage message) {
        var sent = message instanceof ReplicaMessage.Push push ? copy(push) : message;
        var target = peer(toNode).orElse(null);
        if (target == null || (message instanceof ReplicaMessage.OpenSession && isLagging(id))) {
            return;
        }
        var engine = cluster.engine();
        int fromNode = sender.machine().id();
        if (engine.isTracing()
                && (message instanceof ReplicaMessage.Diverged
                        || message instanceof ReplicaMessage.Reset)) {
            var text = message.toString().replaceFirst("session=.*?], ", "");
            engine.trace(fromNode + "->" + toNode + " " + cluster.name(id) + " " + text);
        }
        lastArrivalMs = Math.max(lastArrivalMs, engine.nowMs() + 3 + engine.nextInt(3));
        Runnable receive = () -> target.local(id).ifPresent(it -> it.receive(fromNode, lane, sent));
        engine.scheduleOn(
                target,
                lastArrivalMs - engine.nowMs(),
                "replication",
                () -> target.threads().runNow(receive));
    }

    private static ReplicaMessage copy(ReplicaMessage.Push push) {
        var batches =
                push.batches().sizeBytes() == 0
                        ? PushedBatches.NONE
                        : new CopiedBatches(push.batches().buffer());
        push.batches().release();
        return new ReplicaMessage.Push(
                push.session(),
                push.leaderEpoch(),
                push.baseOffset(),
                batches,
                push.highWatermark(),
                push.logStart(),
                push.isThrottled());
    }

    /// Returns whether the sender's replica is out of sync and must not catch up yet.
    private boolean isLagging(TopicIdPartition id) {
        int nodeId = sender.machine().id();
        return cluster.isLagging(nodeId)
                && sender.received().topics().partition(id).stream()
                        .noneMatch(state -> state.isInIsrOrElr(nodeId));
    }

    /// Returns the process at a node's address. Two processes are connected only if each knows the
    /// other as registered.
    private Optional<MistakeProcess> peer(int nodeId) {
        return cluster.registered(sender.received(), nodeId)
                .filter(
                        peer ->
                                cluster.registered(peer.received(), sender.machine().id())
                                        .equals(Optional.of(sender)));
    }

    @Override
    public boolean isWritable(int toNode, ReplicationLane lane, Runnable onWritable) {
        return true;
    }

    @Override
    public CompletableFuture<ByteBuffer> readStoredBatches(
            int fromNode, TopicIdPartition id, long offset, int maxBytes) {
        return CompletableFuture.supplyAsync(
                () ->
                        peer(fromNode)
                                .flatMap(peer -> peer.local(id))
                                .orElseThrow()
                                .readStored(offset, maxBytes),
                Runnable::run);
    }

    @Override
    public CompletableFuture<ByteBuffer> readFromReplica(
            int fromNode,
            TopicIdPartition id,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        var response = new CompletableFuture<ByteBuffer>();
        var params = new FetchParams(offset, maxBytes, OptionalInt.empty(), false, true, isolation);
        var source = peer(fromNode).flatMap(peer -> peer.local(id));
        if (source.isEmpty()) {
            return CompletableFuture.failedFuture(new IllegalStateException("no connection"));
        }
        var _ =
                source.get()
                        .fetch(
                                params,
                                outcome -> {
                                    if (outcome instanceof FetchOutcome.Data data) {
                                        var bytes = copyOf(data.slice().buffer());
                                        data.slice().release();
                                        response.complete(bytes);
                                    }
                                });
        // The caller may block, so a fetch that has not succeeded at once counts as failed.
        response.completeExceptionally(new IllegalStateException("the fetch has failed"));
        return response;
    }

    @Override
    public CompletableFuture<Boolean> confirmLeadership(
            TopicIdPartition id, int leaderEpoch, OptionalLong receivedNs) {
        return CompletableFuture.completedFuture(true);
    }
}
