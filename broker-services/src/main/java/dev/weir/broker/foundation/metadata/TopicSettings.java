// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.log.LogConfig;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/// The effective replica and log configuration of a topic's partitions, as resolved by
/// [ConfigResolver].
public record TopicSettings(PartitionConfig partition, LogConfig log) {

    /// The header that marks a dead letter. A dead-letter topic accepts such a record whatever its
    /// `max.message.bytes`, because a letter is larger than the record that its source accepted.
    public static final String DEAD_LETTER_HEADER = "__dlq.errors.group";

    /// Resolves the settings of one topic.
    ///
    /// @param file the values of dynamic keys in this broker's configuration file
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
                        lookup.has(ConfigKeys.TIMESTAMP_TYPE, ConfigKeys.LOG_APPEND_TIME),
                        lookup.has(ConfigKeys.CONDITIONAL_APPEND_ENABLE, "true"),
                        lookup.has(ConfigKeys.DEAD_LETTER_ENABLE, "true")
                                ? DEAD_LETTER_HEADER
                                : ""),
                new LogConfig(
                        Math.toIntExact(lookup.number(ConfigKeys.SEGMENT_BYTES)),
                        lookup.number(ConfigKeys.SEGMENT_MS),
                        Math.toIntExact(lookup.number(ConfigKeys.INDEX_INTERVAL_BYTES)),
                        durability == Durability.FSYNC,
                        retention(lookup),
                        compaction(lookup),
                        priority(image, topicId),
                        localRetention(resolver, topicId)));
    }

    private static WritePriority priority(ClusterImage image, UUID topicId) {
        return switch (image.topics().topic(topicId).map(TopicImage::name).orElse("")) {
            case TopicNameValidator.CONSUMER_OFFSETS_TOPIC -> WritePriority.GROUP_STATE;
            case TopicNameValidator.TRANSACTION_STATE_TOPIC -> WritePriority.TRANSACTION_STATE;
            default -> WritePriority.NORMAL;
        };
    }

    private static RetentionPolicy retention(ConfigLookup lookup) {
        return lookup.has(ConfigKeys.CLEANUP_POLICY, ConfigKeys.DELETE)
                ? new RetentionPolicy(
                        lookup.number(ConfigKeys.RETENTION_MS),
                        lookup.number(ConfigKeys.RETENTION_BYTES))
                : RetentionPolicy.FOREVER;
    }

    private static RetentionPolicy localRetention(ConfigResolver resolver, UUID topicId) {
        var tiering = TopicTieringConfig.of(resolver, topicId);
        return new RetentionPolicy(tiering.localRetentionMs(), tiering.localRetentionBytes());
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
            return ConfigKeys.effectiveValue(
                    key, resolver.forTopic(key, topicId, replicationFactor).number());
        }

        /// Returns whether the key's comma-separated value contains `word`.
        boolean has(ConfigKey key, String word) {
            var value = resolver.forTopic(key, topicId, replicationFactor).value();
            return List.of(value.split(",")).contains(word);
        }
    }
}
