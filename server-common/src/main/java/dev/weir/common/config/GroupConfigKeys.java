// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// The configuration keys of consumer groups (KIP-848), share groups (KIP-932) and their
/// dead-letter topics (KIP-1191). Stateless.
///
/// A group's values are part of the cluster metadata. They can be set before the group exists and
/// outlive its deletion. The keys of streams groups are stored and returned, but have no effect,
/// because Weir has no such groups.
public final class GroupConfigKeys {

    /// The text shown as the [#SHARE_DELIVERY_COUNT_LIMIT] of a group that has no limit.
    public static final String NO_DELIVERY_LIMIT = "none";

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

    /// Where a share group starts in a topic.
    public static final ConfigKey SHARE_AUTO_OFFSET_RESET =
            text(
                    "share.auto.offset.reset",
                    new ConfigKey.Type.Regex(
                            "latest|earliest|by_duration:P[0-9DTHMS.]{1,40}",
                            "latest, earliest or by_duration:PnDTnHnMnS"),
                    "earliest",
                    "Where a share group starts in a topic. If it is not set and a Kafka consumer"
                            + " reads first, it is `latest`.");

    /// The number of deliveries after which a record is given up. The default applies only to a
    /// group with a dead-letter topic.
    public static final ConfigKey SHARE_DELIVERY_COUNT_LIMIT =
            number(
                    "share.delivery.count.limit",
                    2,
                    Integer.MAX_VALUE,
                    5,
                    "The number of deliveries after which a record is given up. The default applies"
                        + " only to a group with a dead-letter topic. Without one, the limit is"
                        + " `none` unless it is set, and a failing record is retried until a worker"
                        + " accepts or rejects it.");

    /// The heartbeat interval of the members of a share group.
    public static final ConfigKey SHARE_HEARTBEAT_INTERVAL_MS =
            number(
                    "share.heartbeat.interval.ms",
                    1,
                    Integer.MAX_VALUE,
                    5_000,
                    "The heartbeat interval of the members of a share group.");

    /// Whether a share group receives the records of open and aborted transactions.
    public static final ConfigKey SHARE_ISOLATION_LEVEL =
            text(
                    "share.isolation.level",
                    new ConfigKey.Type.Choice(List.of("read_committed", "read_uncommitted")),
                    "read_committed",
                    "Whether a share group receives the records of open and aborted transactions."
                            + " If it is not set and a Kafka consumer reads a topic first, it is"
                            + " `read_uncommitted`.");

    /// The most records of a partition that are acquired at once.
    public static final ConfigKey SHARE_MAX_RECORD_LOCKS =
            number(
                    "share.partition.max.record.locks",
                    100,
                    Integer.MAX_VALUE,
                    2_000,
                    "The most records of a partition that are acquired at once.");

    /// The time after which an acquired record is released unless its lock is renewed.
    public static final ConfigKey SHARE_LOCK_DURATION_MS =
            number(
                    "share.record.lock.duration.ms",
                    1_000,
                    Integer.MAX_VALUE,
                    30_000,
                    "The time after which an acquired record is released unless its "
                            + "lock is renewed.");

    /// Whether members may renew their locks.
    public static final ConfigKey SHARE_RENEW_ENABLE =
            text(
                    "share.renew.acknowledge.enable",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "true",
                    "Whether members may renew their locks.");

    /// The time after which a member of a share group is removed if it sends no heartbeat.
    public static final ConfigKey SHARE_SESSION_TIMEOUT_MS =
            number(
                    "share.session.timeout.ms",
                    1,
                    Integer.MAX_VALUE,
                    45_000,
                    "The time after which a member of a share group is removed if it "
                            + "sends no heartbeat.");

    /// The number of records that wait for a retry, their key or the dead-letter topic at which a
    /// share group stops reading further in a partition.
    public static final ConfigKey SHARE_MAX_PENDING_RECORDS =
            number(
                    "share.partition.max.pending.records",
                    100,
                    1_000_000,
                    20_000,
                    "The number of records that wait for a retry, their key or the "
                            + "dead-letter topic at which a share group stops reading further "
                            + "in a partition.");

    /// The delay before a record's second delivery.
    public static final ConfigKey SHARE_RETRY_BACKOFF_MS =
            number(
                    "share.retry.backoff.ms",
                    0,
                    43_200_000,
                    1_000,
                    "The delay before a record's second delivery. It doubles with "
                            + "each further one. If it is not set, the records of Kafka "
                            + "consumers have no delay.");

    /// The delay at which the doubling of `share.retry.backoff.ms` stops.
    public static final ConfigKey SHARE_RETRY_BACKOFF_MAX_MS =
            number(
                    "share.retry.backoff.max.ms",
                    0,
                    43_200_000,
                    300_000,
                    "The delay at which the doubling of `share.retry.backoff.ms` " + "stops.");

    /// With `key`, a record is delivered only after all earlier records with its key in its
    /// partition are finished.
    public static final ConfigKey SHARE_ORDERING =
            text(
                    "share.ordering",
                    new ConfigKey.Type.Choice(List.of("none", "key")),
                    "none",
                    "With `key`, a record is delivered only after all earlier records"
                            + " with its key in its partition are finished.");

    /// The topic for records that are rejected or reach the delivery limit.
    public static final ConfigKey DEAD_LETTER_TOPIC =
            text(
                    "errors.deadletterqueue.topic.name",
                    new ConfigKey.Type.Regex("[a-zA-Z0-9._-]{0,249}", "a topic name"),
                    "",
                    "The topic for records that are rejected or reach the delivery "
                            + "limit. Without one, such records are discarded and counted.");

