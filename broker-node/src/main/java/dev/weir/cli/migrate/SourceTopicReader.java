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

/// Reads the topics of the source Kafka cluster with their partition counts and configuration. Not
/// thread-safe.
final class SourceTopicReader {

    /// Kafka's internal topics. Other names that start with two underscores belong to applications.
    private static final Set<String> INTERNAL_TOPICS =
            Set.of(
                    "__consumer_offsets",
                    "__transaction_state",
                    "__share_group_state",
                    "__cluster_metadata",
                    "__remote_log_metadata");

    /// The settings that determine which records are retained. If a topic inherits them from the
    /// source brokers, they must be set explicitly on the target topic. Otherwise Weir could delete
    /// within a minute records that the source retains forever.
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

    /// A source topic.
    ///
    /// @param settings the topic-level configuration
    /// @param inherited the values of [#INHERITED_CONFIGS] that the topic inherits from the brokers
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

    /// Returns the non-internal topics that match `filter`, sorted by name. The configuration of
    /// other topics is not requested.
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

    /// Returns the partition count of each matching topic, using a single metadata request.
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
                    topic.errorCode(), "for the settings of " + topic.resourceName());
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
