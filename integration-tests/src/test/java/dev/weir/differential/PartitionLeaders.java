// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.firstError;
import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.function.Predicate;

/// Moves the leadership of each partition of a topic to another replica, and waits until every node
/// knows the new leaders. This is a setup step of the differential test, which sends the same
/// requests to Kafka and Weir and compares the responses. This class's own requests are not part of
/// the comparison.
final class PartitionLeaders {

    private PartitionLeaders() {}

    static ObjectNode metadataRequest(String topic) {
        return object("topics", list(object("name", topic)));
    }

    /// Waits until every node knows a leader and a full ISR for each partition.
    ///
    /// @return the metadata of the partitions
    static JsonNode await(BrokerClient broker, String topic) {
        return await(
                broker,
                topic,
                partition ->
                        partition.path("isr_nodes").size()
                                == partition.path("replica_nodes").size());
    }

    private static JsonNode await(
            BrokerClient broker, String topic, Predicate<JsonNode> condition) {
        JsonNode partitions = list();
        for (int node : ClusterSequence.NODES) {
            partitions =
                    broker.poll(
                                    "the leaders of " + topic,
                                    () ->
                                            broker.call(
                                                    node,
                                                    ApiKeys.METADATA,
                                                    12,
                                                    metadataRequest(topic)),
                                    response ->
                                            firstError(response) == Errors.NONE
                                                    && response.at("/topics/0/partitions")
                                                            .valueStream()
                                                            .allMatch(condition))
                            .at("/topics/0/partitions");
        }
        return partitions;
    }

    /// Makes the next replica of each partition its leader, and waits until every node knows it.
    static void move(BrokerClient broker, String topic) {
        var assignments = list();
        var leaders = new HashMap<JsonNode, JsonNode>();
        for (var partition : await(broker, topic)) {
            var replicas = new ArrayList<>(partition.path("replica_nodes").valueStream().toList());
            Collections.rotate(replicas, -1 - replicas.indexOf(partition.path("leader_id")));
            var index = partition.path("partition_index");
            assignments.add(object("partition_index", index, "replicas", replicas));
            leaders.put(index, replicas.getFirst());
        }
        var body =
                object(
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS,
                        "topics",
                        list(object("name", topic, "partitions", assignments)),
                        "topic_partitions",
                        list(object("topic", topic, "partitions", leaders.keySet())));
        broker.poll(
                "a reassignment of " + topic,
                () -> broker.call(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, body),
                response -> firstError(response) == Errors.NONE);
        await(
                broker,
                topic,
                each ->
                        each.at("/replica_nodes/0")
                                .equals(leaders.get(each.path("partition_index"))));
        broker.poll(
                "an election in " + topic,
                () -> broker.call(ApiKeys.ELECT_LEADERS, 2, body),
                response ->
                        response.findValues("error_code").stream()
                                .allMatch(
                                        code ->
                                                code.asInt() == 0
                                                        || code.asInt()
                                                                == Errors.ELECTION_NOT_NEEDED
                                                                        .code()));
        await(
                broker,
                topic,
                each -> each.path("leader_id").equals(leaders.get(each.path("partition_index"))));
    }
}
