// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;
import java.util.function.Function;

/// The produces of a leader: decides about each, and answers it when the log or the high watermark
/// has reached it.
///
/// Owned by the replica; not thread-safe.
final class Produces {

    /// The largest backward step of the clock that counts as reordering between request threads.
    private static final long REORDERING_MAX_MS = 1_000;

    private final ReplicaContext context;
    private final UnappendedSequences unappended;
    private final ProduceRules rules;

    /// Decided, and answered at the latest when the high watermark has passed them.
    private final PendingProduces awaitingCommit;

    /// Decided, and answered when the batch is in the leader's log.
    private final PendingProduces awaitingAppend;

    private long lastAppendTimeMs;

    Produces(ReplicaContext context) {
        this.context = context;
        this.unappended = new UnappendedSequences(context.log());
        this.rules = new ProduceRules(unappended);
        var limits = context.limits();
        this.awaitingCommit =
                new PendingProduces(
                        limits.unansweredProducesMax(), limits.unansweredPerProducerMax());
        this.awaitingAppend =
                new PendingProduces(
                        limits.unansweredProducesMax(), limits.unansweredPerProducerMax());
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
            answer(produce.ticket(), new ProduceOutcome.Overloaded("unanswered produces"));
            return;
        }
        long end = context.ends().assigned();
        if (produce.baseOffset().orElse(end) != end) {
            long baseOffset = produce.baseOffset().orElseThrow();
            answer(produce.ticket(), new ProduceOutcome.OtherEnd(baseOffset, end));
            return;
        }
        var committed = context.committed();
        var isrMin = committed.isrMin(context.config());
        switch (rules.decide(produce, committed.isr().size(), isrMin)) {
            case ProduceRules.Decision.Refuse(ProduceOutcome outcome) ->
                    answer(produce.ticket(), outcome);
            case ProduceRules.Decision.Duplicate(long baseOffset, long maxTimestampMs) ->
                    waiting.add(
                            produce,
                            baseOffset,
                            true,
                            setsTime(produce) ? maxTimestampMs : Receipt.NO_TIME);
            case ProduceRules.Decision.Append _ -> append(produce, waiting);
        }
    }

    private void append(ReplicaEvent.Produce produce, PendingProduces waiting) {
        var batch = produce.batch();
        if (waiting.isFullFor(batch.producerId())) {
            answer(
                    produce.ticket(),
                    new ProduceOutcome.Overloaded("unanswered batches of one producer"));
            return;
        }
        var baseOffset = context.ends().assign(batch.recordCount());
        boolean setsTime = setsTime(produce);
        long appendTimeMs = setsTime ? nextAppendTimeMs(produce.wallMs()) : Receipt.NO_TIME;
        if (batch.isSequenced()) {
            unappended.decided(batch, baseOffset, setsTime ? appendTimeMs : batch.maxTimestampMs());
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
    private boolean setsTime(ReplicaEvent.Produce produce) {
        return context.config().usesLogAppendTime() && produce.baseOffset().isEmpty();
    }

    /// Request threads read the clock before they enqueue a batch, so their readings can arrive
    /// slightly out of order. Such a reading is raised to the previous append time. A larger step
    /// back is a corrected clock and is followed.
    private long nextAppendTimeMs(long wallMs) {
        if (wallMs > lastAppendTimeMs || lastAppendTimeMs - wallMs > REORDERING_MAX_MS) {
            lastAppendTimeMs = wallMs;
        }
        return lastAppendTimeMs;
    }

    /// What was decided is in the log.
    void onAppended() {
        unappended.clear();
    }

    /// What was decided is not in the log and never will be.
    void onAppendRefused(ProduceOutcome refusal) {
        unappended.clear();
        var logEnd = context.ends().appended();
        awaitingAppend.takeAbove(logEnd, pending -> answer(pending.ticket(), refusal));
        awaitingCommit.takeAbove(logEnd, pending -> answer(pending.ticket(), refusal));
    }

    /// Answers all whose end is reached.
    ///
    /// @param endsOf what replicas are known to hold
    void answerReached(Function<List<Integer>, List<ReplicaEnd>> endsOf) {
        awaitingAppend.takeReached(context.ends().appended(), pending -> accept(pending, endsOf));
        awaitingCommit.takeReached(
                context.highWatermark().offset(), pending -> accept(pending, endsOf));
    }

    private void accept(
            PendingProduces.Pending pending, Function<List<Integer>, List<ReplicaEnd>> endsOf) {
        var committed = context.committed();
        var receipt =
                Receipts.of(
                        pending,
                        committed.leaderEpoch(),
                        endsOf.apply(committed.replicaIdsAscending()),
                        committed.isr());
        answer(pending.ticket(), new ProduceOutcome.Accepted(receipt));
    }

    void onTick() {
        var timedOut = new ProduceOutcome.TimedOut();
        awaitingCommit.takeExpired(context.nowMs(), pending -> answer(pending.ticket(), timedOut));
    }

    /// Answers all.
    void answerAll(ProduceOutcome outcome) {
        awaitingAppend.takeAll(pending -> answer(pending.ticket(), outcome));
        awaitingCommit.takeAll(pending -> answer(pending.ticket(), outcome));
    }

    /// Forgets what was decided and is not in the log.
    void forgetUnappended() {
        unappended.clear();
    }

    void answer(ProduceTicket ticket, ProduceOutcome outcome) {
        context.emit(new ReplicaEffect.AnswerProduce(ticket, outcome));
    }
}
