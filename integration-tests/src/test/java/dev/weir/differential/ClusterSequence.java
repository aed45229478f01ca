// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.firstError;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.function.Function;

/// Sends the same test requests (a [RequestSequence]) to a Kafka cluster and a Weir cluster, in
/// order to compare the responses. Like a real client, it routes each request to the responsible
/// node, such as the group coordinator, and retries after retriable errors. Closing it deletes the
/// topics that the sequence used. Not thread-safe.
final class ClusterSequence implements AutoCloseable {

    static final List<Integer> NODES = List.of(1, 2, 3);

    /// The length of a timeout that is meant to expire.
    static final int SHORT_TIMEOUT_MS = 8_000;

    /// Chooses the node of a cluster that receives a request.
    interface Route {
        int node(BrokerClient broker);
    }

    private final RequestSequence sequence;
    private final Phaser round;
    private final List<String> topics = new ArrayList<>();

    /// @param round moves the coordinators when it advances
    ClusterSequence(RequestSequence sequence, Phaser round) {
        this.sequence = sequence;
        this.round = round;
        sequence.brokers().forEach(BrokerClient::discoverNodes);
    }

    RequestSequence sequence() {
        return sequence;
    }

    /// Returns the name for a topic that is deleted at the end.
    String topicName(String suffix) {
        topics.add(sequence.name(suffix));
        return topics.getLast();
    }

    Route anyNode() {
        int node = sequence.choices().from(NODES);
        return _ -> node;
    }

    static Route groupCoordinator(String group) {
        return coordinator(object("key", group, "key_type", 0));
    }

    static Route transactionCoordinator(String id) {
        return coordinator(object("key", id, "key_type", 1));
    }

    private static Route coordinator(ObjectNode body) {
        return broker ->
                broker.poll(
                                "a coordinator",
                                () -> broker.call(ApiKeys.FIND_COORDINATOR, 2, body),
                                JsonTreeUtils::hasSuccess)
                        .path("node_id")
                        .asInt();
    }

    void reconnect() {
        sequence.brokers().forEach(BrokerClient::disconnectAll);
    }

    /// Blocks until every group and transactional id has another coordinator.
    void moveCoordinators() {
        if (round.arriveAndAwaitAdvance() < 0) {
            throw new RequestSequence.DivergedException();
        }
    }

    /// Compares the final responses to a request at a random version, and returns Kafka's.
    JsonNode exchange(Route route, ApiKeys api, ObjectNode body) {
        return exchange(route, api, sequence.version(api), body);
    }

    JsonNode exchange(Route route, ApiKeys api, int version, ObjectNode body) {
        var request = new GeneratedRequest(api, version, body);
        return compare(request, broker -> call(broker, route, request));
    }

    /// Compares the first responses, for a request that may go to the wrong node on purpose.
    void exchangeOnce(Route route, ApiKeys api, int version, ObjectNode body) {
        compare(
                new GeneratedRequest(api, version, body),
                broker -> broker.call(route.node(broker), api, version, body));
    }

    /// Compares the responses that `call` obtains from each cluster, and returns Kafka's.
    JsonNode compare(GeneratedRequest request, Function<BrokerClient, ObjectNode> call) {
        return sequence.compare(request, call.andThen(ClusterSequence::normalize));
    }

    /// Returns the first response that a client would not retry.
    static ObjectNode call(BrokerClient broker, Route route, GeneratedRequest request) {
        return broker.poll(
                "a final response to " + request.api(),
                () ->
                        broker.call(
                                route.node(broker),
                                request.api(),
                                request.version(),
                                request.body()),
                response -> !isRetried(request, firstError(response)));
    }

    private static boolean isRetried(GeneratedRequest request, Errors error) {
        return switch (error) {
            case NOT_COORDINATOR,
                    COORDINATOR_NOT_AVAILABLE,
                    COORDINATOR_LOAD_IN_PROGRESS,
                    NOT_ENOUGH_REPLICAS ->
                    true;
            case CONCURRENT_TRANSACTIONS ->
                    switch (request.api()) {
                        // kafkajs, which sends versions 0 and 1, does not repeat these.
                        case END_TXN, ADD_OFFSETS_TO_TXN -> request.version() >= 2;
                        case PRODUCE -> request.version() >= 12;
                        default -> true;
                    };
            default -> false;
        };
    }

    /// Replaces the values that depend on a cluster's elections and on how it counts epochs.
    private static ObjectNode normalize(ObjectNode response) {
        for (var field : List.of("controller_id", "producer_epoch", "coordinator_epoch")) {
            for (var parent : response.findParents(field)) {
                if (parent.path(field).asInt() >= 0) {
                    ((ObjectNode) parent).put(field, "<known>");
                }
            }
        }
        for (var batch : response.findParents("is_control")) {
            if (batch.path("is_control").asBoolean()
                    && batch.at("/entries/0") instanceof ObjectNode marker) {
                // The value is the coordinator's epoch. The key says whether the marker commits.
                marker.put("record_value", marker.path("record_value").asText().length());
            }
        }
        return response;
    }

    @Override
    public void close() {
        for (var broker : sequence.brokers()) {
            broker.call(ApiKeys.DELETE_TOPICS, 5, SequenceTopicTracker.deleteRequest(topics));
        }
    }
}
