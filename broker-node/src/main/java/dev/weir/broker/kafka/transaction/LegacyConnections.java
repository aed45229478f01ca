// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.core.ProducerConnection;

/// Identifies the connection on which an AddPartitionsToTxn, AddOffsetsToTxn or EndTxn request has
/// arrived.
///
/// Before KIP-890 part 2, these requests do not say which transaction they belong to. The
/// coordinator therefore uses the connection to recognize a delayed request of an earlier
/// transaction.
final class LegacyConnections {

    /// kafkajs uses earlier versions, and treats `CONCURRENT_TRANSACTIONS` as fatal.
    private static final int FIRST_WHOSE_CLIENTS_RETRY = 2;

    private LegacyConnections() {}

    static ProducerConnection of(KafkaCall call) {
        return new ProducerConnection(
                call.connectionNumber(), call.version() >= FIRST_WHOSE_CLIENTS_RETRY);
    }
}
