// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.Optional;
import java.util.OptionalLong;

/// The part of the transaction coordinator's logic that depends on the client's protocol version.
/// [EpochPerTransactionProtocol] serves clients that use a new producer epoch for each transaction
/// (KIP-890 part 2), and [LegacyProtocol] serves older clients.
///
/// The methods are called only for requests that have the transactional id's current producer id
/// and epoch. [TransactionalIdCoordinator] documents the states of a transaction.
sealed interface TransactionProtocol permits EpochPerTransactionProtocol, LegacyProtocol {

    /// Responds to a request to add participants.
    ///
    /// @return `false`, without a response, if the request must wait until all outcomes are
    ///   acknowledged
    boolean tryAdd(TransactionEvent.AddParticipants add);

    /// Responds to a request to commit or abort.
    void end(TransactionEvent.End end);

    /// Aborts the open transaction without its client.
    void abort(DecisionCause cause);

    /// Returns why a participant may not have a grant, or empty if it may.
    Optional<TransactionRejection> rejectionOf(TransactionMessage.Query query);

    /// Prepares a grant.
    ///
    /// @return the sequence number of the decision that ends the grant, or empty if its epoch does
    OptionalLong beginGrant(TransactionMessage.Query query);
}
