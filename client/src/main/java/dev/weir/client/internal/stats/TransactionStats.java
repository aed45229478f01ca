// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.stats;

/// The counters of the transactions of one transactional id. Any thread can read them.
public interface TransactionStats {

    /// Returns the producer that sends the transactions' records.
    ProducerStats.Source producer();

    long committedCount();

    /// Returns the number of aborted transactions, including those that were then repeated.
    long abortedCount();
}
