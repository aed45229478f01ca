// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Defines and validates the dynamic configuration keys of topics, brokers and the cluster. A key
/// is listed here only if it has an effect.
public final class ConfigKeys {

    /// The value of [#DURABILITY] with which `acks=all` waits for stable storage.
    public static final String FSYNC = "fsync";

    /// The value of [#DURABILITY] with which `acks=all` waits only for the replicas' page caches.
    public static final String REPLICATED = "replicated";

    /// The [#CLEANUP_POLICY] that deletes old segments.
    public static final String DELETE = "delete";

    /// The [#CLEANUP_POLICY] that keeps only the latest record of each key.
    public static final String COMPACT = "compact";

    /// The value of [#TIMESTAMP_TYPE] with which the leader sets timestamps.
    public static final String LOG_APPEND_TIME = "LogAppendTime";

    /// The lowest value of [#REPLICA_CATCHUP_BYTES_PER_SECOND].
    public static final long MIN_CATCHUP_BYTES_PER_SECOND = 1_000;

    private static final int MIB = 1024 * 1024;
    private static final long DAY_MS = 24 * 60 * 60 * 1000L;
    private static final int MAX_DISPLAYED_LENGTH = 64;

    /// The levels of keys that the controller uses. It cannot read the nodes' files and needs a
    /// single value per topic.
    private static final Set<ConfigKey.Level> TOPIC_OR_CLUSTER =
            Set.of(ConfigKey.Level.TOPIC, ConfigKey.Level.CLUSTER);

    private static final Set<ConfigKey.Level> ALL_TOPIC_LEVELS =
            Set.of(
                    ConfigKey.Level.TOPIC,
                    ConfigKey.Level.BROKER,
                    ConfigKey.Level.CLUSTER,
                    ConfigKey.Level.FILE);

    /// The durability level that `acks=all` waits for.
    public static final ConfigKey DURABILITY =
            new ConfigKey(
                    "durability",
                    new ConfigKey.Type.Choice(List.of(FSYNC, REPLICATED)),
                    "",
                    FSYNC,
                    false,
                    TOPIC_OR_CLUSTER,
                    "The guarantee of an `acks=all` acknowledgement. `fsync`: the records are on"
                        + " the stable storage of every in-sync replica. `replicated`: they are in"
                        + " the page cache of every in-sync replica.");

    /// Kafka's equivalent of `durability=fsync`, when set to 1.
    public static final ConfigKey FLUSH_MESSAGES =
            new ConfigKey(
                    "flush.messages",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    Set.of(ConfigKey.Level.TOPIC),
                    "If set to 1, the topic behaves as with `durability=fsync`, even if"
                            + " `durability` is set to `replicated`. Other values have no effect.");

    /// The minimum ISR size for `acks=all`.
    public static final ConfigKey MIN_INSYNC_REPLICAS =
            new ConfigKey(
                    "min.insync.replicas",
                    new ConfigKey.Type.WholeNumber(1, Integer.MAX_VALUE),
                    "",
                    "replication factor / 2 + 1",
                    true,
                    TOPIC_OR_CLUSTER,
                    "The minimum number of in-sync replicas, including the leader, for a write with"
                            + " `acks=all` to be accepted. A value above the replication factor is"
                            + " treated as the replication factor.");

    /// The size at which a segment is rolled.
    public static final ConfigKey SEGMENT_BYTES =
            new ConfigKey(
                    "segment.bytes",
                    new ConfigKey.Type.WholeNumber(MIB, Integer.MAX_VALUE),
                    "bytes",
                    Integer.toString(256 * MIB),
                    false,
                    ALL_TOPIC_LEVELS,
                    "The maximum size of a log segment. A new segment is started before an append"
                            + " would exceed it. A value above 1 GiB is treated as 1 GiB.");

    /// The age at which a segment is rolled.
    public static final ConfigKey SEGMENT_MS =
            new ConfigKey(
                    "segment.ms",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "The age at which a log segment is rolled, measured from its first record. The"
                            + " roll happens at the next append.");

