// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import dev.weir.common.config.ConfigKey.Level;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Defines the Kafka configuration keys that Weir accepts, stores and returns, but that have no
/// effect.
///
/// They exist for tools that manage topics declaratively, which set a key, read it back, and start
/// over if it is missing. Only keys that tune Kafka's implementation belong here. A key that
/// changes which records are accepted or how they are stored must be applied, or its value
/// rejected.
final class IgnoredKafkaConfigs {

    private static final long UNLIMITED = Long.MAX_VALUE;
    private static final int MAX_DECOMPRESSED_BATCH_BYTES = 64 * 1024 * 1024;
    private static final int KAFKA_MAX_RECORD_BYTES = Integer.MAX_VALUE - 8;
    private static final List<String> BOOLEANS = List.of("true", "false");

    /// Possessive, because `java.util.regex` otherwise recurses once for each list element.
    private static final String REPLICAS = "\\*|(?:\\d++:\\d++(?:,\\d++:\\d++)*+)?";

    private static final TreeMap<String, ConfigKey> BY_NAME = new TreeMap<>();

    static {
        addTopicKey(
                "unclean.leader.election.enable",
                choice("false"),
                "false",
                "An unclean election happens only on request, with `weir cluster elect-leaders`.");
        addTopicKey(
                "min.cleanable.dirty.ratio",
                new ConfigKey.Type.Regex("0(\\.\\d+)?|1(\\.0+)?|\\.\\d+", "a number in 0..1"),
                "0.5",
                "Weir decides automatically when compaction is worthwhile.");
        addTopicKey(
                "flush.ms",
                number(0, UNLIMITED),
                String.valueOf(UNLIMITED),
                "`durability` determines when records are flushed; with its default, before they"
                        + " are acknowledged.");
        addTopicKey(
                "message.format.version",
                new ConfigKey.Type.Regex("[0-9A-Za-z.-]{1,32}", "a version"),
                "3.0-IV1",
                "Records are always stored in message format v2.");
        addTopicKey(
                "message.downconversion.enable",
                new ConfigKey.Type.Choice(BOOLEANS),
                "true",
                "See `message.format.version`.");
        addTopicKey(
                "segment.index.bytes",
                number(4, Integer.MAX_VALUE),
                "10485760",
                "Indexes grow as needed.");
        addTopicKey(
                "segment.jitter.ms",
                number(0, UNLIMITED),
                "0",
                "Segments are rolled without jitter.");
        addTopicKey(
                "preallocate",
                new ConfigKey.Type.Choice(BOOLEANS),
                "false",
                "Weir manages preallocation automatically.");
        addTopicKey(
                "file.delete.delay.ms",
                number(0, UNLIMITED),
                "60000",
                "A segment's files are deleted after the last read of them has finished.");
        addTopicKey(
                "max.decompressed.message.bytes",
                number(MAX_DECOMPRESSED_BATCH_BYTES, KAFKA_MAX_RECORD_BYTES),
                String.valueOf(KAFKA_MAX_RECORD_BYTES),
                "No batch may exceed 64 MiB after decompression. A lower limit is not supported.");
        for (var lag : Map.of("ms", "0", "bytes", "-1").entrySet()) {
            addTopicKey(
                    "remote.copy.lag." + lag.getKey(),
                    number(-1, UNLIMITED),
                    lag.getValue(),
                    "Segments are uploaded without a delay.");
        }
        for (var side : List.of("leader", "follower")) {
            addTopicKey(
                    side + ".replication.throttled.replicas",
                    new ConfigKey.Type.Regex(REPLICAS, "* or PARTITION:NODE,..."),
                    "",
                    "A node's throttle applies to all replicas that are catching up.");
        }
        add(
                "replica.alter.log.dirs.io.max.bytes.per.second",
                number(0, UNLIMITED),
                String.valueOf(UNLIMITED),
                Set.of(Level.BROKER),
                "Replicas are not moved between the directories of a node.");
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
        var doc = "Stored for compatibility with Kafka. It has no effect. " + explanation;
        BY_NAME.put(name, new ConfigKey(name, type, "", defaultText, false, levels, doc));
    }

    private static ConfigKey.Type number(long min, long max) {
        return new ConfigKey.Type.WholeNumber(min, max);
    }

    private static ConfigKey.Type choice(String... values) {
        return new ConfigKey.Type.Choice(List.of(values));
    }
}
