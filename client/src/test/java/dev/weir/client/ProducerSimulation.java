// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.internal.core.BatchFailure;
import dev.weir.client.internal.core.PartitionAccumulator;
import dev.weir.client.internal.core.ProduceAck;
import dev.weir.client.internal.core.ProduceAttemptResult;
import dev.weir.client.internal.core.ProducerBatch;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.client.internal.core.ProducerIdAndEpoch;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.stream.IntStream;

/// One deterministic, seeded simulation of [ProducerCore] in virtual time, with two nodes that
/// share their partition logs.
///
/// A node handles requests in the order in which they were sent, even across connections.
final class ProducerSimulation {

    static final int PARTITIONS = 3;
    private static final int RECORDS_PER_PARTITION = 150;
    private static final long MS = 1_000_000;
    private static final long FAULTS_END_NS = 40_000 * MS;
    private static final long CREDIT_BYTES = 4_000;

    /// The acknowledged position (`partition@offset`) of each delivered record.
    final Map<Integer, String> delivered = new HashMap<>();

    final Map<Integer, BatchFailure> failed = new HashMap<>();
    final List<String> trace = new ArrayList<>();
    int sent;
    int epochBumps;

    private record ScheduledEvent(long atNs, long order, Runnable event) {}

    private static final class SimStream {
        final String node;
        boolean isDead;
        long creditBytes = CREDIT_BYTES;

        SimStream(String node) {
            this.node = node;
        }
    }

    private final Random random;
    private final PriorityQueue<ScheduledEvent> queue =
            new PriorityQueue<>(
                    (one, two) ->
                            one.atNs == two.atNs
                                    ? Long.compare(one.order, two.order)
                                    // Compare by difference, because the clock may overflow.
                                    : Long.compare(one.atNs - two.atNs, 0));
    private final List<FakePartition> logs =
            IntStream.range(0, PARTITIONS).mapToObj(_ -> new FakePartition()).toList();
    private final String[] leaders = new String[PARTITIONS];
    private final List<PartitionAccumulator<Integer>> accumulators;
    private final Map<Long, SimStream> streams = new HashMap<>();
    private final Map<String, Long> lastArrivalNs = new HashMap<>();
    private final ProducerCore<Integer> core;
    private long nowNs;
    private long order;
    private long lastProducerId;
    private int lastEpoch;

    ProducerSimulation(long seed) {
        random = new Random(seed);
        // The clock starts at a negative value, or just before overflowing in every seventh run.
        nowNs = seed % 7 == 0 ? Long.MAX_VALUE - 1_000 * MS : -5_000 * MS;
        core = new ProducerCore<>(new ProducerCore.Settings(true, true, 5, 2_000 * MS, seed));
        var settings = new PartitionAccumulator.Settings(Compression.NONE, 400, 5 * MS, 6_000 * MS);
        accumulators =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(_ -> new PartitionAccumulator<Integer>(settings))
                        .toList();
        Arrays.fill(leaders, "a");
    }

    FakePartition log(int partition) {
        return logs.get(partition);
    }

    void run() {
        long startNs = nowNs;
        tickEvery10Ms();
        moveLeaders();
        for (int p = 0; p < PARTITIONS; p++) {
            appendRecords(p, 0);
        }
        while (delivered.size() + failed.size() < PARTITIONS * RECORDS_PER_PARTITION) {
            var next = queue.remove();
            nowNs = next.atNs;
            if (nowNs - startNs > 200_000 * MS) {
                throw new IllegalStateException(
                        "no progress: "
                                + delivered.size()
                                + " delivered, "
                                + failed.size()
                                + " failed of "
                                + sent);
            }
            faultsStopped |= nowNs - startNs > FAULTS_END_NS;
            next.event.run();
            takeBatches();
        }
    }

    private boolean faultsStopped;

    private boolean injectFault(int perMille) {
        return !faultsStopped && random.nextInt(1_000) < perMille;
    }

    private void schedule(long delayNs, Runnable event) {
        queue.add(new ScheduledEvent(nowNs + delayNs, order++, event));
    }

    private long delayNs() {
        return (injectFault(30) ? random.nextInt(500) : random.nextInt(5)) * MS
                + random.nextInt(1_000_000);
    }

    private void tickEvery10Ms() {
        schedule(
                10 * MS,
                () -> {
                    perform(core.onTick(nowNs));
                    tickEvery10Ms();
                });
    }

