// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/// Tracks the topics of one sequence and chooses the partitions that requests refer to. Not
/// thread-safe.
final class SequenceTopicTracker {

    static final String UNKNOWN_ID = new Uuid(7, 7).toString();
    static final int TIMEOUT_MS = 30_000;

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final MetadataBarrier barrier;
    private final Set<String> candidates = new TreeSet<>();
    private final List<Topic> existing = new ArrayList<>();

    /// @param id a symbol, or a literal id if the topic does not exist
    record Topic(String name, String id, int partitions) {}

    /// A partition, which may not exist.
    record Target(String name, String id, int partition) {}

    SequenceTopicTracker(RequestSequence sequence, MetadataBarrier barrier) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.barrier = barrier;
    }

    static ObjectNode createRequest(String name, int partitions, Map<String, String> configs) {
        var entries =
                new TreeMap<>(configs)
                        .entrySet().stream()
                                .map(
                                        config ->
                                                object(
                                                        "name",
                                                        config.getKey(),
                                                        "value",
                                                        config.getValue()))
                                .toList();
        var topic =
                object(
                        "name",
                        name,
                        "num_partitions",
                        partitions,
                        "replication_factor",
                        1,
                        "configs",
                        entries);
        return object("topics", list(topic), "timeout_ms", TIMEOUT_MS);
    }

    static ObjectNode deleteRequest(Collection<String> names) {
        return object("topic_names", names, "timeout_ms", TIMEOUT_MS);
    }

    /// Creates a valid topic on both brokers and waits until it can be used.
    void create(String suffix, int partitions, Map<String, String> configs) {
        var name = sequence.name(suffix);
        registerCandidate(name);
        sequence.exchange(ApiKeys.CREATE_TOPICS, createRequest(name, partitions, configs));
        refresh();
    }

    /// Registers a name that a request may create.
    void registerCandidate(String name) {
        if (name.startsWith(sequence.name(""))) {
            candidates.add(name);
        }
    }

    /// Waits until Kafka has applied the preceding change. Weir needs no such wait.
    void awaitChange() {
        barrier.await();
    }

    /// Waits until the preceding change is applied and all partitions have a leader.
    void refresh() {
        awaitChange();
        existing.clear();
        for (var topic : sequence.learnTopics(candidates)) {
            if (topic.path("error_code").asInt() == 0) {
                existing.add(
                        new Topic(
                                topic.path("name").asText(),
                                topic.path("topic_id").asText(),
                                topic.path("partitions").size()));
            }
        }
        existing.sort(Comparator.comparing(Topic::name));
        var topics = list();
        for (var topic : existing) {
            var partitions =
                    IntStream.range(0, topic.partitions())
                            .mapToObj(index -> object("partition_index", index, "timestamp", -1))
                            .toList();
            topics.add(object("name", topic.name(), "partitions", partitions));
        }
        var body = object("replica_id", -1, "topics", topics);
        for (var broker : sequence.brokers()) {
            broker.await(
                    "the leaders of " + existing,
                    () ->
                            broker
                                    .call(ApiKeys.LIST_OFFSETS, 1, body)
                                    .findValues("error_code")
                                    .stream()
                                    .allMatch(code -> code.asInt() == 0));
        }
    }

    List<Topic> existing() {
        return existing;
    }

    /// Returns an existing topic or, as a boundary case, an unknown or invalid one.
    Topic topic() {
        if (existing.isEmpty() || choices.boundary()) {
            var unknown = sequence.name("unknown");
            return new Topic(
                    choices.oneOf(
                            unknown, unknown, "", "..", sequence.name("a b"), sequence.name(250)),
                    UNKNOWN_ID,
                    1);
        }
        return choices.from(existing);
    }

    /// Returns an existing partition or, as a boundary case, one that does not exist.
    Target target() {
        var topic = topic();
        int partition =
                choices.usually(
                        choices.between(0, topic.partitions() - 1),
                        topic.partitions(),
                        -1,
                        Integer.MAX_VALUE);
        return new Target(topic.name(), topic.id(), partition);
    }

    /// Returns the topic list of a request for one partition. Each element has the fields of all
    /// APIs and versions that name a topic and its partitions.
    ///
    /// @param partition an object or a partition number
    ArrayNode select(Target target, Object partition) {
        var partitions = choices.listOf(partition);
        var entries = choices.listOf(entry(target, partitions));
        if (entries.size() == 1 && choices.percent(15)) {
            // An entry that fails must not affect the others.
            entries.add(entry(missing(), list(partition)));
        }
        return entries;
    }

    /// Returns a partition of a topic that never exists.
    Target missing() {
        return new Target(sequence.name("missing"), new Uuid(8, 8).toString(), 0);
    }

    static ObjectNode entry(Target target, JsonNode partitions) {
        return object(
                "name", target.name(),
                "topic", target.name(),
                "topic_id", target.id(),
                "partitions", partitions,
                "partition_indexes", partitions);
    }

    /// Deletes the topics from both brokers without comparing the responses.
    void deleteAll() {
        if (!candidates.isEmpty()) {
            sequence.brokers()
                    .forEach(
                            broker ->
                                    broker.call(
                                            ApiKeys.DELETE_TOPICS, 5, deleteRequest(candidates)));
        }
    }
}