    /// Whether old records are deleted, compacted or both.
    public static final ConfigKey CLEANUP_POLICY =
            new ConfigKey(
                    "cleanup.policy",
                    new ConfigKey.Type.Regex(
                            "(delete(,compact)?|compact(,delete)?)?",
                            "delete, compact, both separated by a comma, or empty"),
                    "",
                    DELETE,
                    false,
                    ALL_TOPIC_LEVELS,
                    "How old records are removed. `delete`: whole segments are deleted according to"
                        + " `retention.ms` and `retention.bytes`. `compact`: only the latest record"
                        + " of each key is kept. Both can be combined; if the value is empty, all"
                        + " records are kept. A compacted topic rejects records without a key.");

    /// How long tombstones are retained.
    public static final ConfigKey DELETE_RETENTION_MS =
            new ConfigKey(
                    "delete.retention.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "How long a compacted topic retains a tombstone (a record without a value,"
                        + " which deletes its key) after the log has been compacted up to the"
                        + " tombstone. Lowering this value takes effect without a preview or"
                        + " confirmation. A consumer that lags by more than this can miss deletions"
                        + " and keep deleted keys.");

    /// The minimum age of a record before it is compacted.
    public static final ConfigKey MIN_COMPACTION_LAG_MS =
            new ConfigKey(
                    "min.compaction.lag.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    "0",
                    false,
                    ALL_TOPIC_LEVELS,
                    "Records younger than this are not compacted.");

    /// Bounds how long records wait for compaction (KIP-354).
    public static final ConfigKey MAX_COMPACTION_LAG_MS =
            new ConfigKey(
                    "max.compaction.lag.ms",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "ms",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    ALL_TOPIC_LEVELS,
                    "In a compacted topic, a segment is closed and compacted this long after its"
                        + " first record was appended, even if the partition is idle or has few new"
                        + " records. Checked every 5 seconds. Must not be less than"
                        + " `min.compaction.lag.ms`.");

    /// The time-based retention limit.
    public static final ConfigKey RETENTION_MS =
            new ConfigKey(
                    "retention.ms",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "A log segment is deleted once its newest record is older than this. Set to -1"
                            + " for no time limit.");

    /// The size-based retention limit per partition.
    public static final ConfigKey RETENTION_BYTES =
            new ConfigKey(
                    "retention.bytes",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "bytes",
                    "-1",
                    false,
                    ALL_TOPIC_LEVELS,
                    "The size limit of each partition, on each replica. The oldest segment is"
                        + " deleted as long as the remaining segments total at least this size. Set"
                        + " to -1 for no size limit.");

    /// Whether leaders keep what they need to check conditions on keys (ADR 0062).
    public static final ConfigKey CONDITIONAL_APPEND_ENABLE =
            new ConfigKey(
                    "conditional.append.enable",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "",
                    "false",
                    false,
                    Set.of(ConfigKey.Level.TOPIC),
                    "Whether appends may have the condition `key_unchanged_since`. The leader then"
                            + " hashes the key of every record, and keeps the last 65,536 hashes."
                            + " The condition `expected_end_offset` does not need this setting.");

    /// The spacing of entries in the offset index.
    public static final ConfigKey INDEX_INTERVAL_BYTES =
            new ConfigKey(
                    "index.interval.bytes",
                    new ConfigKey.Type.WholeNumber(0, Integer.MAX_VALUE),
                    "bytes",
                    "4096",
                    false,
                    ALL_TOPIC_LEVELS,
                    "The number of bytes of log data between two entries of a segment's offset"
                            + " index. Values outside 1 KiB to 16 MiB are treated as the nearer"
                            + " limit.");

    /// Selects the source of record timestamps (KIP-32).
    public static final ConfigKey TIMESTAMP_TYPE =
            new ConfigKey(
                    "message.timestamp.type",
                    new ConfigKey.Type.Choice(List.of("CreateTime", LOG_APPEND_TIME)),
                    "",
                    "CreateTime",
                    false,
                    ALL_TOPIC_LEVELS,
                    "`CreateTime`: records keep the timestamps that their producer set."
                            + " `LogAppendTime`: the leader replaces them with its own time when it"
                            + " appends them, and the limits on producer timestamps do not apply.");

    /// How far a record's timestamp may be in the future.
    public static final ConfigKey TIMESTAMP_AFTER_MAX_MS =
            new ConfigKey(
                    "message.timestamp.after.max.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(60 * 60 * 1000L),
                    false,
                    ALL_TOPIC_LEVELS,
                    "How far a record's timestamp may be ahead of the broker's clock. Batches with"
                            + " a later timestamp are rejected.");

    /// How far a record's timestamp may be in the past.
    public static final ConfigKey TIMESTAMP_BEFORE_MAX_MS =
            new ConfigKey(
                    "message.timestamp.before.max.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    ALL_TOPIC_LEVELS,
                    "How far a record's timestamp may be behind the broker's clock. Batches with an"
                            + " earlier timestamp are rejected. Set it to `retention.ms` to avoid"
                            + " acknowledging records that retention would delete immediately.");

    /// Kafka 3's single limit for timestamps in both directions, which KIP-937 has replaced.
    public static final ConfigKey TIMESTAMP_DIFFERENCE_MAX_MS =
            new ConfigKey(
                    "message.timestamp.difference.max.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    Set.of(ConfigKey.Level.TOPIC),
                    "Unless it is unlimited, the value of `message.timestamp.before.max.ms` and"
                            + " `message.timestamp.after.max.ms` if the topic does not set them.");

    /// The maximum size of a record batch.
    public static final ConfigKey MAX_MESSAGE_BYTES =
            new ConfigKey(
                    "max.message.bytes",
                    new ConfigKey.Type.WholeNumber(0, Integer.MAX_VALUE),
                    "bytes",
                    "1048588",
                    false,
                    Set.of(ConfigKey.Level.TOPIC, ConfigKey.Level.BROKER, ConfigKey.Level.CLUSTER),
                    "The maximum size of a record batch as it is sent, including its header. A"
                            + " value above 32 MiB is treated as 32 MiB. In a node's configuration"
                            + " file, the key is `message.max.bytes`.");

    /// Whether share groups may use a topic for their dead letters (KIP-1191).
    public static final ConfigKey DEAD_LETTER_ENABLE =
            new ConfigKey(
                    "errors.deadletterqueue.group.enable",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "",
                    "false",
                    false,
                    Set.of(ConfigKey.Level.TOPIC),
                    "Whether share groups may write their dead letters to the topic. A dead letter"
                            + " is accepted whatever the topic's `max.message.bytes`.");

    /// Bounds how long the committed offsets of an empty group are kept.
    public static final ConfigKey OFFSETS_RETENTION_MS =
            new ConfigKey(
                    "offsets.retention.ms",
                    new ConfigKey.Type.WholeNumber(1_000, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    Set.of(ConfigKey.Level.CLUSTER, ConfigKey.Level.FILE),
                    "How long a consumer group's offsets are kept after its last member left and"
                        + " its last commit. Lowering it needs confirmation (`--yes`); `--dry-run`"
                        + " does not list the affected groups.");

    /// Whether partition leadership is moved off a node.
    public static final ConfigKey LEADER_DRAIN =
            new ConfigKey(
                    "leader.drain",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "",
                    "false",
                    false,
                    Set.of(ConfigKey.Level.BROKER),
                    "Whether to move partition leadership off this node, and keep it off, wherever"
                            + " another in-sync replica can lead. Set by `weir cluster drain`.");

    /// The interval of the check that restores preferred leaders.
    public static final ConfigKey LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS =
            new ConfigKey(
                    "leader.imbalance.check.interval.seconds",
                    new ConfigKey.Type.WholeNumber(1, 7 * 24 * 3_600L),
                    "s",
                    "300",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "How often the controller checks whether partitions are led by their preferred"
                            + " (first) replica.");

    /// The tolerated share of a node's preferred leaderships that other nodes hold.
    public static final ConfigKey LEADER_IMBALANCE_PER_BROKER_PERCENTAGE =
            new ConfigKey(
                    "leader.imbalance.per.broker.percentage",
                    new ConfigKey.Type.WholeNumber(0, 100),
                    "%",
                    "10",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The percentage of a node's preferred leaderships that other nodes may hold"
                        + " before the controller moves them back. Set to 100 to disable automatic"
                        + " leader rebalancing.");

    /// Whether a new node receives its share of the replicas automatically.
    public static final ConfigKey REPLICA_BALANCE_ON_JOIN_ENABLE =
            new ConfigKey(
                    "replica.balance.on.join.enable",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "",
                    "true",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "Whether the cluster is balanced automatically a few seconds after a new node"
                            + " has joined it. If `false`, a new node receives only new partitions"
                            + " until you run `weir cluster balance`.");

    /// The disk space that planned reassignments leave free.
    public static final ConfigKey REPLICA_REASSIGNMENT_MIN_FREE_BYTES =
            new ConfigKey(
                    "replica.reassignment.min.free.bytes",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "bytes",
                    "-1",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The space that must remain free on a disk after it has received the replicas"
                            + " of a reassignment. -1 means 5% of the disk, but at most 10 GB. The"
                            + " space that a node reserves for its metadata always remains free.");

    /// The number of new replicas that catch up on one node at a time.
    public static final ConfigKey REPLICA_REASSIGNMENT_MAX_CONCURRENT =
            new ConfigKey(
                    "replica.reassignment.max.concurrent",
                    new ConfigKey.Type.WholeNumber(1, 1_000),
                    "",
                    "4",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The number of new replicas that one node receives at a time. A low number"
                        + " completes the first partitions early, which frees their old disk space."
                        + " Raise it to move many small partitions.");

    /// The number of groups that may have a configuration of their own.
    public static final ConfigKey GROUP_CONFIGS_MAX =
            new ConfigKey(
                    "group.configs.max",
                    new ConfigKey.Type.WholeNumber(1, 1_000_000),
                    "",
                    "10000",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "The number of consumer groups that may have a configuration of their own,"
                            + " which every node holds in memory. Super users may exceed it.");

    /// The limit of a node's catch-up traffic in each direction.
    public static final ConfigKey REPLICA_CATCHUP_BYTES_PER_SECOND =
            new ConfigKey(
                    "replica.catchup.bytes.per.second",
                    new ConfigKey.Type.WholeNumber(MIN_CATCHUP_BYTES_PER_SECOND, Long.MAX_VALUE),
                    "bytes/s",
                    "100000000",
                    false,
                    Set.of(ConfigKey.Level.BROKER, ConfigKey.Level.CLUSTER),
                    "The maximum rate at which a node sends, and at which it receives, existing"
                        + " records for replicas that are catching up, such as new replicas of a"
                        + " reassignment. In-sync replicas are never throttled. Set to `unlimited`"
                        + " to disable the throttle.");

    /// Kafka's key for the outgoing replication throttle (KIP-73).
    public static final ConfigKey LEADER_REPLICATION_THROTTLED_RATE =
            kafkaThrottleRate("leader", "sends");

    /// Kafka's key for the incoming replication throttle (KIP-73).
    public static final ConfigKey FOLLOWER_REPLICATION_THROTTLED_RATE =
            kafkaThrottleRate("follower", "receives");

    private static final TreeMap<String, ConfigKey> BY_NAME = new TreeMap<>();

    static {
        for (var key :
                List.of(
                        DURABILITY,
                        FLUSH_MESSAGES,
                        MIN_INSYNC_REPLICAS,
                        SEGMENT_BYTES,
                        SEGMENT_MS,
                        CLEANUP_POLICY,
                        DELETE_RETENTION_MS,
                        MIN_COMPACTION_LAG_MS,
                        MAX_COMPACTION_LAG_MS,
                        RETENTION_MS,
                        RETENTION_BYTES,
                        CONDITIONAL_APPEND_ENABLE,
                        INDEX_INTERVAL_BYTES,
                        TIMESTAMP_TYPE,
                        TIMESTAMP_AFTER_MAX_MS,
                        TIMESTAMP_BEFORE_MAX_MS,
                        TIMESTAMP_DIFFERENCE_MAX_MS,
                        MAX_MESSAGE_BYTES,
                        DEAD_LETTER_ENABLE,
                        OFFSETS_RETENTION_MS,
                        GROUP_CONFIGS_MAX,
                        REPLICA_BALANCE_ON_JOIN_ENABLE,
                        REPLICA_REASSIGNMENT_MIN_FREE_BYTES,
                        REPLICA_REASSIGNMENT_MAX_CONCURRENT,
                        REPLICA_CATCHUP_BYTES_PER_SECOND,
                        LEADER_REPLICATION_THROTTLED_RATE,
                        FOLLOWER_REPLICATION_THROTTLED_RATE,
                        LEADER_DRAIN,
                        LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS,
                        LEADER_IMBALANCE_PER_BROKER_PERCENTAGE)) {
            BY_NAME.put(key.name(), key);
        }
        for (var key : CompressionConfigKeys.ALL) {
            BY_NAME.put(key.name(), key);
        }
        for (var key : TieringConfigKeys.ALL) {
            BY_NAME.put(key.name(), key);
        }
        for (var key : SchemaConfigKeys.ALL) {
            BY_NAME.put(key.name(), key);
        }
    }

    private ConfigKeys() {}

    private static ConfigKey kafkaThrottleRate(String side, String verb) {
        return new ConfigKey(
                side + ".replication.throttled.rate",
                new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                "bytes/s",
                Long.toString(Long.MAX_VALUE),
                false,
                Set.of(ConfigKey.Level.BROKER),
                "If set, replaces `replica.catchup.bytes.per.second` for the catch-up traffic that"
                        + " this node "
                        + verb
                        + ". Set by `kafka-reassign-partitions --throttle`.");
    }

    /// Returns all keys that have an effect, sorted by name.
    public static Collection<ConfigKey> all() {
        return Collections.unmodifiableCollection(BY_NAME.values());
    }

    /// Returns the Kafka keys that can be set and read but have no effect.
    public static Collection<ConfigKey> ignored() {
        return IgnoredKafkaConfigs.all();
    }

    /// Returns whether a key is one of [#ignored].
    public static boolean isIgnored(String name) {
        return IgnoredKafkaConfigs.key(name).isPresent();
    }

    /// Returns how a setting of any scope differs from what is in force, such as `no effect` or
    /// `treated as 32MiB`, or empty if it applies as it is or is invalid.
    public static Optional<String> describeDeviation(String name, String value) {
        if (isIgnored(name)
                || GroupConfigKeys.isIgnored(name)
                || isIgnoredFlushCount(name, value)) {
            return Optional.of("no effect");
        }
        return key(name)
                .filter(_ -> isClamped(name, value))
                .map(key -> effectiveValue(key, Long.parseLong(value)))
                .map(bytes -> "treated as " + ConfigUnit.BYTES.format(bytes));
    }

    private static boolean isIgnoredFlushCount(String name, String value) {
        return name.equals(FLUSH_MESSAGES.name())
                && FLUSH_MESSAGES.validate(value).isEmpty()
                && Long.parseLong(value) != 1
                && Long.parseLong(value) != Long.MAX_VALUE;
    }

    /// Returns whether a key controls only the placement of leaders and replicas or the speed of
    /// reassignments, so that it can neither delete nor reject records.
    public static boolean isOperational(String name) {
        return Stream.of(
                        LEADER_DRAIN,
                        LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS,
                        LEADER_IMBALANCE_PER_BROKER_PERCENTAGE,
                        REPLICA_BALANCE_ON_JOIN_ENABLE,
                        REPLICA_REASSIGNMENT_MIN_FREE_BYTES,
                        REPLICA_REASSIGNMENT_MAX_CONCURRENT,
                        REPLICA_CATCHUP_BYTES_PER_SECOND,
                        LEADER_REPLICATION_THROTTLED_RATE,
                        FOLLOWER_REPLICATION_THROTTLED_RATE)
                .anyMatch(key -> key.name().equals(name));
    }

    /// Returns the value that takes effect for a valid numeric setting. Some keys accept Kafka's
    /// whole range, but logs use a narrower one, which bounds batches, segments and indexes.
    public static long effectiveValue(ConfigKey key, long value) {
        if (key.equals(MAX_MESSAGE_BYTES)) {
            return Math.min(value, 32L * MIB);
        }
        if (key.equals(SEGMENT_BYTES)) {
            return Math.min(value, 1024L * MIB);
        }
        return key.equals(INDEX_INTERVAL_BYTES) ? Math.clamp(value, 1024L, 16L * MIB) : value;
    }

    /// Returns whether a setting is valid, but differs from its [#effectiveValue].
    public static boolean isClamped(String name, String value) {
        return key(name)
                .filter(
                        key ->
                                key.type() instanceof ConfigKey.Type.WholeNumber
                                        && key.validate(value).isEmpty())
                .filter(key -> effectiveValue(key, Long.parseLong(value)) != Long.parseLong(value))
                .isPresent();
    }

    /// Returns whether a key can be set for a topic.
    public static boolean isTopicLevel(ConfigKey key) {
        return key.levels().contains(ConfigKey.Level.TOPIC);
    }

    /// Returns the key with this name, including ignored keys.
    public static Optional<ConfigKey> key(String name) {
        return Optional.ofNullable(BY_NAME.get(name)).or(() -> IgnoredKafkaConfigs.key(name));
    }

    /// Returns why `value` cannot be set for `key` at `scope`, or empty if it can. The controller
    /// uses this to validate configuration changes.
    public static Optional<String> validate(ConfigScope scope, String key, String value) {
        var level =
                switch (scope) {
                    case ConfigScope.Cluster _ -> ConfigKey.Level.CLUSTER;
                    case ConfigScope.Broker _ -> ConfigKey.Level.BROKER;
                    case ConfigScope.Topic _ -> ConfigKey.Level.TOPIC;
                    case ConfigScope.Group _ -> ConfigKey.Level.GROUP;
                };
        return validate(level, key, value);
    }

    /// Returns why `value` cannot be set for `key` at `level`, or empty if it can.
    public static Optional<String> validate(ConfigKey.Level level, String key, String value) {
        var found = key(key).or(() -> GroupConfigKeys.key(key));
        if (found.isEmpty()) {
            Collection<String> names =
                    level == ConfigKey.Level.GROUP
                            ? GroupConfigKeys.all().stream().map(ConfigKey::name).toList()
                            : BY_NAME.keySet();
            var suggestion = NameSuggester.suggest(key, names);
            return Optional.of(
                    "there is no configuration key '"
                            + sanitize(key)
                            + "'"
                            + suggestion.map(name -> ", did you mean " + name + "?").orElse(""));
        }
        var known = found.get();
        if (!known.levels().contains(level)) {
            return Optional.of(key + " cannot be set for a " + levelName(level));
        }
        // An invalid URL may contain credentials.
        var shown = TieringConfigKeys.isLocation(key) ? "this value" : "'" + sanitize(value) + "'";
        return known.validate(value).map(error -> key + " cannot be " + shown + ": " + error);
    }

    private static String levelName(ConfigKey.Level level) {
        return switch (level) {
            case TOPIC -> "topic";
            case GROUP -> "group";
            case BROKER -> "broker";
            case CLUSTER -> "cluster";
            case FILE -> "configuration file";
        };
    }

    /// Prepares untrusted text for an error message by shortening it and replacing control
    /// characters.
    private static String sanitize(String text) {
        var sanitized = new StringBuilder();
        text.codePoints()
                .limit(MAX_DISPLAYED_LENGTH)
                .forEach(c -> sanitized.appendCodePoint(Character.isISOControl(c) ? '?' : c));
        return text.length() > MAX_DISPLAYED_LENGTH ? sanitized + "..." : sanitized.toString();
    }
}
