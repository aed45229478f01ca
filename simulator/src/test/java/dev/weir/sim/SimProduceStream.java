// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.client.internal.core.ProduceAck;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// A simulated produce stream from a client to one broker process, including the broker's request
/// handling between the stream and the partition. It preserves order in both directions. Requests
/// that are in flight when it breaks may still be executed.
final class SimProduceStream {

    private static final long CREDIT_BYTES = 64 << 10;
    private static final long DEADLINE_MS = 4_000;
    private static final RuntimeException RETRY = new IllegalStateException("retry");
    private static final RuntimeException REJECTED = new IllegalStateException("rejected");

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimProducer producer;
    private final SimNode node;
    private final long streamId;
    private long nodeRunId;
    private boolean isClosed;

    SimProduceStream(
            ClusterSimulation simulation, SimProducer producer, String node, long streamId) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.producer = producer;
        this.node = simulation.node(Integer.parseInt(node.substring("node".length())));
        this.streamId = streamId;
    }

    SimNode node() {
        return node;
    }

    void open() {
        nodeRunId = node.runId();
        if (!node.isUp()) {
            breakAfter(2 + engine.nextInt(20), "connection refused");
        } else if (!isConnected()) {
            breakAfter(300 + engine.nextInt(700), "connect timeout");
        } else {
            engine.scheduleOn(
                    node,
                    simulation
                            .net()
                            .orderedMs(SimNetwork.CLIENTS, node.id(), SimNetwork.LANE_CLIENT),
                    "stream opens",
                    () -> toClient(() -> producer.onStreamOpened(streamId, CREDIT_BYTES)));
        }
    }

    private boolean isConnected() {
        return simulation.net().isOpen(SimNetwork.CLIENTS, node.id());
    }

    /// Closes the stream from the client's side.
    void close() {
        isClosed = true;
    }

    /// Breaks the connection and notifies the client after `delayMs`.
    void breakAfter(long delayMs, String reason) {
        engine.schedule(
                delayMs,
                "stream breaks",
                () -> {
                    if (!isClosed) {
                        isClosed = true;
                        producer.onStreamEnded(streamId, reason);
                    }
                });
    }

    void send(long requestId, int partition, byte[] bytes, int requestBytes) {
        if (!isConnected()) {
            breakAfter(200 + engine.nextInt(800), "timed out");
            return;
        }
        if (node.runId() != nodeRunId) {
            return;
        }
        engine.scheduleOn(
                node,
                simulation.net().orderedMs(SimNetwork.CLIENTS, node.id(), SimNetwork.LANE_CLIENT),
                "produce",
                () -> serve(requestId, partition, bytes, requestBytes));
    }

    private void serve(long requestId, int partition, byte[] bytes, int requestBytes) {
        if (isClosed && engine.nextInt(2) == 0) {
            return;
        }
        var broker = node.broker();
        var local =
                broker == null || !broker.isServing()
                        ? null
                        : broker.storage().local(simulation.partition(partition)).orElse(null);
        if (local == null) {
            respond(requestId, retriable(false, true, 50), requestBytes);
            return;
        }
        int leaderEpoch = local.status().leaderEpoch();
        local.produce(
                new ProduceParams(
                        ByteBuffer.wrap(bytes),
                        Acks.ALL,
                        OptionalInt.empty(),
                        node.monotonicMs() + DEADLINE_MS),
                outcome -> {
                    if (outcome instanceof ProduceOutcome.NotEnoughReplicas(_, var required)) {
                        simulation
                                .checker()
                                .reassignments()
                                .onNotEnoughReplicas(partition, leaderEpoch, required);
                    }
                    respond(requestId, map(partition, outcome), requestBytes);
                });
    }

    private void respond(
            long requestId,
            dev.weir.client.internal.core.ProduceAttemptResult outcome,
            int requestBytes) {
        if (node.isDying()) {
            return;
        }
        toClient(() -> producer.onResponse(streamId, requestId, outcome, requestBytes));
    }

    private void toClient(Runnable arrival) {
        if (isClosed) {
            return;
        }
        if (!isConnected()) {
            breakAfter(200 + engine.nextInt(800), "timed out");
            return;
        }
        engine.schedule(
                simulation.net().orderedMs(node.id(), SimNetwork.CLIENTS, SimNetwork.LANE_CLIENT),
                "produce response",
                () -> {
                    if (!isClosed) {
                        arrival.run();
                    }
                });
    }

    private static dev.weir.client.internal.core.ProduceAttemptResult retriable(
            boolean isMaybeStored, boolean isWrongNode, long delayMs) {
        return new dev.weir.client.internal.core.ProduceAttemptResult.Retry(
                isMaybeStored, isWrongNode, delayMs, RETRY);
    }

    /// Maps a partition's outcome to the result that the client would decode from the response.
    private dev.weir.client.internal.core.ProduceAttemptResult map(
            int partition, ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Accepted(var receipt) -> {
                if (receipt.duplicate()) {
                    simulation.counters().duplicatesAcknowledged++;
                }
                yield new dev.weir.client.internal.core.ProduceAttemptResult.Accepted(
                        new ProduceAck(
                                receipt.baseOffset(),
                                receipt.leaderEpoch(),
                                receipt.durability().ordinal(),
                                receipt.replicas(),
                                receipt.durableReplicas(),
                                receipt.logAppendTimeMs()));
            }
            case ProduceOutcome.Rejected(var hint, var isUnknown) -> {
                if (!isUnknown) {
                    producer.onRejected(partition, hint.leaderEpoch());
                }
                yield retriable(isUnknown, !isUnknown, 0);
            }
            case ProduceOutcome.NotEnoughReplicas _ -> retriable(false, false, 100);
            case ProduceOutcome.Overloaded _, ProduceOutcome.LogDirFull _ ->
                    retriable(false, false, 50);
            case ProduceOutcome.TimedOut _ -> retriable(true, false, 0);
            case ProduceOutcome.Closed(var isUnknown) -> retriable(isUnknown, !isUnknown, 50);
            case ProduceOutcome.LogDirOffline(_, var isUnknown) -> retriable(isUnknown, true, 50);
            case ProduceOutcome.OutOfOrderSequence _, ProduceOutcome.UnknownProducerId _ ->
                    new dev.weir.client.internal.core.ProduceAttemptResult.OutOfSequence(REJECTED);
            case ProduceOutcome.ProducerFenced _ ->
                    new dev.weir.client.internal.core.ProduceAttemptResult.Fenced(REJECTED);
            case ProduceOutcome.CorruptBatch _,
                    ProduceOutcome.MissingKeys _,
                    ProduceOutcome.TransactionRejected _,
                    ProduceOutcome.InvalidTransactionalBatch _,
                    ProduceOutcome.OffsetMismatch _,
                    ProduceOutcome.Conflict _,
                    ProduceOutcome.ConditionOutsideLog _,
                    ProduceOutcome.ConditionUndecided _,
                    ProduceOutcome.InvalidCondition _,
                    ProduceOutcome.BatchTooLarge _,
                    ProduceOutcome.RecordTooLarge _,
                    ProduceOutcome.DecompressedTooLarge _,
                    ProduceOutcome.InvalidTimestamp _ -> {
                simulation.checker().fail("A1", "a valid batch was rejected: " + outcome);
                yield new dev.weir.client.internal.core.ProduceAttemptResult.Rejected(REJECTED);
            }
        };
    }
}
