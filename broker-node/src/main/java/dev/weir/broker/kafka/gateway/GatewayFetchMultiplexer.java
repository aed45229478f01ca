// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.gateway.NodeRequest.Reply;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Runs one client connection's fetches against several partition leaders and merges the results
/// (gateway mode).
///
/// The client gets a response as soon as any node returns records or an error. Fetches at the other
/// nodes stay in flight, and their results are used for the client's next fetch if it makes the
/// same request of those nodes.
///
/// Not thread-safe: confined to the event loop of the client connection.
final class GatewayFetchMultiplexer implements AutoCloseable {

    /// The extra time to wait after the client's `max_wait_ms`, for responses that are in transit.
    private static final long GRACE_MS = 20;

    private final GatewayRouter nodes;
    private final Map<Integer, NodeFetch> parts = new HashMap<>();

    /// The connections by node id. Each has at most one fetch in flight.
    private final Map<Integer, UpstreamConnection> upstreams = new HashMap<>();

    private @Nullable KafkaCall pendingCall;
    private @Nullable FetchRequestData pendingRequest;
    private @Nullable Future<?> timer;

    /// A fetch sent to one node, and its reply once that has arrived.
    private static final class NodeFetch {

        private final FetchRequestData request;
        private Runnable cancel = () -> {};
        private @Nullable Reply reply;

        NodeFetch(FetchRequestData request) {
            this.request = request;
        }

        boolean hasDataOrError() {
            return switch (reply) {
                case null -> false;
                case Reply.Lost _ -> true;
                case Reply.Received(var response, _) ->
                        containsDataOrError((FetchResponseData) response);
            };
        }

        private static boolean containsDataOrError(FetchResponseData response) {
            return response.errorCode() != Errors.NONE.code()
                    || response.responses().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .anyMatch(NodeFetch::containsDataOrError);
        }

        private static boolean containsDataOrError(PartitionData data) {
            return data.errorCode() != Errors.NONE.code()
                    || (data.records() != null && data.records().sizeInBytes() > 0);
        }

        void discard() {
            if (reply == null) {
                cancel.run();
            }
            if (reply instanceof Reply.Received(_, var onSent)) {
                onSent.run();
            }
            reply = null;
        }
    }

    GatewayFetchMultiplexer(GatewayRouter nodes) {
        this.nodes = nodes;
    }

    /// Serves a client's fetch, reusing earlier sub-requests that are identical and cancelling the
    /// others.
    ///
    /// @param byNode the sub-requests by node id
    void fetch(FetchRequestData request, Map<Integer, FetchRequestData> byNode, KafkaCall call) {
        for (Iterator<Map.Entry<Integer, NodeFetch>> each = parts.entrySet().iterator();
                each.hasNext(); ) {
            var entry = each.next();
            var part = entry.getValue();
            boolean isWanted = part.request.equals(byNode.get(entry.getKey()));
            boolean isExhausted = part.reply != null && !part.hasDataOrError();
            if (!isWanted || isExhausted) {
                part.discard();
                each.remove();
            }
        }
        pendingCall = call;
        pendingRequest = request;
        byNode.forEach(
                (node, part) -> {
                    if (!parts.containsKey(node)) {
                        send(node, part, call);
                    }
                });
        if (pendingCall != null) {
            timer =
                    call.eventLoop()
                            .schedule(
                                    this::respond,
                                    Math.max(0, request.maxWaitMs()) + GRACE_MS,
                                    TimeUnit.MILLISECONDS);
            respondIfReady();
        }
    }

    private void send(int node, FetchRequestData request, KafkaCall call) {
        var part = new NodeFetch(request);
        parts.put(node, part);
        if (node == nodes.cluster().nodeId()) {
            var localCall = new GatewayLocalCall(call, reply -> onReply(node, part, reply));
            part.cancel = localCall::cancel;
            nodes.localHandlers().handle(KafkaApi.FETCH, request, localCall);
            return;
        }
        var upstream = upstreams.get(node);
        if (upstream == null || upstream.isClosed()) {
            upstream = nodes.open(node, call, call::leaseFetchMemory).orElse(null);
        }
        if (upstream == null) {
            onReply(node, part, new Reply.Lost(false));
            return;
        }
        upstreams.put(node, upstream);
        part.cancel = upstream::close;
        upstream.submit(
                new NodeRequest(KafkaApi.FETCH, call.version(), request, FetchResponseData::new),
                reply -> onReply(node, part, reply));
    }

    private void onReply(int node, NodeFetch part, Reply reply) {
        if (parts.get(node) != part || part.reply != null) {
            if (reply instanceof Reply.Received(_, var onSent)) {
                onSent.run();
            }
            return;
        }
        part.reply = reply;
        respondIfReady();
    }

    private void respondIfReady() {
        boolean isReady =
                parts.values().stream().anyMatch(NodeFetch::hasDataOrError)
                        || parts.values().stream().allMatch(part -> part.reply != null);
        if (isReady) {
            respond();
        }
    }

    private void respond() {
        var call = pendingCall;
        var request = pendingRequest;
        if (call == null || request == null) {
            return;
        }
        pendingCall = null;
        pendingRequest = null;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
        var byPartition = new HashMap<PartitionRef, PartitionData>();
        var onSent = new ArrayList<Runnable>();
        parts.values().removeIf(part -> part.reply != null && collect(part, byPartition, onSent));
        var response = new FetchResponseData();
        for (var topic : request.topics()) {
            var topicResponse =
                    new FetchableTopicResponse()
                            .setTopic(topic.topic())
                            .setTopicId(topic.topicId());
            response.responses().add(topicResponse);
            for (var partition : topic.partitions()) {
                var key = new PartitionRef(topic.topic(), topic.topicId(), partition.partition());
                var data = byPartition.get(key);
                topicResponse
                        .partitions()
                        .add(data == null ? emptyPartition(partition.partition()) : data);
            }
        }
        call.respond(response, () -> onSent.forEach(Runnable::run));
    }

    private record PartitionRef(String topic, Uuid topicId, int partition) {}

    private static boolean collect(
            NodeFetch part, Map<PartitionRef, PartitionData> byPartition, List<Runnable> onSent) {
        switch (part.reply) {
            case Reply.Received(var response, var release) -> {
                onSent.add(release);
                for (var topic : ((FetchResponseData) response).responses()) {
                    for (var data : topic.partitions()) {
                        // Clear the leader hint, because the client must keep using the single
                        // advertised broker.
                        data.setCurrentLeader(new FetchResponseData.LeaderIdAndEpoch());
                        byPartition.put(
                                new PartitionRef(
                                        topic.topic(), topic.topicId(), data.partitionIndex()),
                                data);
                    }
                }
            }
            case Reply.Lost _ -> {
                for (var topic : part.request.topics()) {
                    for (var partition : topic.partitions()) {
                        byPartition.put(
                                new PartitionRef(
                                        topic.topic(), topic.topicId(), partition.partition()),
                                emptyPartition(partition.partition())
                                        .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
                    }
                }
            }
            case null -> throw new IllegalStateException("the node has not replied yet");
        }
        return true;
    }

    /// Returns an empty result, for a partition whose leader has not replied yet.
    private static PartitionData emptyPartition(int partition) {
        return new PartitionData()
                .setPartitionIndex(partition)
                .setHighWatermark(-1)
                .setRecords(MemoryRecords.EMPTY);
    }

    @Override
    public void close() {
        pendingCall = null;
        parts.values().forEach(NodeFetch::discard);
        parts.clear();
        upstreams.values().forEach(UpstreamConnection::close);
        upstreams.clear();
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
