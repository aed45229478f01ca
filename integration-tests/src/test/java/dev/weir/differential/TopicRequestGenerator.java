// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;

import com.fasterxml.jackson.databind.JsonNode;

import org.apache.kafka.common.protocol.ApiKeys;

import java.util.ArrayList;
import java.util.Map;

/// Generates requests that create, describe, grow and delete topics.
final class TopicRequestGenerator {

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;

    TopicRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
    }

    void run() {
        topics.create("a", choices.between(1, 3), Map.of());
        for (int i = 0; i < 30; i++) {
            choices.<Runnable>oneOf(
                            this::create,
                            this::create,
                            this::delete,
                            this::addPartitions,
                            this::metadata,
                            this::metadata,
                            this::describePartitions,
                            this::electLeaders,
                            this::reassign,
                            this::describeLogDirs)
                    .run();
        }
    }

    private void create() {
        var name =
                choices.usually(
                        sequence.name(choices.oneOf("a", "b", "c.d", "E_9")),
                        sequence.name("c_d"),
                        "",
                        ".",
                        "..",
                        sequence.name("a/b"),
                        sequence.name("é"),
                        sequence.name(249),
                        sequence.name(250),
                        "__cluster_metadata");
        topics.registerCandidate(name);
        var topic =
                object(
                        "name",
                        name,
                        "num_partitions",
                        choices.usually(choices.oneOf(1, 2, -1), 0, -2, Integer.MIN_VALUE),
                        "replication_factor",
                        choices.usually(choices.oneOf(1, -1), 0, -2, 2, 32767),
                        "configs",
                        choices.flag()
                                ? list()
                                : list(ConfigRequestGenerator.topicConfig(choices)));
        if (topic.at("/configs/0/value").isNull()) {
            // With an existing name there would be two errors to choose from.
            topic.put("name", sequence.name("new"));
        }
        boolean isValidation = choices.percent(40) || name.endsWith("c_d");
        if (choices.percent(20)) {
            var first = object("partition_index", 0, "broker_ids", replicas());
            var second =
                    object(
                            "partition_index",
                            choices.usually(1, 0, 2, -1),
                            "broker_ids",
                            replicas());
            topic.setAll(
                    object(
                            "num_partitions",
                            choices.usually(-1, 1),
                            "replication_factor",
                            choices.usually(-1, 1),
                            "assignments",
                            choices.oneOf(list(first), list(first, second), list(second, first))));
        }
        var body =
                object(
                        "topics",
                        choices.listOf(topic),
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS,
                        "validate_only",
                        isValidation);
        refreshIfChanged(body, sequence.exchange(ApiKeys.CREATE_TOPICS, body));
    }

    private void delete() {
        var topic = topics.topic();
        var entry =
                choices.usually(
                        choices.flag()
                                ? object("name", topic.name())
                                : object("topic_id", topic.id()),
                        object(),
                        object("name", topic.name(), "topic_id", topic.id()));
        int version = sequence.version(ApiKeys.DELETE_TOPICS);
        var body =
                object(
                        version < 6 ? "topic_names" : "topics",
                        choices.listOf(version < 6 ? topic.name() : entry),
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS);
        refreshIfChanged(body, sequence.exchange(ApiKeys.DELETE_TOPICS, version, body));
    }

    private void addPartitions() {
        var topic = topics.topic();
        int count = topic.partitions();
        var entry =
                object(
                        "name",
                        topic.name(),
                        "count",
                        choices.usually(count + 1, count, count - 1, 0, -1));
        boolean isValidation = choices.flag();
        if (choices.percent(30)) {
            var added = object("broker_ids", replicas());
            entry.set("assignments", choices.usually(list(added), list(), list(added, added)));
        }
        var body =
                object(
                        "topics",
                        choices.listOf(entry),
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS,
                        "validate_only",
                        isValidation);
        refreshIfChanged(body, sequence.exchange(ApiKeys.CREATE_PARTITIONS, body));
    }

    private void refreshIfChanged(JsonNode body, JsonNode response) {
        if (!body.path("validate_only").asBoolean() && JsonTreeUtils.hasSuccess(response)) {
            topics.refresh();
        }
    }

    private void metadata() {
        int version = sequence.version(ApiKeys.METADATA);
        var topic = topics.topic();
        var entry =
                version >= 12 && choices.flag()
                        ? object("topic_id", topic.id())
                        : object("name", topic.name());
        if (version >= 10) {
            entry =
                    choices.usually(
                            entry,
                            object(),
                            object("topic_id", topic.id()),
                            object("name", topic.name(), "topic_id", topic.id()));
        }
        sequence.exchange(
                ApiKeys.METADATA,
                version,
                object(
                        "topics", choices.percent(10) ? null : choices.listOf(entry),
                        "allow_auto_topic_creation", choices.flag(),
                        "include_cluster_authorized_operations", choices.flag(),
                        "include_topic_authorized_operations", choices.flag()));
    }

    private void describePartitions() {
        var names =
                new ArrayList<>(
                        topics.existing().stream().map(SequenceTopicTracker.Topic::name).toList());
        var target = topics.target();
        names.add(target.name());
        var cursor =
                object(
                        "topic_name",
                        choices.usually(target.name(), sequence.name("other")),
                        "partition_index",
                        Math.min(target.partition(), 9));
        sequence.exchange(
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                object(
                        "topics", names.stream().map(name -> object("name", name)).toList(),
                        "response_partition_limit",
                                choices.usually(
                                        choices.oneOf(1, 2, 3, 2000), 0, -1, Integer.MAX_VALUE),
                        "cursor", choices.flag() ? null : cursor));
    }

    private void electLeaders() {
        var target = topics.target();
        sequence.exchange(
                ApiKeys.ELECT_LEADERS,
                object(
                        "election_type",
                        choices.usually(choices.between(0, 1), 2, -1),
                        "topic_partitions",
                        choices.percent(10) ? null : topics.select(target, target.partition()),
                        "timeout_ms",
                        SequenceTopicTracker.TIMEOUT_MS));
    }

    private void reassign() {
        var target = topics.target();
        if (choices.flag()) {
            sequence.exchange(
                    ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                    object(
                            "timeout_ms",
                            SequenceTopicTracker.TIMEOUT_MS,
                            "topics",
                            choices.flag() ? null : topics.select(target, target.partition())));
            return;
        }
        var partition =
                object(
                        "partition_index",
                        target.partition(),
                        "replicas",
                        choices.flag() ? null : replicas());
        sequence.exchange(
                ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                object(
                        "timeout_ms", SequenceTopicTracker.TIMEOUT_MS,
                        "allow_replication_factor_change", choices.flag(),
                        "topics", topics.select(target, partition)));
    }

    private JsonNode replicas() {
        return choices.usually(list(1), list(), list(9), list(1, 1), list(-1));
    }

    private void describeLogDirs() {
        var target = topics.target();
        sequence.exchange(
                ApiKeys.DESCRIBE_LOG_DIRS,
                object(
                        "topics",
                        choices.percent(10) ? null : topics.select(target, target.partition())));
    }
}
