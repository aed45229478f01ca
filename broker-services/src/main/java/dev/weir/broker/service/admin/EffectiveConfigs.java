// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKey.Level;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.config.ConfigResolver.ResolvedValue;
import dev.weir.metadata.config.ConfigResolver.Source;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ConfigsImage;
import dev.weir.metadata.image.TopicImage;

import org.pcollections.TreePMap;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Function;

/// Computes the effective configuration of topics, groups, brokers and the cluster from the dynamic
/// settings in the metadata and this node's configuration file.
///
/// @param config this node's static configuration
public record EffectiveConfigs(BrokerConfig config) {

    /// Returns the configuration of a resource that exists in `image`.
    public List<EffectiveConfigValue> of(ClusterImage image, ConfigScope scope) {
        return switch (scope) {
            case ConfigScope.Cluster() -> ofCluster(image);
            case ConfigScope.Broker(int nodeId) -> ofBroker(image, nodeId);
            case ConfigScope.Group(var name) -> ofGroup(image, name);
            case ConfigScope.Topic(var id) ->
                    ofTopic(image, image.topics().topic(id).orElseThrow());
        };
    }

    /// Returns every key that applies to a topic, followed by the Kafka keys that are stored for it
    /// but ignored.
    public List<EffectiveConfigValue> ofTopic(ClusterImage image, TopicImage topic) {
        return ofTopic(image, topic.topicId(), TopicMetadata.of(topic).replicationFactor());
    }

    /// Returns the topic's `max.message.bytes`, limited to the value that takes effect.
    public int maxMessageBytes(ClusterImage image, UUID topicId) {
        // The replication factor does not affect this key.
        long bytes = resolver(image).forTopic(ConfigKeys.MAX_MESSAGE_BYTES, topicId, 1).number();
        return Math.toIntExact(ConfigKeys.effectiveValue(ConfigKeys.MAX_MESSAGE_BYTES, bytes));
    }

    /// Like [#ofTopic(ClusterImage, TopicImage)], for a topic that need not be in `image`.
    public List<EffectiveConfigValue> ofTopic(
            ClusterImage image, UUID topicId, int replicationFactor) {
        var resolver = resolver(image);
        var values = values(Level.TOPIC, key -> resolver.forTopic(key, topicId, replicationFactor));
        values.replaceAll(value -> withNumericDefault(value, replicationFactor));
        resolver.configs()
                .of(new ConfigScope.Topic(topicId))
                .forEach((name, value) -> addIgnoredConfig(values, name, value, Source.TOPIC));
        return values;
    }

    /// Replaces the formula that is the default of `min.insync.replicas` by its result, and notes
    /// if the replication factor limits the value.
    private static EffectiveConfigValue withNumericDefault(
            EffectiveConfigValue value, int replicationFactor) {
        if (!value.name().equals(ConfigKeys.MIN_INSYNC_REPLICAS.name())) {
            return value;
        }
        var majority = Integer.toString(TopicReplicationConfig.defaultMinInsync(replicationFactor));
        var text = value.source() == Source.DEFAULT ? majority : value.value();
        return new EffectiveConfigValue(
                value.name(),
                text,
                value.source(),
                majority,
                value.description(),
                value.isDynamic(),
                false,
                Integer.parseInt(text) > replicationFactor
                        ? "treated as " + replicationFactor + ", the replication factor"
                        : "");
    }

    private static void addIgnoredConfig(
            List<EffectiveConfigValue> values, String name, String value, Source source) {
        ConfigKeys.key(name)
                .filter(key -> ConfigKeys.isIgnored(name))
                .map(key -> value(key, new ResolvedValue(value, source)))
                .ifPresent(values::add);
    }

    /// Returns the configuration that a new topic would have.
    ///
    /// @param overrides the topic's own configuration values
    List<EffectiveConfigValue> ofNewTopic(
            ClusterImage image, Map<String, String> overrides, int replicationFactor) {
        var topicId = new UUID(0, 0);
        var scope = new ConfigScope.Topic(topicId);
        var updatedConfigs =
                new ConfigsImage(image.configs().byScope().plus(scope, TreePMap.from(overrides)));
        return ofTopic(image.withConfigs(updatedConfigs), topicId, replicationFactor);
    }

    /// Returns this node's `num.partitions`.
    int defaultPartitions() {
        return config.get(BrokerConfigKey.NUM_PARTITIONS);
    }

    /// Returns this node's `default.replication.factor`, or empty if the controller derives it from
    /// the number of brokers.
    OptionalInt configuredReplicationFactor() {
        var factor = config.find(BrokerConfigKey.DEFAULT_REPLICATION_FACTOR);
        return factor == null ? OptionalInt.empty() : OptionalInt.of(factor);
    }

    /// Returns whether the topic's `cleanup.policy` includes `delete`.
    boolean hasDeletePolicy(ClusterImage image, TopicImage topic) {
        var policy =
                resolver(image).forTopic(ConfigKeys.CLEANUP_POLICY, topic.topicId(), 1).value();
        return !policy.equals(ConfigKeys.COMPACT);
    }

    /// Returns every key of a group. Where a default depends on the protocol, the value is that for
    /// gRPC workers, and the note gives the other.
    List<EffectiveConfigValue> ofGroup(ClusterImage image, String group) {
        var resolver = resolver(image);
        return GroupConfigKeys.all().stream().map(key -> ofGroup(resolver, group, key)).toList();
    }

