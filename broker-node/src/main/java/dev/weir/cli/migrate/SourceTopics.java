// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.kafka.Api;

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
final class SourceTopics {

    /// What Kafka keeps for itself. Other names with two underscores are those of programs.
    private static final Set<String> OWN =
            Set.of(
                    "__consumer_offsets",
                    "__transaction_state",
                    "__share_group_state",
                    "__cluster_metadata",
                    "__remote_log_metadata");

    /// Settings that decide which records there are. Where a broker's file has them, they hold for
    /// topics that say nothing, and have to be said here: else records that are kept there for ever
    /// would be deleted here within a minute.
    private static final Set<String> KEEPING =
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
    private static final byte OF_TOPIC = 1;
    private static final byte BUILT_IN = 5;

    private final SourceCluster cluster;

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

    SourceTopics(SourceCluster cluster) {
        this.cluster = cluster;
    }

    /// Those that are wanted, but for Kafka's own, by name. The others are not asked about.
    List<Topic> all(Predicate<String> wanted) {
        return cluster.patiently(
                () -> {
                    var partitions = readPartitions(wanted);
                    var settings = settings(partitions);
                    return partitions.entrySet().stream()
                            .map(topic -> topic(topic, settings.get(topic.getKey())))
                            .toList();
                });
    }

    /// How many partitions each has; one question.
    SortedMap<String, Integer> partitions(Predicate<String> wanted) {
        return cluster.patiently(() -> readPartitions(wanted));
    }

    private SortedMap<String, Integer> readPartitions(Predicate<String> wanted) {
        var topics = new TreeMap<String, Integer>();
        for (var topic : cluster.refresh().topics()) {
            boolean isOwn = topic.isInternal() || OWN.contains(topic.name());
            if (!isOwn && wanted.test(topic.name())) {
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
        var question = new DescribeConfigsRequestData();
        for (var name : topics.keySet()) {
            question.resources()
                    .add(
                            new DescribeConfigsResource()
                                    .setResourceType(TOPIC)
                                    .setResourceName(name)
                                    .setConfigurationKeys(null));
        }
        var answer =
                cluster.any()
                        .ask(Api.DESCRIBE_CONFIGS, 4, question, new DescribeConfigsResponseData());
        for (var topic : answer.results()) {
            SourceCluster.require(topic.errorCode(), "the settings of " + topic.resourceName());
            settings.put(topic.resourceName(), topic);
        }
        return settings;
    }

    private static Topic topic(
            Map.Entry<String, Integer> topic, @Nullable DescribeConfigsResult told) {
        var settings = new TreeMap<String, String>();
        var inherited = new TreeMap<String, String>();
        if (told != null) {
            for (var config : told.configs()) {
                if (config.value() == null || config.configSource() == BUILT_IN) {
                    continue;
                }
                if (config.configSource() == OF_TOPIC) {
                    settings.put(config.name(), config.value());
                } else if (KEEPING.contains(config.name())) {
                    inherited.put(config.name(), config.value());
                }
            }
        }
        return new Topic(topic.getKey(), topic.getValue(), settings, inherited);
    }
}
