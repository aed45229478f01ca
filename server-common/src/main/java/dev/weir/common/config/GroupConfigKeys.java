// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The configuration keys of a consumer group (KIP-848). All but [#FILTER] have Kafka's names.
/// Stateless.
///
/// A group's values are part of the cluster metadata. They can be set before the group exists and
/// outlive its deletion. The keys of share groups and streams groups are stored and returned, but
/// have no effect, because Weir has no such groups.
public final class GroupConfigKeys {

    private static final String UNUSED = "Stored for compatibility with Kafka. It has no effect.";

    /// The session timeout of members with `group.protocol=consumer`, in milliseconds.
    public static final ConfigKey SESSION_TIMEOUT_MS =
            number(
                    "consumer.session.timeout.ms",
                    1_000,
                    1_800_000,
                    45_000,
                    "The time after which a member with `group.protocol=consumer` is removed if it"
                            + " sends no heartbeat.");

    /// The heartbeat interval of members with `group.protocol=consumer`, in milliseconds.
    public static final ConfigKey HEARTBEAT_INTERVAL_MS =
            number(
                    "consumer.heartbeat.interval.ms",
                    100,
                    60_000,
                    3_000,
                    "The heartbeat interval of members with `group.protocol=consumer`. It must be"
                            + " less than the session timeout.");

    /// The minimum time between two target assignments, in milliseconds.
    public static final ConfigKey ASSIGNMENT_INTERVAL_MS =
            number(
                    "consumer.assignment.interval.ms",
                    0,
                    15_000,
                    0,
                    "The minimum time between two computations of the group's target assignment.");

    /// The expression that selects the group's records. Its length is limited because every node
    /// keeps the values of all groups in memory.
    public static final ConfigKey FILTER =
            new ConfigKey(
                    "filter",
                    new ConfigKey.Type.Regex(
                            "(?s).{0,1024}", "an expression of at most 1,024 characters"),
                    "",
                    "",
                    false,
                    Set.of(ConfigKey.Level.GROUP),
                    "An expression that selects the records that the group receives. Members that"
                            + " cannot apply it, such as Kafka consumers, are refused.");

    private static final List<ConfigKey> ALL =
            List.of(
                    SESSION_TIMEOUT_MS,
                    HEARTBEAT_INTERVAL_MS,
                    ASSIGNMENT_INTERVAL_MS,
                    FILTER,
                    unused("share.assignment.interval.ms", 0, 1_000),
                    unused(
                            "share.auto.offset.reset",
                            new ConfigKey.Type.Regex(
                                    "latest|earliest|by_duration:P[0-9DTHMS.]{1,40}",
                                    "latest, earliest or by_duration:PnDTnHnMnS"),
                            "latest"),
                    unused("share.delivery.count.limit", 2, 5),
                    unused("share.heartbeat.interval.ms", 1, 5_000),
                    unused(
                            "share.isolation.level",
                            new ConfigKey.Type.Choice(
                                    List.of("read_committed", "read_uncommitted")),
                            "read_uncommitted"),
                    unused("share.partition.max.record.locks", 100, 2_000),
                    unused("share.record.lock.duration.ms", 1_000, 30_000),
                    unused(
                            "share.renew.acknowledge.enable",
                            new ConfigKey.Type.Choice(List.of("true", "false")),
                            "true"),
                    unused("share.session.timeout.ms", 1, 45_000),
                    unused("streams.assignment.interval.ms", 0, 1_000),
                    unused("streams.heartbeat.interval.ms", 1, 5_000),
                    unused("streams.initial.rebalance.delay.ms", 0, 3_000),
                    unused("streams.num.standby.replicas", 0, 0),
                    unused("streams.session.timeout.ms", 1, 45_000));

    private GroupConfigKeys() {}

    private static ConfigKey number(String name, int min, int max, int defaultValue, String doc) {
        return new ConfigKey(
                name,
                new ConfigKey.Type.WholeNumber(min, max),
                name.endsWith(".ms") ? "ms" : "",
                Integer.toString(defaultValue),
                false,
                Set.of(ConfigKey.Level.GROUP),
                doc);
    }

    private static ConfigKey unused(String name, int min, int defaultValue) {
        return number(name, min, Integer.MAX_VALUE, defaultValue, UNUSED);
    }

    private static ConfigKey unused(String name, ConfigKey.Type type, String defaultValue) {
        return new ConfigKey(
                name, type, "", defaultValue, false, Set.of(ConfigKey.Level.GROUP), UNUSED);
    }

    /// Returns all keys, starting with those that take effect.
    public static List<ConfigKey> all() {
        return ALL;
    }

    /// Returns the key with this name.
    public static Optional<ConfigKey> key(String name) {
        return ALL.stream().filter(key -> key.name().equals(name)).findFirst();
    }
}