    private static EffectiveConfigValue ofGroup(
            ConfigResolver resolver, String group, ConfigKey key) {
        var resolved = resolver.forGroup(key, group);
        boolean isDefault = resolved.source() == Source.DEFAULT;
        if (key.equals(GroupConfigKeys.SHARE_DELIVERY_COUNT_LIMIT)
                && resolver.forGroup(GroupConfigKeys.DEAD_LETTER_TOPIC, group).value().isEmpty()) {
            var none = GroupConfigKeys.NO_DELIVERY_LIMIT;
            var limit = isDefault ? none : resolved.value();
            return new EffectiveConfigValue(
                    key.name(), limit, resolved.source(), none, key.doc(), true);
        }
        var value = value(key, resolved);
        if (key.equals(GroupConfigKeys.SESSION_TIMEOUT_MS)
                || key.equals(GroupConfigKeys.HEARTBEAT_INTERVAL_MS)) {
            return value.withNote("only for Kafka's group.protocol=consumer");
        }
        if (key.equals(GroupConfigKeys.SHARE_HEARTBEAT_INTERVAL_MS)
                && 3 * resolved.number()
                        > resolver.forGroup(GroupConfigKeys.SHARE_SESSION_TIMEOUT_MS, group)
                                .number()) {
            return value.withNote("treated as a third of the session timeout");
        }
        return GroupConfigKeys.kafkaDefault(key.name())
                .filter(_ -> isDefault)
                .map(other -> value.withNote("Kafka consumers: " + other))
                .orElse(value);
    }

    /// Returns every key that can be set cluster-wide.
    List<EffectiveConfigValue> ofCluster(ClusterImage image) {
        var resolver = resolver(image);
        var values = values(Level.CLUSTER, resolver::forCluster);
        image.configs()
                .of(new ConfigScope.Cluster())
                .forEach((name, value) -> addIgnoredConfig(values, name, value, Source.CLUSTER));
        return values;
    }

    /// Returns every key that applies to a broker. For this node, the result also includes the
    /// static keys.
    List<EffectiveConfigValue> ofBroker(ClusterImage image, int nodeId) {
        var resolver = resolver(image, nodeId);
        var values = values(Level.BROKER, resolver::forBroker);
        var minInsync = ConfigKeys.MIN_INSYNC_REPLICAS;
        int replicationFactor =
                configuredReplicationFactor()
                        .orElseGet(() -> TopicReplicationConfig.defaultReplicationFactor(image));
        // Topics may have more replicas than the default, so no limit is noted.
        values.add(
                withNumericDefault(
                                value(minInsync, resolver.forCluster(minInsync)), replicationFactor)
                        .withNote(""));
        var offsetsRetention = ConfigKeys.OFFSETS_RETENTION_MS;
        values.add(value(offsetsRetention, resolver.forCluster(offsetsRetention)));
        for (var key : ConfigKeys.ignored()) {
            var resolved = resolver.forBroker(key);
            if (resolved.source() != Source.DEFAULT) {
                values.add(value(key, resolved));
            }
        }
        if (nodeId == config.nodeId()) {
            BrokerConfigKey.all()
                    .forEach(
                            key ->
                                    values.add(
                                            key.equals(BrokerConfigKey.DEFAULT_REPLICATION_FACTOR)
                                                    ? defaultReplicationFactor(image)
                                                    : ofFile(key)));
        }
        return values;
    }

    /// Describes `default.replication.factor`, whose default depends on the size of the cluster.
    private EffectiveConfigValue defaultReplicationFactor(ClusterImage image) {
        var key = BrokerConfigKey.DEFAULT_REPLICATION_FACTOR;
        int derived = TopicReplicationConfig.defaultReplicationFactor(image);
        var configured = configuredReplicationFactor();
        return new EffectiveConfigValue(
                key.name(),
                Integer.toString(configured.orElse(derived)),
                configured.isPresent() ? Source.FILE : Source.DEFAULT,
                Integer.toString(derived),
                key.doc(),
                false);
    }

    /// Returns a resolver for the values that apply on this node.
    public ConfigResolver resolver(ClusterImage image) {
        return resolver(image, config.nodeId());
    }

    private ConfigResolver resolver(ClusterImage image, int nodeId) {
        return new ConfigResolver(image, nodeId, config.dynamicDefaults());
    }

    private static List<EffectiveConfigValue> values(
            Level level, Function<ConfigKey, ResolvedValue> resolve) {
        var values = new ArrayList<EffectiveConfigValue>();
        for (var key : ConfigKeys.all()) {
            if (key.levels().contains(level)) {
                values.add(value(key, resolve.apply(key)));
            }
        }
        return values;
    }

    private static EffectiveConfigValue value(ConfigKey key, ResolvedValue resolved) {
        return new EffectiveConfigValue(
                key.name(),
                resolved.value(),
                resolved.source(),
                key.defaultText(),
                key.doc(),
                true,
                false,
                ConfigKeys.describeDeviation(key.name(), resolved.value()).orElse(""));
    }

    /// Formats lists and maps as in a configuration file, so that they compare with their defaults.
    private static String fileSyntax(Object value) {
        return switch (value) {
            case Map<?, ?> map -> fileSyntax(map.entrySet());
            case Collection<?> items ->
                    String.join(",", items.stream().map(Object::toString).toList());
            default -> value.toString();
        };
    }

    /// Describes a static key of this node's configuration file.
    public EffectiveConfigValue ofFile(BrokerConfigKey<?> key) {
        var value = config.find(key);
        var text = value == null ? "" : fileSyntax(value);
        var defaultText = Objects.requireNonNullElse(key.defaultText(), "");
        var source = text.equalsIgnoreCase(defaultText) ? Source.DEFAULT : Source.FILE;
        return new EffectiveConfigValue(
                key.name(), text, source, defaultText, key.doc(), false, key.type().isSecret(), "");
    }
}
