// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ConfigsImage;

import java.util.UUID;

/// Resolves the replication settings of topics. The result is the same on every node.
public final class TopicReplicationConfig {

    /// The replication factor to which internal topics grow once the cluster has enough brokers.
    public static final int INTERNAL_REPLICATION_FACTOR = 3;

    private static final int DEFAULT_REPLICATION_FACTOR = 3;

    private TopicReplicationConfig() {}

    /// Returns the replication factor of a new topic when neither the request nor the node's
    /// configuration has one: 3, or the number of brokers that can take replicas if that is lower,
    /// and at least 1. Fenced brokers count.
    public static int defaultReplicationFactor(BrokersImage brokers) {
        return Math.clamp(brokers.assignable().size(), 1, DEFAULT_REPLICATION_FACTOR);
    }

    /// Returns the minimum ISR size for `acks=all`: the topic's or the cluster's setting, or else a
    /// majority of the replicas. Never exceeds `replicationFactor`.
    public static int minInsyncReplicas(ConfigsImage configs, UUID topicId, int replicationFactor) {
        return configs.resolve(topicId, ConfigKeys.MIN_INSYNC_REPLICAS.name())
                .map(value -> Math.min(Integer.parseInt(value), replicationFactor))
                .orElseGet(() -> defaultMinInsync(replicationFactor));
    }

    /// Returns whether the topic's durability is `fsync`.
    public static boolean isFsync(ConfigsImage configs, UUID topicId) {
        return flushesEveryRecord(configs, topicId)
                || configs.resolve(topicId, ConfigKeys.DURABILITY.name())
                        .orElse(ConfigKeys.DURABILITY.defaultText())
                        .equals(ConfigKeys.FSYNC);
    }

    /// Returns whether the topic has `flush.messages=1`, which overrides `durability`.
    static boolean flushesEveryRecord(ConfigsImage configs, UUID topicId) {
        return configs.explicitValue(
                        new ConfigScope.Topic(topicId), ConfigKeys.FLUSH_MESSAGES.name())
                .filter(value -> Long.parseLong(value) == 1)
                .isPresent();
    }

    /// Returns `min.insync.replicas` of a topic for which it is not set: a majority of the
    /// replicas.
    public static int defaultMinInsync(int replicationFactor) {
        return replicationFactor / 2 + 1;
    }
}
