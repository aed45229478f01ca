// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.metadata.common.ConfigScope;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The dynamic keys that exist. A key is listed once something obeys it.
public final class ConfigKeys {

    /// The value of [#DURABILITY] that waits for stable storage.
    public static final String FSYNC = "fsync";

    /// The value of [#DURABILITY] that waits for the page caches only.
    public static final String REPLICATED = "replicated";

    /// In [#CLEANUP_POLICY]: old segments are removed.
    public static final String DELETE = "delete";

    /// In [#CLEANUP_POLICY]: only the last record of each key stays.
    public static final String COMPACT = "compact";

    /// The value of [#TIMESTAMP_TYPE] with which the leader sets timestamps.
    public static final String LOG_APPEND_TIME = "LogAppendTime";

    private static final int MIB = 1024 * 1024;
    private static final long DAY_MS = 24 * 60 * 60 * 1000L;
    private static final int MAX_DISPLAYED_LENGTH = 64;

    /// The controller does not see files and must not see two answers: topic or cluster only.
    private static final Set<ConfigKey.Level> TOPIC_OR_CLUSTER =
            Set.of(ConfigKey.Level.TOPIC, ConfigKey.Level.CLUSTER);

    private static final Set<ConfigKey.Level> ALL_TOPIC_LEVELS =
            Set.of(
                    ConfigKey.Level.TOPIC,
                    ConfigKey.Level.BROKER,
                    ConfigKey.Level.CLUSTER,
                    ConfigKey.Level.FILE);

    /// What `acks=all` waits for.
    public static final ConfigKey DURABILITY =
            new ConfigKey(
                    "durability",
                    new ConfigKey.Type.Choice(List.of(FSYNC, REPLICATED)),
                    "",
                    FSYNC,
                    false,
                    TOPIC_OR_CLUSTER,
                    "What an acknowledgement of `acks=all` promises: `fsync`, the records are on"
                            + " stable storage of every in-sync replica; `replicated`, they are in"
                            + " its page cache.");

    /// Kafka's way to ask for `durability=fsync`.
    public static final ConfigKey FLUSH_MESSAGES =
            new ConfigKey(
                    "flush.messages",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    Set.of(ConfigKey.Level.TOPIC),
                    "While this is 1, the topic's durability is `fsync` regardless of the value of"
                            + " `durability`. Other values have no effect.");

    /// Smallest in-sync set that takes `acks=all`.
    public static final ConfigKey MIN_INSYNC_REPLICAS =
            new ConfigKey(
                    "min.insync.replicas",
                    new ConfigKey.Type.WholeNumber(1, 1_000),
                    "",
                    "replication factor / 2 + 1",
                    true,
                    TOPIC_OR_CLUSTER,
                    "How many replicas, the leader included, must be in sync for `acks=all` to be"
                            + " taken. More than the replication factor counts as the replication"
                            + " factor.");

    /// Where a segment ends by size.
    public static final ConfigKey SEGMENT_BYTES =
            new ConfigKey(
                    "segment.bytes",
                    new ConfigKey.Type.WholeNumber(MIB, 1024L * MIB),
                    "bytes",
                    Integer.toString(256 * MIB),
                    false,
                    ALL_TOPIC_LEVELS,
                    "A segment of the log is closed before it would grow beyond this.");

    /// Where a segment ends by age.
    public static final ConfigKey SEGMENT_MS =
            new ConfigKey(
                    "segment.ms",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "A segment of the log is closed this long after its first record, at the next"
                            + " append.");

