// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.transaction.BlockingTransaction;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionParticipant;
import dev.weir.replica.core.transaction.TransactionRejection;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/// Manages the transactions in a partition during one leader epoch. It connects a
/// [TransactionParticipant], which communicates with the transaction coordinators, to the
/// partition's log: it appends the batches that the participant admits, and a marker when a
/// transaction ends.
///
/// Not thread-safe: owned by the replica's state machine.
final class PartitionTransactions implements TransactionParticipant.Host<ReplicaEvent.Produce> {
    /// Further acknowledgements are dropped. The coordinator repeats their outcomes.
    private static final int MAX_PENDING_ACKNOWLEDGEMENTS = 10_000;

    /// The time for which messages are dropped after a rejected marker. On a full disk, the query,
    /// its response and the marker would otherwise repeat as fast as the coordinator can flush.
    private static final long APPEND_BACKOFF_MS = 100;

    /// The time for which transactional batches fail after one was rejected. Each rejection
    /// discards all grants, so constant retries would keep the open transactions from ending.
    private static final long WRITE_BACKOFF_MS = 1_000;

    private record AcknowledgementKey(long producerId, long sequence) {}

    private record PendingAcknowledgement(
            TransactionMessage.Acknowledgement message, long endOffset) {}

    private final ReplicaContext context;
    private final ProduceProcessor produceProcessor;
    private final TransactionParticipant<ReplicaEvent.Produce> participant;
    private final UncommittedMarkers markers;

    /// In the order of their end offsets.
    private final SequencedMap<AcknowledgementKey, PendingAcknowledgement> acknowledgements =
            new LinkedHashMap<>();

    /// The first offsets of the open transactions that began before an unclean election, by
    /// producer id.
    private final Map<Long, Long> openBeforeUncleanElection = new HashMap<>();

    private boolean isRecovering;

    /// The end of the markers of the transactions that were found in the log.
    private long recoveryEndOffset;

    private long backoffEndMs = Long.MIN_VALUE;
    private long writeBackoffEndMs = Long.MIN_VALUE;
    private @Nullable ProduceOutcome writeRejection;

    // The ends of the last transactional batch and the last marker since the last rejected append.
    private long batchEndOffset;
    private long markerEndOffset;

    PartitionTransactions(ReplicaContext context, ProduceProcessor produceProcessor) {
        this.context = context;
        this.produceProcessor = produceProcessor;
        this.markers = new UncommittedMarkers(context);
        this.participant =
                new TransactionParticipant<>(
                        context.log().partition(), context.committed().leaderEpoch(), this);
    }

    /// Continues from the transactions that are open in the log, after the election or a rejected
    /// append.
    void recover() {
        acknowledgements.clear();
        recoveryEndOffset = Math.min(recoveryEndOffset, context.ends().appended());
        var open = new ArrayList<ProducerIdentity>();
        openBeforeUncleanElection.clear();
        int uncleanEpoch = context.committed().uncleanEpoch();
        for (var each : context.log().openTransactions()) {
            open.add(new ProducerIdentity(each.producerId(), each.epoch()));
            if (context.log().epochs().epochAt(each.firstOffset()).orElse(0) < uncleanEpoch) {
                openBeforeUncleanElection.put(each.producerId(), each.firstOffset());
            }
        }
        participant.recover(open, context.nowMs());
        isRecovering = participant.isRecovering();
    }

    /// If the append had a transactional batch or a marker, fails the waiting batches and discards
    /// the state that the lost writes have created.
    void onAppendRejected(ProduceOutcome rejection) {
        long logEnd = context.ends().appended();
        if (batchEndOffset <= logEnd && markerEndOffset <= logEnd) {
            acknowledgements.values().removeIf(pending -> pending.endOffset() > logEnd);
            return;
        }
        if (batchEndOffset > logEnd) {
            writeRejection = rejection;
            writeBackoffEndMs = context.nowMs() + WRITE_BACKOFF_MS;
        }
        if (markerEndOffset > logEnd) {
            backoffEndMs = context.nowMs() + APPEND_BACKOFF_MS;
        }
        batchEndOffset = 0;
        markerEndOffset = 0;
        rejectWaiting(rejection);
        markers.onAppendRejected();
        recover();
    }

    void onProduce(ReplicaEvent.Produce produce) {
        if (writeRejection != null && context.nowMs() < writeBackoffEndMs) {
            produceProcessor.respond(produce.ticket(), writeRejection);
            return;
        }
        var batch = produce.batch();
        var identity = new ProducerIdentity(batch.producerId(), batch.producerEpoch());
        participant.onWrite(produce, produce.transactionalId(), identity, context.nowMs());
    }

    void onMessage(TransactionMessage.ToParticipant message) {
        if (context.nowMs() < backoffEndMs) {
            return;
        }
        // A marker could not be committed now, and would keep an ELR member with a longer log from
        // taking over. The messages are repeated.
        if (!context.committed().isLeaderAloneWithElr() || !mayConcernRecords(message)) {
            participant.onMessage(message, context.nowMs());
            isRecovering = isRecovering && participant.isRecovering();
        } else if (message instanceof TransactionMessage.Outcomes outcomes
                && !context.comparisonWindow().isOpen()) {
            participant.postpone(outcomes, context.nowMs()).ifPresent(this::sendProvisionally);
        }
    }

