// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.ProducerBatchOrder;
import dev.weir.broker.kafka.gateway.Relay.Reply;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// Handles Kafka `Produce` requests in gateway mode, in which clients reach the cluster only
/// through this node. It forwards each batch to its partition's leader at most once, and leaves
/// retries to the client.
///
/// Retrying here could reorder batches. Suppose that batch 1 has failed, and the client has not
/// seen the error yet. If this node retried batch 2 at a new leader, batch 2 would arrive before
/// the client's retry of batch 1.
///
/// To preserve the order, [ProducerBatchOrder] also rejects an idempotent producer's batch in two
/// cases:
///
/// - An earlier batch was refused, and the client has not retried it yet.
/// - An earlier batch is still in flight to a different node, such as the previous leader.
record ProduceRelay(Relay<ProduceRequestData, ProduceResponseData> relay)
        implements KafkaApiHandler<ProduceRequestData> {

    private static final Splitter<ProduceRequestData> SPLITTER =
            Splitter.byPartition(
                    Operation.WRITE,
                    ProduceRequestData::topicData,
                    topic -> new RequestedTopic.ByName(topic.name()),
                    topic -> topic.partitionData(),
                    partition -> partition.index());

    private static final Merger<ProduceResponseData> MERGER =
            Merger.byTopic(
                    ProduceResponseData::responses,
                    TopicProduceResponse::name,
                    TopicProduceResponse::partitionResponses);

    /// The gateway's own view of a connection's batches. The regular handler has another.
    private record RelayedBatches(ProducerBatchOrder order) implements AutoCloseable {

        @Override
        public void close() {
            order.close();
        }
    }

    @Override
    public void handle(ProduceRequestData request, KafkaCall call) {
        long sizeBytes = 0;
        for (var topic : request.topicData()) {
            for (var partition : topic.partitionData()) {
                sizeBytes += partition.records() == null ? 0 : partition.records().sizeInBytes();
            }
        }
        relay.service().meters(call.caller()).produceReceived(sizeBytes);
        // The request's memory is counted until the leaders respond, so they must also with acks=0.
        boolean isAcksNone = request.acks() == 0;
        request.setAcks(isAcksNone ? 1 : request.acks());
        var replies = new ArrayList<CompletableFuture<Reply<ProduceResponseData>>>();
        var order =
                call.connectionAttribute(
                                RelayedBatches.class,
                                () -> new RelayedBatches(new ProducerBatchOrder()))
                        .order();
        for (var byNode : SPLITTER.split(request, relay.service(), call).entrySet()) {
            var part = byNode.getValue();
            var submissions = new HashMap<String, Map<Integer, ProducerBatchOrder.Submission>>();
            var heldBack = holdBack(part.request(), byNode.getKey(), order, submissions);
            if (!heldBack.topicData().isEmpty()) {
                replies.add(
                        CompletableFuture.completedFuture(
                                errors(heldBack, ProducerBatchOrder.RETRY_IN_ORDER)));
            }
            if (part.request().topicData().isEmpty()) {
                continue;
            }
            replies.add(
                    relay.call(part, Retry.NEVER, call)
                            .handle(
                                    (reply, failure) -> {
                                        var outcome =
                                                failure == null
                                                        ? withoutLeaderHints(reply)
                                                        : errors(part.request(), failure);
                                        complete(outcome.response(), order, submissions);
                                        return outcome;
                                    }));
        }
        if (isAcksNone) {
            var _ =
                    CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                            .thenRun(call::completeWithoutResponse);
        } else {
            relay.respond(replies, MERGER, call);
        }
    }

    /// Removes the batches that could overtake an earlier one from a node's part, and returns them.
    ///
    /// @param submissions receives the other idempotent batches, by topic and partition
    private static ProduceRequestData holdBack(
            ProduceRequestData request,
            int nodeId,
            ProducerBatchOrder order,
            Map<String, Map<Integer, ProducerBatchOrder.Submission>> submissions) {
        var heldBack = new ProduceRequestData();
        for (var topic : request.topicData()) {
            var sent = new ArrayList<PartitionProduceData>();
            var held = new ArrayList<PartitionProduceData>();
            var byPartition = submissions.computeIfAbsent(topic.name(), _ -> new HashMap<>());
            for (var partition : topic.partitionData()) {
                var submission =
                        byPartition.containsKey(partition.index())
                                ? null
                                : order.submit(topic.name(), partition, nodeId);
                if (submission == null) {
                    sent.add(partition);
                } else if (submission.position() == ProducerBatchOrder.Position.AFTER_REFUSAL) {
                    order.complete(submission, ProducerBatchOrder.RETRY_IN_ORDER);
                    held.add(partition);
                } else {
                    byPartition.put(partition.index(), submission);
                    sent.add(partition);
                }
            }
            if (!held.isEmpty()) {
                topic.setPartitionData(sent);
                heldBack.topicData()
                        .add(new TopicProduceData().setName(topic.name()).setPartitionData(held));
            }
        }
        request.topicData().removeIf(topic -> topic.partitionData().isEmpty());
        return heldBack;
    }

    private static void complete(
            ProduceResponseData response,
            ProducerBatchOrder order,
            Map<String, Map<Integer, ProducerBatchOrder.Submission>> submissions) {
        for (var topic : response.responses()) {
            var byPartition = submissions.get(topic.name());
            for (var result : topic.partitionResponses()) {
                var submission = byPartition == null ? null : byPartition.remove(result.index());
                if (submission != null) {
                    order.complete(submission, Errors.forCode(result.errorCode()));
                }
            }
        }
    }

    /// Clears the leader hints, because the client must keep using the single advertised broker.
    private static Reply<ProduceResponseData> withoutLeaderHints(Reply<ProduceResponseData> reply) {
        for (var topic : reply.response().responses()) {
            for (var result : topic.partitionResponses()) {
                result.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
            }
        }
        return reply;
    }

    /// Returns the response to a part that its node did not respond to.
    static Reply<ProduceResponseData> errors(ProduceRequestData part, Throwable failure) {
        boolean isUnsent =
                failure instanceof ApiException e && e.error().reason() == ErrorReason.NO_LEADER;
        // Not NETWORK_EXCEPTION, which librdkafka does not retry.
        return errors(part, isUnsent ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.REQUEST_TIMED_OUT);
    }

    private static Reply<ProduceResponseData> errors(ProduceRequestData part, Errors error) {
        var response = new ProduceResponseData();
        for (var topic : part.topicData()) {
            var results = new TopicProduceResponse().setName(topic.name());
            response.responses().add(results);
            for (var partition : topic.partitionData()) {
                var result = new PartitionProduceResponse().setIndex(partition.index());
                results.partitionResponses()
                        .add(result.setBaseOffset(-1).setErrorCode(error.code()));
            }
        }
        return Reply.of(response);
    }
}
