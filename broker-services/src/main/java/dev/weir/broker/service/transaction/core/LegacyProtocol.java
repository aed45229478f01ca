// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.transaction.core.TransactionState.LastEnd;
import dev.weir.broker.service.transaction.core.TransactionState.Phase;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.Optional;
import java.util.OptionalLong;

/// Implements the coordinator's rules for clients without KIP-890 part 2. Such a client keeps one
/// producer epoch for all its transactions, and opens each with AddPartitionsToTxn or
/// AddOffsetsToTxn (KIP-98).
///
/// A producer counts as such a *legacy* client if its first action after initializing is one of
/// these two requests. The version of its EndTxn requests is not a reliable sign, because Flink
/// uses an old version even to commit the transactions of a non-legacy client.
///
/// A grant is valid for one transaction, and the next transaction opens only when all participants
/// have acknowledged the previous outcome. An outcome of an earlier epoch cannot be mistaken for
/// the new transaction's, so participants that have only such outcomes left to acknowledge are not
/// waited for. [ParticipantSet] calls them *retired*.
///
/// A delayed duplicate of a batch could join a later transaction, and only its sequence number
/// reveals the duplicate. A partition therefore keeps a transactional producer's sequence numbers
/// beyond the usual 24 hours, until 10,000 other producers have written there.
///
/// Not thread-safe: used only on the coordinator thread.
final class LegacyProtocol implements TransactionProtocol {

    private final TransactionDecisions decisions;
    private final ParticipantSet participants;
    private final ShardContext context;
    private final DelayedRequestFilter delayedRequests = new DelayedRequestFilter();

    /// The timeout of a transaction that is already open starts again.
    LegacyProtocol(
            TransactionDecisions decisions, ParticipantSet participants, ShardContext context) {
        this.decisions = decisions;
        this.participants = participants;
        this.context = context;
        if (state().phase() == Phase.LEGACY_OPEN) {
            startTimeout();
        }
    }

    @Override
    public boolean tryAdd(TransactionEvent.AddParticipants add) {
        if (state().phase() == Phase.LEGACY_ABORTED) {
            context.respondProven(add.callId(), new TransactionResult.Aborted());
        } else if (state().phase() == Phase.LEGACY_IDLE
                && !delayedRequests.admit(add.connection())) {
            // A delayed request would open a transaction without a client. Its abort would then be
            // reported to a retry of the last commit.
            context.respond(add.callId(), new TransactionResult.Retry());
        } else if (!state().hasLegacyOutcome()) {
            addParticipants(add);
        } else {
            // A participant that has not seen the outcome would add new writes to the old
            // transaction.
            return false;
        }
        return true;
    }

    private void addParticipants(TransactionEvent.AddParticipants add) {
        var owner = state().instance().resourceOwner();
        var added =
                add.participants().stream()
                        .filter(each -> !participants.contains(each))
                        .distinct()
                        .toList();
        if (!participants.hasCapacityFor(added.size(), owner)) {
            context.respondProven(
                    add.callId(),
                    participants.exceedsMaxCount(added.size())
                            ? new TransactionResult.Overloaded("transaction participants")
                            : context.memory()
                                    .refusal(
                                            owner,
                                            (long) ParticipantSet.PARTICIPANT_BYTES
                                                    * added.size()));
            return;
        }
        delayedRequests.onRequest(add.connection());
        if (state().phase() == Phase.UNUSED) {
            participants.retireUnacknowledged(state());
        }
        add.participants().forEach(participants::add);
        if (state().phase() != Phase.LEGACY_OPEN) {
            decisions.openLegacyTransaction();
            startTimeout();
        }
        context.respondProven(add.callId(), new TransactionResult.Done());
    }

    private void startTimeout() {
        decisions.markOpen(state().lastUsedMs());
        decisions.restartTimeout();
    }

    @Override
    public void end(TransactionEvent.End end) {
        boolean isOpen = state().phase() == Phase.LEGACY_OPEN;
        boolean isAborted = state().phase() == Phase.LEGACY_ABORTED;
        if (!isOpen && (!isAborted || end.isCommit())) {
            // An empty transaction, a retry, or a commit that comes too late.
            boolean mayReportCommit =
                    state().phase() == Phase.UNUSED
                            || state().lastEnd().filter(LastEnd::isCommitted).isPresent();
            boolean isCommitted = end.isCommit() && mayReportCommit;
            context.respondProven(
                    end.callId(), new TransactionResult.Ended(isCommitted, state().identity()));
        } else if (!delayedRequests.admit(end.connection())) {
            context.respond(end.callId(), new TransactionResult.Retry());
        } else if (isOpen) {
            decisions.endAsRequested(end, state().identity(), Phase.LEGACY_IDLE);
        } else {
            decisions.save(state().withPhase(Phase.LEGACY_IDLE).usedAt(context.time().wallMs()));
            context.respond(end.callId(), new TransactionResult.Ended(false, state().identity()));
        }
    }

    @Override
    public void abort(DecisionCause cause) {
        if (state().phase() == Phase.LEGACY_OPEN) {
            decisions.saveDecision(
                    decisions
                            .decide(false, state().identity(), cause)
                            .withPhase(Phase.LEGACY_ABORTED));
        }
    }

    @Override
    public Optional<TransactionRejection> rejectionOf(TransactionMessage.Query query) {
        if (state().phase() == Phase.LEGACY_ABORTED && !query.isOpen()) {
            return Optional.of(TransactionRejection.EPOCH_ENDED);
        }
        return state().phase() == Phase.LEGACY_OPEN && participants.isCurrent(query.participant())
                ? Optional.empty()
                : Optional.of(TransactionRejection.NOT_OPEN);
    }

    @Override
    public OptionalLong beginGrant(TransactionMessage.Query query) {
        return OptionalLong.of(state().decisionCount() + 1);
    }

    private TransactionState state() {
        return decisions.state();
    }

    void pack(PackedFields out) {
        delayedRequests.pack(out);
    }

    void unpack(PackedFields in) {
        delayedRequests.unpack(in);
    }
}
