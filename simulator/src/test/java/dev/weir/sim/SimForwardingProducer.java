// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;

/// A producer in [ForwardingSimulation] that pipelines numbered batches over a series of
/// connections, and checks the outcome of each batch.
final class SimForwardingProducer {

    /// The size of the range of batch numbers reserved for one connection.
    private static final long MAX_BATCHES = 100_000;

    private static final byte[] VALUE = {1};

    private static final Set<ErrorReason> GAPS =
            EnumSet.of(ErrorReason.OUT_OF_ORDER_SEQUENCE, ErrorReason.UNKNOWN_PRODUCER_ID);

    private static final RequestContext CALLER =
            RequestContext.ofConnection(
                    Principal.ANONYMOUS, "simulator", null, RequestContext.Source.CLIENT);

    private final ForwardingSimulation simulation;
    private final SimulationEngine engine;
    private final boolean isSequenced;
    private final int paceMs;
    private final int timeoutMs;
    private final long[] producerIds;
    private final int[] sequences;
    private final List<Batch> batches = new ArrayList<>();
    private ProduceSession session;
    private long lastNumber;

    SimForwardingProducer(ForwardingSimulation simulation, boolean isSequenced) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.isSequenced = isSequenced;
        this.paceMs = engine.pick(15, 40, 100);
        this.timeoutMs = engine.pick(300, 5_500, 5_500);
        this.producerIds = new long[simulation.partitions().size()];
        this.sequences = new int[producerIds.length];
        connect();
    }

    private void connect() {
        session = simulation.produceService().openSession(CALLER);
        lastNumber = simulation.nextNumber() * MAX_BATCHES;
        for (int partition = 0; partition < producerIds.length; partition++) {
            newProducerId(partition);
        }
    }

    /// Returns the connection over which a batch was sent. Ordering is guaranteed only within a
    /// connection.
    static long connection(long number) {
        return number / MAX_BATCHES;
    }

    private void newProducerId(int partition) {
        producerIds[partition] = simulation.nextNumber();
        sequences[partition] = 0;
    }

    void start() {
        engine.schedule(engine.nextInt(100), "send", this::send);
    }

    /// Closes the connection, abandoning its pending batches, and opens a new one as a new
    /// producer.
    void reconnect() {
        for (var batch : batches) {
            batch.isAbandoned |= !batch.isCompleted;
        }
        session.close();
        connect();
    }

    private void send() {
        if (!simulation.isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(2 * paceMs), "send", this::send);
        int partition = engine.nextInt(producerIds.length);
        for (int i = engine.nextInt(5); i >= 0; i--) {
            var batch = new Batch(++lastNumber, partition, producerIds[partition]);
            batches.add(batch);
            long deadlineMs = engine.nowMs() + 1_000_000 + timeoutMs;
            session.append(
                    ResolvedTopic.of(simulation.topic()),
                    partition,
                    bytes(batch),
                    new ProduceSession.Options(Acks.ALL, OptionalInt.empty(), deadlineMs),
                    batch);
        }
    }

    /// Encodes a batch, with its number in the record's timestamp.
    private ByteBuffer bytes(Batch batch) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_024);
        builder.tryAppend(batch.number, null, VALUE, List.of());
        if (isSequenced) {
            builder.producer(batch.producerId, (short) 0, sequences[batch.partition]++);
        }
        return builder.build();
    }

    /// Checks every batch at the end of the run.
    void checkFinalState() {
        for (var batch : batches) {
            batch.checkFinalState();
        }
    }

    /// One sent batch and the callbacks received for it.
    private final class Batch implements ProduceBatchListener {

        final long number;
        final int partition;
        final long producerId;
        boolean isReleased;
        boolean isCompleted;
        boolean isAbandoned;
        boolean hasFailed;
        boolean isRejected;

        Batch(long number, int partition, long producerId) {
            this.number = number;
            this.partition = partition;
            this.producerId = producerId;
        }

        @Override
        public void onBytesReleased() {
            if (isReleased) {
                simulation.reportViolation(
                        "Z", "the buffer of batch " + number + " was released twice", null);
            }
            isReleased = true;
        }

        private void markCompleted(String outcome) {
            engine.trace(number + " " + outcome);
            if (isCompleted) {
                simulation.reportViolation(
                        "Z", "batch " + number + " was completed twice: " + outcome, null);
            }
            if (!isReleased) {
                simulation.reportViolation(
                        "Z",
                        "batch " + number + " was completed before its buffer was released",
                        null);
            }
            isCompleted = true;
        }

        @Override
        public void onStored(ProduceReceipt receipt) {
            markCompleted("stored");
            var found = simulation.partitions().get(partition).committedAt(receipt.baseOffset());
            if (found != number) {
                simulation.reportViolation(
                        "A1",
                        "batch " + number + " was acknowledged at the offset of batch " + found,
                        null);
            }
        }

        @Override
        public void onRejected(ApiError error) {
            markCompleted("rejected: " + error.reason());
            hasFailed = true;
            isRejected = error.reason() != ErrorReason.OUTCOME_UNKNOWN;
            if (isRejected) {
                simulation.counters().rejected++;
            } else {
                simulation.counters().unknown++;
            }
            if (GAPS.contains(error.reason()) && !followsFailedBatch()) {
                simulation.reportViolation(
                        "U",
                        "batch "
                                + number
                                + " was rejected for a sequence gap although no earlier batch"
                                + " failed",
                        null);
            }
            if (producerId == producerIds[partition]) {
                newProducerId(partition);
            }
        }

        /// Returns whether an earlier batch of this producer has failed or has an uncertain
        /// outcome. A batch that a local leader has appended may be lost with that leader, and does
        /// not hold back later batches.
        private boolean followsFailedBatch() {
            return batches.stream()
                    .anyMatch(
                            other ->
                                    other.producerId == producerId
                                            && other.number < number
                                            && (other.hasFailed || other.isUncertain()));
        }

        private boolean isUncertain() {
            return isReleased && !isCompleted;
        }

        void checkFinalState() {
            if (isAbandoned) {
                simulation.counters().dropped++;
            } else if (!isCompleted) {
                simulation.reportViolation("H", "batch " + number + " never got a response", null);
            }
            if (!isCompleted && !isReleased) {
                simulation.reportViolation(
                        "Z", "the buffer of batch " + number + " was never released", null);
            }
            if (isRejected && simulation.partitions().get(partition).isCommitted(number)) {
                simulation.reportViolation(
                        "A3", "batch " + number + " was rejected but is stored", null);
            }
        }
    }
}
