// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;
import java.util.function.Function;

/// The produces of a leader: decides about each, and answers it when the log or the high watermark
/// has reached it.
///
/// Owned by the replica; not thread-safe.
final class ProduceProcessor {

    /// The largest backward step of the clock that counts as reordering between request threads.
    private static final long MAX_REORDERING_MS = 1_000;

    private final ReplicaContext context;
    private final PendingProducerSequences unappended;
    private final ProduceValidator validator;

    /// Decided, and answered at the latest when the high watermark has passed them.
    private final PendingProduces awaitingCommit;

    /// Decided, and answered when the batch is in the leader's log.
    private final PendingProduces awaitingAppend;

    private long lastAppendTimeMs;

    ProduceProcessor(ReplicaContext context) {
        this.context = context;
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

    /// Whether a deadline may come.
    boolean wantsTicks() {
        return !awaitingCommit.isEmpty();
    }

    /// Decides about a batch that this leader may take.
    void onProduce(ReplicaEvent.Produce produce) {
        var waiting = produce.acks() == Acks.ALL ? awaitingCommit : awaitingAppend;
        if (waiting.isFull()) {
            respond(produce.ticket(), new ProduceOutcome.Overloaded("unanswered produces"));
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
            case ProduceValidator.Decision.Append _ -> append(produce, waiting);
        }
    }

    private void append(ReplicaEvent.Produce produce, PendingProduces waiting) {
        var batch = produce.batch();
        if (waiting.isFullFor(batch.producerId())) {
            respond(
                    produce.ticket(),
                    new ProduceOutcome.Overloaded("unanswered batches of one producer"));
            return;
        }
        var baseOffset = context.ends().assign(batch.recordCount());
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

    /// Whether the leader sets the batch's time. A copy from another log keeps its timestamps.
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

    /// What was decided is in the log.
    void onAppended() {
        unappended.clear();
    }

    /// What was decided is not in the log and never will be.
    void onAppendRejected(ProduceOutcome rejection) {
        unappended.clear();
        var logEnd = context.ends().appended();
        awaitingAppend.takeAbove(logEnd, pending -> respond(pending.ticket(), rejection));
        awaitingCommit.takeAbove(logEnd, pending -> respond(pending.ticket(), rejection));
    }

    /// Answers all whose end is reached.
    ///
    /// @param endsOf what replicas are known to hold
    void completeReached(Function<List<Integer>, List<ReplicaOffsets>> endsOf) {
        awaitingAppend.takeReached(context.ends().appended(), pending -> accept(pending, endsOf));
        awaitingCommit.takeReached(
                context.highWatermark().offset(), pending -> accept(pending, endsOf));
    }

    private void accept(
            PendingProduces.PendingProduce pending,
            Function<List<Integer>, List<ReplicaOffsets>> endsOf) {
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

    /// Answers all.
    void completeAll(ProduceOutcome outcome) {
        awaitingAppend.takeAll(pending -> respond(pending.ticket(), outcome));
        awaitingCommit.takeAll(pending -> respond(pending.ticket(), outcome));
    }

    /// Forgets what was decided and is not in the log.
    void clearUnappended() {
        unappended.clear();
    }

    void respond(ProduceTicket ticket, ProduceOutcome outcome) {
        context.emit(new ReplicaEffect.CompleteProduce(ticket, outcome));
    }
}
