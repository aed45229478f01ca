// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

import java.util.List;
import java.util.Map;

/// Generates requests that read and change configurations. Changes to a broker's configuration are
/// only validated, because they would affect the other sequences.
final class ConfigRequestGenerator {

    static final int TOPIC = 2;
    static final int BROKER = 4;
    static final int BROKER_LOGGER = 8;
    static final int CLIENT_METRICS = 16;
    static final int GROUP = 32;

    private static final String MAX = Long.toString(Long.MAX_VALUE);

    /// Each key is followed by valid values.
    private static final List<List<String>> TOPIC_CONFIGS =
            List.of(
                    List.of(
                            "cleanup.policy",
                            "delete",
                            "compact",
                            "compact,delete",
                            "delete, compact"),
                    List.of("compression.type", "producer", "gzip", "zstd", "uncompressed"),
                    List.of("compression.gzip.level", "1", "9"),
                    List.of("delete.retention.ms", "0", "1000", MAX),
                    List.of("errors.deadletterqueue.group.enable", "true", "false"),
                    List.of("file.delete.delay.ms", "0", "1000"),
                    List.of("flush.messages", "1", MAX),
                    List.of("flush.ms", "0", MAX),
                    List.of("index.interval.bytes", "4096", "65536"),
                    List.of("max.compaction.lag.ms", "100000", MAX),
                    List.of("max.decompressed.message.bytes", "1000", "67108864", "2147483639"),
                    List.of("max.message.bytes", "0", "1000", "2000000"),
                    List.of("message.timestamp.after.max.ms", "0", MAX),
                    List.of("message.timestamp.before.max.ms", "0", MAX),
                    List.of("message.timestamp.type", "CreateTime", "LogAppendTime"),
                    List.of("min.cleanable.dirty.ratio", "0.01", "0.5", "1"),
                    List.of("min.compaction.lag.ms", "0", "1000", "200000"),
                    List.of("min.insync.replicas", "1", "2"),
                    List.of("preallocate", "false", "FALSE"),
                    List.of("remote.copy.lag.bytes", "-1", "0", MAX),
                    List.of("remote.copy.lag.ms", "-1", "0", MAX),
                    List.of("retention.bytes", "-1", "0", MAX),
                    List.of("retention.ms", "-1", "0", " 1000 ", "+5", MAX),
                    List.of("segment.bytes", "1048576", "1073741824"),
                    List.of("segment.index.bytes", "1024", "10485760"),
                    List.of("segment.jitter.ms", "0", "1000"),
                    List.of("segment.ms", "1", MAX),
                    List.of("unclean.leader.election.enable", "false", "true"));

    private static final List<List<String>> GROUP_CONFIGS =
            List.of(
                    List.of("consumer.session.timeout.ms", "45000", "60000"),
                    List.of("consumer.heartbeat.interval.ms", "5000", "15000"),
                    List.of("errors.deadletterqueue.topic.name", "dlq.jobs", "jobs", "__jobs"),
                    List.of("errors.deadletterqueue.copy.record.enable", "true", "false"));

    private static final List<List<String>> BROKER_CONFIGS =
            List.of(
                    List.of("log.retention.ms", "1000", "-1"),
                    List.of("log.cleanup.policy", "compact", "delete"),
                    List.of("message.max.bytes", "2000000"));

    private final RequestSequence sequence;
    private final RandomChoices choices;
    private final SequenceTopicTracker topics;

    ConfigRequestGenerator(RequestSequence sequence, SequenceTopicTracker topics) {
        this.sequence = sequence;
        this.choices = sequence.choices();
        this.topics = topics;
    }

    static ObjectNode topicConfig(RandomChoices choices) {
        return config(choices, TOPIC_CONFIGS);
    }

    private static ObjectNode config(RandomChoices choices, List<List<String>> configs) {
        var config = choices.from(configs);
        var value = choices.from(config.subList(1, config.size()));
        return object(
                "name", choices.usually(config.getFirst(), "no.such.key", ""),
                "value",
                        choices.usually(
                                value,
                                null,
                                "",
                                "text",
                                "-2",
                                "-1",
                                "0",
                                "1.5",
                                "2147483647",
                                MAX + "0"));
    }

    void run() {
        topics.create("a", 1, choices.flag() ? Map.of() : Map.of("retention.ms", "5000"));
        for (int i = 0; i < 30; i++) {
            choices.<Runnable>oneOf(
                            this::describe,
                            this::describe,
                            this::alter,
                            this::alter,
                            this::listResources)
                    .run();
        }
    }

    private ObjectNode resource() {
        int type = choices.usually(choices.oneOf(TOPIC, TOPIC, TOPIC, TOPIC, BROKER, GROUP), 0, 99);
        var name =
                switch (type) {
                    case BROKER -> choices.usually(choices.oneOf("1", ""), "9", "text");
                    case GROUP -> choices.usually(sequence.name("group"), "");
                    default -> topics.topic().name();
                };
        return object("resource_type", type, "resource_name", name);
    }

    private static List<List<String>> configsOf(JsonNode resource) {
        return switch (resource.path("resource_type").asInt()) {
            case BROKER -> BROKER_CONFIGS;
            case GROUP -> GROUP_CONFIGS;
            default -> TOPIC_CONFIGS;
        };
    }

    private void describe() {
        var resource = resource();
        var key = choices.from(configsOf(resource)).getFirst();
        boolean isAll = resource.path("resource_type").asInt() != BROKER && choices.flag();
        resource.set(
                "configuration_keys",
                isAll
                        ? tree(null)
                        : choices.usually(list(key), list("no.such.key"), list(key, key)));
        describe(choices.listOf(resource));
    }

    private void describe(JsonNode resources) {
        sequence.exchange(
                ApiKeys.DESCRIBE_CONFIGS,
                object(
                        "resources",
                        resources,
                        "include_synonyms",
                        choices.flag(),
                        "include_documentation",
                        choices.percent(10)));
    }

    private void alter() {
        var api =
                choices.oneOf(
                        ApiKeys.ALTER_CONFIGS,
                        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                        ApiKeys.INCREMENTAL_ALTER_CONFIGS);
        var resource = resource();
        var config = config(choices, configsOf(resource));
        if (api == ApiKeys.INCREMENTAL_ALTER_CONFIGS) {
            boolean isList = config.path("name").asText().endsWith("cleanup.policy");
            int operation = isList ? choices.between(0, 3) : choices.oneOf(0, 0, 1);
            config.set("config_operation", tree(choices.usually(operation, 2, 3, 4, -1)));
        }
        resource.set("configs", choices.listOf(config));
        boolean isBroker = resource.path("resource_type").asInt() == BROKER;
        boolean isValidation = isBroker || choices.percent(60);
        // Kafka never responds to an AlterConfigs request that names a resource twice.
        var resources =
                isBroker || api == ApiKeys.ALTER_CONFIGS
                        ? list(resource)
                        : choices.listOf(resource);
        var response =
                sequence.exchange(
                        api, object("resources", resources, "validate_only", isValidation));
        if (!isValidation && response.at("/responses/0/error_code").asInt(-1) == 0) {
            topics.awaitChange();
            describe(list(resource));
        }
    }

    private void listResources() {
        int type =
                choices.usually(
                        choices.oneOf(TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP), 0, 99);
        sequence.exchange(
                ApiKeys.LIST_CONFIG_RESOURCES, object("resource_types", choices.listOf(type)));
    }
}
