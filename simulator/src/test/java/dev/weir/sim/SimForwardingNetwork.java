// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.foundation.error.PartitionErrors;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.produce.wire.UpstreamProduceStream;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.RecordBatch;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PartitionStatus;
import dev.weir.replica.PendingFetch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.replica.storage.ReplicaAssignmentChange;
import dev.weir.time.Scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Models the environment of the forwarding node in [ForwardingSimulation]: its local replicas, and
/// its streams to other nodes. Streams preserve order but can stall and break.
final class SimForwardingNetwork
        implements UpstreamProduceStream.Connector, Scheduler, PartitionRegistry {

    /// The maximum number of in-flight requests per stream.
    private static final int WINDOW = 6;

    private final ForwardingSimulation simulation;
    private final SimulationEngine engine;
    private final List<Stream> streams = new ArrayList<>();

    /// The queued events of each node, indexed by node ID.
    private final List<ArrayDeque<Runnable>> inboxes = new ArrayList<>();

    private final long[] pausedUntilMs = new long[ForwardingSimulation.NODES + 1];

    SimForwardingNetwork(ForwardingSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        for (int node = 0; node <= ForwardingSimulation.NODES; node++) {
            inboxes.add(new ArrayDeque<>());
        }
    }

    /// Breaks a random stream.
    void breakStream() {
        if (!streams.isEmpty()) {
            simulation.counters().brokenStreams++;
            streams.get(engine.nextInt(streams.size())).breakStream();
        }
    }

    /// Pauses a random remote node without closing its connections.
    void pause() {
        simulation.counters().pauses++;
        int node = 2 + engine.nextInt(ForwardingSimulation.NODES - 1);
        pausedUntilMs[node] = engine.nowMs() + engine.pick(100, 500, 1_500);
    }

    /// Pauses the processing of batches on the gateway's replicas, which still learn of leader
    /// changes.
    void pauseReplicas() {
        pausedUntilMs[ForwardingSimulation.GATEWAY] = engine.nowMs() + engine.pick(20, 100, 300);
    }

    /// Queues an event on a node. A node's events run in FIFO order.
    private void enqueue(int node, long delayMs, String label, Runnable task) {
        inboxes.get(node).add(task);
        engine.schedule(delayMs, label, () -> runNext(node, label));
    }

    private void runNext(int node, String label) {
        long remainingMs = pausedUntilMs[node] - engine.nowMs();
        if (remainingMs > 0) {
            engine.schedule(remainingMs, label, () -> runNext(node, label));
        } else {
            inboxes.get(node).remove().run();
        }
    }

    private ForwardingPartitionModel partition(TopicIdPartition id) {
        return simulation.partitions().get(id.partition());
    }

    // ------------------------------------------------------------------ leaders

    @Override
    public Optional<UpstreamProduceStream> open(
            int nodeId, RequestContext caller, UpstreamProduceStream.Listener events) {
        if (simulation.isFaulty() && engine.nextInt(8) == 0) {
            simulation.counters().unreachable++;
            return Optional.empty();
        }
        var stream = new Stream(nodeId, events);
        streams.add(stream);
        return Optional.of(stream);
    }

    long nowMs() {
        return engine.nowMs() + 1_000_000;
    }

    @Override
    public Future<?> schedule(long delay, TimeUnit unit, Runnable task) {
        engine.schedule(unit.toMillis(delay), "timer", task);
        // The code under test cancels no tasks.
        return new CompletableFuture<>();
    }

    private final class Stream implements UpstreamProduceStream {

        private final int nodeId;
        private final Listener events;
        private int inFlight;
        private boolean isClosed;

        Stream(int nodeId, Listener events) {
            this.nodeId = nodeId;
            this.events = events;
        }

        @Override
        public int nodeId() {
            return nodeId;
        }

        @Override
        public boolean trySend(Request request) {
            if (isClosed || inFlight >= WINDOW) {
                return false;
            }
            if (engine.nextInt(10) == 0) {
                simulation.counters().notReady++;
                engine.schedule(1 + engine.nextInt(20), "stream is ready", events::onReady);
                return false;
            }
            inFlight++;
            var batch = RecordBatch.peek(request.batch(), 0);
            var response = new ResponseRelay(this, request);
            enqueue(
                    nodeId,
                    1 + engine.nextInt(8),
                    "forwarded batch",
                    () -> {
                        if (!isClosed) {
                            partition(request.partition())
                                    .produce(nodeId, batch, request.leaderEpoch(), response);
                        }
                    });
            return true;
        }

        void breakStream() {
            streams.remove(this);
            isClosed = true;
            engine.schedule(
                    1 + engine.nextInt(30),
                    "stream ended",
                    () -> events.onEnded(this, new IllegalStateException("stream broken")));
        }

        @Override
        public void close(boolean hasResponded) {
            streams.remove(this);
            isClosed = true;
        }
    }

    /// Returns the leader's response over the stream, with errors mapped as the leader's protocol
    /// adapter would map them.
    private final class ResponseRelay implements ProduceListener {

        private final Stream stream;
        private final UpstreamProduceStream.Request request;

        ResponseRelay(Stream stream, UpstreamProduceStream.Request request) {
            this.stream = stream;
            this.request = request;
        }

        @Override
        public void onOutcome(ProduceOutcome outcome) {
            engine.schedule(
                    1 + engine.nextInt(8),
                    "response",
                    () -> {
                        if (stream.isClosed) {
                            return;
                        }
                        stream.inFlight--;
                        if (outcome instanceof ProduceOutcome.Accepted(var receipt)) {
                            stream.events.onStored(request.id(), receipt);
                        } else {
                            var errors =
                                    new PartitionErrors(
                                            "t",
                                            request.partition().partition(),
                                            OptionalInt.of(request.leaderEpoch()));
                            stream.events.onRejected(request.id(), errors.of(outcome));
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
    public void apply(long metadataOffset, List<ReplicaAssignmentChange> changes) {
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
        public void produce(ProduceParams command, ProduceListener listener) {
            var batch = RecordBatch.peek(command.batch(), 0);
            int epoch = command.leaderEpoch().orElseThrow();
            enqueue(
                    ForwardingSimulation.GATEWAY,
                    engine.nextInt(4),
                    "batch",
                    () ->
                            partition(id)
                                    .produce(ForwardingSimulation.GATEWAY, batch, epoch, listener));
        }

        @Override
        public PendingFetch fetch(FetchParams command, FetchListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void listOffsets(
                OffsetQuery request, OptionalInt leaderEpoch, ListOffsetsListener listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<ReplicaDiagnostics> report() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<OffsetInspection> contentAt(long offset) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isLeaderInEpoch(int leaderEpoch) {
            return partition(id).leadsIn(ForwardingSimulation.GATEWAY, leaderEpoch);
        }

        @Override
        public PartitionStatus status() {
            throw new UnsupportedOperationException();
        }
    }
}