    /// Whether a dead letter contains the record's key, value and headers.
    public static final ConfigKey DEAD_LETTER_COPY_RECORD =
            text(
                    "errors.deadletterqueue.copy.record.enable",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "true",
                    "Whether a dead letter contains the record's key, value and headers. Kafka's"
                            + " default is `false`.");

    /// The identity with whose permissions dead letters are copied.
    public static final ConfigKey DEAD_LETTER_PRINCIPAL =
            text(
                    "errors.deadletterqueue.principal",
                    new ConfigKey.Type.Regex(".{0,1024}", "at most 1,024 characters"),
                    "",
                    "The identity with whose permissions dead letters are copied. The"
                            + " node sets it to the caller that changes a dead-letter setting.");

    private static final List<ConfigKey> ALL =
            List.of(
                    SESSION_TIMEOUT_MS,
                    HEARTBEAT_INTERVAL_MS,
                    ASSIGNMENT_INTERVAL_MS,
                    FILTER,
                    SHARE_AUTO_OFFSET_RESET,
                    SHARE_DELIVERY_COUNT_LIMIT,
                    SHARE_HEARTBEAT_INTERVAL_MS,
                    SHARE_ISOLATION_LEVEL,
                    SHARE_MAX_RECORD_LOCKS,
                    SHARE_LOCK_DURATION_MS,
                    SHARE_RENEW_ENABLE,
                    SHARE_SESSION_TIMEOUT_MS,
                    SHARE_MAX_PENDING_RECORDS,
                    SHARE_RETRY_BACKOFF_MS,
                    SHARE_RETRY_BACKOFF_MAX_MS,
                    SHARE_ORDERING,
                    DEAD_LETTER_TOPIC,
                    DEAD_LETTER_COPY_RECORD,
                    DEAD_LETTER_PRINCIPAL,
                    unused("share.assignment.interval.ms", 0, 1_000),
                    unused("streams.assignment.interval.ms", 0, 1_000),
                    unusedText("streams.assignor.name", "sticky"),
                    unused("streams.heartbeat.interval.ms", 1, 5_000),
                    unused("streams.initial.rebalance.delay.ms", 0, 3_000),
                    unused("streams.num.standby.replicas", 0, 0),
                    unusedText("streams.rack.aware.assignment.tags", ""),
                    unused("streams.session.timeout.ms", 1, 45_000));

    private static final List<ConfigKey> EXTENSIONS =
            List.of(
                    FILTER,
                    SHARE_MAX_PENDING_RECORDS,
                    SHARE_RETRY_BACKOFF_MS,
                    SHARE_RETRY_BACKOFF_MAX_MS,
                    SHARE_ORDERING,
                    DEAD_LETTER_PRINCIPAL);

    private static final Map<String, String> KAFKA_DEFAULTS =
            Map.of(
                    SHARE_AUTO_OFFSET_RESET.name(), "latest",
                    SHARE_ISOLATION_LEVEL.name(), "read_uncommitted",
                    SHARE_RETRY_BACKOFF_MS.name(), "0");

    private static final Pattern RESET_DURATION =
            Pattern.compile(
                    "by_duration:P(?=.)(?:(\\d+)D)?"
                            + "(?:T(?=.)(?:(\\d+)H)?(?:(\\d+)M)?(?:(\\d+(?:\\.\\d*)?)S)?)?");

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

    private static ConfigKey unusedText(String name, String defaultValue) {
        var type = new ConfigKey.Type.Regex(".{0,1024}", "at most 1,024 characters");
        return text(name, type, defaultValue, UNUSED);
    }

    private static ConfigKey text(
            String name, ConfigKey.Type type, String defaultValue, String doc) {
        return new ConfigKey(
                name, type, "", defaultValue, false, Set.of(ConfigKey.Level.GROUP), doc);
    }

    /// Returns the milliseconds in a `by_duration:` value of [#SHARE_AUTO_OFFSET_RESET], or empty
    /// if it has no valid ISO 8601 duration.
    public static Optional<Long> parseResetDurationMs(String value) {
        // The state machines that use this class may not depend on java.time.
        var parts = RESET_DURATION.matcher(value);
        if (!parts.matches()) {
            return Optional.empty();
        }
        double[] unitsMs = {86_400_000, 3_600_000, 60_000, 1_000};
        double totalMs = 0;
        for (int i = 0; i < unitsMs.length; i++) {
            var amount = parts.group(i + 1);
            totalMs += amount == null ? 0 : Double.parseDouble(amount) * unitsMs[i];
        }
        return Optional.of(Math.round(totalMs));
    }

    /// Returns whether this is a key of groups that Kafka does not have.
    public static boolean isExtension(String name) {
        return EXTENSIONS.stream().anyMatch(key -> key.name().equals(name));
    }

    /// Returns the default for Kafka's consumers, or empty if it equals the key's default, which is
    /// that for gRPC workers.
    public static Optional<String> kafkaDefault(String name) {
        return Optional.ofNullable(KAFKA_DEFAULTS.get(name));
    }

    /// Returns whether this is a key that can be set and read, but has no effect.
    public static boolean isIgnored(String name) {
        return key(name).filter(key -> key.doc().equals(UNUSED)).isPresent();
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