    private void moveLeaders() {
        schedule(
                random.nextInt(5_000) * MS,
                () -> {
                    if (injectFault(500)) {
                        int p = random.nextInt(PARTITIONS);
                        leaders[p] = leaders[p].equals("a") ? "b" : "a";
                    }
                    moveLeaders();
                });
    }

    private void appendRecords(int p, int count) {
        if (count == RECORDS_PER_PARTITION) {
            return;
        }
        var value = String.valueOf(sent++).getBytes(StandardCharsets.UTF_8);
        int id = sent - 1;
        var accumulator = accumulators.get(p);
        int singleBatchBytes =
                (int) RecordBatchBuilder.singleRecordBatchBytes(null, value, List.of());
        while (!accumulator.tryAppend(1_000, null, value, List.of(), id)) {
            accumulator.offerBuffer(
                    new byte[accumulator.requiredBufferBytes(singleBatchBytes)],
                    singleBatchBytes,
                    nowNs,
                    0);
        }
        schedule(
                random.nextInt(400) * MS / (1 + random.nextInt(6)),
                () -> appendRecords(p, count + 1));
    }

    private void takeBatches() {
        for (int p = 0; p < PARTITIONS; p++) {
            var id = new TopicPartition("t", p);
            while (true) {
                var expired = accumulators.get(p).pollExpired(nowNs);
                if (expired != null) {
                    fail(expired, new BatchFailure.TimedOut(false, null));
                    continue;
                }
                var batch = core.hasCapacity(id) ? accumulators.get(p).poll(nowNs, false) : null;
                if (batch == null) {
                    break;
                }
                perform(core.onBatch(id, batch, nowNs));
            }
        }
    }

    private void perform(List<ProducerEffect<Integer>> effects) {
        for (var effect : effects) {
            trace.add(effect.getClass().getSimpleName() + " at " + nowNs);
            switch (effect) {
                case ProducerEffect.Send<Integer> send -> send(send);
                case ProducerEffect.OpenStream<Integer> open -> open(open.node(), open.streamId());
                case ProducerEffect.CloseStream<Integer> end ->
                        streams.get(end.streamId()).isDead = true;
                case ProducerEffect.InitProducerId<Integer> take -> initProducerId(take.last());
                case ProducerEffect.FindLeaders<Integer> _ -> findLeaders();
                case ProducerEffect.Displaced<Integer> displaced ->
                        throw new IllegalStateException(
                                "no partition was deleted, but a batch was displaced: "
                                        + displaced);
                case ProducerEffect.ProbeNode<Integer> _ -> {
                    // The simulation drops single requests and responses, but a node is never
                    // unreachable.
                }
                case ProducerEffect.Delivered<Integer> done -> {
                    for (int i = 0; i < done.batch().recordCount(); i++) {
                        var position =
                                done.partition().partition()
                                        + "@"
                                        + (done.acknowledgement().baseOffset() + i);
                        if (delivered.put(done.batch().callback(i), position) != null) {
                            throw new IllegalStateException(
                                    "delivered twice: " + done.batch().callback(i));
                        }
                    }
                }
                case ProducerEffect.Failed<Integer> failure ->
                        fail(failure.batch(), failure.failure());
            }
        }
    }

    private void fail(ProducerBatch<Integer> batch, BatchFailure failure) {
        for (int i = 0; i < batch.recordCount(); i++) {
            if (failed.put(batch.callback(i), failure) != null) {
                throw new IllegalStateException("failed twice: " + batch.callback(i));
            }
        }
    }

    private void open(String node, long streamId) {
        var stream = new SimStream(node);
        streams.put(streamId, stream);
        if (injectFault(100)) {
            schedule(delayNs(), () -> end(streamId));
        } else {
            schedule(
                    delayNs(),
                    () -> {
                        if (!stream.isDead) {
                            perform(core.onStreamOpened(streamId, CREDIT_BYTES, nowNs));
                        }
                    });
        }
    }

    private void end(long streamId) {
        streams.get(streamId).isDead = true;
        perform(core.onStreamEnded(streamId, new IllegalStateException("cut"), nowNs));
    }

    private void send(ProducerEffect.Send<Integer> send) {
        var stream = streams.get(send.streamId());
        var bytes = Arrays.copyOf(send.batch().bytes().array(), send.batch().bytes().limit());
        int requestBytes = bytes.length + random.nextInt(400);
        core.onSent(send.streamId(), send.partition(), bytes.length, requestBytes);
        stream.creditBytes -= requestBytes;
        if (stream.creditBytes < 0) {
            throw new IllegalStateException("credit overrun");
        }
        long arrivesAtNs = nowNs + delayNs();
        var last = lastArrivalNs.get(stream.node);
        if (last != null && last - arrivesAtNs > 0) {
            arrivesAtNs = last;
        }
        lastArrivalNs.put(stream.node, arrivesAtNs);
        queue.add(
                new ScheduledEvent(
                        arrivesAtNs, order++, () -> arrive(send, stream, bytes, requestBytes)));
    }

