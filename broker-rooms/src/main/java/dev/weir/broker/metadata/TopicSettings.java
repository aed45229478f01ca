// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.log.LogConfig;
import dev.weir.log.Retention;
import dev.weir.log.compaction.Compaction;
import dev.weir.metadata.config.ConfigKey;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicRules;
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
                TopicRules.isFsync(image.configs(), topicId)
                        ? Durability.FSYNC
                        : Durability.REPLICATED;
        int minInsync = TopicRules.minInsyncReplicas(image.configs(), topicId, replicationFactor);
        var ask = new Ask(resolver, topicId, replicationFactor);
        return new TopicSettings(
                new PartitionConfig(
                        durability,
                        minInsync,
                        ask.number(ConfigKeys.TIMESTAMP_AFTER_MAX_MS),
                        ask.number(ConfigKeys.TIMESTAMP_BEFORE_MAX_MS),
                        Math.toIntExact(ask.number(ConfigKeys.MAX_MESSAGE_BYTES)),
                        ask.has(ConfigKeys.TIMESTAMP_TYPE, ConfigKeys.LOG_APPEND_TIME)),
                new LogConfig(
                        Math.toIntExact(ask.number(ConfigKeys.SEGMENT_BYTES)),
                        ask.number(ConfigKeys.SEGMENT_MS),
                        Math.toIntExact(ask.number(ConfigKeys.INDEX_INTERVAL_BYTES)),
                        durability == Durability.FSYNC,
                        retention(ask),
                        compaction(ask)));
    }

    private static Retention retention(Ask ask) {
        return ask.has(ConfigKeys.CLEANUP_POLICY, ConfigKeys.DELETE)
                ? new Retention(
                        ask.number(ConfigKeys.RETENTION_MS), ask.number(ConfigKeys.RETENTION_BYTES))
                : Retention.FOREVER;
    }

    private static Compaction compaction(Ask ask) {
        return ask.has(ConfigKeys.CLEANUP_POLICY, ConfigKeys.COMPACT)
                ? new Compaction(
                        true,
                        ask.number(ConfigKeys.DELETE_RETENTION_MS),
                        ask.number(ConfigKeys.MIN_COMPACTION_LAG_MS),
                        ask.number(ConfigKeys.MAX_COMPACTION_LAG_MS))
                : Compaction.OFF;
    }

    private record Ask(ConfigResolver resolver, UUID topicId, int replicationFactor) {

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
