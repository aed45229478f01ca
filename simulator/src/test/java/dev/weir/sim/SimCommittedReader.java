// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordReader;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.shell.LocalPartition;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.PriorityQueue;

/// Reads a partition with `READ_COMMITTED` from random replicas, and checks every response against
/// the [CommittedTransactionLog]. It alternates between a gRPC reader, for which the node removes
/// aborted batches, and a Kafka reader, which removes them itself.
final class SimCommittedReader {

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final TopicIdPartition partition;
    private long position;

    private SimCommittedReader(
            TransactionSimulation simulation, TopicIdPartition partition, long position) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.partition = partition;
        this.position = position;
    }

    SimCommittedReader(TransactionSimulation simulation, TopicIdPartition partition) {
        this(simulation, partition, 0);
    }

    /// Reads until the faults end, sometimes from an earlier offset again.
    void start() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(1 + engine.nextInt(120), "read", this::start);
        if (engine.chance(60)) {
            position = engine.nextInt(Math.toIntExact(position));
        }
        var node =
                simulation.node(
                        simulation.anyOf(simulation.controller().state(partition).replicas()));
        boolean isKafka = engine.chance(500);
        int maxBytes = engine.pick(1, 400, 4_000, 4_000);
        engine.scheduleOn(
                node, 1, "fetch", () -> fetch(node, isKafka, maxBytes, engine.chance(200)));
    }

    /// Reads every replica from its start to its end, in both ways. The cluster must be idle.
    static void readAllReplicas(TransactionSimulation simulation, TopicIdPartition partition) {
        long endOffset = simulation.checker().log(partition).endOffset();
        for (int id : simulation.controller().state(partition).replicas()) {
            for (boolean isKafka : List.of(false, true)) {
                var node = simulation.node(id);
                var reader = new SimCommittedReader(simulation, partition, 0);
                long deadlineMs = simulation.engine().nowMs() + 5_000;
                while (reader.position < endOffset) {
                    long before = reader.position;
                    reader.fetch(node, isKafka, 1 << 20, false);
                    simulation.runUntil(
                            simulation.engine().nowMs() + (reader.position > before ? 0 : 5));
                    if (simulation.engine().nowMs() > deadlineMs) {
                        throw new InvariantViolation(
                                "H",
                                "%s cannot be read on %s at offset %d"
                                        .formatted(
                                                simulation.nameOf(partition),
                                                node,
                                                reader.position));
                    }
                }
            }
        }
    }

    private void fetch(
            SimTransactionNode node, boolean isKafka, int maxBytes, boolean waitsForData) {
        var replica = node.local(partition).orElse(null);
        if (replica == null) {
            return;
        }
        long offset = Math.max(position, replica.log().logStartOffset());
        var params =
                new FetchParams(
                        offset,
                        maxBytes,
                        OptionalInt.empty(),
                        waitsForData,
                        true,
                        IsolationLevel.READ_COMMITTED,
                        isKafka);
        position = offset;
        replica.fetch(
                params,
                outcome -> {
                    switch (outcome) {
                        case FetchOutcome.Data data -> {
                            if (node.isUp()) {
                                simulation
                                        .checker()
                                        .guard(() -> onData(node, replica, offset, data));
                            }
                            data.slice().release();
                        }
                        case FetchOutcome.Corrupt _,
                                FetchOutcome.Failed _,
                                FetchOutcome.LogDirOffline _ ->
                                simulation.checker().fail("BROKEN", node + " responds " + outcome);
                        default -> {
                            // The next fetch goes to another replica.
                        }
                    }
                });
    }

    private void onData(
            SimTransactionNode node, LocalPartition replica, long offset, FetchOutcome.Data data) {
        simulation.checker().replicas().recordCommitted(replica);
        simulation.counters().followerReads += replica.isLeader() ? 0 : 1;
        var log = simulation.checker().log(partition);
        var reader = "a reader of %s on %s".formatted(simulation.nameOf(partition), node);
        var aborted =
                new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        aborted.addAll(data.aborted());
        var abortingProducers = new HashSet<Long>();
        long next = offset;
        for (var batch : RecordBatches.in(data.slice().buffer())) {
            // Kafka's clients know only the first offset, and rely on the marker for the end.
            while (!aborted.isEmpty() && aborted.peek().firstOffset() <= batch.lastOffset()) {
                abortingProducers.add(aborted.remove().producerId());
            }
            if (batch.isControl()) {
                log.checkSkipped(next, batch.baseOffset(), reader);
                next = Math.max(next, batch.nextOffset());
                EndMarker.decode(batch)
                        .filter(marker -> !marker.isCommit())
                        .ifPresent(marker -> abortingProducers.remove(marker.producerId()));
            } else if (!batch.isTransactional()
                    || !abortingProducers.contains(batch.producerId())) {
                next = deliver(batch, next, reader);
            }
        }
        long endOffset = data.slice().sizeBytes() == 0 ? offset : data.slice().nextOffset();
        log.checkSkipped(next, endOffset, reader);
        if (position == offset) {
            position = endOffset;
        }
    }

    /// Checks the records of a batch from `from` on, and returns the offset after the last.
    private long deliver(RecordBatch batch, long from, String reader) {
        var log = simulation.checker().log(partition);
        long next = from;
        try (var records = RecordReader.open(batch)) {
            while (records.hasNext()) {
                var record = records.next();
                if (record.offset() >= next) {
                    log.checkSkipped(next, record.offset(), reader);
                    log.checkDelivered(record.offset(), SimTransaction.Content.of(record), reader);
                    next = record.offset() + 1;
                }
            }
        }
        return next;
    }
}
