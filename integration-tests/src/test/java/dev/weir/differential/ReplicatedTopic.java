// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.firstError;
import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import dev.weir.differential.ClusterSequence.Route;

import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/// A topic for the tests that send the same requests to a Kafka cluster and a Weir cluster and
/// compare the responses. The topic has the same replica assignment in both clusters. For each
/// partition, one of the three nodes is the leader, one is a follower, and one has no replica. Not
/// thread-safe.
final class ReplicatedTopic {

    static final int PARTITIONS = 2;

    private final ClusterSequence cluster;
    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final String name;
    private final String id;

    /// For each partition: the leader, the follower and the remaining node.
    private final List<List<Integer>> nodes = new ArrayList<>();

    private final int[] endOffsets = new int[PARTITIONS];

    /// Creates the topic, and waits until it can be used.
    ReplicatedTopic(ClusterSequence cluster, String suffix) {
        this.cluster = cluster;
        sequence = cluster.sequence();
        choices = sequence.choices();
        name = cluster.topicName(suffix);
        var assignments = list();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            var order = new ArrayList<>(ClusterSequence.NODES);
            Collections.rotate(order, choices.between(0, 2));
            nodes.add(order);
            assignments.add(
                    object("partition_index", partition, "broker_ids", order.subList(0, 2)));
        }
        var topic =
                object(
                        "name",
                        name,
                        "num_partitions",
                        -1,
                        "replication_factor",
                        -1,
                        "assignments",
                        assignments);
        // Later versions return the configuration, which the test of one node compares.
        cluster.exchange(
                cluster.anyNode(),
                ApiKeys.CREATE_TOPICS,
                4,
                object("topics", list(topic), "timeout_ms", SequenceTopicTracker.TIMEOUT_MS));
        sequence.brokers().forEach(broker -> PartitionLeaders.await(broker, name));
        id = sequence.learnTopics(List.of(name)).at("/0/topic_id").asText();
        awaitEndOffsets();
    }

    String name() {
        return name;
    }

    int anyPartition() {
        return choices.between(0, PARTITIONS - 1);
    }

    Route leader(int partition) {
        return _ -> nodes.get(partition).get(0);
    }

    Route follower(int partition) {
        return _ -> nodes.get(partition).get(1);
    }

    Route nonReplica(int partition) {
        return _ -> nodes.get(partition).get(2);
    }

    int endOffset(int partition) {
        return endOffsets[partition];
    }

    /// Notes records or markers that both clusters have appended or are about to append.
    void onAppended(int partition, int count) {
        endOffsets[partition] += count;
    }

    /// Waits until the leaders have committed all records and markers, and report a stable offset.
    void awaitEndOffsets() {
        for (var broker : sequence.brokers()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                int node = leader(partition).node(broker);
                int end = endOffsets[partition];
                var body = readRequest(partition, 0);
                broker.poll(
                        "offset " + end + " of " + name,
                        () -> broker.call(node, ApiKeys.LIST_OFFSETS, 5, body),
                        response -> response.findPath("offset").asLong(-1) >= end);
                body.put("isolation_level", 1);
                broker.poll(
                        "the stable offset of " + name,
                        () -> broker.call(node, ApiKeys.LIST_OFFSETS, 5, body),
                        JsonTreeUtils::hasSuccess);
            }
        }
    }

    /// Returns whether a partition on Kafka has more offsets than its records and markers need.
    ///
    /// Kafka can write a marker twice if the transaction ends while its coordinator moves. Weir
    /// writes one, so the later offsets differ and the sequence cannot be compared any further.
    boolean hasExtraOffsetsOnKafka() {
        var kafka = sequence.kafka();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int node = leader(partition).node(kafka);
            var response = kafka.call(node, ApiKeys.LIST_OFFSETS, 5, readRequest(partition, 0));
            if (response.findPath("offset").asLong() > endOffsets[partition]) {
                return true;
            }
        }
        return false;
    }

    /// Swaps the leader and the follower of each partition.
    void moveLeaders() {
        sequence.brokers().forEach(broker -> PartitionLeaders.move(broker, name));
        nodes.forEach(order -> Collections.swap(order, 0, 1));
        awaitEndOffsets();
        // Kafka updates its metadata before its replicas.
        var kafka = sequence.kafka();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int node = follower(partition).node(kafka);
            var body = readRequest(partition, 0);
            kafka.poll(
                    "the follower of " + name,
                    () -> kafka.call(node, ApiKeys.LIST_OFFSETS, 5, body),
                    response -> firstError(response) == Errors.NOT_LEADER_OR_FOLLOWER);
        }
    }

    /// Returns the topic list of a request for one partition, with the fields of all APIs.
    ArrayNode select(int partition, ObjectNode fields) {
        fields.setAll(
                object("partition", partition, "partition_index", partition, "index", partition));
        return list(
                object(
                        "name",
                        name,
                        "topic",
                        name,
                        "topic_id",
                        id,
                        "partitions",
                        list(fields),
                        "partition_data",
                        list(fields),
                        "partition_indexes",
                        list(partition)));
    }

    /// Returns a body for Fetch, ListOffsets, OffsetForLeaderEpoch, DescribeProducers and
    /// DeleteRecords.
    ObjectNode readRequest(int partition, long offset) {
        var fields =
                object(
                        "current_leader_epoch",
                        -1,
                        "timestamp",
                        -1,
                        "offset",
                        offset,
                        "fetch_offset",
                        offset,
                        "last_fetched_epoch",
                        -1,
                        "log_start_offset",
                        -1,
                        "partition_max_bytes",
                        1 << 20);
        return object(
                "replica_id",
                -1,
                "max_bytes",
                1 << 20,
                "session_epoch",
                -1,
                "timeout_ms",
                SequenceTopicTracker.TIMEOUT_MS,
                "topics",
                select(partition, fields));
    }

    ObjectNode produceRequest(int partition, GeneratedBatch batch) {
        return object(
                "acks",
                -1,
                "timeout_ms",
                SequenceTopicTracker.TIMEOUT_MS,
                "topic_data",
                select(partition, object("records", batch)));
    }

    /// Returns the topic list of a request that commits a random offset.
    ArrayNode offsetToCommit() {
        return select(
                anyPartition(),
                object(
                        "committed_offset",
                        choices.between(0, 99),
                        "committed_leader_epoch",
                        -1,
                        "committed_metadata",
                        ""));
    }

    List<SimpleRecord> records() {
        return Stream.generate(
                        () ->
                                new SimpleRecord(
                                        sequence.startMs() - 60_000,
                                        ("value" + choices.between(0, 999)).getBytes(UTF_8)))
                .limit(choices.between(1, 3))
                .toList();
    }

    /// Compares a Fetch and a ListOffsets at the leader, with a random isolation level.
    void read(int partition) {
        var body =
                readRequest(
                                partition,
                                choices.flag() ? 0 : choices.between(0, endOffsets[partition]))
                        .put("isolation_level", choices.oneOf(0, 1, 1));
        cluster.exchange(leader(partition), ApiKeys.FETCH, body);
        cluster.exchange(leader(partition), ApiKeys.LIST_OFFSETS, body);
    }

    /// Compares a group's committed offset for a random partition.
    void fetchOffset(String group) {
        var entry =
                object(
                        "group_id",
                        group,
                        "member_epoch",
                        -1,
                        "topics",
                        select(anyPartition(), object()));
        var body = entry.deepCopy().put("require_stable", choices.flag());
        body.set("groups", list(entry));
        cluster.exchange(ClusterSequence.groupCoordinator(group), ApiKeys.OFFSET_FETCH, body);
    }
}
