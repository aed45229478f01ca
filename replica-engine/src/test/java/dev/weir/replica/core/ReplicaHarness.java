// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStates;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.FetchTicket;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/// Drives one [ReplicaStateMachine] over a [FakeLogQuery] and records its effects. Appends complete
/// immediately unless `holdAppends` is set. Flushes complete only when the test calls [#flush].
final class ReplicaHarness {

    static final int NODE = 1;
    static final int OTHER = 2;
    static final long WALL_MS = 1_700_000_000_000L;

    record Ticket(String name) implements ProduceTicket, FetchTicket {}

    final Map<String, ProduceOutcome> outcomes = new LinkedHashMap<>();
    final Map<String, FetchDecision> completedFetches = new LinkedHashMap<>();
    final List<ReplicaEffect.Append> appends = new ArrayList<>();
    final List<Runnable> heldAppends = new ArrayList<>();
    final List<ReplicaEffect> otherEffects = new ArrayList<>();
    final FakeLogQuery log;
    final ReplicaStateMachine replica;

    boolean holdAppends;
    boolean flushRequested;
    long timeoutExtensionMs;
    long nowMs = 1_000;
    long wallMs = WALL_MS;

    private ReplicaEffect.@Nullable AppendReplicated replicated;
    private final ProducerStates producers = new ProducerStates(100, 0);
    private final Map<ProduceTicket, BatchSummary> batches = new LinkedHashMap<>();
    long endOffset;

    ReplicaHarness() {
        this(new RecoveredLogState(0, 0, 0, -1, 0), ReplicaLimits.DEFAULT);
    }

    ReplicaHarness(RecoveredLogState log, ReplicaLimits limits) {
        endOffset = log.logEndOffset();
        this.log = new FakeLogQuery(log, producers);
        replica =
                new ReplicaStateMachine(
                        new ReplicaIdentity(NODE, incarnation(NODE), directory(NODE)),
                        log,
                        this.log,
                        limits);
    }

    /// Returns a harness whose node is the only replica and the leader in epoch 1.
    static ReplicaHarness leading() {
        var harness = new ReplicaHarness();
        harness.image(alone(1), PartitionConfig.DEFAULT);
        return harness;
    }

    static PartitionAssignment alone(int leaderEpoch) {
        return assignment(NODE, leaderEpoch, leaderEpoch, List.of(NODE), List.of(NODE));
    }

    /// Returns an assignment in which every replica's node is registered and live.
    static PartitionAssignment assignment(
            int leaderId,
            int leaderEpoch,
            int partitionEpoch,
            List<Integer> replicas,
            List<Integer> isr) {
        return AssignmentBuilder.of(
                        replicas.stream()
                                .map(
                                        n ->
                                                new AssignedReplica(
                                                        n, incarnation(n), directory(n), true))
                                .toList())
                .leader(leaderId)
                .epochs(leaderEpoch, partitionEpoch)
                .isr(isr)
                .build();
    }

    static UUID incarnation(int node) {
        return new UUID(100, node);
    }

    static UUID directory(int node) {
        return new UUID(200, node);
    }

    static PartitionConfig config(Durability durability, int minInsyncReplicas) {
        return new PartitionConfig(
                durability, minInsyncReplicas, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS);
    }

    static BatchSummary plain(int recordCount) {
        return new BatchSummary(-1, (short) -1, -1, recordCount, WALL_MS);
    }

    static BatchSummary sequenced(long producerId, int epoch, int baseSequence, int recordCount) {
        return new BatchSummary(producerId, (short) epoch, baseSequence, recordCount, WALL_MS);
    }

    /// Fake pushed batches, which have only a record count and a leader epoch.
    static final class Pushed implements PushedBatches {
        final int records;
        final int epoch;
        int releases;

        Pushed(int records, int epoch) {
            this.records = records;
            this.epoch = epoch;
        }

        @Override
        public ByteBuffer buffer() {
            return ByteBuffer.allocate(0);
        }

        @Override
        public int sizeBytes() {
            return 100 * records;
        }

        @Override
        public void release() {
            releases++;
        }
    }

    static ReplicationSessionId session(int node, long number) {
        return new ReplicationSessionId(incarnation(node), number);
    }

    void receive(int fromNode, ReplicaMessage message) {
        step(new ReplicaEvent.Received(fromNode, message));
    }

    /// Delivers a follower's request to open a session on the in-sync lane.
    void open(int node, long number, int leaderEpoch, long fetchOffset, int lastEpoch) {
        open(node, number, leaderEpoch, ReplicationLane.IN_SYNC, fetchOffset, lastEpoch);
    }

    void open(
            int node,
            long number,
            int leaderEpoch,
            ReplicationLane lane,
            long fetchOffset,
            int lastEpoch) {
        receive(
                node,
                new ReplicaMessage.OpenSession(
                        session(node, number),
                        leaderEpoch,
                        directory(node),
                        lane,
                        fetchOffset,
                        lastEpoch,
                        0,
                        false));
    }

    void ack(int node, long number, int leaderEpoch, long appendedEnd, long durableEnd) {
        receive(
                node,
                new ReplicaMessage.Ack(
                        session(node, number),
                        leaderEpoch,
                        appendedEnd,
                        durableEnd,
                        highWatermark(),
                        false));
    }

    void tick(long laterMs) {
        long endMs = nowMs + laterMs;
        do {
            // The replica would treat a longer gap between ticks as a process pause.
            nowMs = Math.min(endMs, nowMs + FollowerSessionManager.PAUSE_MS);
            step(new ReplicaEvent.Tick(timeoutExtensionMs));
        } while (nowMs < endMs);
    }

