// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.TopicKey;
import dev.weir.log.producer.ActiveProducer;

import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Who writes into partitions that this node leads.
public final class DescribeProducersHandler implements Handler<DescribeProducersRequestData> {

    private final PartitionRouter router;

    public DescribeProducersHandler(PartitionRouter router) {
        this.router = router;
    }

    @Override
    public void handle(DescribeProducersRequestData request, Call call) {
        var response = new DescribeProducersResponseData();
        var open = new ArrayList<CompletableFuture<?>>();
        for (var topic : request.topics()) {
            var told = new TopicResponse().setName(topic.name());
            response.topics().add(told);
            for (int partition : topic.partitionIndexes()) {
                if (!call.tryReserve(0)) {
                    return;
                }
                var place = new PartitionResponse().setPartitionIndex(partition);
                told.partitions().add(place);
                open.add(answer(topic.name(), place, call).thenRun(() -> reserve(place, call)));
            }
        }
        var _ =
                CompletableFuture.allOf(open.toArray(CompletableFuture[]::new))
                        .thenRun(() -> call.answer(response));
    }

    private static void reserve(PartitionResponse place, Call call) {
        if (!call.tryReserve(place)) {
            place.setActiveProducers(List.of());
        }
    }

    private CompletableFuture<?> answer(String name, PartitionResponse place, Call call) {
        try {
            var topic = router.topic(new TopicKey.ByName(name), call.caller(), Operation.READ);
            int partition = PartitionRouter.partition(topic, place.partitionIndex());
            var replica = router.replica(topic, partition, OptionalInt.empty());
            if (!replica.leads()) {
                place.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                return CompletableFuture.completedFuture(null);
            }
            return replica.producers()
                    .handle(
                            (producers, failure) -> {
                                if (failure == null) {
                                    producers.forEach(
                                            each -> place.activeProducers().add(state(each)));
                                } else {
                                    // Clients ask again.
                                    place.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                                }
                                return null;
                            });
        } catch (ApiException e) {
            // Unlike other requests for partitions, this one does report an invalid topic name.
            var error =
                    e.error().reason() == ErrorReason.INVALID_TOPIC_NAME
                            ? Errors.INVALID_TOPIC_EXCEPTION
                            : KafkaErrors.ofLookup(e.error());
            place.setErrorCode(error.code()).setErrorMessage(e.error().message());
            return CompletableFuture.completedFuture(null);
        }
    }

    private static ProducerState state(ActiveProducer producer) {
        return new ProducerState()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setCoordinatorEpoch(-1)
                .setLastSequence(producer.lastSequence())
                .setLastTimestamp(producer.lastTimestampMs());
    }
}
