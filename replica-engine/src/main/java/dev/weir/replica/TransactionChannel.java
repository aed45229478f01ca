// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.replica.core.transaction.TransactionMessage;

/// Sends messages from the partitions on this node to the coordinators of their transactions.
/// Responses arrive through [Partition#onTransactionMessage].
///
/// Thread-safe.
@FunctionalInterface
public interface TransactionChannel {
    /// A channel that discards all messages.
    TransactionChannel NONE = _ -> {};

    /// Sends a message without blocking. It may be lost, because the protocol repeats it.
    void send(TransactionMessage.ToCoordinator message);
}
