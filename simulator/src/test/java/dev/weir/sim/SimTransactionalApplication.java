// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;

/// A simulated application with a transactional id, and its process, which can crash, pause and
/// restart. Each run of the process is a new instance ([SimTransactionalProducer]), which may use a
/// different transaction protocol than the previous instance.
final class SimTransactionalApplication implements SimulationEngine.Process {

    /// The kinds of applications.
    enum Role {
        /// Writes records, and sometimes commits offsets without being a member of their group.
        WRITER,

        /// A writer that starts now and then, and fences another one with the same id.
        RIVAL,

        /// Consumes, transforms and produces as a member of a group.
        MEMBER
    }

    private final TransactionSimulation simulation;
    private final SimulationEngine engine;
    private final String transactionalId;
    private final Role role;
    private @Nullable SimTransactionalProducer producer;
    private @Nullable SimTransformingMember member;

    /// A transaction of the last run that the next one commits, as Flink does after a checkpoint.
    private Optional<SimTransaction> prepared = Optional.empty();

    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private boolean isStopping;

    /// The number of transactions to commit after [#stop].
    private int remainingCommits;

    private List<TopicIdPartition> partitions;

    SimTransactionalApplication(
            TransactionSimulation simulation, String transactionalId, Role role) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.transactionalId = transactionalId;
        this.role = role;
        this.partitions = simulation.dataPartitions();
    }

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    String transactionalId() {
        return transactionalId;
    }

    /// Returns the partitions that the application writes records to.
    List<TopicIdPartition> partitions() {
        return partitions;
    }

    boolean isRival() {
        return role == Role.RIVAL;
    }

    /// Returns whether the application is running, or has yet to commit its last transaction.
    boolean isBusy() {
        return runId > 0 || remainingCommits > 0;
    }

    /// Returns whether the application should begin another transaction.
    boolean hasWork() {
        return !isStopping || remainingCommits > 0;
    }

    /// Returns the identity of the running instance, if it has one.
    Optional<ProducerIdentity> identity() {
        return producer == null ? Optional.empty() : producer.identity();
    }

    @Override
    public String toString() {
        return (isRival() ? "rival of " : "application ") + transactionalId;
    }

    void startLater() {
        int maxMs = isRival() ? 3_000 : simulation.isFaulty(150) ? 2_000 : 150;
        engine.schedule(engine.nextInt(maxMs), "start", this::start);
    }

    private void start() {
        if (runId > 0 || !hasWork()) {
            return;
        }
        runId = ++startCount;
        var protocol =
                engine.chance(simulation.plan().legacyPerMille())
                        ? SimTransactionalProducer.Protocol.LEGACY
                        : engine.chance(500)
                                ? SimTransactionalProducer.Protocol.STREAM
                                : SimTransactionalProducer.Protocol.KAFKA;
        engine.trace(this + " starts with " + protocol);
        member =
                role == Role.MEMBER && !isStopping
                        ? new SimTransformingMember(simulation, this)
                        : null;
        producer =
                new SimTransactionalProducer(
                        simulation, this, protocol, Optional.ofNullable(member));
        producer.start(prepared);
        prepared = Optional.empty();
    }

    /// Ends the process. It restarts later if there is more to do.
    void exit() {
        engine.trace(this + " exits");
        if (member != null) {
            member.disconnect();
        }
        runId = 0;
        pausedUntilMs = 0;
        producer = null;
        member = null;
        startLater();
    }

    /// Kills the process, whatever it has left open.
    void crash() {
        if (producer != null) {
            prepared = producer.preparedTransaction().filter(_ -> engine.chance(700));
            producer.breakStream();
            exit();
        }
    }

    void pause(int ms) {
        if (runId > 0) {
            pausedUntilMs = Math.max(pausedUntilMs, engine.nowMs() + ms);
        }
    }

    /// Breaks the application's streams.
    void disconnect() {
        if (member != null) {
            member.disconnect();
        }
        if (producer != null) {
            producer.breakStream();
        }
    }

    void abortAsOperator() {
        abort(Optional.empty(), DecisionCause.OPERATOR);
    }

    /// Asks the coordinator to abort, on behalf of an operator or of the node that held a stream.
    void abort(Optional<ProducerIdentity> identity, DecisionCause cause) {
        var node = simulation.presumedLeader(simulation.shardOf(transactionalId));
        var request =
                new TransactionEvent.Abort(
                        simulation.nextNumber(), transactionalId, identity, cause);
        engine.scheduleOn(
                node,
                1 + engine.nextInt(engine.pick(5, 5, 500)),
                "abort",
                () -> node.submit(request, SimClientConnection.listener(_ -> {})));
    }

    /// Ends the application for good: at once, or after its current transaction.
    void stop() {
        isStopping = true;
        if (engine.chance(500)) {
            crash();
        }
    }

    /// Runs the application only until it has committed `count` transactions that write to
    /// `targets`.
    void commit(int count, List<TopicIdPartition> targets) {
        isStopping = true;
        remainingCommits = count;
        partitions = targets;
        start();
    }

    void onCommitted() {
        remainingCommits = Math.max(0, remainingCommits - 1);
    }
}
