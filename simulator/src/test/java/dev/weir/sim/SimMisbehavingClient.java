// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// A simulated client that sends transactional requests with a producer id and epoch that belong to
/// another application or have not been assigned yet. No such request may be accepted, or affect
/// the other application.
final class SimMisbehavingClient implements SimulationEngine.Process {

    /// A sequence number that no producer reaches, so that a batch with it is never stored.
    private static final int UNREACHED_SEQUENCE = 1_000_000;

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;

    SimMisbehavingClient(TransactionSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
    }

    @Override
    public long runId() {
        return 1;
    }

    @Override
    public long pausedUntilMs() {
        return 0;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    void start() {
        if (simulation.net().isFaulty()) {
            engine.schedule(1 + engine.nextInt(300), "misbehave", this::start);
            var victim = simulation.anyOf(simulation.applications());
            victim.identity().ifPresent(identity -> misbehave(victim.transactionalId(), identity));
        }
    }

    private void misbehave(String transactionalId, ProducerIdentity identity) {
        long producerId = identity.producerId();
        // A slightly lower producer id is often the one whose epochs have just run out.
        var beyondLast =
                new ProducerIdentity(
                        producerId - engine.nextInt(4), (short) (simulation.plan().maxEpoch() + 1));
        var soon = new ProducerIdentity(producerId, (short) (identity.epoch() + engine.pick(1, 2)));
        var unassigned = new ProducerIdentity(producerId + 500, identity.epoch());
        var otherId = transactionalId.equals("b") ? "c" : "b";
        switch (engine.nextInt(7)) {
            case 0 -> produce(transactionalId, beyondLast, 0);
            case 1 -> produce(transactionalId, soon, UNREACHED_SEQUENCE);
            case 2 -> produce(transactionalId, unassigned, 0);
            case 3 -> produce(otherId, identity, 0);
            case 4 -> commitOffset(otherId, identity);
            case 5 -> commit(otherId, identity);
            default -> commit(transactionalId, beyondLast);
        }
    }

    private void produce(String transactionalId, ProducerIdentity identity, int sequence) {
        var connection =
                new SimClientConnection(
                        simulation, this, simulation.anyOf(simulation.dataPartitions()));
        connection.call(
                connection.produce(
                        () ->
                                SimTransaction.batch(
                                        Optional.of(identity),
                                        sequence,
                                        SimTransaction.FORBIDDEN,
                                        0,
                                        List.of(0),
                                        simulation.wallMs()),
                        Acks.ALL,
                        transactionalId),
                outcome ->
                        outcome.ifPresent(
                                it ->
                                        check(
                                                it instanceof ProduceOutcome.Accepted,
                                                transactionalId,
                                                identity,
                                                it)));
    }

    private void commitOffset(String transactionalId, ProducerIdentity identity) {
        var offset =
                new CommittedOffset(
                        1, Integer.toString(SimTransaction.FORBIDDEN), simulation.wallMs());
        var offsets =
                new TreeMap<>(Map.of(new TopicIdPartition(TransactionSimulation.INPUT, 1), offset));
        var connection =
                new SimClientConnection(simulation, this, TransactionSimulation.GROUPS_PARTITION);
        connection.call(
                connection.submit(
                        CommittedGroupOffsets.STANDALONE_GROUP,
                        callId ->
                                new GroupEvent.TransactionalCommit(
                                        callId,
                                        transactionalId,
                                        identity,
                                        SimTransactionWriter.NO_MEMBER,
                                        offsets)),
                response ->
                        response.ifPresent(
                                it ->
                                        check(
                                                it instanceof GroupEffect.OffsetCommitResponse,
                                                transactionalId,
                                                identity,
                                                it)));
    }

    private void commit(String transactionalId, ProducerIdentity identity) {
        var connection =
                new SimClientConnection(simulation, this, simulation.shardOf(transactionalId));
        connection.call(
                connection.submit(
                        used ->
                                new TransactionEvent.End(
                                        simulation.nextNumber(),
                                        transactionalId,
                                        identity,
                                        true,
                                        true,
                                        used)),
                result ->
                        result.ifPresent(
                                it ->
                                        check(
                                                it
                                                                instanceof
                                                                TransactionResult.Ended(
                                                                        var isCommitted,
                                                                        _)
                                                        && isCommitted,
                                                transactionalId,
                                                identity,
                                                it)));
    }

    private void check(
            boolean isAccepted,
            String transactionalId,
            ProducerIdentity identity,
            Object response) {
        if (isAccepted) {
            simulation
                    .checker()
                    .fail(
                            "P",
                            "a request of "
                                    + transactionalId
                                    + " with "
                                    + identity
                                    + " got "
                                    + response);
        }
        simulation.counters().rejectedMisbehavior++;
    }
}
