// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

import java.util.List;

/// Replaces the values in one broker's responses that legitimately differ between clusters, such as
/// ids, ports and the current time. All other fields are compared unchanged.
final class ResponseNormalizer {

    private static final String ZERO_ID = Uuid.ZERO_UUID.toString();

    private final BrokerClient broker;
    private final String prefix;
    private final long startMs;

    /// @param prefix the start of all topic and group names of the sequence
    /// @param startMs the start of the run; generated timestamps are earlier or much later
    ResponseNormalizer(BrokerClient broker, String prefix, long startMs) {
        this.broker = broker;
        this.prefix = prefix;
        this.startMs = startMs;
    }

    /// Creates symbols for the ids that the broker assigned in this response.
    void learn(GeneratedRequest request, JsonNode response, int step) {
        var symbols = broker.symbols();
        var origin = Integer.toString(step);
        switch (request.api()) {
            case CREATE_TOPICS, METADATA -> {
                for (var topic : response.path("topics")) {
                    var id = topic.path("topic_id");
                    if (topic.path("error_code").asInt() == 0
                            && !id.asText(ZERO_ID).equals(ZERO_ID)) {
                        symbols.learn("topic", origin + ":" + topic.path("name").asText(), id);
                    }
                }
            }
            case INIT_PRODUCER_ID -> {
                if (response.path("producer_id").asLong(-1) >= 0) {
                    symbols.learn("producer", origin, response.get("producer_id"));
                }
            }
            case FETCH -> {
                if (response.path("session_id").asInt() != 0) {
                    symbols.learn("session", origin, response.get("session_id"));
                }
            }
            case JOIN_GROUP, CONSUMER_GROUP_HEARTBEAT -> {
                var id = response.path("member_id");
                if (request.body().path("member_id").asText().isEmpty()
                        && !id.asText("").isEmpty()) {
                    symbols.learn("member", origin, id);
                }
            }
            default -> {}
        }
    }

    /// Normalizes a response in place.
    ObjectNode normalize(GeneratedRequest request, ObjectNode response) {
        removeOtherSequences(request, response);
        replaceFields(request.api(), response);
        if (request.api() == ApiKeys.DESCRIBE_GROUPS) {
            // A member whose JoinGroup is still waiting has not received its id yet.
            response.findParents("member_id").stream()
                    .filter(member -> !member.get("member_id").asText().startsWith("<"))
                    .forEach(member -> ((ObjectNode) member).put("member_id", "<joining>"));
        }
        if (request.api() == ApiKeys.CONSUMER_GROUP_DESCRIBE) {
            response.path("groups").forEach(group -> summarizeAssignments((ObjectNode) group));
        }
        return response;
    }

    /// Sequences run concurrently, so a list of all topics or groups is reduced to this sequence's.
    private void removeOtherSequences(GeneratedRequest request, ObjectNode response) {
        var topics = request.body().path("topics");
        switch (request.api()) {
            case METADATA -> {
                if (topics.isNull() || (topics.isEmpty() && request.version() == 0)) {
                    retainOwn(response.path("topics"), "name");
                }
            }
            case LIST_TRANSACTIONS ->
                    retainOwn(response.path("transaction_states"), "transactional_id");
            case LIST_GROUPS -> retainOwn(response.path("groups"), "group_id");
            case DESCRIBE_LOG_DIRS ->
                    response.path("results")
                            .forEach(directory -> retainOwn(directory.path("topics"), "name"));
            case ELECT_LEADERS -> {
                if (request.body().path("topic_partitions").isNull()) {
                    retainOwn(response.path("replica_election_results"), "topic");
                }
            }
            case LIST_CONFIG_RESOURCES -> {
                if (response.path("config_resources") instanceof ArrayNode resources) {
                    resources.removeIf(
                            resource ->
                                    !resource.path("resource_name")
                                            .asText()
                                            .matches("1|" + prefix + ".*"));
                }
            }
            default -> {}
        }
    }

    private void retainOwn(JsonNode list, String field) {
        if (list instanceof ArrayNode array) {
            array.removeIf(element -> !element.path(field).asText().startsWith(prefix));
        }
    }

    private void replaceFields(ApiKeys api, JsonNode node) {
        node.forEach(child -> replaceFields(api, child));
        if (node instanceof ObjectNode object) {
            object.properties()
                    .forEach(
                            field ->
                                    field.setValue(replace(api, field.getKey(), field.getValue())));
        }
    }

    private JsonNode replace(ApiKeys api, String field, JsonNode value) {
        var symbols = broker.symbols();
        return switch (field) {
            case "topic_id" -> symbols.symbol("topic", value);
            case "producer_id" -> symbols.symbol("producer", value);
            case "session_id" -> symbols.symbol("session", value);
            case "member_id", "leader" -> symbols.symbol("member", value);
            case "error_message",
                    "acknowledge_error_message",
                    "batch_index_error_message",
                    "documentation" ->
                    tree("<text>");
            case "cluster_id", "log_dir" -> value.asText("").isEmpty() ? value : tree("<name>");
            case "port" -> {
                boolean isOwn = broker.hasPort(value.asInt());
                yield isOwn || api == ApiKeys.DESCRIBE_QUORUM ? positive(value) : value;
            }
            case "timestamp",
                    "max_timestamp",
                    "log_append_time_ms",
                    "last_timestamp",
                    "transaction_start_time_ms",
                    "last_fetch_timestamp",
                    "last_caught_up_timestamp" -> {
                boolean isNow =
                        value.asLong() >= startMs && value.asLong() <= System.currentTimeMillis();
                yield isNow ? tree("<now>") : value;
            }
            case "total_bytes",
                    "usable_bytes",
                    "member_epoch",
                    "group_epoch",
                    "assignment_epoch",
                    "heartbeat_interval_ms" ->
                    positive(value);
            case "finalized_features_epoch" -> value.asLong() >= 0 ? tree("<known>") : value;
            case "leader_epoch", "high_watermark", "log_end_offset" ->
                    api == ApiKeys.DESCRIBE_QUORUM ? positive(value) : value;
            case "replica_directory_id" -> tree("<id>");
            default -> value;
        };
    }

    private static JsonNode positive(JsonNode value) {
        return value.asLong() > 0 ? tree("<positive>") : value;
    }

    /// The protocol does not say which member gets which partition. With several members, only the
    /// partitions of the whole group are compared, including any that are assigned twice.
    private static void summarizeAssignments(ObjectNode group) {
        if (group.path("members").size() < 2) {
            return;
        }
        for (var field : List.of("assignment", "target_assignment")) {
            var partitions = group.putArray(field);
            for (var member : group.path("members")) {
                for (var topic : ((ObjectNode) member).remove(field).path("topic_partitions")) {
                    for (var partition : topic.path("partitions")) {
                        partitions.add(topic.path("topic_name").asText() + "-" + partition);
                    }
                }
            }
        }
    }
}
