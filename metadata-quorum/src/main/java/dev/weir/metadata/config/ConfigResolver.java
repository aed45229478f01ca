// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.StableConstants;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Resolves the effective value of a configuration key. It takes the first value that is set, in
/// this order: topic, brokers, cluster, the initial nodes' configuration files ([TopicDefaults]),
/// and the built-in default. A topic's value is the same on every node. Immutable.
///
/// @param image the cluster metadata
/// @param nodeId the broker that [#forBroker] describes
/// @param file this node's file defaults by key; used only until all founding nodes have reported
public record ConfigResolver(ClusterImage image, int nodeId, Map<String, String> file) {

    /// The source of a value.
    @StableConstants
    public enum Source {
        /// Set for the topic.
        TOPIC,
        /// Set for the consumer group.
        GROUP,
        /// Set for the broker.
        BROKER,
        /// Set for the cluster.
        CLUSTER,
        /// Set in a configuration file.
        FILE,
        /// The built-in default.
        DEFAULT
    }

    /// A value in text form, and its source.
    public record ResolvedValue(String value, Source source) {

        /// Returns the value of a numeric key.
        public long number() {
            return Long.parseLong(value);
        }
    }

    public ConfigResolver {
        file = Map.copyOf(file);
    }

    /// Returns the values that are stored in the metadata.
    public ConfigsImage configs() {
        return image.configs();
    }

    /// Returns the value in effect for a topic.
    ///
    /// @param replicationFactor the topic's replication factor, for defaults that depend on it
    public ResolvedValue forTopic(ConfigKey key, UUID topicId, int replicationFactor) {
        var resolved = configured(key, topicId, replicationFactor);
        if (key.name().equals(ConfigKeys.DURABILITY.name())
                && !resolved.value().equals(ConfigKeys.FSYNC)
                && TopicReplicationConfig.flushesEveryRecord(configs(), topicId)) {
            // The source is TOPIC only if the topic has a value that a client can remove.
            return new ResolvedValue(
                    ConfigKeys.FSYNC,
                    resolved.source() == Source.TOPIC ? Source.TOPIC : Source.DEFAULT);
        }
        return resolved;
    }

    private ResolvedValue configured(ConfigKey key, UUID topicId, int replicationFactor) {
        var resolved =
                explicitValue(new ConfigScope.Topic(topicId), key, Source.TOPIC)
                        .or(() -> timestampDifference(key, topicId))
                        .orElseGet(
                                () ->
                                        ignoresInherited(key, topicId)
                                                ? new ResolvedValue(
                                                        key.defaultText(), Source.DEFAULT)
                                                : inheritedBy(topicId, key));
        return key.isDefaultDerived() && resolved.source() == Source.DEFAULT
                ? new ResolvedValue(
                        Integer.toString(
                                TopicReplicationConfig.defaultMinInsync(replicationFactor)),
                        Source.DEFAULT)
                : resolved;
    }

    /// Returns the topic's `message.timestamp.difference.max.ms` if it stands in for `key`. The
    /// source is not `TOPIC`, because a client could not remove the value under this key.
    private Optional<ResolvedValue> timestampDifference(ConfigKey key, UUID topicId) {
        if (!key.equals(ConfigKeys.TIMESTAMP_BEFORE_MAX_MS)
                && !key.equals(ConfigKeys.TIMESTAMP_AFTER_MAX_MS)) {
            return Optional.empty();
        }
        var scope = new ConfigScope.Topic(topicId);
        return explicitValue(scope, ConfigKeys.TIMESTAMP_DIFFERENCE_MAX_MS, Source.DEFAULT)
                .filter(value -> value.number() != Long.MAX_VALUE);
    }

    /// A tiered topic does not inherit compaction, which cannot reach its uploaded records.
    private ResolvedValue inheritedBy(UUID topicId, ConfigKey key) {
        var inherited = inherited(key);
        return key.equals(ConfigKeys.CLEANUP_POLICY)
                        && TopicTieringConfig.isEnabled(configs(), topicId)
                ? new ResolvedValue(
                        TopicDefaults.safer(key, inherited.value(), ConfigKeys.DELETE),
                        inherited.source())
                : inherited;
    }

    /// The topics of the audit log and of the schema registry ignore the defaults for logs and
    /// records, with which a user who may configure the cluster could make them reject all writes.
    private boolean ignoresInherited(ConfigKey key, UUID topicId) {
        return key.levels().contains(ConfigKey.Level.BROKER)
                && image.topics()
                        .topic(topicId)
                        .filter(topic -> TopicNameValidator.isRestricted(topic.name()))
                        .isPresent();
    }

    /// Returns the value of a topic that does not set `key`. Any replica can become the leader, so
    /// if brokers have different values, the [TopicDefaults#safer] one applies to all of them.
    public ResolvedValue inherited(ConfigKey key) {
        var cluster = forCluster(key);
        if (!key.levels().contains(ConfigKey.Level.BROKER)) {
            return cluster;
        }
        String safest = null;
        boolean isClusterValueUsed = false;
        for (var broker : image.brokers().all()) {
            var explicit =
                    configs().explicitValue(new ConfigScope.Broker(broker.nodeId()), key.name());
            isClusterValueUsed |= explicit.isEmpty();
            var value = explicit.orElse(cluster.value());
            safest = safest == null ? value : TopicDefaults.safer(key, safest, value);
        }
        return safest == null || (isClusterValueUsed && safest.equals(cluster.value()))
                ? cluster
                : new ResolvedValue(safest, Source.BROKER);
    }

    /// Returns a group's own value of one of the `GroupConfigKeys`, or else the default.
    public ResolvedValue forGroup(ConfigKey key, String group) {
        return explicitValue(new ConfigScope.Group(group), key, Source.GROUP)
                .orElseGet(() -> new ResolvedValue(key.defaultText(), Source.DEFAULT));
    }

    /// Returns the value that is set for this broker, or else the cluster's.
    public ResolvedValue forBroker(ConfigKey key) {
        return explicitValue(new ConfigScope.Broker(nodeId), key, Source.BROKER)
                .orElseGet(() -> forCluster(key));
    }

    /// Returns the cluster's value, which applies unless a topic or broker overrides it.
    public ResolvedValue forCluster(ConfigKey key) {
        return explicitValue(new ConfigScope.Cluster(), key, Source.CLUSTER)
                .or(
                        () ->
                                TopicDefaults.value(image, key, file)
                                        .map(value -> new ResolvedValue(value, Source.FILE)))
                .orElseGet(() -> new ResolvedValue(key.defaultText(), Source.DEFAULT));
    }

    private Optional<ResolvedValue> explicitValue(ConfigScope scope, ConfigKey key, Source source) {
        return configs()
                .explicitValue(scope, key.name())
                .map(value -> new ResolvedValue(value, source));
    }
}
