// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// Runs the transactions of one transactional id, one after the other. Readers of committed records
/// see all records and offsets of a transaction, or none. Created by [WeirClient#transactions].
///
/// ```java
/// try (var transactions = client.transactions("transfers-1")) {
///     transactions.run(tx -> {
///         tx.send(accounts.record(from, -amount));
///         tx.send(accounts.record(to, amount));
///     });
/// }
/// ```
///
/// Records go directly to their partitions' leaders, as those of a [Producer] do. A separate gRPC
/// stream carries offsets, commits and aborts. If that stream breaks, for example because this
/// process is killed, the cluster aborts the open transaction immediately.
///
/// Thread-safe. Concurrent calls of [#run] wait for each other.
public interface Transactions extends AutoCloseable {

    /// Runs `body` in a transaction. Commits if the body returns and all its records and offsets
    /// are stored, and otherwise aborts. When this method returns, the commit is on stable storage.
    ///
    /// If the transaction is aborted for a transient reason, such as the failure of a node or a
    /// timeout, the body runs again until [TransactionConfig#retryTimeout] expires. A transaction
    /// that may have committed is never repeated: if the response to a commit is lost, the client
    /// reconnects and asks for the outcome.
    ///
    /// After any exception but `OutcomeUnknown`, the transaction has not committed. This object
    /// stays usable unless it is fenced or closed.
    ///
    /// @throws E if the body throws it
    /// @throws ClientException.OutcomeUnknown if the transaction may have committed, because no
    ///   node told its outcome within [ProducerConfig#deliveryTimeout], or this instance was fenced
    ///   or the thread interrupted during the commit
    /// @throws ClientException `TRANSACTION_ABORTED` if the retry timeout expired or the thread was
    ///   interrupted, `PRODUCER_FENCED` if another instance has started with the transactional id,
    ///   or the permanent error of a record or an offset
    /// @throws IllegalStateException if called from a transaction's body
    <E extends Exception> void run(TransactionBody<E> body) throws E;

    /// Closes the connections. A transaction that is running on another thread fails. Idempotent.
    @Override
    void close();
}
