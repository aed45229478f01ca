// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.transaction.core.ProducerConnection;

/// Describes the connection of an AddPartitionsToTxn, AddOffsetsToTxn or EndTxn to the coordinator.
final class LegacyConnections {

    /// kafkajs uses earlier versions, and treats `CONCURRENT_TRANSACTIONS` as fatal.
    private static final int FIRST_WHOSE_CLIENTS_RETRY = 2;

    private LegacyConnections() {}

    static ProducerConnection of(KafkaCall call) {
        return new ProducerConnection(
                call.connectionNumber(), call.version() >= FIRST_WHOSE_CLIENTS_RETRY);
    }
}
