// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.produce.Leaders;
import dev.weir.broker.routing.ProduceUpstream;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.RecordBatch;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceCommand;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.OffsetContent;
import dev.weir.replica.core.OffsetQuestion;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ReplicaReport;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaChange;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// What the gateway reaches: its own replicas, and other nodes over streams that keep their order,
/// stall and break.
final class ForwardNet implements Leaders, PartitionRegistry {

    /// Requests without an answer that a stream takes.
    private static final int WINDOW = 6;

    private final ForwardSimulation simulation;
    private final Engine engine;
    private final List<Stream> streams = new ArrayList<>();

    /// What has reached a node and waits for its turn there.
    private final List<ArrayDeque<Runnable>> inboxes = new ArrayList<>();

    private final long[] pausedUntilMs = new long[ForwardSimulation.NODES + 1];

    ForwardNet(ForwardSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        for (int node = 0; node <= ForwardSimulation.NODES; node++) {
            inboxes.add(new ArrayDeque<>());
        }
    }

    /// A stream breaks.
    void cut() {
        if (!streams.isEmpty()) {
            simulation.tally().cuts++;
            streams.get(engine.below(streams.size())).cut();
        }
    }

    /// Another node stands still, and its connections stay open.
    void pause() {
        simulation.tally().pauses++;
        int node = 2 + engine.below(ForwardSimulation.NODES - 1);
        pausedUntilMs[node] = engine.nowMs() + engine.pick(100, 500, 1_500);
    }

    /// Batches wait at the replicas of the gateway, which hear of new leaders nevertheless.
    void pauseReplicas() {
        pausedUntilMs[ForwardSimulation.GATEWAY] = engine.nowMs() + engine.pick(20, 100, 300);
    }

    /// Events of a node run in the order in which they were brought to it.
    private void atNode(int node, long delayMs, String what, Runnable task) {
        inboxes.get(node).add(task);
        engine.at(delayMs, what, () -> turn(node, what));
    }

    private void turn(int node, String what) {
        long leftMs = pausedUntilMs[node] - engine.nowMs();
        if (leftMs > 0) {
            engine.at(leftMs, what, () -> turn(node, what));
        } else {
            inboxes.get(node).remove().run();
        }
    }

    private ForwardPartition partition(TopicIdPartition id) {
        return simulation.partitions().get(id.partition());
    }

    // ------------------------------------------------------------------ leaders

    @Override
    public int nodeId() {
        return ForwardSimulation.GATEWAY;
    }

    @Override
    public Leadership of(TopicIdPartition partition) {
        return partition(partition).leadership();
    }

    @Override
    public Optional<ProduceUpstream> open(
            int nodeId, Caller caller, ProduceUpstream.Events events) {
        if (simulation.isFaulty() && engine.below(8) == 0) {
            simulation.tally().unreachable++;
            return Optional.empty();
        }
        var stream = new Stream(nodeId, events);
        streams.add(stream);
        return Optional.of(stream);
    }

    @Override
    public long nowMs() {
        return engine.nowMs() + 1_000_000;
    }

    @Override
    public void after(long delayMs, Runnable task) {
        engine.at(delayMs, "timer", task);
    }

    private final class Stream implements ProduceUpstream {

        private final int nodeId;
        private final Events events;
        private int unanswered;
        private boolean isOver;

        Stream(int nodeId, Events events) {
            this.nodeId = nodeId;
            this.events = events;
        }

        @Override
        public int nodeId() {
            return nodeId;
        }

        @Override
        public boolean trySend(Request request) {
            if (isOver || unanswered >= WINDOW) {
                return false;
            }
            if (engine.below(10) == 0) {
                simulation.tally().notReady++;
                engine.at(1 + engine.below(20), "stream is ready", events::ready);
                return false;
            }
            unanswered++;
            var batch = RecordBatch.peek(request.batch(), 0);
            var answer = new Answer(this, request);
            atNode(
                    nodeId,
                    1 + engine.below(8),
                    "forwarded batch",
                    () -> {
                        if (!isOver) {
                            partition(request.partition())
                                    .produce(nodeId, batch, request.leaderEpoch(), answer);
                        }
                    });
            return true;
        }

        void cut() {
            streams.remove(this);
            isOver = true;
            engine.at(
                    1 + engine.below(30),
                    "stream ended",
                    () -> events.ended(this, new IllegalStateException("cut")));
        }

        @Override
        public void close(boolean isAnswered) {
            streams.remove(this);
            isOver = true;
        }
    }

    /// An answer on its way back over a stream, in the words of the leader's door.
    private final class Answer implements ProduceListener {

        private final Stream stream;
        private final ProduceUpstream.Request request;

        Answer(Stream stream, ProduceUpstream.Request request) {
            this.stream = stream;
            this.request = request;
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            engine.at(
                    1 + engine.below(8),
                    "answer",
                    () -> {
                        if (stream.isOver) {
                            return;
                        }
                        stream.unanswered--;
                        if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
                            stream.events.stored(request.id(), receipt);
                        } else {
                            var errors =
                                    new PartitionErrors(
                                            "t",
                                            request.partition().partition(),
                                            OptionalInt.of(request.leaderEpoch()));
                            stream.events.refused(request.id(), errors.of(outcome));
                        }
                    });
        }
    }

    // ------------------------------------------------------------------ replicas of the gateway

    @Override
    public Optional<Partition> find(TopicIdPartition id) {
        return Optional.of(new Replica(id));
    }

    @Override
    public Collection<Partition> all() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void apply(long metadataOffset, List<ReplicaChange> changes) {
        throw new UnsupportedOperationException();
    }

    private final class Replica implements Partition {

        private final TopicIdPartition id;

        Replica(TopicIdPartition id) {
            this.id = id;
        }

        @Override
        public TopicIdPartition id() {
            return id;
        }

        @Override
        public void produce(ProduceCommand command, ProduceListener listener) {
            var batch = RecordBatch.peek(command.batch(), 0);
            int epoch = command.leaderEpoch().orElseThrow();
            atNode(
                    ForwardSimulation.GATEWAY,
                    engine.below(4),
                    "batch",
                    () -> partition(id).produce(ForwardSimulation.GATEWAY, batch, epoch, listener));
        }

        @Override
        public PendingFetch fetch(FetchCommand command, FetchListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void listOffsets(
                OffsetQuestion question, OptionalInt leaderEpoch, ListOffsetsListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<ReplicaReport> report() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OffsetContent> contentAt(long offset) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean leadsIn(int leaderEpoch) {
            return partition(id).leadsIn(ForwardSimulation.GATEWAY, leaderEpoch);
        }

        @Override
        public PartitionStatus status() {
            throw new UnsupportedOperationException();
        }
    }
}
