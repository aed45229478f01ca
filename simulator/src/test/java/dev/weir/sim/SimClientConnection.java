// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.core.TransactionEffect;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// A client's connection to the presumed leader of a partition in a [TransactionSimulation]. After
/// a failure or timeout, the client abandons it and connects again. A request on an abandoned
/// connection may still arrive, much later.
final class SimClientConnection {

    private static final int TIMEOUT_MS = 350;
    private static final int LATE_MS = 1_500;

    /// The node's side of a request.
    interface Handler<R> {

        /// @param connection the node-unique number of the connection
        /// @param respond takes the response, or empty if the client should try another node
        void handle(SimTransactionNode node, long connection, Consumer<Optional<R>> respond);
    }

    private record Socket(SimTransactionNode node, long runId, long number) {}

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final SimulationEngine.Process client;
    private final TopicIdPartition partition;
    private @Nullable Socket socket;

    SimClientConnection(
            TransactionSimulation simulation,
            SimulationEngine.Process client,
            TopicIdPartition partition) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.client = client;
        this.partition = partition;
    }

    /// Sends a request.
    ///
    /// @param onResult called once, unless the client's process ends: with the response, or with
    ///   empty if the request may or may not have taken effect
    <R> void call(Handler<R> handler, Consumer<Optional<R>> onResult) {
        var used = connect();
        var node = used.node();
        var isDone = new boolean[1];
        Consumer<Optional<R>> complete =
                result -> {
                    if (!isDone[0]) {
                        isDone[0] = true;
                        if (result.isEmpty() && used.equals(socket)) {
                            socket = null;
                        }
                        onResult.accept(result);
                    }
                };
        int timeoutMs = simulation.net().isFaulty() ? engine.pick(80, 150, TIMEOUT_MS) : TIMEOUT_MS;
        engine.scheduleOn(client, timeoutMs, "timeout", () -> complete.accept(Optional.empty()));
        if (node.runId() != used.runId()
                || simulation.net().isBlocked(SimNetwork.CLIENTS, node.id())) {
            return;
        }
        long clientRunId = client.runId();
        Consumer<Optional<R>> respond =
                result -> {
                    if (node.isUp()
                            && client.runId() == clientRunId
                            && !simulation.net().isBlocked(node.id(), SimNetwork.CLIENTS)
                            && !simulation.isFaulty(20)) {
                        int delayMs = 1 + engine.nextInt(result.isEmpty() ? 80 : 3);
                        engine.scheduleOn(
                                client, delayMs, "response", () -> complete.accept(result));
                    }
                };
        boolean isLate = simulation.isFaulty(simulation.plan().lateRequestPerMille());
        int delayMs =
                isLate
                        ? timeoutMs + engine.nextInt(engine.pick(50, 200, LATE_MS))
                        : 1 + engine.nextInt(3);
        engine.scheduleOn(
                node, delayMs, "request", () -> handler.handle(node, used.number(), respond));
    }

    private Socket connect() {
        if (socket == null) {
            var node = simulation.presumedLeader(partition);
            socket = new Socket(node, node.runId(), simulation.nextNumber());
        }
        return socket;
    }

    /// Returns a handler that produces a batch.
    ///
    /// @param batch creates the batch, whose buffer the partition modifies
    Handler<ProduceOutcome> produce(Supplier<ByteBuffer> batch, Acks acks, String transactionalId) {
        return (node, _, respond) -> {
            var params =
                    new ProduceParams(
                            batch.get(),
                            acks,
                            OptionalInt.empty(),
                            node.monotonicMs() + 1_000,
                            false,
                            transactionalId);
            var replica = node.local(partition).orElse(null);
            if (replica == null) {
                respond.accept(Optional.empty());
                return;
            }
            replica.produce(
                    params,
                    outcome -> {
                        if (node.isUp()) {
                            simulation
                                    .checker()
                                    .guard(
                                            () ->
                                                    simulation
                                                            .checker()
                                                            .replicas()
                                                            .recordCommitted(replica));
                        }
                        respond.accept(Optional.of(outcome).filter(it -> !isNotLeader(it)));
                    });
        };
    }

    private static boolean isNotLeader(ProduceOutcome outcome) {
        return outcome instanceof ProduceOutcome.Rejected
                || outcome instanceof ProduceOutcome.Closed;
    }

    /// Returns a handler that submits a request to the transaction coordinator.
    ///
    /// @param request creates the request for its connection
    Handler<TransactionResult> submit(
            Function<ProducerConnection, TransactionEvent.Request> request) {
        return (node, connection, respond) -> {
            var event = request.apply(new ProducerConnection(connection, true));
            if (engine.isTracing()) {
                engine.trace(node + " receives " + simulation.describe(event));
            }
            simulation.checker().onRequest(event);
            node.submit(
                    event,
                    listener(
                            effect -> {
                                var result =
                                        effect.map(
                                                it -> ((TransactionEffect.Response) it).result());
                                result.ifPresent(
                                        it -> simulation.checker().onResponse(node, event, it));
                                respond.accept(result);
                            }));
        };
    }

    /// Returns a handler that submits a request to the group coordinator.
    ///
    /// @param request creates the request for a call id
    Handler<GroupEffect> submit(String group, LongFunction<GroupEvent> request) {
        return (node, _, respond) -> {
            long callId = simulation.nextNumber();
            node.submit(group, callId, request.apply(callId), listener(respond));
        };
    }

    /// Returns a listener that passes on each effect, and empty if the node is not the coordinator.
    static <F> CoordinatorListener<F> listener(Consumer<Optional<F>> consumer) {
        return new CoordinatorListener<>() {
            @Override
            public void onEffect(F effect) {
                consumer.accept(Optional.of(effect));
            }

            @Override
            public void onNotCoordinator() {
                consumer.accept(Optional.empty());
            }
        };
    }
}
