// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.transaction;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;

import java.util.Set;

/// The result of one attempt to run a transaction.
public sealed interface TransactionOutcome {

    /// The decision to commit is on stable storage.
    record Committed() implements TransactionOutcome {}

    /// The transaction has not committed and never will.
    ///
    /// @param isTransient whether a new transaction with the same contents may succeed
    record Aborted(ClientException cause, boolean isTransient) implements TransactionOutcome {

        /// Errors that are final for a batch or an epoch, but not for the next transaction. A
        /// partition also reports `PRODUCER_FENCED` after a timeout, so only the coordinator can
        /// tell that another instance has started.
        private static final Set<String> TRANSIENT_REASONS =
                Set.of(
                        ErrorReasons.DELIVERY_TIMEOUT,
                        ErrorReasons.MEMORY_EXHAUSTED,
                        ErrorReasons.OUTCOME_UNKNOWN,
                        ErrorReasons.OUT_OF_ORDER_SEQUENCE,
                        ErrorReasons.PRODUCER_FENCED,
                        ErrorReasons.TRANSACTION_ABORTED,
                        ErrorReasons.UNKNOWN_PRODUCER_ID,
                        ErrorReasons.UNKNOWN_TRANSACTIONAL_ID);

        /// Classifies the failure of a part of the transaction, such as a write.
        static Aborted of(ClientException cause) {
            return new Aborted(
                    cause,
                    RetryPolicy.isRetriable(cause) || TRANSIENT_REASONS.contains(cause.reason()));
        }
    }

    /// A commit was sent, and its result could not be determined.
    record Unknown(ClientException cause) implements TransactionOutcome {}
}