    /// What happens to old records.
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
                    "`delete`: whole segments are removed by `retention.ms` and `retention.bytes`;"
                        + " `compact`: of the records of a key only the last one is kept; or both."
                        + " If it is empty, all records are kept. A compacted topic rejects records"
                        + " without a key.");

    /// How long deletions are seen.
    public static final ConfigKey DELETE_RETENTION_MS =
            new ConfigKey(
                    "delete.retention.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "In a compacted topic, how long a record without a value, which deletes its"
                        + " key, stays after everything before it was compacted. A lower value"
                        + " applies without a preview: a consumer that lags by more than this can"
                        + " miss deletions and keep deleted keys.");

    /// How long records stay as they are.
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
                        + " first record was appended, even if the partition is idle or little of"
                        + " it is new. Checked every 5 seconds. Must not be less than"
                        + " `min.compaction.lag.ms`.");

    /// How old records may become.
    public static final ConfigKey RETENTION_MS =
            new ConfigKey(
                    "retention.ms",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    ALL_TOPIC_LEVELS,
                    "A segment of the log is removed once its newest record is older than this; -1:"
                            + " never.");

    /// How large a partition may become.
    public static final ConfigKey RETENTION_BYTES =
            new ConfigKey(
                    "retention.bytes",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "bytes",
                    "-1",
                    false,
                    ALL_TOPIC_LEVELS,
                    "The oldest segment of a partition is removed while the others hold at least"
                            + " this much; -1: never. Of each partition, on each replica.");

    /// Density of the offset index.
    public static final ConfigKey INDEX_INTERVAL_BYTES =
            new ConfigKey(
                    "index.interval.bytes",
                    new ConfigKey.Type.WholeNumber(1024, 16L * MIB),
                    "bytes",
                    "4096",
                    false,
                    ALL_TOPIC_LEVELS,
                    "Bytes of log between two entries of a segment's index.");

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

    /// How far ahead a timestamp may be.
    public static final ConfigKey TIMESTAMP_AFTER_MAX_MS =
            new ConfigKey(
                    "message.timestamp.after.max.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(60 * 60 * 1000L),
                    false,
                    ALL_TOPIC_LEVELS,
                    "Records whose timestamp lies further ahead of the broker's clock are"
                            + " refused.");

    /// How old a record may be when it comes.
    public static final ConfigKey TIMESTAMP_BEFORE_MAX_MS =
            new ConfigKey(
                    "message.timestamp.before.max.ms",
                    new ConfigKey.Type.WholeNumber(0, Long.MAX_VALUE),
                    "ms",
                    Long.toString(Long.MAX_VALUE),
                    false,
                    ALL_TOPIC_LEVELS,
                    "Batches with a record that lies further behind the broker's clock are refused."
                        + " With the value of `retention.ms` nothing is acknowledged that retention"
                        + " would remove at once.");

    /// How large a batch may be.
    public static final ConfigKey MAX_MESSAGE_BYTES =
            new ConfigKey(
                    "max.message.bytes",
                    new ConfigKey.Type.WholeNumber(0, 32L * MIB),
                    "bytes",
                    "1048588",
                    false,
                    Set.of(ConfigKey.Level.TOPIC, ConfigKey.Level.BROKER, ConfigKey.Level.CLUSTER),
                    "Largest record batch, all of its bytes, as it is sent. A node's file says"
                            + " `message.max.bytes`.");

    /// Bounds how long the committed offsets of an empty group are kept.
    public static final ConfigKey OFFSETS_RETENTION_MS =
            new ConfigKey(
                    "offsets.retention.ms",
                    new ConfigKey.Type.WholeNumber(1_000, Long.MAX_VALUE),
                    "ms",
                    Long.toString(7 * DAY_MS),
                    false,
                    Set.of(ConfigKey.Level.CLUSTER, ConfigKey.Level.FILE),
                    "How long a group's offsets are kept after its last member left and its last"
                        + " commit. Lowering it needs confirmation (`--yes`); `--dry-run` does not"
                        + " list the affected groups.");

    /// Keeps leaderships off a node.
    public static final ConfigKey LEADER_DRAIN =
            new ConfigKey(
                    "leader.drain",
                    new ConfigKey.Type.Choice(List.of("true", "false")),
                    "",
                    "false",
                    false,
                    Set.of(ConfigKey.Level.BROKER),
                    "Whether leaderships leave the node, and stay away, wherever another in-sync"
                            + " replica can lead; `weir cluster drain` sets it.");

    /// How often leaderships go back to where they belong.
    public static final ConfigKey LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS =
            new ConfigKey(
                    "leader.imbalance.check.interval.seconds",
                    new ConfigKey.Type.WholeNumber(1, 7 * 24 * 3_600L),
                    "s",
                    "300",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "How often the controller looks whether nodes lead the partitions whose first"
                            + " replica they are.");

    /// How much may be elsewhere.
    public static final ConfigKey LEADER_IMBALANCE_PER_BROKER_PERCENTAGE =
            new ConfigKey(
                    "leader.imbalance.per.broker.percentage",
                    new ConfigKey.Type.WholeNumber(0, 100),
                    "%",
                    "10",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "A node gets its partitions back once more than this share of them is led"
                            + " elsewhere; 100 is never.");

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
                        INDEX_INTERVAL_BYTES,
                        TIMESTAMP_TYPE,
                        TIMESTAMP_AFTER_MAX_MS,
                        TIMESTAMP_BEFORE_MAX_MS,
                        MAX_MESSAGE_BYTES,
                        OFFSETS_RETENTION_MS,
                        LEADER_DRAIN,
                        LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS,
                        LEADER_IMBALANCE_PER_BROKER_PERCENTAGE)) {
            BY_NAME.put(key.name(), key);
        }
    }

    private ConfigKeys() {}

    /// All keys that something obeys, sorted by name.
    public static Collection<ConfigKey> all() {
        return Collections.unmodifiableCollection(BY_NAME.values());
    }

    /// Kafka's keys that are only kept: they can be set and read, and nothing obeys them.
    public static Collection<ConfigKey> ignored() {
        return IgnoredKafkaConfigs.all();
    }

    /// Whether a key is one of [#ignored].
    public static boolean isIgnored(String name) {
        return IgnoredKafkaConfigs.key(name).isPresent();
    }

    /// Whether a key can be set for a topic.
    public static boolean isTopicLevel(ConfigKey key) {
        return key.levels().contains(ConfigKey.Level.TOPIC);
    }

    /// The key of that name, be it obeyed or only kept.
    public static Optional<ConfigKey> key(String name) {
        return Optional.ofNullable(BY_NAME.get(name)).or(() -> IgnoredKafkaConfigs.key(name));
    }

    /// Why `value` cannot be set for `key` at `scope`; the controller's configuration rules.
    ///
    /// @return one sentence; empty if it can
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

    /// Why `value` cannot be set for `key` at `level`.
    ///
    /// @return one sentence; empty if it can
    public static Optional<String> validate(ConfigKey.Level level, String key, String value) {
        var found = key(key).or(() -> GroupConfigKeys.key(key));
        if (found.isEmpty()) {
            var suggestion = NameSuggester.suggest(key, BY_NAME.keySet());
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
        return known.validate(value)
                .map(error -> key + " cannot be '" + sanitize(value) + "': " + error);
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

    /// Untrusted text for a message: short, and without what a terminal or a log might obey.
    private static String sanitize(String text) {
        var sanitized = new StringBuilder();
        text.codePoints()
                .limit(MAX_DISPLAYED_LENGTH)
                .forEach(c -> sanitized.appendCodePoint(Character.isISOControl(c) ? '?' : c));
        return text.length() > MAX_DISPLAYED_LENGTH ? sanitized + "..." : sanitized.toString();
    }
}
