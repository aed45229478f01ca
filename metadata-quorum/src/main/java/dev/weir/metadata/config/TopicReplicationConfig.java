// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;

import java.util.List;
import java.util.TreeSet;
import java.util.UUID;

/// Resolves the replication settings of topics. The result is the same on every node.
public final class TopicReplicationConfig {

    /// The replication factor to which internal topics grow once the cluster has enough brokers.
    public static final int INTERNAL_REPLICATION_FACTOR = 3;

    private static final int DEFAULT_REPLICATION_FACTOR = 3;

    private TopicReplicationConfig() {}

    /// Returns the replication factor of a new topic when neither the request nor the node's
    /// configuration has one: 3, or the number of the cluster's nodes if that is lower, and at
    /// least 1.
    ///
    /// A topic keeps its factor, so a passing condition must not lower it. Nodes therefore count
    /// while they are down or have no working disk, and so do the initial voters that have not
    /// started yet. Only a node that is leaving the cluster does not count.
    public static int defaultReplicationFactor(ClusterImage image) {
        var brokers = image.brokers();
        var nodes = new TreeSet<>(brokers.byId().keySet());
        nodes.addAll(TopicDefaults.awaitedNodes(image).orElse(List.of()));
        nodes.removeIf(node -> brokers.membership(node).isLeaving());
        return Math.clamp(nodes.size(), 1, DEFAULT_REPLICATION_FACTOR);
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
