// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.common.config.TieringConfigKeys;

import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;

import java.util.List;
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
    /// within a minute records that the source retains forever. Values that Kafka reports as
    /// defaults count too, because it reports the result of `log.retention.hours` as one.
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
    /// other topics is not requested. It pins the topics, so that later requests do not mistake a
    /// new topic with the same name for one of them.
    List<Topic> all(Predicate<String> filter) {
        return cluster.withRetries(
                () -> {
                    var partitions = partitions(filter);
                    partitions.keySet().forEach(cluster::pin);
                    return partitions.entrySet().stream()
                            .map(each -> describe(each.getKey(), each.getValue()))
                            .toList();
                });
    }

    /// Returns the partition count of each matching topic, using a single metadata request.
    SortedMap<String, Integer> partitions(Predicate<String> filter) {
        var topics = new TreeMap<String, Integer>();
        for (var topic : cluster.withRetries(cluster::refresh).topics()) {
            boolean isInternal = topic.isInternal() || INTERNAL_TOPICS.contains(topic.name());
            if (!isInternal && filter.test(topic.name())) {
                topics.put(topic.name(), topic.partitions().size());
            }
        }
        return topics;
    }

    /// Without the local retention that a tiered topic inherits, Weir would keep all its records on
    /// disk.
    private static boolean isLocalLimit(String key, String value) {
        return key.startsWith("local.retention.")
                && !value.equals(String.valueOf(TieringConfigKeys.SAME_AS_TOTAL));
    }

    private Topic describe(String name, int partitions) {
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        var config =
                cluster.call(
                        "for the settings of " + name,
                        admin -> admin.describeConfigs(List.of(topic)).values().get(topic));
        var settings = new TreeMap<String, String>();
        var inherited = new TreeMap<String, String>();
        var tiering = config.get(TieringConfigKeys.ENABLE.name());
        boolean isTiered = tiering != null && Boolean.parseBoolean(tiering.value());
        for (var entry : config.entries()) {
            if (entry.value() == null) {
                continue;
            }
            if (entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG) {
                settings.put(entry.name(), entry.value());
            } else if (INHERITED_CONFIGS.contains(entry.name())
                    || (isTiered && isLocalLimit(entry.name(), entry.value()))) {
                inherited.put(entry.name(), entry.value());
            }
        }
        return new Topic(name, partitions, settings, inherited);
    }
}
