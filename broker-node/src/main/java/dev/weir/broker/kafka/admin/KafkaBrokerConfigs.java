// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.metadata.config.ConfigKeys;

import java.util.List;
import java.util.Optional;

/// Maps Kafka's broker configuration names to Weir's keys or to fixed values. Stateless.
final class KafkaBrokerConfigs {

    /// One Kafka broker setting and the source of its value.
    ///
    /// @param name the name in Kafka
    /// @param type the type in Kafka
    /// @param key the corresponding Weir key, or empty if the value is fixed
    /// @param fixedValue the value to report if `key` is empty or has no value
    record Mapping(String name, KafkaConfigType type, String key, String fixedValue) {

        /// Returns whether the setting can be changed without a restart.
        boolean isDynamic() {
            return ConfigKeys.key(key).isPresent();
        }
    }

    private static final List<Mapping> ALL =
            List.of(
                    of("node.id", KafkaConfigType.INT, "node.id"),
                    of("broker.id", KafkaConfigType.INT, "node.id"),
                    of("broker.rack", KafkaConfigType.STRING, "broker.rack"),
                    of("listeners", KafkaConfigType.LIST, "listen.address"),
                    of("advertised.listeners", KafkaConfigType.LIST, "advertised.address"),
                    of("log.dir", KafkaConfigType.STRING, "data.dir"),
                    of("log.dirs", KafkaConfigType.LIST, "data.dir"),
                    of("max.connections", KafkaConfigType.INT, "max.connections"),
                    of(
                            "auto.create.topics.enable",
                            KafkaConfigType.BOOLEAN,
                            "auto.create.topics.enable"),
                    fixed("delete.topic.enable", KafkaConfigType.BOOLEAN, "true"),
                    of("num.partitions", KafkaConfigType.INT, "num.partitions"),
                    of(
                            "default.replication.factor",
                            KafkaConfigType.INT,
                            "default.replication.factor"),
                    fixed("unclean.leader.election.enable", KafkaConfigType.BOOLEAN, "false"),
                    fixed("compression.type", KafkaConfigType.STRING, "producer"),
                    fixed("process.roles", KafkaConfigType.LIST, "broker,controller"),
                    fixed("authorizer.class.name", KafkaConfigType.STRING, ""),
                    of(
                            "log.message.timestamp.type",
                            KafkaConfigType.STRING,
                            "message.timestamp.type"),
                    fixed("log.cleaner.enable", KafkaConfigType.BOOLEAN, "true"),
                    of("min.insync.replicas", KafkaConfigType.INT, "min.insync.replicas"),
                    of(
                            "broker.heartbeat.interval.ms",
                            KafkaConfigType.INT,
                            "broker.heartbeat.interval.ms"),
                    of(
                            "broker.session.timeout.ms",
                            KafkaConfigType.INT,
                            "broker.session.timeout.ms"),
                    of("message.max.bytes", KafkaConfigType.INT, "max.message.bytes"),
                    of("replica.lag.time.max.ms", KafkaConfigType.LONG, "replica.lag.time.max.ms"),
                    of("log.retention.ms", KafkaConfigType.LONG, "retention.ms"),
                    of("log.retention.bytes", KafkaConfigType.LONG, "retention.bytes"),
                    of(
                            "log.retention.check.interval.ms",
                            KafkaConfigType.LONG,
                            "log.retention.check.interval.ms"),
                    of("log.segment.bytes", KafkaConfigType.INT, "segment.bytes"),
                    of("log.roll.ms", KafkaConfigType.LONG, "segment.ms"),
                    of("log.cleanup.policy", KafkaConfigType.LIST, "cleanup.policy"),
                    of("log.index.interval.bytes", KafkaConfigType.INT, "index.interval.bytes"),
                    of(
                            "log.cleaner.delete.retention.ms",
                            KafkaConfigType.LONG,
                            "delete.retention.ms"),
                    of(
                            "log.cleaner.min.compaction.lag.ms",
                            KafkaConfigType.LONG,
                            "min.compaction.lag.ms"),
                    of(
                            "log.cleaner.max.compaction.lag.ms",
                            KafkaConfigType.LONG,
                            "max.compaction.lag.ms"),
                    of(
                            "log.message.timestamp.before.max.ms",
                            KafkaConfigType.LONG,
                            "message.timestamp.before.max.ms"),
                    of(
                            "log.message.timestamp.after.max.ms",
                            KafkaConfigType.LONG,
                            "message.timestamp.after.max.ms"));

    private KafkaBrokerConfigs() {}

    static List<Mapping> all() {
        return ALL;
    }

    /// Returns the mapping for a Kafka broker setting, if there is one.
    static Optional<Mapping> find(String name) {
        return ALL.stream().filter(each -> each.name().equals(name)).findFirst();
    }

    /// Returns Kafka's broker-level name for a topic key, such as `log.retention.ms` for
    /// `retention.ms`, or `key` itself if there is no mapping.
    static String ofTopicKey(String key) {
        return ALL.stream()
                .filter(each -> each.isDynamic() && each.key().equals(key))
                .map(Mapping::name)
                .findFirst()
                .orElse(key);
    }

    private static Mapping of(String name, KafkaConfigType type, String key) {
        return new Mapping(name, type, key, "");
    }

    private static Mapping fixed(String name, KafkaConfigType type, String value) {
        return new Mapping(name, type, "", value);
    }
}
