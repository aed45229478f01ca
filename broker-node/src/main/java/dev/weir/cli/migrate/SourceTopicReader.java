// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The topics of the cluster that is copied. One thread.
final class SourceTopicReader {

    /// What Kafka keeps for itself. Other names with two underscores are those of programs.
    private static final Set<String> INTERNAL_TOPICS =
            Set.of(
                    "__consumer_offsets",
                    "__transaction_state",
                    "__share_group_state",
                    "__cluster_metadata",
                    "__remote_log_metadata");

    /// Settings that decide which records there are. Where a broker's file has them, they hold for
    /// topics that say nothing, and have to be said here: else records that are kept there for ever
    /// would be deleted here within a minute.
    private static final Set<String> INHERITED_CONFIGS =
            Set.of(
                    "cleanup.policy",
                    "retention.ms",
                    "retention.bytes",
                    "delete.retention.ms",
                    "min.compaction.lag.ms",
                    "max.compaction.lag.ms",
                    "message.timestamp.type",
                    "max.message.bytes");

    private static final byte TOPIC = 2;
    private static final byte TOPIC_CONFIG_SOURCE = 1;
    private static final byte DEFAULT_CONFIG_SOURCE = 5;

    private final SourceClusterClient cluster;

    /// A topic.
    ///
    /// @param settings those that were set for it
    /// @param inherited those that were set for its brokers, and decide what is kept
    record Topic(
            String name,
            int partitions,
            SortedMap<String, String> settings,
            SortedMap<String, String> inherited) {

        boolean isCompacted() {
            var policy = settings.getOrDefault("cleanup.policy", inherited.get("cleanup.policy"));
            return policy != null && policy.contains("compact");
        }
    }

    SourceTopicReader(SourceClusterClient cluster) {
        this.cluster = cluster;
    }

    /// Those that are wanted, but for Kafka's own, by name. The others are not asked about.
    List<Topic> all(Predicate<String> filter) {
        return cluster.withRetries(
                () -> {
                    var partitions = readPartitions(filter);
                    var settings = settings(partitions);
                    return partitions.entrySet().stream()
                            .map(topic -> topic(topic, settings.get(topic.getKey())))
                            .toList();
                });
    }

    /// How many partitions each has; one question.
    SortedMap<String, Integer> partitions(Predicate<String> filter) {
        return cluster.withRetries(() -> readPartitions(filter));
    }

    private SortedMap<String, Integer> readPartitions(Predicate<String> filter) {
        var topics = new TreeMap<String, Integer>();
        for (var topic : cluster.refresh().topics()) {
            boolean isInternal = topic.isInternal() || INTERNAL_TOPICS.contains(topic.name());
            if (!isInternal && filter.test(topic.name())) {
                topics.put(topic.name(), topic.partitions().size());
            }
        }
        return topics;
    }

    private Map<String, DescribeConfigsResult> settings(Map<String, Integer> topics) {
        var settings = new HashMap<String, DescribeConfigsResult>();
        if (topics.isEmpty()) {
            return settings;
        }
        var request = new DescribeConfigsRequestData();
        for (var name : topics.keySet()) {
            request.resources()
                    .add(
                            new DescribeConfigsResource()
                                    .setResourceType(TOPIC)
                                    .setResourceName(name)
                                    .setConfigurationKeys(null));
        }
        var response =
                cluster.anyConnection()
                        .send(
                                KafkaApi.DESCRIBE_CONFIGS,
                                4,
                                request,
                                new DescribeConfigsResponseData());
        for (var topic : response.results()) {
            SourceClusterClient.checkError(
                    topic.errorCode(), "the settings of " + topic.resourceName());
            settings.put(topic.resourceName(), topic);
        }
        return settings;
    }

    private static Topic topic(
            Map.Entry<String, Integer> topic, @Nullable DescribeConfigsResult result) {
        var settings = new TreeMap<String, String>();
        var inherited = new TreeMap<String, String>();
        if (result != null) {
            for (var config : result.configs()) {
                if (config.value() == null || config.configSource() == DEFAULT_CONFIG_SOURCE) {
                    continue;
                }
                if (config.configSource() == TOPIC_CONFIG_SOURCE) {
                    settings.put(config.name(), config.value());
                } else if (INHERITED_CONFIGS.contains(config.name())) {
                    inherited.put(config.name(), config.value());
                }
            }
        }
        return new Topic(topic.getKey(), topic.getValue(), settings, inherited);
    }
}
