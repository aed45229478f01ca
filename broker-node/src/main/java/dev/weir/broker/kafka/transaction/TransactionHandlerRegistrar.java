// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.KafkaHandlerRegistry;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.transaction.TransactionService;

import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;

/// Registers the handlers for the Kafka APIs of the transaction coordinator.
public final class TransactionHandlerRegistrar {

    private TransactionHandlerRegistrar() {}

    /// Adds the handlers to `handlers`, which must already have the InitProducerId handler for
    /// idempotent producers.
    public static void register(
            KafkaHandlerRegistry handlers, TransactionService transactions, KafkaClusterView node) {
        var local = transactions.local();
        var add = new AddParticipantsHandlers(local);
        handlers.<InitProducerIdRequestData>wrap(
                KafkaApi.INIT_PRODUCER_ID,
                idempotent -> new InitTransactionsHandler(local, idempotent));
        handlers.register(
                        KafkaApi.ADD_PARTITIONS_TO_TXN,
                        AddPartitionsToTxnRequestData::new,
                        add::addPartitions)
                .register(
                        KafkaApi.ADD_OFFSETS_TO_TXN,
                        AddOffsetsToTxnRequestData::new,
                        add::addOffsets)
                .register(KafkaApi.END_TXN, EndTxnRequestData::new, new EndTxnHandler(local))
                .register(
                        KafkaApi.WRITE_TXN_MARKERS,
                        WriteTxnMarkersRequestData::new,
                        new WriteTxnMarkersHandler(transactions))
                .register(
                        KafkaApi.DESCRIBE_TRANSACTIONS,
                        DescribeTransactionsRequestData::new,
                        new DescribeTransactionsHandler(transactions))
                .register(
                        KafkaApi.LIST_TRANSACTIONS,
                        ListTransactionsRequestData::new,
                        new ListTransactionsHandler(transactions, node.isGateway()));
    }
}
