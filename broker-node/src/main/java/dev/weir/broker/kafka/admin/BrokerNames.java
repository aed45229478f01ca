// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.metadata.config.ConfigKeys;

import java.util.List;
import java.util.Optional;

/// Settings of brokers under the names that Kafka's programs know. Stateless.
final class BrokerNames {

    /// A setting.
    ///
    /// @param name Kafka's
    /// @param type Kafka's
    /// @param key Weir's; empty if the value is always the same
    /// @param fixed the value that is always the same, or of a key that is not set
    record Named(String name, ConfigType type, String key, String fixed) {

        /// Whether it can be changed while nodes run.
        boolean isDynamic() {
            return ConfigKeys.key(key).isPresent();
        }
    }

    private static final List<Named> ALL =
            List.of(
                    of("node.id", ConfigType.INT, "node.id"),
                    of("broker.id", ConfigType.INT, "node.id"),
                    of("broker.rack", ConfigType.STRING, "broker.rack"),
                    of("listeners", ConfigType.LIST, "listen.address"),
                    of("advertised.listeners", ConfigType.LIST, "advertised.address"),
                    of("log.dir", ConfigType.STRING, "data.dir"),
                    of("log.dirs", ConfigType.LIST, "data.dir"),
                    of("max.connections", ConfigType.INT, "max.connections"),
                    of(
                            "auto.create.topics.enable",
                            ConfigType.BOOLEAN,
                            "auto.create.topics.enable"),
                    fixed("delete.topic.enable", ConfigType.BOOLEAN, "true"),
                    of("num.partitions", ConfigType.INT, "num.partitions"),
                    of("default.replication.factor", ConfigType.INT, "default.replication.factor"),
                    fixed("unclean.leader.election.enable", ConfigType.BOOLEAN, "false"),
                    fixed("compression.type", ConfigType.STRING, "producer"),
                    fixed("process.roles", ConfigType.LIST, "broker,controller"),
                    fixed("authorizer.class.name", ConfigType.STRING, ""),
                    of("log.message.timestamp.type", ConfigType.STRING, "message.timestamp.type"),
                    fixed("log.cleaner.enable", ConfigType.BOOLEAN, "true"),
                    of("min.insync.replicas", ConfigType.INT, "min.insync.replicas"),
                    of(
                            "broker.heartbeat.interval.ms",
                            ConfigType.INT,
                            "broker.heartbeat.interval.ms"),
                    of("broker.session.timeout.ms", ConfigType.INT, "broker.session.timeout.ms"),
                    of("message.max.bytes", ConfigType.INT, "max.message.bytes"),
                    of("replica.lag.time.max.ms", ConfigType.LONG, "replica.lag.time.max.ms"),
                    of("log.retention.ms", ConfigType.LONG, "retention.ms"),
                    of("log.retention.bytes", ConfigType.LONG, "retention.bytes"),
                    of(
                            "log.retention.check.interval.ms",
                            ConfigType.LONG,
                            "log.retention.check.interval.ms"),
                    of("log.segment.bytes", ConfigType.INT, "segment.bytes"),
                    of("log.roll.ms", ConfigType.LONG, "segment.ms"),
                    of("log.cleanup.policy", ConfigType.LIST, "cleanup.policy"),
                    of("log.index.interval.bytes", ConfigType.INT, "index.interval.bytes"),
                    of("log.cleaner.delete.retention.ms", ConfigType.LONG, "delete.retention.ms"),
                    of(
                            "log.cleaner.min.compaction.lag.ms",
                            ConfigType.LONG,
                            "min.compaction.lag.ms"),
                    of(
                            "log.cleaner.max.compaction.lag.ms",
                            ConfigType.LONG,
                            "max.compaction.lag.ms"),
                    of(
                            "log.message.timestamp.before.max.ms",
                            ConfigType.LONG,
                            "message.timestamp.before.max.ms"),
                    of(
                            "log.message.timestamp.after.max.ms",
                            ConfigType.LONG,
                            "message.timestamp.after.max.ms"));

    private BrokerNames() {}

    static List<Named> all() {
        return ALL;
    }

    /// The setting that Kafka calls so.
    static Optional<Named> named(String name) {
        return ALL.stream().filter(each -> each.name().equals(name)).findFirst();
    }

    /// What Kafka calls a topic's key where it is set for brokers.
    static String ofTopicKey(String key) {
        return ALL.stream()
                .filter(each -> each.isDynamic() && each.key().equals(key))
                .map(Named::name)
                .findFirst()
                .orElse(key);
    }

    private static Named of(String name, ConfigType type, String key) {
        return new Named(name, type, key, "");
    }

    private static Named fixed(String name, ConfigType type, String value) {
        return new Named(name, type, "", value);
    }
}
