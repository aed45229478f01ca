// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.model;

import dev.weir.broker.service.transaction.core.TransactionSnapshot;
import dev.weir.broker.service.transaction.core.TransactionState;
import dev.weir.common.StableConstants;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.List;
import java.util.OptionalLong;

/// A transactional id and its current transaction, as shown to operators.
///
/// @param identity the producer id and epoch with which the producer writes now
/// @param coordinator the node id of the transaction coordinator
/// @param client the principal, host and client id of the producer that currently uses the
///   transactional id
/// @param openForMs how long the current transaction has been open; empty unless the state is
///   `OPEN`
/// @param participants the partitions recently written to under this transactional id, limited to
///   those that the caller is authorized to describe
public record TransactionDetails(
        String transactionalId,
        State state,
        ProducerIdentity identity,
        int coordinator,
        int timeoutMs,
        String client,
        OptionalLong openForMs,
        List<Participant> participants) {

    /// The state of the latest transaction that the coordinator knows of.
    @StableConstants
    public enum State {
        /// The instance has had no transaction yet.
        IDLE,
        OPEN,
        /// The transaction is committed, and some participants have not acknowledged that yet.
        COMMITTING,
        /// The transaction is aborted, and some participants have not acknowledged that yet.
        ABORTING,
        COMMITTED,
        ABORTED
    }

    /// A partition. One of `__consumer_offsets` stands for its groups.
    ///
    /// @param isUnacknowledged whether it has yet to acknowledge an outcome
    public record Participant(String topic, int partition, boolean isUnacknowledged) {}

    /// @param wallMs the current time, in milliseconds since the Unix epoch
    public static TransactionDetails of(
            TransactionSnapshot snapshot,
            int coordinator,
            long wallMs,
            List<Participant> participants) {
        var state = snapshot.state();
        return new TransactionDetails(
                state.transactionalId(),
                stateOf(snapshot),
                state.identity(),
                coordinator,
                state.instance().timeoutMs(),
                state.instance().client(),
                snapshot.openSinceMs().stream()
                        .map(sinceMs -> Math.max(0, wallMs - sinceMs))
                        .findFirst(),
                participants);
    }

    private static State stateOf(TransactionSnapshot snapshot) {
        var state = snapshot.state();
        if (snapshot.openSinceMs().isPresent()) {
            return State.OPEN;
        }
        // A retired participant may need only outcomes from before the last transaction.
        if (!snapshot.unacknowledged().isEmpty()
                && state.outcomes().getLast().sequence() == state.decisionCount()) {
            return state.outcomes().getLast().isCommitted() ? State.COMMITTING : State.ABORTING;
        }
        if (state.phase() == TransactionState.Phase.UNUSED) {
            return State.IDLE;
        }
        // A legacy client's last end is cleared when its next transaction opens.
        boolean isCommitted =
                state.lastEnd()
                        .filter(end -> end.isCommitted() && end.next().equals(state.identity()))
                        .isPresent();
        return isCommitted ? State.COMMITTED : State.ABORTED;
    }
}