    /// Returns `false` for the outcomes of a producer that has nothing open here, once the ELR has
    /// had time to compare logs.
    private boolean mayConcernRecords(TransactionMessage.ToParticipant message) {
        return context.comparisonWindow().isOpen()
                || !(message instanceof TransactionMessage.Outcomes outcomes)
                || outcomes.runs().stream().anyMatch(run -> participant.isActive(run.producerId()));
    }

    /// Returns whether the log was read from disk, and no other replica has confirmed it since.
    private boolean mayHaveLostRecords() {
        return context.committed().isLeaderAloneWithElr()
                && context.log().epochs().epochAt(context.highWatermark().offset() - 1).orElse(0)
                        < context.committed().reopenedEpoch();
    }

    void onTick() {
        participant.tick(context.nowMs());
    }

    boolean wantsTicks() {
        return participant.isActive();
    }

    /// Returns whether every transaction that was found in the log is either confirmed as open or
    /// has a committed marker. Until then, the last stable offset may be below a transaction that
    /// an application knows to be committed.
    boolean isRecovered() {
        return !isRecovering && context.highWatermark().offset() >= recoveryEndOffset;
    }

    /// Returns the open transaction that holds the last stable offset below the high watermark.
    Optional<BlockingTransaction> blockingTransaction(long lastStableOffset, long nowMs) {
        return context.log().openTransactions().stream()
                .findFirst()
                .filter(
                        oldest ->
                                oldest.firstOffset() <= lastStableOffset
                                        && lastStableOffset < context.highWatermark().offset())
                .flatMap(oldest -> participant.describe(oldest.producerId(), nowMs));
    }

    /// Sends the acknowledgements whose markers are committed.
    void sendCommittedAcknowledgements() {
        while (!acknowledgements.isEmpty()) {
            var first = acknowledgements.firstEntry().getValue();
            if (first.endOffset() > context.highWatermark().offset()) {
                return;
            }
            acknowledgements.pollFirstEntry();
            context.emit(new ReplicaEffect.SendToCoordinator(first.message()));
        }
    }

    /// Completes the produce requests that are waiting for a coordinator.
    void rejectWaiting(ProduceOutcome outcome) {
        participant
                .takeWaiting()
                .forEach(produce -> produceProcessor.respond(produce.ticket(), outcome));
    }

    @Override
    public ProducerOwner writerOf(ReplicaEvent.Produce produce) {
        return produce.ticket().writer();
    }

    @Override
    public boolean write(ReplicaEvent.Produce produce) {
        long endBefore = context.ends().assigned();
        produceProcessor.onProduce(produce);
        if (context.ends().assigned() == endBefore) {
            return false;
        }
        batchEndOffset = context.ends().assigned();
        return true;
    }

    @Override
    public void reject(ReplicaEvent.Produce produce, TransactionRejection reason) {
        var batch = produce.batch();
        produceProcessor.respond(
                produce.ticket(),
                new ProduceOutcome.TransactionRejected(
                        batch.producerId(), batch.producerEpoch(), reason));
    }

    @Override
    public void end(ProducerIdentity next, boolean isCommitted) {
        var firstOffset = openBeforeUncleanElection.remove(next.producerId());
        if (firstOffset != null && !isCommitted) {
            context.emit(
                    new ReplicaEffect.ReportAbortAfterUncleanElection(
                            next.producerId(), firstOffset));
        }
        long offset = context.ends().assign(1);
        markers.add(next.producerId(), offset);
        markerEndOffset = offset + 1;
        if (isRecovering) {
            recoveryEndOffset = offset + 1;
        }
        context.emit(
                new ReplicaEffect.AppendMarker(
                        next, isCommitted, offset, context.committed().leaderEpoch()));
    }

    @Override
    public void send(TransactionMessage.Query query) {
        context.emit(new ReplicaEffect.SendToCoordinator(query));
    }

    @Override
    public void sendWhenCommitted(
            TransactionMessage.Acknowledgement acknowledgement, List<OutcomeRun> runs) {
        var message = mayHaveLostRecords() ? acknowledgement.asProvisional() : acknowledgement;
        if (runs.stream().noneMatch(run -> markers.mayContain(run.producerId()))) {
            context.emit(new ReplicaEffect.SendToCoordinator(message));
            return;
        }
        if (runs.stream()
                .allMatch(run -> markers.lastOffset(run.producerId()) < recoveryEndOffset)) {
            // The markers are those of earlier leaders, or end transactions that they left open.
            sendProvisionally(acknowledgement);
        }
        if (acknowledgements.size() < MAX_PENDING_ACKNOWLEDGEMENTS) {
            acknowledgements.putIfAbsent(
                    new AcknowledgementKey(message.producerId(), message.sequence()),
                    new PendingAcknowledgement(message, context.ends().assigned()));
        }
    }

    /// Lets an initialization complete as if the partition had no leader. This leader must be
    /// unable to report a last stable offset until the acknowledged transactions have ended.
    ///
    /// Sends nothing if the ISR has its minimum size. The initialization then waits for the markers
    /// to commit, which gives the previous leader time to learn of the election. Until it does, it
    /// could give the restarted application a last stable offset from before its last commit.
    private void sendProvisionally(TransactionMessage.Acknowledgement acknowledgement) {
        var committed = context.committed();
        if (committed.isr().size() < committed.minIsr(context.config())) {
            context.emit(new ReplicaEffect.SendToCoordinator(acknowledgement.asProvisional()));
        }
    }
}
