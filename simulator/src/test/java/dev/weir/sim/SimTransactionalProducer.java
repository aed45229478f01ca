// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/// Simulates the producer in one run of a [SimTransactionalApplication]. It initializes its
/// transactional id and runs one transaction after another. It uses either Weir's gRPC protocol or
/// a version of Kafka's protocol, and reacts to errors as a real client of that protocol would.
final class SimTransactionalProducer {

    /// The ways in which clients use transactions.
    enum Protocol {
        /// A `Transact` stream, whose node aborts the open transaction when the stream breaks.
        STREAM,

        /// Kafka's protocol with an epoch for each transaction (KIP-890 part 2).
        KAFKA,

        /// Kafka's legacy protocol, which keeps the epoch and adds each participant first.
        LEGACY
    }

    /// After this many failed commits in a row, a timeout below [#SUFFICIENT_TIMEOUT_MS] is raised,
    /// as an operator would do. On slow disks, a legacy transaction takes longer than the shortest.
    private static final int MAX_FAILED_COMMITS = 5;

    private static final int SUFFICIENT_TIMEOUT_MS = 600;

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final TransactionInvariantChecker checker;
    private final SimTransactionalApplication application;
    private final String transactionalId;
    private final Protocol protocol;
    private final Optional<SimTransformingMember> member;
    private final SimClientConnection coordinator;
    private final SimTransactionWriter writer;

    private @Nullable ProducerIdentity firstIdentity;
    private @Nullable ProducerIdentity identity;

    /// The transaction whose writes have all succeeded, until its outcome is known.
    private Optional<SimTransaction> prepared = Optional.empty();

    private boolean needsInit;
    private int timeoutMs;
    private int failedCommits;

