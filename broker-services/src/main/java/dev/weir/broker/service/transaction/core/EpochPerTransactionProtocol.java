// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.transaction.core.TransactionState.Phase;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.Optional;
import java.util.OptionalLong;

/// Implements the coordinator's rules for clients that use a new producer epoch for each
/// transaction (KIP-890 part 2). A transaction begins with its first write, and every commit or
/// abort assigns the producer id and epoch for the next one.
///
/// Not thread-safe: used only on the coordinator thread.
record EpochPerTransactionProtocol(TransactionDecisions decisions, ShardContext context)
        implements TransactionProtocol {

    /// Bounds the record of an id with an unreachable participant. Commits are refused at this
    /// size.
    private static final int MAX_OUTCOME_RUNS = 1_000;

    @Override
    public boolean tryAdd(TransactionEvent.AddParticipants add) {
        // Participants register themselves in this protocol.
        context.respondProven(add.callId(), new TransactionResult.Done());
        return true;
    }

    @Override
    public void end(TransactionEvent.End end) {
        var state = decisions.state();
        if (end.isCommit() && state.outcomes().size() >= MAX_OUTCOME_RUNS) {
            context.respond(
                    end.callId(),
                    new TransactionResult.Overloaded("outcomes for a partition without a leader"));
        } else {
            decisions.endAsRequested(end, decisions.nextIdentity(), state.phase());
        }
    }

    @Override
    public void abort(DecisionCause cause) {
        decisions.saveDecision(decisions.decide(false, decisions.nextIdentity(), cause));
    }

    @Override
    public Optional<TransactionRejection> rejectionOf(TransactionMessage.Query query) {
        return Optional.empty();
    }

    @Override
    public OptionalLong beginGrant(TransactionMessage.Query query) {
        if (decisions.state().phase() == Phase.UNUSED) {
            decisions.save(decisions.state().withPhase(Phase.EPOCH_PER_TRANSACTION));
        }
        // No participant keeps the timeout if the write is refused or its topic is deleted.
        decisions.restartTimeout();
        if (query.isOpen()) {
            decisions.onAgeReported(query.openMs());
        }
        return OptionalLong.empty();
    }
}
