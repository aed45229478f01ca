// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.log.producer.ActiveProducer;

import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Handles `DescribeProducers` (KIP-664): returns the state of the active producers of partitions
/// that this node leads, with the first offset of each open transaction.
public final class DescribeProducersHandler
        implements KafkaApiHandler<DescribeProducersRequestData> {

    private final FetchService service;

    public DescribeProducersHandler(FetchService service) {
        this.service = service;
    }

    @Override
    public void handle(DescribeProducersRequestData request, KafkaCall call) {
        var response = new DescribeProducersResponseData();
        var pending = new ArrayList<CompletableFuture<?>>();
        for (var topic : request.topics()) {
            var topicResponse = new TopicResponse().setName(topic.name());
            response.topics().add(topicResponse);
            for (int partition : topic.partitionIndexes()) {
                if (!call.tryReserve(0)) {
                    return;
                }
                var result = new PartitionResponse().setPartitionIndex(partition);
                topicResponse.partitions().add(result);
                pending.add(
                        describe(topic.name(), result, call).thenRun(() -> reserve(result, call)));
            }
        }
        var _ =
                CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
                        .thenRun(() -> call.respond(response));
    }

    private static void reserve(PartitionResponse result, KafkaCall call) {
        if (!call.tryReserve(result)) {
            result.setActiveProducers(List.of());
        }
    }

    private CompletableFuture<?> describe(String name, PartitionResponse result, KafkaCall call) {
        try {
            var topic = new RequestedTopic.ByName(name);
            var replica =
                    service.replicaForRecords(call.caller(), topic, result.partitionIndex())
                            .replica();
            if (!replica.isLeader()) {
                result.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                return CompletableFuture.completedFuture(null);
            }
            return replica.producers()
                    .handle(
                            (producers, failure) -> {
                                if (failure == null) {
                                    producers.forEach(
                                            each -> result.activeProducers().add(state(each)));
                                } else {
                                    // Clients retry after this error.
                                    result.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                                }
                                return null;
                            });
        } catch (ApiException e) {
            // Unlike other requests for partitions, this one does report an invalid topic name.
            var error =
                    e.error().reason() == ErrorReason.INVALID_TOPIC_NAME
                            ? Errors.INVALID_TOPIC_EXCEPTION
                            : KafkaErrors.ofLookup(e.error());
            result.setErrorCode(error.code()).setErrorMessage(e.error().message());
            return CompletableFuture.completedFuture(null);
        }
    }

    private static ProducerState state(ActiveProducer producer) {
        return new ProducerState()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setCoordinatorEpoch(-1)
                .setCurrentTxnStartOffset(producer.transactionFirstOffset())
                .setLastSequence(producer.lastSequence())
                .setLastTimestamp(producer.lastTimestampMs())
                .setCurrentTxnStartOffset(producer.transactionFirstOffset());
    }
}
