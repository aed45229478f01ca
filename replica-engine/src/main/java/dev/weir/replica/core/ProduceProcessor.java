// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.ReplicaOffsets;

import java.util.List;
import java.util.function.Function;

/// Processes produce requests on the leader. Validates each batch, assigns its offsets, and
/// completes the request when the batch is appended or, for `acks=all`, committed.
///
/// Not thread-safe: owned by the replica's state machine.
final class ProduceProcessor {

    /// The largest backward step of the clock that counts as reordering between request threads.
    private static final long MAX_REORDERING_MS = 1_000;

    private final ReplicaContext context;
    private final PendingProducerSequences unappended;
    private final ProduceValidator validator;
    private final ProduceConditionChecker conditions;

    /// The `acks=all` requests, which complete at the latest when the high watermark passes their
    /// batch.
    private final PendingProduces awaitingCommit;

    /// The other requests, which complete when their batch is in the leader's log.
    private final PendingProduces awaitingAppend;

    private long lastAppendTimeMs;

    ProduceProcessor(ReplicaContext context, ProduceConditionChecker conditions) {
        this.context = context;
        this.conditions = conditions;
        this.unappended = new PendingProducerSequences(context.log());
        this.validator = new ProduceValidator(unappended);
        var limits = context.limits();
        this.awaitingCommit =
                new PendingProduces(limits.maxPendingProduces(), limits.maxPendingPerProducer());
        this.awaitingAppend =
                new PendingProduces(limits.maxPendingProduces(), limits.maxPendingPerProducer());
    }

    boolean isEmpty() {
        return awaitingCommit.isEmpty() && awaitingAppend.isEmpty();
    }

    /// Returns whether a pending request can time out.
    boolean wantsTicks() {
        return !awaitingCommit.isEmpty();
    }

    /// Appends, deduplicates or rejects a batch. The caller has checked that this replica is the
    /// leader.
    void onProduce(ReplicaEvent.Produce produce) {
        var waiting = produce.acks() == Acks.ALL ? awaitingCommit : awaitingAppend;
        if (waiting.isFull()) {
            respond(produce.ticket(), new ProduceOutcome.Overloaded("pending produce requests"));
            return;
        }
        long end = context.ends().assigned();
        if (produce.baseOffset().orElse(end) != end) {
            long baseOffset = produce.baseOffset().orElseThrow();
            respond(produce.ticket(), new ProduceOutcome.OffsetMismatch(baseOffset, end));
            return;
        }
        var committed = context.committed();
        var minIsr = committed.minIsr(context.config());
        if (context.comparisonWindow().isOpen() && minIsr > 1) {
            respond(produce.ticket(), new ProduceOutcome.NotEnoughReplicas(1, minIsr));
            return;
        }
        switch (validator.decide(produce, committed.isr().size(), minIsr)) {
            case ProduceValidator.Decision.Reject(ProduceOutcome outcome) ->
                    respond(produce.ticket(), outcome);
            case ProduceValidator.Decision.Duplicate(long baseOffset, long maxTimestampMs) ->
                    waiting.add(
                            produce,
                            baseOffset,
                            true,
                            usesLogAppendTime(produce)
                                    ? maxTimestampMs
                                    : ProduceReceipt.NO_TIMESTAMP);
            case ProduceValidator.Decision.Append _ -> appendIfConditionHolds(produce, waiting);
        }
    }

    /// Runs after duplicate detection, so that the retry of a stored batch does not conflict with
    /// itself.
    private void appendIfConditionHolds(ReplicaEvent.Produce produce, PendingProduces waiting) {
        var rejection = conditions.check(produce);
        if (rejection == null) {
            append(produce, waiting);
        } else if (rejection instanceof ProduceOutcome.Conflict conflict) {
            // Until the conflicting records are committed, a leader change can replace them with an
            // earlier attempt of this batch.
            waiting.addConflict(produce, conflict);
        } else {
            respond(produce.ticket(), rejection);
        }
    }

