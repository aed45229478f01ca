// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// The application callback that does the work of one transaction for [Transactions#run].
///
/// @param <E> the checked exception that the callback can throw
@FunctionalInterface
public interface TransactionBody<E extends Exception> {

    /// Adds records and offsets to the transaction, which commits if this method returns and aborts
    /// if it throws. After a transient abort, the method is called again with a new transaction, so
    /// its other side effects must be safe to repeat.
    void run(Transaction transaction) throws E;
}