    private void arrive(
            ProducerEffect.Send<Integer> send, SimStream stream, byte[] bytes, int requestBytes) {
        int p = send.partition().partition();
        if (injectFault(15)) {
            schedule(delayNs(), () -> endIfAlive(send.streamId(), stream)); // The request is lost.
            return;
        }
        var cause = new IllegalStateException("simulated");
        if (!leaders[p].equals(stream.node)) {
            respond(
                    send,
                    stream,
                    new ProduceAttemptResult.Retry(false, true, 0, cause),
                    requestBytes);
            return;
        }
        if (injectFault(20)) {
            respond(
                    send,
                    stream,
                    new ProduceAttemptResult.Retry(false, false, random.nextInt(20), cause),
                    requestBytes);
            return;
        }
        if (injectFault(5)) {
            respond(send, stream, new ProduceAttemptResult.Rejected(cause), requestBytes);
            return;
        }
        ProduceAttemptResult outcome;
        try {
            var appended = logs.get(p).append(bytes);
            outcome =
                    new ProduceAttemptResult.Accepted(
                            new ProduceAck(appended.baseOffset(), 0, 3, List.of(), List.of(), -1));
        } catch (FakePartition.RejectedException e) {
            outcome =
                    e.getMessage().equals("PRODUCER_FENCED")
                            ? new ProduceAttemptResult.Fenced(cause)
                            : new ProduceAttemptResult.OutOfSequence(cause);
        }
        if (injectFault(15)) {
            schedule(delayNs(), () -> endIfAlive(send.streamId(), stream));
        } else if (injectFault(15) && outcome instanceof ProduceAttemptResult.Accepted) {
            respond(
                    send,
                    stream,
                    new ProduceAttemptResult.Retry(true, false, 0, cause),
                    requestBytes);
        } else if (!injectFault(5)) {
            respond(send, stream, outcome, requestBytes);
        }
    }

    private void endIfAlive(long streamId, SimStream stream) {
        if (!stream.isDead) {
            end(streamId);
        }
    }

    private void respond(
            ProducerEffect.Send<Integer> send,
            SimStream stream,
            ProduceAttemptResult outcome,
            int creditBytes) {
        schedule(
                delayNs(),
                () -> {
                    if (!stream.isDead) {
                        stream.creditBytes += creditBytes;
                        perform(
                                core.onResponse(
                                        send.streamId(),
                                        send.requestId(),
                                        outcome,
                                        creditBytes,
                                        nowNs));
                    }
                });
    }

    private void initProducerId(ProducerIdAndEpoch last) {
        if (injectFault(100)) {
            schedule(delayNs(), () -> perform(core.onIdentityFailed(null, nowNs)));
            return;
        }
        boolean isStale =
                last != null
                        && (last.producerId() != lastProducerId
                                || last.producerEpoch() != lastEpoch);
        if (isStale) {
            schedule(
                    delayNs(),
                    () ->
                            perform(
                                    core.onIdentityFailed(
                                            new IllegalStateException("stale"), nowNs)));
            return;
        }
        if (last == null) {
            lastProducerId++;
            lastEpoch = 0;
        } else {
            lastEpoch++;
            epochBumps++;
        }
        var identity = new ProducerIdAndEpoch(lastProducerId, (short) lastEpoch);
        if (injectFault(100)) {
            schedule(
                    delayNs(),
                    () ->
                            perform(
                                    core.onIdentityFailed(
                                            null,
                                            nowNs))); // The ID was allocated, but the response is
            // lost.
        } else {
            schedule(delayNs(), () -> perform(core.onIdentity(identity, nowNs)));
        }
    }

    private void findLeaders() {
        if (injectFault(200)) {
            schedule(delayNs(), () -> perform(core.onLeadersUnknown("t", null, nowNs)));
            return;
        }
        var seen = leaders.clone();
        var known = new LinkedHashMap<TopicPartition, String>();
        for (int p = 0; p < PARTITIONS; p++) {
            known.put(new TopicPartition("t", p), seen[p]);
        }
        schedule(delayNs(), () -> perform(core.onLeaders("t", known, true, nowNs)));
    }
}
