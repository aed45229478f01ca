// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

/// A response or message that the transaction coordinator wants to send. It is delivered only after
/// all records that the coordinator wrote before it are committed.
public sealed interface TransactionEffect extends CoordinatorShard.Effect {
    @Override
    default long recipient() {
        return NO_CALL;
    }

    @Override
    default boolean isFinal() {
        return true;
    }

    /// The only response to a call.
    record Response(long recipient, TransactionResult result) implements TransactionEffect {}

    /// A message for the leader of a participant.
    record Send(TransactionMessage.ToParticipant message) implements TransactionEffect {}

    /// Reports a decision, for metrics and logs. The transaction may have been empty.
    record Decided(
            String transactionalId,
            ProducerIdentity identity,
            boolean isCommitted,
            DecisionCause cause)
            implements TransactionEffect {}
}
