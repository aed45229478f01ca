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

/// The fetches of one client at all nodes. The client is answered as soon as one node has
/// something; the others go on waiting, and what comes of that is for the client's next fetch,
/// which asks them for the same.
///
/// **Threading:** the client connection's event loop.
final class GatewayFetchMultiplexer implements AutoCloseable {

    /// Beyond the client's time, for answers that are on their way.
    private static final long GRACE_MS = 20;

    private final GatewayRouter nodes;
    private final Map<Integer, NodeFetch> parts = new HashMap<>();

    /// One connection a node, with at most one fetch under way.
    private final Map<Integer, UpstreamConnection> upstreams = new HashMap<>();

    private @Nullable KafkaCall pendingCall;
    private @Nullable FetchRequestData pendingRequest;
    private @Nullable Future<?> timer;

    /// What one node was asked.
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

    /// @param byNode what each node is to be asked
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
                        // The one broker that the client knows stays its leader.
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
            case null -> throw new IllegalStateException("no answer yet");
        }
        return true;
    }

    /// Of a node that still waits for news.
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
