// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.TransactionMessage;

/// The channel of the participants, which are created before the services that send their messages.
/// Messages are dropped until [#connect]. Thread-safe.
final class DeferredTransactionChannel implements TransactionChannel {

    private volatile TransactionChannel target = TransactionChannel.NONE;

    void connect(TransactionChannel channel) {
        target = channel;
    }

    @Override
    public void send(TransactionMessage.ToCoordinator message) {
        target.send(message);
    }
}