    SimTransactionalProducer(
            TransactionSimulation simulation,
            SimTransactionalApplication application,
            Protocol protocol,
            Optional<SimTransformingMember> member) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.checker = simulation.checker();
        this.application = application;
        this.transactionalId = application.transactionalId();
        this.protocol = protocol;
        this.member = member;
        this.timeoutMs = engine.pick(150, SUFFICIENT_TIMEOUT_MS, 1_500, 4_000);
        this.coordinator =
                new SimClientConnection(
                        simulation, application, simulation.shardOf(transactionalId));
        this.writer = new SimTransactionWriter(simulation, application);
    }

    Optional<ProducerIdentity> identity() {
        return Optional.ofNullable(identity);
    }

    /// Returns the transaction that another process could commit.
    Optional<SimTransaction> preparedTransaction() {
        return prepared;
    }

    /// @param restored a transaction of an earlier process, which is committed first
    void start(Optional<SimTransaction> restored) {
        restored.ifPresentOrElse(this::commitRestored, this::init);
    }

    private void commitRestored(SimTransaction transaction) {
        checker.onCommitRequested(transaction);
        call(
                connection ->
                        new TransactionEvent.End(
                                simulation.nextNumber(),
                                transactionalId,
                                transaction.identity,
                                true,
                                false,
                                connection),
                result -> {
                    if (result instanceof TransactionResult.Ended(var isCommitted, _)) {
                        simulation.counters().restoredCommits += isCommitted ? 1 : 0;
                        checker.onOutcomeReported(transaction, isCommitted);
                    }
                    init();
                });
    }

    /// Breaks a stream. The client initializes again after it has learned its last outcome.
    void breakStream() {
        if (protocol == Protocol.STREAM && identity != null) {
            application.abort(identity(), DecisionCause.DISCONNECTED);
            needsInit = true;
        }
    }

    private void init() {
        needsInit = false;
        call(
                initRequest(),
                result -> {
                    if (result instanceof TransactionResult.Initialized(var assigned)) {
                        // Epoch 0 means that the id had expired.
                        boolean isNew = firstIdentity == null || assigned.epoch() == 0;
                        firstIdentity = isNew ? assigned : firstIdentity;
                        setIdentity(assigned);
                        checker.onInitialized(
                                transactionalId, Objects.requireNonNull(firstIdentity), assigned);
                        next();
                    } else {
                        onFenced(result);
                    }
                });
    }

    private Function<ProducerConnection, TransactionEvent.Request> initRequest() {
        var previous = identity();
        var owner =
                Optional.of(simulation.presumedLeader(simulation.shardOf(transactionalId)))
                        .filter(_ -> protocol == Protocol.STREAM)
                        .map(SimTransactionNode::incarnation);
        return _ ->
                new TransactionEvent.Init(
                        simulation.nextNumber(),
                        transactionalId,
                        timeoutMs,
                        previous,
                        owner,
                        protocol.name());
    }

    private void setIdentity(ProducerIdentity next) {
        if (!next.equals(identity)) {
            identity = next;
            writer.resetSequences();
        }
    }

    private void next() {
        if (!application.hasWork() || (application.isRival() && engine.chance(300))) {
            application.exit();
        } else if (needsInit) {
            init();
        } else {
            later(
                    engine.nextInt(simulation.isFaulty(10) ? 2_000 : simulation.plan().thinkMs()),
                    this::begin);
        }
    }

    private void begin() {
        var transaction =
                checker.newTransaction(
                        transactionalId,
                        Objects.requireNonNull(identity),
                        Objects.requireNonNull(firstIdentity),
                        protocol == Protocol.LEGACY);
        transaction.input = member.flatMap(SimTransformingMember::poll).or(this::standaloneInput);
        var partitions = new ArrayList<TopicIdPartition>();
        for (int batches = engine.pick(0, 1, 1, 2, 2, 3); batches > 0; batches--) {
            partitions.add(simulation.anyOf(application.partitions()));
        }
        if (engine.isTracing()) {
            engine.trace(
                    simulation.describe(
                            transaction + " begins: " + partitions + " " + transaction.input));
        }
        var participants = new TreeSet<>(partitions);
        transaction.input.ifPresent(_ -> participants.add(TransactionSimulation.GROUPS_PARTITION));
        if (protocol == Protocol.LEGACY && !participants.isEmpty()) {
            addParticipants(
                    transaction, List.copyOf(participants), () -> write(transaction, partitions));
        } else {
            write(transaction, partitions);
        }
    }

    private Optional<SimTransaction.Input> standaloneInput() {
        if (!engine.chance(300)) {
            return Optional.empty();
        }
        return Optional.of(
                new SimTransaction.Input(
                        CommittedGroupOffsets.STANDALONE_GROUP,
                        SimTransactionWriter.NO_MEMBER,
                        new TopicIdPartition(TransactionSimulation.INPUT, 0),
                        0,
                        simulation.nextNumber()));
    }

    private void addParticipants(
            SimTransaction transaction, List<TopicIdPartition> participants, Runnable onAdded) {
        call(
                connection ->
                        new TransactionEvent.AddParticipants(
                                simulation.nextNumber(),
                                transactionalId,
                                transaction.identity,
                                connection,
                                participants),
                result -> {
                    switch (result) {
                        case TransactionResult.Done _ -> onAdded.run();
                        case TransactionResult.Aborted _ -> end(transaction, false);
                        default -> onFenced(result);
                    }
                });
    }

    private void write(SimTransaction transaction, List<TopicIdPartition> partitions) {
        writer.write(transaction, partitions, result -> onWritten(transaction, result));
    }

    private void onWritten(SimTransaction transaction, SimTransactionWriter.Result result) {
        // Only a new epoch keeps a delayed write out of a legacy client's next transaction
        // (KIP-360).
        needsInit |= protocol == Protocol.LEGACY && result.needsNewEpoch();
        boolean isCommit = result.isComplete() && !simulation.isFaulty(200);
        if (isCommit && protocol != Protocol.LEGACY) {
            prepared = Optional.of(transaction);
            if (simulation.isFaulty(30)) {
                later(engine.nextInt(10), application::crash);
            }
        }
        int pauseMs =
                simulation.isFaulty(100)
                        ? engine.nextInt(engine.pick(100, 100, 400, 400, 3_500))
                        : 0;
        later(pauseMs, () -> end(transaction, isCommit));
    }

    private void end(SimTransaction transaction, boolean isCommit) {
        if (isCommit) {
            checker.onCommitRequested(transaction);
        }
        boolean isLegacy = protocol == Protocol.LEGACY;
        var isAnswered = new boolean[1];
        call(
                connection -> {
                    simulation.counters().delayedLegacyEnds += isLegacy && isAnswered[0] ? 1 : 0;
                    return new TransactionEvent.End(
                            simulation.nextNumber(),
                            transactionalId,
                            transaction.identity,
                            isCommit,
                            !isLegacy,
                            connection);
                },
                result -> {
                    isAnswered[0] = true;
                    if (result instanceof TransactionResult.Ended ended) {
                        onEnded(transaction, isCommit, ended);
                    } else {
                        onFenced(result);
                    }
                });
    }

    private void onEnded(
            SimTransaction transaction, boolean wasCommit, TransactionResult.Ended ended) {
        prepared = Optional.empty();
        checker.onOutcomeReported(transaction, ended.isCommitted());
        if (wasCommit) {
            adjustTimeout(ended.isCommitted());
        }
        if (protocol != Protocol.LEGACY) {
            setIdentity(ended.next());
        } else if (wasCommit && !ended.isCommitted()) {
            end(transaction, false);
            return;
        } else {
            needsInit |= !ended.next().equals(identity);
        }
        if (wasCommit && ended.isCommitted()) {
            member.ifPresent(it -> transaction.input.ifPresent(it::onCommitted));
            application.onCommitted();
        }
        next();
    }

    private void adjustTimeout(boolean isCommitted) {
        failedCommits = isCommitted ? 0 : failedCommits + 1;
        if (failedCommits >= MAX_FAILED_COMMITS && timeoutMs < SUFFICIENT_TIMEOUT_MS) {
            timeoutMs = SUFFICIENT_TIMEOUT_MS;
            needsInit = true;
        }
    }

    private void onFenced(TransactionResult result) {
        checker.onFenced(transactionalId, firstIdentity, identity, result);
        if (simulation.isFaulty(300)) {
            // Some clients cannot tell this from an epoch that they have missed, and ask for a new
            // one.
            call(initRequest(), _ -> application.exit());
        } else {
            application.exit();
        }
    }

    /// Repeats a request to the coordinator until its result is final.
    private void call(
            Function<ProducerConnection, TransactionEvent.Request> request,
            Consumer<TransactionResult> onResult) {
        coordinator.call(
                coordinator.submit(request),
                response -> {
                    var result = response.orElseGet(TransactionResult.Retry::new);
                    if (result instanceof TransactionResult.Retry
                            || result instanceof TransactionResult.Overloaded) {
                        later(
                                engine.nextInt(simulation.isFaulty(50) ? 1_000 : 20),
                                () -> call(request, onResult));
                    } else {
                        onResult.accept(result);
                    }
                });
    }

    private void later(int delayMs, Runnable task) {
        engine.scheduleOn(application, delayMs, "application", task);
    }
}
