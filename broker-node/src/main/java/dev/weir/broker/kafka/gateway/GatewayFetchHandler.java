// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.Map;
import java.util.TreeMap;

/// Handles `Fetch` in gateway mode by fetching from the leaders of all requested partitions in
/// parallel. Fetch sessions are not supported.
final class GatewayFetchHandler implements KafkaApiHandler<FetchRequestData> {

    private final GatewayRouter nodes;

    GatewayFetchHandler(GatewayRouter nodes) {
        this.nodes = nodes;
    }

    @Override
    public void handle(FetchRequestData request, KafkaCall call) {
        if (request.sessionId() != 0) {
            call.respond(
                    new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
            return;
        }
        call.connectionAttribute(
                        GatewayFetchMultiplexer.class, () -> new GatewayFetchMultiplexer(nodes))
                .fetch(request, split(request), call);
    }

    private Map<Integer, FetchRequestData> split(FetchRequestData request) {
        var parts = new TreeMap<Integer, FetchRequestData>();
        for (var topic : request.topics()) {
            var byNode = new TreeMap<Integer, FetchTopic>();
            for (var partition : topic.partitions()) {
                int node = nodes.leader(topic.topic(), topic.topicId(), partition.partition());
                byNode.computeIfAbsent(
                                node,
                                _ ->
                                        new FetchTopic()
                                                .setTopic(topic.topic())
                                                .setTopicId(topic.topicId()))
                        .partitions()
                        .add(partition);
            }
            byNode.forEach(
                    (node, part) ->
                            parts.computeIfAbsent(node, _ -> empty(request)).topics().add(part));
        }
        return parts;
    }

    private static FetchRequestData empty(FetchRequestData request) {
        // Omit the session and the client's rack id, so that the leader serves a full fetch.
        return new FetchRequestData()
                .setMaxWaitMs(request.maxWaitMs())
                .setMinBytes(request.minBytes())
                .setMaxBytes(request.maxBytes())
                .setIsolationLevel(request.isolationLevel())
                .setSessionEpoch(-1);
    }
}
