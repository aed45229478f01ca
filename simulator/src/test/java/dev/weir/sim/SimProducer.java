// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.BatchFailure;
import dev.weir.client.internal.core.PartitionAccumulator;
import dev.weir.client.internal.core.ProducerBatch;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.client.internal.core.ProducerIdAndEpoch;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.record.Compression;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// A simulated producer that sends numbered records through the real [ProducerCore] and
/// accumulators, over the simulated network.
final class SimProducer {

    private static final long REQUEST_TIMEOUT_NS = 2_500_000_000L;
    private static final int TICK_MS = 50;
    private static final int MEMORY_BYTES = 2 << 10;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final ProducerCore<Integer> core;
    private final List<TopicPartition> partitions = new ArrayList<>();
    private final List<PartitionAccumulator<Integer>> accumulators = new ArrayList<>();
    private final Map<Long, SimProduceStream> streams = new LinkedHashMap<>();
    private final int[] epochs;
    private final int paceMs;
    private int pendingRecords;
    private boolean isRequestingProducerId;

    SimProducer(ClusterSimulation simulation, int partitionCount, int paceMs) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.paceMs = paceMs;
        this.epochs = new int[partitionCount];
        this.core =
                new ProducerCore<>(
                        new ProducerCore.Settings(
                                true, true, 5, REQUEST_TIMEOUT_NS, engine.random.nextLong()));
        var settings =
                new PartitionAccumulator.Settings(
                        Compression.NONE,
                        MEMORY_BYTES,
                        engine.pick(0, 5, 20) * 1_000_000L,
                        simulation.plan().deliveryMs() * 1_000_000L);
        for (int partition = 0; partition < partitionCount; partition++) {
            partitions.add(new TopicPartition(ClusterSimulation.TOPIC, partition));
            accumulators.add(new PartitionAccumulator<>(settings));
        }
    }

    void start() {
        engine.schedule(engine.nextInt(500), "send", this::send);
        engine.schedule(TICK_MS, "producer tick", this::tick);
    }

    /// Returns the number of records that have been neither acknowledged nor failed.
    int pendingRecords() {
        return pendingRecords;
    }

    private long nowNs() {
        return engine.nowMs() * 1_000_000;
    }

    private void send() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(2 * paceMs), "send", this::send);
        sendBurst();
    }

    /// Sends one record, or a few, to a random partition.
    void sendBurst() {
        int partition = engine.nextInt(partitions.size());
        var burst = engine.nextInt(8) == 0 ? 1 + engine.nextInt(6) : 1;
        for (int i = 0; i < burst; i++) {
            append(partition);
        }
        poll(partition);
    }

    private void append(int partition) {
        var record = simulation.checker().newRecord();
        simulation.counters().clientOperations++;
        pendingRecords++;
        // Some records span several disk sectors, so that a power loss can tear them.
        int size = 8 + engine.nextInt(engine.nextInt(3) == 0 ? 1_500 : 300);
        var value = ByteBuffer.allocate(size).putLong(record).array();
        var accumulator = accumulators.get(partition);
        var wallMs = simulation.wallMs();
        if (!accumulator.tryAppend(wallMs, null, value, List.of(), record)) {
            accumulator.offerBuffer(new byte[MEMORY_BYTES], 80 + value.length, nowNs(), 0);
            if (!accumulator.tryAppend(wallMs, null, value, List.of(), record)) {
                throw new IllegalStateException("a record does not fit into a new batch");
            }
        }
    }

    private void poll(int partition) {
        var id = partitions.get(partition);
        while (core.hasCapacity(id)) {
            var batch = accumulators.get(partition).poll(nowNs(), false);
            if (batch == null) {
                return;
            }
            applyEffects(core.onBatch(id, batch, nowNs()));
        }
    }

    private void tick() {
        engine.schedule(TICK_MS, "producer tick", this::tick);
        if (pendingRecords == 0) {
            return;
        }
        applyEffects(core.onTick(nowNs()));
        for (int partition = 0; partition < partitions.size(); partition++) {
            var accumulator = accumulators.get(partition);
            for (var expired = accumulator.pollExpired(nowNs());
                    expired != null;
                    expired = accumulator.pollExpired(nowNs())) {
                onFailed(expired);
            }
            poll(partition);
        }
    }

    private void applyEffects(List<ProducerEffect<Integer>> effects) {
        for (var effect : effects) {
            switch (effect) {
                case ProducerEffect.Send<Integer>(
                                var streamId,
                                var requestId,
                                var partition,
                                var batch) ->
                        send(streamId, requestId, partition, batch);
                case ProducerEffect.OpenStream<Integer>(var node, var streamId) -> {
                    var stream = new SimProduceStream(simulation, this, node, streamId);
                    streams.put(streamId, stream);
                    stream.open();
                }
                case ProducerEffect.CloseStream<Integer>(var streamId) -> {
                    var stream = streams.remove(streamId);
                    if (stream != null) {
                        stream.close();
                    }
                }
                case ProducerEffect.InitProducerId<Integer>(var last) -> requestProducerId(last);
                case ProducerEffect.FindLeaders<Integer> _ -> findLeaders();
                case ProducerEffect.Displaced<Integer> displaced ->
                        throw new IllegalStateException(
                                "unexpected displaced batch, although no partition is ever deleted:"
                                        + " "
                                        + displaced);
                case ProducerEffect.ProbeNode<Integer> _ -> {
                    // Reachability probes are not simulated; the real client's I/O layer performs
                    // them.
                }
                case ProducerEffect.Delivered<Integer>(var partition, var batch, var ack) -> {
                    pendingRecords -= batch.recordCount();
                    simulation.counters().acknowledged += batch.recordCount();
                    var records = new int[batch.recordCount()];
                    for (int i = 0; i < records.length; i++) {
                        records[i] = batch.callback(i);
                    }
                    simulation
                            .checker()
                            .onAcknowledged(partition.partition(), ack.baseOffset(), records);
                }
                case ProducerEffect.Failed<Integer>(_, var batch, var failure) -> {
                    if (failure instanceof BatchFailure.Rejected) {
                        simulation.counters().rejectedToClient++;
                    } else {
                        simulation.counters().unknownToClient++;
                    }
                    onFailed(batch);
                }
            }
        }
    }

    private void onFailed(ProducerBatch<Integer> batch) {
        pendingRecords -= batch.recordCount();
    }

    private void send(
            long streamId, long requestId, TopicPartition partition, ProducerBatch<Integer> batch) {
        var bytes = new byte[batch.bytes().remaining()];
        batch.bytes().duplicate().get(bytes);
        var requestBytes = bytes.length + 60;
        var stream = streams.get(streamId);
        if (stream != null) {
            stream.send(requestId, partition.partition(), bytes, requestBytes);
        }
        core.onSent(streamId, partition, bytes.length, requestBytes);
    }

    // ------------------------------------------------------------------ stream callbacks

    void onStreamOpened(long streamId, long creditBytes) {
        applyEffects(core.onStreamOpened(streamId, creditBytes, nowNs()));
    }

    void onResponse(
            long streamId,
            long requestId,
            dev.weir.client.internal.core.ProduceAttemptResult outcome,
            long creditBytes) {
        applyEffects(core.onResponse(streamId, requestId, outcome, creditBytes, nowNs()));
    }

    void onStreamEnded(long streamId, String reason) {
        streams.remove(streamId);
        applyEffects(core.onStreamEnded(streamId, new IllegalStateException(reason), nowNs()));
    }

    List<SimProduceStream> streams() {
        return List.copyOf(streams.values());
    }

    // ------------------------------------------------------------------ unary requests

    /// Requests a producer ID or an epoch bump from a random node, with a timeout.
    private void requestProducerId(@Nullable ProducerIdAndEpoch last) {
        isRequestingProducerId = true;
        var node = simulation.node(1 + engine.nextInt(simulation.plan().nodes()));
        var done = new boolean[1];
        simulation.sendRequest(
                node,
                "init producer",
                broker -> {
                    if (last == null) {
                        broker.producerIds()
                                .allocate(
                                        ProducerOwner.UNKNOWN,
                                        response -> onProducerIdResponse(node, response, done));
                    } else {
                        broker.producerIds()
                                .nextEpoch(
                                        ProducerOwner.UNKNOWN,
                                        last.producerId(),
                                        last.producerEpoch(),
                                        response -> onProducerIdResponse(node, response, done));
                    }
                });
        engine.schedule(
                1_200,
                "init producer timeout",
                () -> {
                    if (!done[0]) {
                        done[0] = true;
                        isRequestingProducerId = false;
                        applyEffects(core.onIdentityFailed(null, nowNs()));
                    }
                });
    }

    private void onProducerIdResponse(
            SimNode node, ProducerIdAllocator.Result response, boolean[] done) {
        simulation.sendResponse(
                node,
                "producer identity",
                () -> {
                    if (done[0] || !isRequestingProducerId) {
                        return;
                    }
                    done[0] = true;
                    isRequestingProducerId = false;
                    if (response
                            instanceof ProducerIdAllocator.Result.Allocated(var id, var epoch)) {
                        applyEffects(
                                core.onIdentity(
                                        new ProducerIdAndEpoch(id, (short) epoch), nowNs()));
                    } else {
                        applyEffects(core.onIdentityFailed(null, nowNs()));
                    }
                });
    }

    private void findLeaders() {
        var node = simulation.node(1 + engine.nextInt(simulation.plan().nodes()));
        var done = new boolean[1];
        simulation.sendRequest(
                node,
                "describe topic",
                broker -> {
                    var leaders = simulation.leaders(broker.followed());
                    simulation.sendResponse(
                            node,
                            "topic description",
                            () -> {
                                if (!done[0]) {
                                    done[0] = true;
                                    onTopicDescribed(leaders);
                                }
                            });
                });
        engine.schedule(
                400,
                "describe topic timeout",
                () -> {
                    if (!done[0]) {
                        done[0] = true;
                        applyEffects(core.onLeadersUnknown(ClusterSimulation.TOPIC, null, nowNs()));
                    }
                });
    }

    /// Passes the described leaders to the core, except those with an epoch older than one already
    /// seen.
    private void onTopicDescribed(List<ClusterSimulation.Leader> described) {
        var leaders = new LinkedHashMap<TopicPartition, String>();
        for (int partition = 0; partition < described.size(); partition++) {
            var leader = described.get(partition);
            var isNewest = leader.epoch() >= epochs[partition];
            epochs[partition] = Math.max(epochs[partition], leader.epoch());
            if (isNewest && leader.node() > 0) {
                leaders.put(partitions.get(partition), "node" + leader.node());
            }
        }
        var hasAllLeaders = leaders.size() == partitions.size();
        applyEffects(core.onLeaders(ClusterSimulation.TOPIC, leaders, hasAllLeaders, nowNs()));
    }

    /// Records the leader epoch in a rejection.
    void onRejected(int partition, int epoch) {
        epochs[partition] = Math.max(epochs[partition], epoch);
    }
}
