// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Sends the writes of a simulated transaction for a [SimTransactionalProducer]: the record batches
/// and, optionally, a consumer offset commit. The writes are sent concurrently, and a failed write
/// is retried a few times.
final class SimTransactionWriter {

    static final ClassicRequest.MemberIdentity NO_MEMBER =
            new ClassicRequest.MemberIdentity("", "", -1);

    private static final int MAX_ATTEMPTS = 4;

    /// The result of a transaction's writes.
    ///
    /// @param isComplete whether all were acknowledged
    /// @param needsNewEpoch whether a write may still take effect, or the sequences are out of step
    record Result(boolean isComplete, boolean needsNewEpoch) {}

    /// The writes of one transaction that are in progress.
    private static final class Progress {
        final SimTransaction transaction;
        final Consumer<Result> onDone;
        int remaining;
        boolean hasUnansweredOffset;
        boolean isDone;

        Progress(SimTransaction transaction, int writes, Consumer<Result> onDone) {
            this.transaction = transaction;
            this.remaining = writes;
            this.onDone = onDone;
        }

        void onAcknowledged() {
            if (--remaining == 0) {
                finish();
            }
        }

        void finish() {
            if (!isDone) {
                isDone = true;
                onDone.accept(new Result(remaining == 0, remaining > 0 || hasUnansweredOffset));
            }
        }
    }

    private record Batch(TopicIdPartition partition, int index, int sequence, List<Integer> keys) {}

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimulationEngine.Process client;
    private final Map<TopicIdPartition, SimClientConnection> connections = new HashMap<>();
    private final Map<TopicIdPartition, Integer> sequences = new HashMap<>();

    SimTransactionWriter(TransactionSimulation simulation, SimulationEngine.Process client) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.client = client;
    }

    void resetSequences() {
        sequences.clear();
    }

    /// Sends one batch to each of `partitions`, and the transaction's offset if it has one.
    ///
    /// @param onDone called once, when all have succeeded, one has failed, or the application loses
    ///   patience
    void write(
            SimTransaction transaction,
            List<TopicIdPartition> partitions,
            Consumer<Result> onDone) {
        int writes = partitions.size() + (transaction.input.isPresent() ? 1 : 0);
        var progress = new Progress(transaction, writes, onDone);
        transaction.hasWrites = writes > 0;
        for (int index = 0; index < partitions.size(); index++) {
            var partition = partitions.get(index);
            var keys = IntStream.range(0, engine.pick(1, 2, 3)).mapToObj(_ -> randomKey()).toList();
            int sequence = sequences.merge(partition, keys.size(), Integer::sum) - keys.size();
            var batch = new Batch(partition, index, sequence, keys);
            later(engine.nextInt(engine.pick(1, 1, 60)), () -> send(progress, batch, 1));
        }
        transaction.input.ifPresent(
                input -> later(engine.nextInt(20), () -> send(progress, input, 1)));
        if (writes == 0 || simulation.isFaulty(40)) {
            later(engine.nextInt(15), progress::finish);
        }
        if (simulation.isFaulty(150)) {
            writeWithoutTransaction(simulation.anyOf(simulation.dataPartitions()));
        }
    }

    private void send(Progress progress, Batch batch, int attempt) {
        if (progress.isDone) {
            return;
        }
        var transaction = progress.transaction;
        var connection = connection(batch.partition());
        // A partition must refuse this, because it could lose a batch that it has acknowledged.
        var acks = simulation.isFaulty(30) ? Acks.LEADER : Acks.ALL;
        connection.call(
                connection.produce(
                        () ->
                                SimTransaction.batch(
                                        Optional.of(transaction.identity),
                                        batch.sequence(),
                                        transaction.number,
                                        batch.index(),
                                        batch.keys(),
                                        simulation.wallMs()),
                        acks,
                        transaction.transactionalId),
                outcome -> {
                    if (engine.isTracing()) {
                        engine.trace(
                                simulation.describe(transaction + " " + batch + ": " + outcome));
                    }
                    if (outcome.orElse(null) instanceof ProduceOutcome.Accepted) {
                        simulation.checker().onBatchAcknowledged(transaction, batch.index());
                        progress.onAcknowledged();
                    } else if (attempt < MAX_ATTEMPTS
                            && outcome.filter(SimTransactionWriter::isFatal).isEmpty()) {
                        later(engine.nextInt(30), () -> send(progress, batch, attempt + 1));
                    } else {
                        progress.finish();
                    }
                });
    }

    private static boolean isFatal(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.TransactionRejected rejected ->
                    rejected.reason() != TransactionRejection.PENDING;
            case ProduceOutcome.ProducerFenced _ -> true;
            default -> false;
        };
    }

    private void send(Progress progress, SimTransaction.Input input, int attempt) {
        if (progress.isDone) {
            return;
        }
        var transaction = progress.transaction;
        transaction.offsetRequests++;
        var connection = connection(TransactionSimulation.GROUPS_PARTITION);
        connection.call(
                connection.submit(
                        input.group(),
                        callId ->
                                new GroupEvent.TransactionalCommit(
                                        callId,
                                        transaction.transactionalId,
                                        transaction.identity,
                                        input.member(),
                                        offsets(
                                                input.partition(),
                                                input.to(),
                                                transaction.number))),
                response -> {
                    if (engine.isTracing()) {
                        engine.trace(transaction + " offset: " + response);
                    }
                    progress.hasUnansweredOffset |= response.isEmpty();
                    if (response.orElse(null) instanceof GroupEffect.OffsetCommitResponse it
                            && it.error().isEmpty()) {
                        transaction.isOffsetAcknowledged = true;
                        commitWithoutTransaction(input);
                        progress.onAcknowledged();
                    } else if (attempt < MAX_ATTEMPTS && response.isEmpty()) {
                        later(engine.nextInt(30), () -> send(progress, input, attempt + 1));
                    } else {
                        progress.finish();
                    }
                });
    }

    /// Sometimes commits another offset while one is pending, which the transaction must keep.
    private void commitWithoutTransaction(SimTransaction.Input input) {
        if (input.group().equals(CommittedGroupOffsets.STANDALONE_GROUP)
                && simulation.isFaulty(500)) {
            var offsets = offsets(input.partition(), simulation.nextNumber(), SimTransaction.NONE);
            var connection = connection(TransactionSimulation.GROUPS_PARTITION);
            connection.call(
                    connection.submit(
                            input.group(),
                            callId -> new GroupEvent.OffsetCommit(callId, NO_MEMBER, offsets)),
                    _ -> {});
        }
    }

    private void writeWithoutTransaction(TopicIdPartition partition) {
        var keys = List.of(randomKey());
        var connection = connection(partition);
        connection.call(
                connection.produce(
                        () ->
                                SimTransaction.batch(
                                        Optional.empty(),
                                        0,
                                        SimTransaction.NONE,
                                        0,
                                        keys,
                                        simulation.wallMs()),
                        Acks.ALL,
                        ""),
                _ -> {});
    }

    private SortedMap<TopicIdPartition, CommittedOffset> offsets(
            TopicIdPartition partition, long offset, int number) {
        return new TreeMap<>(
                Map.of(
                        partition,
                        new CommittedOffset(
                                offset, Integer.toString(number), simulation.wallMs())));
    }

    private int randomKey() {
        return engine.nextInt(simulation.plan().keys());
    }

    private SimClientConnection connection(TopicIdPartition partition) {
        return connections.computeIfAbsent(
                partition, _ -> new SimClientConnection(simulation, client, partition));
    }

    private void later(int delayMs, Runnable task) {
        engine.scheduleOn(client, delayMs, "write", task);
    }
}
