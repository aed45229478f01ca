// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.transaction.TransactionMessage;

/// A [TransactionChannel] whose destination is set after it has been created.
///
/// Partitions need a channel for their messages to transaction coordinators, but a starting node
/// creates its partitions before the service that sends those messages. Messages are dropped until
/// [#connect] supplies the real channel. Thread-safe.
public final class DeferredTransactionChannel implements TransactionChannel {

    private volatile TransactionChannel target = TransactionChannel.NONE;

    public void connect(TransactionChannel channel) {
        target = channel;
    }

    @Override
    public void send(TransactionMessage.ToCoordinator message) {
        target.send(message);
    }
}