    /// Removes and returns the recorded effects of the given type.
    <T extends ReplicaEffect> List<T> take(Class<T> kind) {
        var found = otherEffects.stream().filter(kind::isInstance).map(kind::cast).toList();
        otherEffects.removeIf(kind::isInstance);
        return found;
    }

    /// Returns the messages of the given type that were sent since the last call. Discards the sent
    /// messages of all other types.
    <T extends ReplicaMessage> List<T> sent(Class<T> kind) {
        return take(ReplicaEffect.Send.class).stream()
                .map(ReplicaEffect.Send::message)
                .filter(kind::isInstance)
                .map(kind::cast)
                .toList();
    }

    void image(PartitionAssignment assignment, PartitionConfig config) {
        step(new ReplicaEvent.ImageChanged(assignment, config));
    }

    void produce(String name, BatchSummary batch, Acks acks) {
        produce(name, batch, acks, OptionalInt.empty(), Long.MAX_VALUE);
    }

    void produce(String name, BatchSummary batch, Acks acks, OptionalInt epoch, long deadlineMs) {
        var ticket = new Ticket(name);
        produce(
                new ReplicaEvent.Produce(
                        ticket, batch, acks, epoch, deadlineMs, wallMs, OptionalLong.empty()));
    }

    /// Produces with `acks=all` and without a deadline.
    ///
    /// @param baseOffset present if the batch keeps the offsets of another log
    /// @param transactionalId empty unless the batch is transactional
    void produce(String name, BatchSummary batch, OptionalLong baseOffset, String transactionalId) {
        produce(
                new ReplicaEvent.Produce(
                        new Ticket(name),
                        batch,
                        Acks.ALL,
                        OptionalInt.empty(),
                        Long.MAX_VALUE,
                        wallMs,
                        baseOffset,
                        transactionalId));
    }

    void produce(ReplicaEvent.Produce produce) {
        batches.put(produce.ticket(), produce.batch());
        step(produce);
    }

    void park(String name, long offset) {
        park(name, offset, false);
    }

    void park(String name, long offset, boolean allowFollower) {
        step(
                new ReplicaEvent.ParkFetch(
                        new Ticket(name),
                        offset,
                        OptionalInt.empty(),
                        allowFollower,
                        IsolationLevel.READ_COMMITTED));
    }

    /// Completes a flush of everything appended so far.
    void flush() {
        flushRequested = false;
        step(new ReplicaEvent.FlushDone(endOffset));
    }

    void step(ReplicaEvent event) {
        var before = appends.size();
        var reads = new ArrayList<ReplicaEvent>();
        for (var effect : replica.step(event, nowMs)) {
            switch (effect) {
                case ReplicaEffect.Append append -> appends.add(append);
                case ReplicaEffect.RequestFlush _ -> flushRequested = true;
                case ReplicaEffect.CompleteProduce(var ticket, var outcome) ->
                        recordOutcome(((Ticket) ticket).name(), outcome);
                case ReplicaEffect.CompleteFetch(var ticket, var decision) ->
                        completedFetches.put(((Ticket) ticket).name(), decision);
                case ReplicaEffect.AppendReplicated append -> {
                    otherEffects.add(append);
                    replicated = append;
                }
                case ReplicaEffect.ReadFingerprint(int peer, var open) ->
                        reads.add(
                                new ReplicaEvent.FingerprintRead(peer, open, LogFingerprint.NONE));
                case ReplicaEffect other -> otherEffects.add(other);
            }
        }
        if (appends.size() > before && !holdAppends) {
            completeAppends();
        }
        var append = replicated;
        replicated = null;
        if (append != null) {
            endOffset = append.baseOffset() + ((Pushed) append.batches()).records;
            log.epochs = log.epochs.assign(((Pushed) append.batches()).epoch, append.baseOffset());
            step(new ReplicaEvent.Appended(endOffset));
        }
        reads.forEach(this::step);
    }

    private void recordOutcome(String name, ProduceOutcome outcome) {
        if (outcomes.put(name, outcome) != null) {
            throw new AssertionError(name + " was completed twice");
        }
    }

    /// Completes all requested appends.
    void completeAppends() {
        for (var append : appends) {
            if (append.baseOffset() < endOffset) {
                continue;
            }
            var batch = batches.get(append.ticket());
            endOffset = append.baseOffset() + batch.recordCount();
            log.epochs = log.epochs.assign(append.leaderEpoch(), append.baseOffset());
            if (batch.isSequenced()) {
                producers.append(
                        batch.producerId(),
                        batch.producerEpoch(),
                        new ProducerBatchMetadata(
                                batch.baseSequence(),
                                batch.lastSequence(),
                                append.baseOffset(),
                                endOffset - 1,
                                batch.maxTimestampMs()),
                        wallMs);
            }
        }
        step(new ReplicaEvent.Appended(endOffset));
    }

    ProduceReceipt receipt(String name) {
        if (outcomes.get(name) instanceof ProduceOutcome.Accepted(ProduceReceipt receipt)) {
            return receipt;
        }
        throw new AssertionError(name + " was not accepted: " + outcomes.get(name));
    }

    Optional<ProduceOutcome> outcome(String name) {
        return Optional.ofNullable(outcomes.get(name));
    }

    long highWatermark() {
        return replica.view().highWatermark();
    }
}
