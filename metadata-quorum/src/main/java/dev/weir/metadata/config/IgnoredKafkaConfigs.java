// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.metadata.config.ConfigKey.Level;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Kafka's keys that nothing here obeys. They are kept and given back: programs that keep topics as
/// they are described set them, read them, and begin anew if they are not there. A value that would
/// promise what Weir does not do is refused.
final class IgnoredKafkaConfigs {

    private static final long UNLIMITED = Long.MAX_VALUE;
    private static final List<String> BOOLEANS = List.of("true", "false");

    /// Possessive, because `java.util.regex` otherwise recurses once for each list element.
    private static final String REPLICAS = "\\*|(?:\\d++:\\d++(?:,\\d++:\\d++)*+)?";

    private static final TreeMap<String, ConfigKey> BY_NAME = new TreeMap<>();

    static {
        addTopicKey(
                "compression.type",
                choice("producer", "uncompressed", "none", "gzip", "snappy", "lz4", "zstd"),
                "producer",
                "Batches stay as their producers compressed them.");
        addTopicKey("compression.gzip.level", number(-1, 9), "-1", "As `compression.type`.");
        addTopicKey("compression.lz4.level", number(1, 17), "9", "As `compression.type`.");
        addTopicKey("compression.zstd.level", number(-131_072, 22), "3", "As `compression.type`.");
        addTopicKey(
                "unclean.leader.election.enable",
                choice("false"),
                "false",
                "Only `weir cluster elect-leaders` elects a leader that may lack records.");
        addTopicKey(
                "min.cleanable.dirty.ratio",
                new ConfigKey.Type.Regex("0(\\.\\d+)?|1(\\.0+)?|\\.\\d+", "a number in 0..1"),
                "0.5",
                "The log is compacted when that is worth its cost.");
        addTopicKey(
                "flush.ms",
                number(0, UNLIMITED),
                String.valueOf(UNLIMITED),
                "`durability` determines when records are flushed.");
        addTopicKey(
                "message.timestamp.difference.max.ms",
                number(0, UNLIMITED),
                String.valueOf(UNLIMITED),
                "`message.timestamp.before.max.ms` and `message.timestamp.after.max.ms` say it.");
        addTopicKey(
                "message.format.version",
                new ConfigKey.Type.Regex("[0-9A-Za-z.-]{1,32}", "a version"),
                "3.0-IV1",
                "Records are stored in the one format there is.");
        addTopicKey(
                "message.downconversion.enable",
                new ConfigKey.Type.Choice(BOOLEANS),
                "true",
                "As `message.format.version`.");
        addTopicKey(
                "segment.index.bytes", number(4, Integer.MAX_VALUE), "10485760", "Indexes grow.");
        addTopicKey(
                "segment.jitter.ms", number(0, UNLIMITED), "0", "Segments end when they are due.");
        addTopicKey(
                "preallocate", new ConfigKey.Type.Choice(BOOLEANS), "false", "Weir decides it.");
        addTopicKey(
                "file.delete.delay.ms",
                number(0, UNLIMITED),
                "60000",
                "Readers keep what they read.");
        addTopicKey(
                "remote.storage.enable",
                choice("false"),
                "false",
                "All records are on the nodes' disks.");
        for (var name : List.of("remote.log.copy.disable", "remote.log.delete.on.disable")) {
            addTopicKey(
                    name,
                    new ConfigKey.Type.Choice(BOOLEANS),
                    "false",
                    "As `remote.storage.enable`.");
        }
        addTopicKey(
                "local.retention.ms", number(-2, UNLIMITED), "-2", "As `remote.storage.enable`.");
        addTopicKey(
                "local.retention.bytes",
                number(-2, UNLIMITED),
                "-2",
                "As `remote.storage.enable`.");
        for (var side : List.of("leader", "follower")) {
            addTopicKey(
                    side + ".replication.throttled.replicas",
                    new ConfigKey.Type.Regex(REPLICAS, "* or PARTITION:NODE,..."),
                    "",
                    "Replication is not throttled.");
            add(
                    side + ".replication.throttled.rate",
                    number(0, UNLIMITED),
                    String.valueOf(UNLIMITED),
                    Set.of(Level.BROKER),
                    "Replication is not throttled.");
        }
        add(
                "replica.alter.log.dirs.io.max.bytes.per.second",
                number(0, UNLIMITED),
                String.valueOf(UNLIMITED),
                Set.of(Level.BROKER),
                "Replication is not throttled.");
        for (var threads :
                Map.of(
                                "background.threads", "10",
                                "log.cleaner.threads", "1",
                                "num.io.threads", "8",
                                "num.network.threads", "3",
                                "num.recovery.threads.per.data.dir", "2",
                                "num.replica.fetchers", "1")
                        .entrySet()) {
            addBrokerKey(
                    threads.getKey(),
                    number(1, Integer.MAX_VALUE),
                    threads.getValue(),
                    "`worker.threads` sets the size of the thread pools.");
        }
        addBrokerKey(
                "sasl.kerberos.min.time.before.relogin",
                number(0, UNLIMITED),
                "60000",
                "Nodes do not use Kerberos.");
    }

    private IgnoredKafkaConfigs() {}

    static Collection<ConfigKey> all() {
        return Collections.unmodifiableCollection(BY_NAME.values());
    }

    static Optional<ConfigKey> key(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }

    private static void addTopicKey(
            String name, ConfigKey.Type type, String defaultText, String doc) {
        add(name, type, defaultText, Set.of(Level.TOPIC), doc);
    }

    /// Adds a key that can be set for one broker, or as the default of all brokers.
    private static void addBrokerKey(
            String name, ConfigKey.Type type, String defaultText, String doc) {
        add(name, type, defaultText, Set.of(Level.BROKER, Level.CLUSTER), doc);
    }

    private static void add(
            String name,
            ConfigKey.Type type,
            String defaultText,
            Set<Level> levels,
            String explanation) {
        var doc = "Kept for programs that set it; it has no effect. " + explanation;
        BY_NAME.put(name, new ConfigKey(name, type, "", defaultText, false, levels, doc));
    }

    private static ConfigKey.Type number(long min, long max) {
        return new ConfigKey.Type.WholeNumber(min, max);
    }

    private static ConfigKey.Type choice(String... values) {
        return new ConfigKey.Type.Choice(List.of(values));
    }
}