    private void append(ReplicaEvent.Produce produce, PendingProduces waiting) {
        var batch = produce.batch();
        if (waiting.isFullFor(batch.producerId())) {
            respond(
                    produce.ticket(),
                    new ProduceOutcome.Overloaded("pending batches per producer"));
            return;
        }
        if (batch.isSequenced() && !context.log().admitProducer(produce)) {
            respond(
                    produce.ticket(),
                    new ProduceOutcome.Overloaded(
                            "this client's share of the memory for producers and transactions"));
            return;
        }
        var baseOffset = context.ends().assign(batch.recordCount());
        conditions.onAssigned(baseOffset, produce);
        boolean usesLogAppendTime = usesLogAppendTime(produce);
        long appendTimeMs =
                usesLogAppendTime
                        ? nextAppendTimeMs(produce.wallMs())
                        : ProduceReceipt.NO_TIMESTAMP;
        if (batch.isSequenced()) {
            unappended.add(
                    batch, baseOffset, usesLogAppendTime ? appendTimeMs : batch.maxTimestampMs());
        }
        waiting.add(produce, baseOffset, false, appendTimeMs);
        context.emit(
                new ReplicaEffect.Append(
                        produce.ticket(),
                        baseOffset,
                        context.committed().leaderEpoch(),
                        appendTimeMs));
    }

    /// Returns whether the leader sets the batch's timestamp. A batch copied from another log keeps
    /// its timestamps.
    private boolean usesLogAppendTime(ReplicaEvent.Produce produce) {
        return context.config().usesLogAppendTime() && produce.baseOffset().isEmpty();
    }

    /// Request threads read the clock before they enqueue a batch, so their readings can arrive
    /// slightly out of order. Such a reading is raised to the previous append time. A larger step
    /// back is a corrected clock and is followed.
    private long nextAppendTimeMs(long wallMs) {
        if (wallMs > lastAppendTimeMs || lastAppendTimeMs - wallMs > MAX_REORDERING_MS) {
            lastAppendTimeMs = wallMs;
        }
        return lastAppendTimeMs;
    }

    /// Called when all accepted batches are in the log.
    void onAppended() {
        unappended.clear();
    }

    /// Fails the requests whose batches could not be appended.
    void onAppendRejected(ProduceOutcome rejection) {
        unappended.clear();
        conditions.onAppendRejected();
        var logEnd = context.ends().appended();
        awaitingAppend.takeAbove(logEnd, pending -> respond(pending.ticket(), rejection));
        awaitingCommit.takeAbove(logEnd, pending -> respond(pending.ticket(), rejection));
    }

    /// Completes the requests whose batches have been appended or committed, as their `acks`
    /// requires.
    ///
    /// @param endsOf returns the known end offsets of the given replicas
    void completeReached(Function<List<Integer>, List<ReplicaOffsets>> endsOf) {
        awaitingAppend.takeReached(context.ends().appended(), pending -> complete(pending, endsOf));
        awaitingCommit.takeReached(
                context.highWatermark().offset(), pending -> complete(pending, endsOf));
    }

    private void complete(
            PendingProduces.PendingProduce pending,
            Function<List<Integer>, List<ReplicaOffsets>> endsOf) {
        var conflict = pending.conflict();
        if (conflict != null) {
            respond(pending.ticket(), conflict);
            return;
        }
        var committed = context.committed();
        var receipt =
                ProduceReceiptFactory.of(
                        pending,
                        committed.leaderEpoch(),
                        endsOf.apply(committed.replicaIdsAscending()),
                        committed.isr());
        respond(pending.ticket(), new ProduceOutcome.Accepted(receipt));
    }

    void onTick() {
        var timedOut = new ProduceOutcome.TimedOut();
        awaitingCommit.takeExpired(context.nowMs(), pending -> respond(pending.ticket(), timedOut));
    }

    /// Completes all pending requests with `outcome`.
    void completeAll(ProduceOutcome outcome) {
        awaitingAppend.takeAll(pending -> respond(pending.ticket(), outcome));
        awaitingCommit.takeAll(pending -> respond(pending.ticket(), outcome));
    }

    /// Discards the sequence numbers of batches that were accepted but not appended.
    void clearUnappended() {
        unappended.clear();
    }

    void respond(ProduceTicket ticket, ProduceOutcome outcome) {
        context.emit(new ReplicaEffect.CompleteProduce(ticket, outcome));
    }
}
