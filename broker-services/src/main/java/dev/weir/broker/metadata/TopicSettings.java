// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.log.LogConfig;
import dev.weir.log.RetentionPolicy;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.metadata.config.ConfigKey;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.PartitionConfig;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/// The settings in effect for a topic's partitions, as [ConfigResolver] resolves them.
///
/// @param partition for the replica
/// @param log for its log
public record TopicSettings(PartitionConfig partition, LogConfig log) {

    /// What counts for one topic.
    ///
    /// @param file the broker's own values of dynamic keys
    /// @param replicationFactor replicas of the topic's partitions
    public static TopicSettings of(
            ClusterImage image,
            int nodeId,
            Map<String, String> file,
            UUID topicId,
            int replicationFactor) {
        var resolver = new ConfigResolver(image, nodeId, file);
        var durability =
                TopicReplicationConfig.isFsync(image.configs(), topicId)
                        ? Durability.FSYNC
                        : Durability.REPLICATED;
        int minInsync =
                TopicReplicationConfig.minInsyncReplicas(
                        image.configs(), topicId, replicationFactor);
        var lookup = new ConfigLookup(resolver, topicId, replicationFactor);
        return new TopicSettings(
                new PartitionConfig(
                        durability,
                        minInsync,
                        lookup.number(ConfigKeys.TIMESTAMP_AFTER_MAX_MS),
                        lookup.number(ConfigKeys.TIMESTAMP_BEFORE_MAX_MS),
                        Math.toIntExact(lookup.number(ConfigKeys.MAX_MESSAGE_BYTES)),
                        lookup.has(ConfigKeys.TIMESTAMP_TYPE, ConfigKeys.LOG_APPEND_TIME)),
                new LogConfig(
                        Math.toIntExact(lookup.number(ConfigKeys.SEGMENT_BYTES)),
                        lookup.number(ConfigKeys.SEGMENT_MS),
                        Math.toIntExact(lookup.number(ConfigKeys.INDEX_INTERVAL_BYTES)),
                        durability == Durability.FSYNC,
                        retention(lookup),
                        compaction(lookup)));
    }

    private static RetentionPolicy retention(ConfigLookup lookup) {
        return lookup.has(ConfigKeys.CLEANUP_POLICY, ConfigKeys.DELETE)
                ? new RetentionPolicy(
                        lookup.number(ConfigKeys.RETENTION_MS),
                        lookup.number(ConfigKeys.RETENTION_BYTES))
                : RetentionPolicy.FOREVER;
    }

    private static CompactionConfig compaction(ConfigLookup lookup) {
        return lookup.has(ConfigKeys.CLEANUP_POLICY, ConfigKeys.COMPACT)
                ? new CompactionConfig(
                        true,
                        lookup.number(ConfigKeys.DELETE_RETENTION_MS),
                        lookup.number(ConfigKeys.MIN_COMPACTION_LAG_MS),
                        lookup.number(ConfigKeys.MAX_COMPACTION_LAG_MS))
                : CompactionConfig.OFF;
    }

    private record ConfigLookup(ConfigResolver resolver, UUID topicId, int replicationFactor) {

        long number(ConfigKey key) {
            return resolver.forTopic(key, topicId, replicationFactor).number();
        }

        /// Whether a list of words has one.
        boolean has(ConfigKey key, String word) {
            var value = resolver.forTopic(key, topicId, replicationFactor).value();
            return List.of(value.split(",")).contains(word);
        }
    }
}
