// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import static dev.weir.broker.service.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.group.classic.core.ClassicGroupSettings;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.ConfigResolver.Source;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/// Computes read-only Kafka broker configurations that have no key of their own in Weir, for
/// DescribeConfigs. They are durations in a coarser unit, such as `log.retention.hours`, and values
/// that follow from the metadata or from built-in limits.
final class DerivedBrokerConfigs {

    /// A computed configuration with its Kafka type.
    record Entry(KafkaConfigType type, EffectiveConfigValue value) {}

    /// A duration that Weir configures in milliseconds under `key`.
    private record Converted(String name, String key, TimeUnit unit) {}

    private record Computed(
            String name, KafkaConfigType type, ToLongFunction<MetadataView> value) {}

    private static final List<Converted> CONVERTED =
            List.of(
                    new Converted(
                            "log.retention.hours", ConfigKeys.RETENTION_MS.name(), TimeUnit.HOURS),
                    new Converted(
                            "log.retention.minutes",
                            ConfigKeys.RETENTION_MS.name(),
                            TimeUnit.MINUTES),
                    new Converted("log.roll.hours", ConfigKeys.SEGMENT_MS.name(), TimeUnit.HOURS),
                    new Converted(
                            "offsets.retention.minutes",
                            ConfigKeys.OFFSETS_RETENTION_MS.name(),
                            TimeUnit.MINUTES));

    private static final List<Computed> COMPUTED =
            List.of(
                    constant(
                            "group.min.session.timeout.ms",
                            ClassicGroupSettings.MIN_SESSION_TIMEOUT_MS),
                    constant(
                            "group.max.session.timeout.ms",
                            ClassicGroupSettings.MAX_SESSION_TIMEOUT_MS),
                    constant(
                            "group.consumer.session.timeout.ms",
                            GroupCoordinatorSettings.CONSUMER_SESSION_TIMEOUT_MS),
                    constant(
                            "group.consumer.min.session.timeout.ms",
                            range(GroupConfigKeys.SESSION_TIMEOUT_MS).min()),
                    constant(
                            "group.consumer.max.session.timeout.ms",
                            range(GroupConfigKeys.SESSION_TIMEOUT_MS).max()),
                    constant(
                            "group.consumer.heartbeat.interval.ms",
                            Long.parseLong(GroupConfigKeys.HEARTBEAT_INTERVAL_MS.defaultText())),
                    constant(
                            "group.consumer.min.heartbeat.interval.ms",
                            range(GroupConfigKeys.HEARTBEAT_INTERVAL_MS).min()),
                    constant(
                            "group.consumer.max.heartbeat.interval.ms",
                            range(GroupConfigKeys.HEARTBEAT_INTERVAL_MS).max()),
                    constant("offsets.topic.num.partitions", OFFSETS_TOPIC.partitionCount()),
                    new Computed(
                            "offsets.topic.replication.factor",
                            KafkaConfigType.SHORT,
                            MetadataView::offsetsReplicationFactor));

    private DerivedBrokerConfigs() {}

    static boolean contains(String name) {
        return CONVERTED.stream().anyMatch(each -> each.name().equals(name))
                || COMPUTED.stream().anyMatch(each -> each.name().equals(name));
    }

    /// Returns the entries for one broker.
    ///
    /// @param values the broker's configuration, by Weir's key
    static List<Entry> of(Map<String, EffectiveConfigValue> values, MetadataView view) {
        var entries = new ArrayList<Entry>();
        for (var converted : CONVERTED) {
            var millis = values.get(converted.key());
            if (millis != null) {
                entries.add(new Entry(KafkaConfigType.INT, convert(converted, millis)));
            }
        }
        for (var computed : COMPUTED) {
            var text = Long.toString(computed.value().applyAsLong(view));
            entries.add(
                    new Entry(
                            computed.type(),
                            new EffectiveConfigValue(
                                    computed.name(), text, Source.DEFAULT, text, "", false)));
        }
        return entries;
    }

    /// A converted value is never reported as dynamic, because tools write dynamic values back.
    private static EffectiveConfigValue convert(Converted converted, EffectiveConfigValue millis) {
        return new EffectiveConfigValue(
                converted.name(),
                inUnit(millis.value(), converted.unit()),
                millis.source() == Source.DEFAULT ? Source.DEFAULT : Source.FILE,
                inUnit(millis.defaultValue(), converted.unit()),
                "The value of `"
                        + converted.key()
                        + "`, converted to the unit of this key and rounded up.",
                false);
    }

    /// Rounds up and clamps to an `int`. The value -1, which means no limit, is kept.
    private static String inUnit(String millis, TimeUnit unit) {
        long value = Long.parseLong(millis);
        long converted = value < 0 ? value : Math.ceilDiv(value, unit.toMillis(1));
        return Long.toString(Math.min(converted, Integer.MAX_VALUE));
    }

    private static ConfigKey.Type.WholeNumber range(ConfigKey numericKey) {
        return (ConfigKey.Type.WholeNumber) numericKey.type();
    }

    private static Computed constant(String name, long value) {
        return new Computed(name, KafkaConfigType.INT, _ -> value);
    }
}
