// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.gateway.Relay.Reply;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Serves the Fetch requests of a Kafka client that reaches the cluster only through this node
/// (gateway mode). It sends each request on to the partition leaders and merges their results.
/// Fetch sessions are not supported. Retries are left to the client, because it must learn a new
/// leader's epoch.
///
/// The client gets a response as soon as any node returns records or an error. Fetches at the other
/// nodes stay in flight, and their results are used for the client's next fetch if that fetch asks
/// those nodes for the same data.
///
/// Not thread-safe: confined to the event loop of the client connection.
final class FetchMultiplexer implements AutoCloseable {

    /// The extra time to wait after the client's `max_wait_ms`, for responses that are in transit.
    private static final long GRACE_MS = 20;

    private static final Splitter<FetchRequestData> SPLITTER =
            Splitter.byPartition(
                    Operation.READ,
                    FetchRequestData::topics,
                    topic ->
                            Uuid.ZERO_UUID.equals(topic.topicId())
                                    ? new RequestedTopic.ByName(topic.topic())
                                    : new RequestedTopic.ById(KafkaUuids.toJava(topic.topicId())),
                    topic -> topic.partitions(),
                    partition -> partition.partition());

    private static final Merger<FetchResponseData> MERGER =
            Merger.byTopic(
                    FetchResponseData::responses,
                    topic -> topic.topicId() + topic.topic(),
                    FetchableTopicResponse::partitions);

    private final Relay<FetchRequestData, FetchResponseData> relay;
    private final Map<Integer, NodeFetch> parts = new TreeMap<>();
    private @Nullable Waiting waiting;

    /// The client's fetch that has no response yet.
    private record Waiting(KafkaCall call, Future<?> timer) {}

    /// A fetch sent to one node, and its reply once that has arrived.
    private final class NodeFetch {
        private final FetchRequestData request;
        private final Future<?> execution;
        private @Nullable Reply<FetchResponseData> reply;
        private boolean hasDataOrError;

        NodeFetch(Splitter.Part<FetchRequestData> part, KafkaCall call) {
            request = part.request();
            var result = relay.call(part, Retry.NEVER, call);
            execution = result;
            var _ =
                    result.whenComplete(
                            (received, _) -> {
                                if (!result.isCancelled()) {
                                    onReply(
                                            received == null
                                                    ? empty(Errors.NOT_LEADER_OR_FOLLOWER)
                                                    : received);
                                }
                            });
        }

        private void onReply(Reply<FetchResponseData> received) {
            reply = received;
            for (var topic : received.response().responses()) {
                for (var data : topic.partitions()) {
                    // The client must keep using the single advertised broker.
                    data.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                    hasDataOrError |=
                            data.errorCode() != Errors.NONE.code()
                                    || (data.records() != null && data.records().sizeInBytes() > 0);
                }
            }
            respondIfReady();
        }

        private Reply<FetchResponseData> empty(Errors error) {
            var response = new FetchResponseData();
            for (var topic : request.topics()) {
                var results =
                        new FetchableTopicResponse()
                                .setTopic(topic.topic())
                                .setTopicId(topic.topicId());
                response.responses().add(results);
                for (var partition : topic.partitions()) {
                    var data = new PartitionData().setPartitionIndex(partition.partition());
                    data.setErrorCode(error.code()).setHighWatermark(-1);
                    results.partitions().add(data.setRecords(MemoryRecords.EMPTY));
                }
            }
            return Reply.of(response);
        }

        void discard() {
            execution.cancel(false);
            if (reply != null) {
                reply.release().run();
            }
        }
    }

    FetchMultiplexer(Relay<FetchRequestData, FetchResponseData> relay) {
        this.relay = relay;
    }

    /// Serves a client's fetch, reusing earlier parts that are identical and cancelling the others.
    void fetch(FetchRequestData request, KafkaCall call) {
        if (request.sessionId() != 0) {
            call.respond(
                    new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
            return;
        }
        // Omit the session and the client's rack id, so that the leader serves a full fetch.
        request.setSessionEpoch(-1).setRackId("").forgottenTopicsData().clear();
        var wanted = SPLITTER.split(request, relay.service(), call);
        for (int nodeId : List.copyOf(parts.keySet())) {
            var part = Objects.requireNonNull(parts.get(nodeId));
            var next = wanted.get(nodeId);
            boolean isExhausted = part.reply != null && !part.hasDataOrError;
            if (next == null || isExhausted || !part.request.equals(next.request())) {
                parts.remove(nodeId);
                part.discard();
            }
        }
        wanted.forEach(
                (nodeId, part) -> parts.computeIfAbsent(nodeId, _ -> new NodeFetch(part, call)));
        long waitMs = Math.max(0, request.maxWaitMs()) + GRACE_MS;
        waiting =
                new Waiting(
                        call,
                        call.eventLoop().schedule(this::respond, waitMs, TimeUnit.MILLISECONDS));
        respondIfReady();
    }

    private void respondIfReady() {
        if (waiting != null
                && (parts.values().stream().anyMatch(part -> part.hasDataOrError)
                        || parts.values().stream().allMatch(part -> part.reply != null))) {
            respond();
        }
    }

    private void respond() {
        var fetch = Objects.requireNonNull(waiting);
        waiting = null;
        fetch.timer.cancel(false);
        var replies = new ArrayList<Reply<FetchResponseData>>();
        for (var part : parts.values()) {
            replies.add(part.reply == null ? part.empty(Errors.NONE) : part.reply);
        }
        parts.values().removeIf(part -> part.reply != null);
        relay.respondWith(replies, MERGER, fetch.call);
    }

    @Override
    public void close() {
        if (waiting != null) {
            waiting.timer.cancel(false);
            waiting = null;
        }
        parts.values().forEach(NodeFetch::discard);
        parts.clear();
    }
}
