// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import static dev.weir.broker.kafka.admin.KafkaConfigType.BOOLEAN;
import static dev.weir.broker.kafka.admin.KafkaConfigType.INT;
import static dev.weir.broker.kafka.admin.KafkaConfigType.LIST;
import static dev.weir.broker.kafka.admin.KafkaConfigType.LONG;
import static dev.weir.broker.kafka.admin.KafkaConfigType.STRING;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.config.ConfigResolver.Source;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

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

        /// Returns the value as Kafka would report it.
        ///
        /// @param values the broker's configuration, by Weir's key
        EffectiveConfigValue valueIn(Map<String, EffectiveConfigValue> values) {
            var tlsDir = values.get(BrokerConfigKey.TLS_DIR.name());
            boolean hasTls = tlsDir != null && !tlsDir.value().isEmpty();
            if (name.equals(AUTHORIZER) && hasTls) {
                return new EffectiveConfigValue(
                        "", STANDARD_AUTHORIZER, Source.FILE, "", "", false);
            }
            var value = values.get(key);
            if (value == null) {
                return new EffectiveConfigValue(
                        "", fixedValue, Source.DEFAULT, fixedValue, "", false);
            }
            return name.equals(LISTENERS) || name.equals(ADVERTISED_LISTENERS)
                    ? asListener(value, hasTls ? "SASL_SSL" : "PLAINTEXT")
                    : value;
        }

        private static EffectiveConfigValue asListener(
                EffectiveConfigValue address, String protocol) {
            UnaryOperator<String> format = text -> text.isEmpty() ? "" : protocol + "://" + text;
            return new EffectiveConfigValue(
                    address.name(),
                    format.apply(address.value()),
                    address.source(),
                    format.apply(address.defaultValue()),
                    address.description(),
                    false);
        }
    }

    private static final String LISTENERS = "listeners";
    private static final String ADVERTISED_LISTENERS = "advertised.listeners";
    private static final String AUTHORIZER = "authorizer.class.name";

    /// Tools know this name, and Weir follows the rules of that authorizer.
    private static final String STANDARD_AUTHORIZER =
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    private static final List<Mapping> ALL =
            List.of(
                    same("node.id", INT),
                    of("broker.id", INT, "node.id"),
                    same("broker.rack", STRING),
                    of(LISTENERS, LIST, "listen.address"),
                    of(ADVERTISED_LISTENERS, LIST, "advertised.address"),
                    of("log.dir", STRING, "data.dir"),
                    of("log.dirs", LIST, "data.dir"),
                    same("max.connections", INT),
                    same("auto.create.topics.enable", BOOLEAN),
                    fixed("delete.topic.enable", BOOLEAN, "true"),
                    same("num.partitions", INT),
                    same("default.replication.factor", INT),
                    fixed("unclean.leader.election.enable", BOOLEAN, "false"),
                    fixed("compression.type", STRING, "producer"),
                    fixed("errors.deadletterqueue.auto.create.topics.enable", BOOLEAN, "false"),
                    fixed("errors.deadletterqueue.topic.name.prefix", STRING, ""),
                    fixed("process.roles", LIST, "broker,controller"),
                    fixed(AUTHORIZER, STRING, ""),
                    of("log.message.timestamp.type", STRING, "message.timestamp.type"),
                    fixed("log.cleaner.enable", BOOLEAN, "true"),
                    same("min.insync.replicas", INT),
                    same("broker.heartbeat.interval.ms", INT),
                    same("broker.session.timeout.ms", INT),
                    of("message.max.bytes", INT, "max.message.bytes"),
                    same("replica.lag.time.max.ms", LONG),
                    of("log.retention.ms", LONG, "retention.ms"),
                    of("log.retention.bytes", LONG, "retention.bytes"),
                    same("log.retention.check.interval.ms", LONG),
                    of("log.segment.bytes", INT, "segment.bytes"),
                    of("log.roll.ms", LONG, "segment.ms"),
                    of("log.cleanup.policy", LIST, "cleanup.policy"),
                    of("log.index.interval.bytes", INT, "index.interval.bytes"),
                    of("log.cleaner.delete.retention.ms", LONG, "delete.retention.ms"),
                    of("log.cleaner.min.compaction.lag.ms", LONG, "min.compaction.lag.ms"),
                    of("log.cleaner.max.compaction.lag.ms", LONG, "max.compaction.lag.ms"),
                    of(
                            "log.message.timestamp.before.max.ms",
                            LONG,
                            "message.timestamp.before.max.ms"),
                    of(
                            "log.message.timestamp.after.max.ms",
                            LONG,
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
                .filter(each -> each.key().equals(key) && each.isDynamic())
                .map(Mapping::name)
                .findFirst()
                .orElse(key);
    }

    private static Mapping of(String name, KafkaConfigType type, String key) {
        return new Mapping(name, type, key, "");
    }

    private static Mapping same(String name, KafkaConfigType type) {
        return of(name, type, name);
    }

    private static Mapping fixed(String name, KafkaConfigType type, String value) {
        return new Mapping(name, type, "", value);
    }
}
