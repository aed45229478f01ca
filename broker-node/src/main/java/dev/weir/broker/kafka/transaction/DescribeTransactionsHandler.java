// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.model.TransactionDetails;

import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;

import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;

/// Handles `DescribeTransactions` (KIP-664) on any node, by asking the coordinator of each
/// transactional id.
record DescribeTransactionsHandler(TransactionService transactions)
        implements KafkaApiHandler<DescribeTransactionsRequestData> {

    @Override
    public void handle(DescribeTransactionsRequestData request, KafkaCall call) {
        var describer = transactions.describer(call.caller());
        var _ =
                AsyncResultCollector.<String, TransactionState>collectInBatches(
                                call,
                                request.transactionalIds(),
                                id -> result(id, describer.apply(id)))
                        .thenApply(new DescribeTransactionsResponseData()::setTransactionStates)
                        .thenAccept(call::respond);
    }

    private static CompletableFuture<TransactionState> result(
            String id, CompletableFuture<TransactionDetails> details) {
        return details.thenApply(DescribeTransactionsHandler::state)
                .exceptionally(
                        failure ->
                                new TransactionState()
                                        .setTransactionalId(id)
                                        .setErrorCode(
                                                TransactionErrorMapper.ofAdmin(failure).code()));
    }

    private static TransactionState state(TransactionDetails details) {
        var openForMs = details.openForMs();
        var state =
                new TransactionState()
                        .setTransactionalId(details.transactionalId())
                        .setTransactionState(KafkaTransactionStates.nameOf(details.state()))
                        .setTransactionTimeoutMs(details.timeoutMs())
                        .setTransactionStartTimeMs(
                                openForMs.isPresent()
                                        ? System.currentTimeMillis() - openForMs.getAsLong()
                                        : -1)
                        .setProducerId(details.identity().producerId())
                        .setProducerEpoch(details.identity().epoch());
        var topics = new LinkedHashMap<String, TopicData>();
        for (var participant : details.participants()) {
            if (openForMs.isEmpty() && !participant.isUnacknowledged()) {
                continue;
            }
            topics.computeIfAbsent(participant.topic(), name -> new TopicData().setTopic(name))
                    .partitions()
                    .add(participant.partition());
        }
        state.topics().addAll(topics.values());
        return state;
    }
}
