// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.Relay.Reply;
import dev.weir.broker.routing.LeaderRequest.Retry;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestedTopic;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

/// Handles `Produce` by sending each batch to its partition's leader, at most once.
///
/// The client retries, not the gateway: a batch that waited here for a new leader could overtake an
/// earlier one whose error the client has not seen yet.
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
        for (var part : SPLITTER.split(request, relay.service(), call).values()) {
            replies.add(
                    relay.call(part, Retry.NEVER, call)
                            .handle(
                                    (reply, failure) ->
                                            failure == null
                                                    ? withoutLeaderHints(reply)
                                                    : errors(part.request(), failure)));
        }
        if (isAcksNone) {
            var _ =
                    CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
                            .thenRun(call::completeWithoutResponse);
        } else {
            relay.respond(replies, MERGER, call);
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
        var error = isUnsent ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.REQUEST_TIMED_OUT;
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
