// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.replica.core.transaction.ProducerIdentity;

/// The result of a request to the transaction coordinator. The documentation of each request type
/// in [TransactionEvent] says which results are possible.
public sealed interface TransactionResult {
    /// The identity for the next transaction. Its epoch is 0 only if the id is new.
    record Initialized(ProducerIdentity identity) implements TransactionResult {}

    /// The request succeeded.
    record Done() implements TransactionResult {}

    /// The transaction has ended, durably.
    ///
    /// @param isCommitted the actual outcome, which differs from the requested one if the
    ///   transaction had already ended
    /// @param next the identity for the next transaction; unchanged for a legacy client
    record Ended(boolean isCommitted, ProducerIdentity next) implements TransactionResult {}

    /// The transaction was aborted without its client, which must abort it too before it continues.
    record Aborted() implements TransactionResult {}

    /// The identity is not valid any more, normally because another instance holds the id.
    ///
    /// @param current the instance that holds the id
    record Fenced(ProducerInstance current) implements TransactionResult {}

    /// The transactional id does not exist, or does not have this producer id.
    record UnknownProducer() implements TransactionResult {}

    /// The client should repeat the request on the same connection, like after Kafka's
    /// CONCURRENT_TRANSACTIONS.
    record Retry() implements TransactionResult {}

    /// The request exceeds a limit and had no effect.
    ///
    /// @param resource the exhausted resource, for error messages
    /// @param remedy what to do about it, for error messages
    record Overloaded(String resource, String remedy) implements TransactionResult {

        /// Creates the result for a limit that is normally reached only briefly.
        public Overloaded(String resource) {
            this(resource, "retry, and see 'weir cluster health'");
        }
    }

    /// The state of a transactional id.
    record Described(TransactionSnapshot snapshot) implements TransactionResult {}
}
