// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.transaction.LocalTransactionService;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResultCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Map;
import java.util.function.Function;

/// Handles `AddPartitionsToTxn` and `AddOffsetsToTxn`, with which a client without KIP-890 part 2
/// opens a transaction and adds partitions and consumer groups to it.
record AddParticipantsHandlers(LocalTransactionService transactions) {

    void addPartitions(AddPartitionsToTxnRequestData request, KafkaCall call) {
        var partitions = new ArrayList<RequestedPartition>();
        for (var topic : request.v3AndBelowTopics()) {
            var name = new RequestedTopic.ByName(topic.name());
            topic.partitions()
                    .forEach(number -> partitions.add(new RequestedPartition(name, number)));
        }
        var identity =
                new ProducerIdentity(
                        request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch());
        var _ =
                transactions
                        .addPartitions(
                                request.v3AndBelowTransactionalId(),
                                identity,
                                LegacyConnections.of(call),
                                partitions,
                                call.caller())
                        .thenApply(
                                errors -> response(request, partition -> code(errors, partition)))
                        .exceptionally(
                                failure -> {
                                    var code =
                                            TransactionErrorMapper.ofAddPartitions(
                                                    failure, call.version());
                                    return response(request, _ -> code);
                                })
                        .thenAccept(call::respond);
    }

    private static Errors code(
            Map<RequestedPartition, ApiError> errors, RequestedPartition partition) {
        if (errors.isEmpty()) {
            return Errors.NONE;
        }
        var error = errors.get(partition);
        return error == null ? Errors.OPERATION_NOT_ATTEMPTED : KafkaErrors.ofLookup(error);
    }

    /// Lists at most as many partitions as a transaction can have; a larger request has failed as a
    /// whole.
    private static AddPartitionsToTxnResponseData response(
            AddPartitionsToTxnRequestData request, Function<RequestedPartition, Errors> code) {
        var response = new AddPartitionsToTxnResponseData();
        int remaining = TransactionSettings.MAX_PARTICIPANTS;
        for (var topic : request.v3AndBelowTopics()) {
            var numbers = topic.partitions().stream().distinct().limit(remaining).toList();
            if (numbers.isEmpty()) {
                continue;
            }
            remaining -= numbers.size();
            var name = new RequestedTopic.ByName(topic.name());
            var results = new AddPartitionsToTxnPartitionResultCollection();
            for (int number : numbers) {
                results.add(
                        new AddPartitionsToTxnPartitionResult()
                                .setPartitionIndex(number)
                                .setPartitionErrorCode(
                                        code.apply(new RequestedPartition(name, number)).code()));
            }
            response.resultsByTopicV3AndBelow()
                    .add(
                            new AddPartitionsToTxnTopicResult()
                                    .setName(topic.name())
                                    .setResultsByPartition(results));
        }
        return response;
    }

    void addOffsets(AddOffsetsToTxnRequestData request, KafkaCall call) {
        var identity = new ProducerIdentity(request.producerId(), request.producerEpoch());
        var _ =
                transactions
                        .addGroup(
                                request.transactionalId(),
                                identity,
                                LegacyConnections.of(call),
                                request.groupId(),
                                call.caller())
                        .thenApply(_ -> Errors.NONE)
                        .exceptionally(
                                failure ->
                                        TransactionErrorMapper.ofAddOffsets(
                                                failure, call.version()))
                        .thenAccept(
                                code ->
                                        call.respond(
                                                new AddOffsetsToTxnResponseData()
                                                        .setErrorCode(code.code())));
    }
}
