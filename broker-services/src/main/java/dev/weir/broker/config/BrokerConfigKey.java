// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.Secret;
import dev.weir.metadata.controller.core.ControllerSettings;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// One key of the configuration file that holds for the life of the process.
///
/// The file may also set defaults for the dynamic keys (those of topics); they are listed with the
/// metadata, because the controller checks them.
///
/// @param <T> what a value is read to
/// @param name as in the file
/// @param type how a value is read, and its range
/// @param unit `bytes`, `ms`, ...; empty where there is none
/// @param defaultText the value when the file has none; null for none
/// @param requirement whether the file must have it
/// @param doc what it does, for people; Markdown
public record BrokerConfigKey<T>(
        String name,
        ConfigValueType<T> type,
        String unit,
        @Nullable String defaultText,
        Requirement requirement,
        String doc) {

    /// By name, which no two keys share. What a record has by itself takes 25 ms of each start to
    /// make.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BrokerConfigKey<?> key && name.equals(key.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /// Whether the file must have the key.
    public enum Requirement {
        /// The node does not start without it.
        REQUIRED,
        /// There is a default, or nothing happens without it.
        OPTIONAL
    }

    private static final int KIB = 1024;
    private static final int MIB = 1024 * KIB;
    private static final long DAY_MS = 24 * 60 * 60 * 1000L;
    private static final List<BrokerConfigKey<?>> ALL = new ArrayList<>();

    public static final BrokerConfigKey<UUID> CLUSTER_ID =
            optional(
                    "cluster.id",
                    ConfigValueType.uuid(),
                    "",
                    null,
                    "The cluster that the node belongs to: what its directories say when it is not"
                            + " set. A directory of another cluster is refused.");
    public static final BrokerConfigKey<Integer> NODE_ID =
            required(
                    "node.id",
                    ConfigValueType.integer(1, Integer.MAX_VALUE),
                    "The node's number, unique in the cluster. A data directory of another node is"
                            + " refused.");
    public static final BrokerConfigKey<String> BROKER_RACK =
            optional(
                    "broker.rack",
                    ConfigValueType.word(),
                    "",
                    null,
                    "Where the node runs: what fails together, such as a rack or an availability"
                            + " zone. Replicas of a partition are spread over racks, and readers"
                            + " that say theirs are served from there.");
    public static final BrokerConfigKey<Path> DATA_DIR =
            required(
                    "data.dir",
                    ConfigValueType.directory(),
                    "Where partitions are stored, and what the node needs to start. Relative to the"
                            + " directory of the configuration file.");
    public static final BrokerConfigKey<List<Path>> DATA_EXTRA_DIRS =
            optional(
                    "data.extra.dirs",
                    ConfigValueType.directories(),
                    "",
                    "",
                    "Further directories for partitions beside `data.dir`, each on a disk of its"
                            + " own. Each partition is in one of them all; when a disk fails, the"
                            + " node goes on with the others.");
    public static final BrokerConfigKey<Path> METADATA_DIR =
            optional(
                    "metadata.dir",
                    ConfigValueType.directory(),
                    "",
                    null,
                    "Where the metadata log and its snapshots are stored. `metadata` in `data.dir`"
                            + " when it is not set.");
    public static final BrokerConfigKey<HostPort> LISTEN_ADDRESS =
            optional(
                    "listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9400",
                    "Where clients are served.");
    public static final BrokerConfigKey<HostPort> ADVERTISED_ADDRESS =
            optional(
                    "advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that clients are told. `listen.address` when it is not set, which"
                            + " it must be if that is every address of the host, 0.0.0.0 or [::].");
    public static final BrokerConfigKey<HostPort> INTERNAL_LISTEN_ADDRESS =
            optional(
                    "internal.listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9402",
                    "Where other nodes are served: replication, heartbeats, forwarded calls. Not"
                            + " for clients.");
    public static final BrokerConfigKey<HostPort> INTERNAL_ADVERTISED_ADDRESS =
            optional(
                    "internal.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that other nodes are told. `internal.listen.address` when it is"
                            + " not set.");
    public static final BrokerConfigKey<HostPort> QUORUM_LISTEN_ADDRESS =
            optional(
                    "quorum.listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9401",
                    "Where the metadata quorum's members talk to this one.");
    public static final BrokerConfigKey<HostPort> QUORUM_ADVERTISED_ADDRESS =
            optional(
                    "quorum.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that the other members are told. `quorum.listen.address` when it"
                            + " is not set.");
    public static final BrokerConfigKey<List<VoterConfig>> QUORUM_VOTERS =
            optional(
                    "quorum.voters",
                    ConfigValueType.voters(),
                    "",
                    null,
                    "The members of the metadata quorum, the same on every node. `weir format`"
                            + " prints a node's entry; the directory id may be left out for a sole"
                            + " voter. Read at a node's first start: later `weir cluster"
                            + " add-voter` and `remove-voter` change them. A node that is not"
                            + " among them waits to be added.");
    public static final BrokerConfigKey<List<HostPort>> CLUSTER_BOOTSTRAP =
            optional(
                    "cluster.bootstrap",
                    ConfigValueType.addresses(),
                    "",
                    null,
                    "Internal addresses of some voters. A node that has them, and no entry in"
                            + " `quorum.voters`, is a broker outside of the quorum: it begins with"
                            + " these, and gets the metadata from whichever voter answers.");
    public static final BrokerConfigKey<HostPort> METRICS_ADDRESS =
            optional(
                    "metrics.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "Where `/metrics` is served over HTTP, in Prometheus' text format. Not served"
                            + " when it is not set.");
    public static final BrokerConfigKey<Boolean> CONSOLE_ENABLE =
            optional(
                    "console.enable",
                    ConfigValueType.bool(),
                    "",
                    "true",
                    "Whether the node serves the console, its pages for a browser.");
    public static final BrokerConfigKey<HostPort> CONSOLE_ADDRESS =
            optional(
                    "console.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "Where the console is served over HTTP. Not set: `127.0.0.1:9404`, and nowhere"
                            + " if that port is taken.");
    public static final BrokerConfigKey<List<String>> CONSOLE_ALLOWED_HOSTS =
            optional(
                    "console.allowed.hosts",
                    ConfigValueType.hosts(),
                    "",
                    "",
                    "Further names by which browsers reach the console and `/metrics`, a proxy's"
                        + " for example. The node's own addresses and `localhost` are always taken;"
                        + " any other name is refused, so that no page of a stranger reaches the"
                        + " console through the reader's browser.");
    public static final BrokerConfigKey<Secret<URI>> SCHEMA_REGISTRY_URL =
            optional(
                    "schema.registry.url",
                    ConfigValueType.secret(ConfigValueType.httpAddress()),
                    "",
                    null,
                    "A schema registry with Confluent's API. The console shows records that were"
                        + " written with its schemas as JSON. The address may contain a password,"
                        + " so it is never returned or logged.");
    public static final BrokerConfigKey<Boolean> KAFKA_PROTOCOL_ENABLE =
            optional(
                    "kafka.protocol.enable",
                    ConfigValueType.bool(),
                    "",
                    "true",
                    "Whether clients of Apache Kafka are served too, at `listen.address`.");
    public static final BrokerConfigKey<HostPort> KAFKA_ADVERTISED_ADDRESS =
            optional(
                    "kafka.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The one address by which clients of Apache Kafka reach the cluster, where they"
                        + " cannot reach every node: a load balancer's, or a forwarded port. They"
                        + " then see a single broker, and this node passes on what others lead. Not"
                        + " set: they are told each node's `advertised.address`.");
    public static final BrokerConfigKey<Boolean> AUTO_CREATE_TOPICS_ENABLE =
            optional(
                    "auto.create.topics.enable",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Whether a client of Apache Kafka that asks this node for a topic that is not"
                            + " there gets one, as the cluster's configuration says. `weir dev`"
                            + " writes `true`.");
    public static final BrokerConfigKey<Integer> NUM_PARTITIONS =
            optional(
                    "num.partitions",
                    ConfigValueType.integer(1, ControllerSettings.DEFAULT.maxPartitionsPerBatch()),
                    "",
                    "1",
                    "The number of partitions of a topic that is created through this node without"
                            + " a partition count, including topics created on first use. Use the"
                            + " same value on every node.");
    public static final BrokerConfigKey<Integer> DEFAULT_REPLICATION_FACTOR =
            optional(
                    "default.replication.factor",
                    ConfigValueType.integer(1, Short.MAX_VALUE),
                    "",
                    null,
                    "The replication factor of a topic that is created through this node without"
                            + " one. Creation fails if the cluster has fewer nodes. If not set: 3,"
                            + " or the number of registered nodes if that is lower. Use the same"
                            + " value on every node.");
    public static final BrokerConfigKey<Boolean> INSECURE_LISTENERS =
            optional(
                    "insecure.listeners",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Allows listeners that are not on loopback, although there is neither TLS nor"
                            + " authentication yet: whoever reaches the port may do everything.");
    public static final BrokerConfigKey<Long> METADATA_HISTORY_MS =
            optional(
                    "metadata.history.ms",
                    ConfigValueType.longInteger(1, Long.MAX_VALUE),
                    "ms",
                    String.valueOf(DAY_MS),
                    "How far back `cluster metadata --at` can look.");
    public static final BrokerConfigKey<Long> METADATA_HISTORY_BYTES =
            optional(
                    "metadata.history.bytes",
                    ConfigValueType.longInteger(MIB, Long.MAX_VALUE),
                    "bytes",
                    String.valueOf(256L * MIB),
                    "Upper bound of what that history takes on disk; the oldest goes first.");
    public static final BrokerConfigKey<Long> QUORUM_ELECTION_TIMEOUT_MS =
            optional(
                    "quorum.election.timeout.ms",
                    ConfigValueType.longInteger(50, 60_000),
                    "ms",
                    "2000",
                    "Shortest silence of its leader after which a voter asks for votes; the"
                            + " longest is half as much again. A leader whose process ended is"
                            + " followed at once, whatever this says.");
    public static final BrokerConfigKey<Long> BROKER_HEARTBEAT_INTERVAL_MS =
            optional(
                    "broker.heartbeat.interval.ms",
                    ConfigValueType.longInteger(10, 60_000),
                    "ms",
                    "650",
                    "How often the node tells the controller that it is alive.");
    public static final BrokerConfigKey<Long> BROKER_SESSION_TIMEOUT_MS =
            optional(
                    "broker.session.timeout.ms",
                    ConfigValueType.longInteger(100, 600_000),
                    "ms",
                    "2000",
                    "Silence after which the controller fences the node; above the heartbeat"
                            + " interval.");
    public static final BrokerConfigKey<Long> REPLICA_LAG_TIME_MAX_MS =
            optional(
                    "replica.lag.time.max.ms",
                    ConfigValueType.longInteger(100, 3_600_000),
                    "ms",
                    "10000",
                    "How long a follower may be behind before its leader takes it out of the ISR.");
    public static final BrokerConfigKey<Long> LOG_RETENTION_CHECK_INTERVAL_MS =
            optional(
                    "log.retention.check.interval.ms",
                    ConfigValueType.longInteger(100, 24 * 3_600_000),
                    "ms",
                    "60000",
                    "How often the node looks for segments that topics do not keep any more.");
    public static final BrokerConfigKey<Long> LOG_SCRUB_BYTES_PER_SECOND =
            optional(
                    "log.scrub.bytes.per.second",
                    ConfigValueType.longInteger(0, 1L << 40),
                    "bytes/s",
                    "4194304",
                    "How fast the node looks at records that lie still, to find and mend what its"
                        + " disk has changed. 0: not at all; what readers find is mended all the"
                        + " same.");
    public static final BrokerConfigKey<Long> LOG_SCRUB_INTERVAL_MS =
            optional(
                    "log.scrub.interval.ms",
                    ConfigValueType.longInteger(100, 366L * 24 * 3_600_000),
                    "ms",
                    "604800000",
                    "Before a segment is looked at again. After a restart all are.");
    public static final BrokerConfigKey<Long> GROUP_SESSION_TIMEOUT_MS =
            optional(
                    "group.session.timeout.ms",
                    ConfigValueType.longInteger(12_000, 600_000),
                    "ms",
                    "15000",
                    "How long a client may be silent, answering not even its connection's pings,"
                            + " before the connection is closed and its members' partitions go to"
                            + " others; and how long a static member may be away. The same on every"
                            + " node.");
    public static final BrokerConfigKey<Integer> MESSAGE_MAX_BYTES =
            optional(
                    "message.max.bytes",
                    ConfigValueType.integer(KIB, DeprecatedKeys.BATCH_LIMIT_MAX),
                    "bytes",
                    ConfigKeys.MAX_MESSAGE_BYTES.defaultText(),
                    "Largest record batch, all of its bytes, for topics that do not say it by"
                            + " `max.message.bytes`.");
    public static final BrokerConfigKey<Integer> GRPC_MAX_MESSAGE_BYTES =
            optional(
                    "grpc.max.message.bytes",
                    ConfigValueType.integer(64 * KIB, 33 * MIB),
                    "bytes",
                    String.valueOf(DeprecatedKeys.GRPC_LIMIT_DEFAULT),
                    "Largest gRPC message that clients may send, before and after its"
                            + " decompression. More is needed only where they send larger batches."
                            + " If not set, a larger `message.max.bytes` raises it to that value.");
    public static final BrokerConfigKey<Integer> MAX_CONNECTIONS =
            optional(
                    "max.connections",
                    ConfigValueType.integer(1, 1_000_000),
                    "",
                    "10000",
                    "Client connections at a time; more are closed at once. Fewer where the process"
                            + " may not open as many files: `ulimit -n`.");
    public static final BrokerConfigKey<Integer> CONNECTION_CALLS_MAX =
            optional(
                    "connection.calls.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "256",
                    "Unfinished calls at a time on one connection.");
    public static final BrokerConfigKey<Long> STREAM_IDLE_MS =
            optional(
                    "stream.idle.ms",
                    ConfigValueType.longInteger(100, DAY_MS),
                    "ms",
                    "600000",
                    "A stream on which nothing happens for so long, and on which nothing is owed,"
                            + " ends with `IDLE_STREAM`.");
    public static final BrokerConfigKey<Integer> STREAM_SUBSCRIPTIONS_MAX =
            optional(
                    "stream.subscriptions.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "10000",
                    "Subscriptions at a time on one fetch stream.");
    public static final BrokerConfigKey<Integer> REQUEST_PARTITIONS_MAX =
            optional(
                    "request.partitions.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "10000",
                    "Partitions that one request may create or name.");
    public static final BrokerConfigKey<Integer> IN_FLIGHT_MEMORY_PERCENT =
            optional(
                    "in.flight.memory.percent",
                    ConfigValueType.integer(1, 50),
                    "%",
                    "30",
                    "Share of the heap for batches in flight: a third each for produce requests of"
                        + " clients, produce requests that other nodes forward, and batches from"
                        + " leaders. The limits for other requests and for fetch responses are"
                        + " derived from it; see [memory](memory.md).");
    public static final BrokerConfigKey<Long> PRODUCE_CREDIT_BYTES =
            optional(
                    "produce.credit.bytes",
                    ConfigValueType.longInteger(64 * KIB, 256L * MIB),
                    "bytes",
                    null,
                    "What a produce stream may send before its first answer, and thus its largest"
                            + " request. If not set: 4 MiB, or `grpc.max.message.bytes` if that is"
                            + " larger.");
    public static final BrokerConfigKey<Long> FETCH_CREDIT_MAX_BYTES =
            optional(
                    "fetch.credit.max.bytes",
                    ConfigValueType.longInteger(64 * KIB, 1024L * MIB),
                    "bytes",
                    String.valueOf(64 * MIB),
                    "Upper bound of a fetch stream's outstanding credit.");
    public static final BrokerConfigKey<Integer> READ_MAX_BYTES =
            optional(
                    "read.max.bytes",
                    ConfigValueType.integer(KIB, 3 * MIB),
                    "bytes",
                    String.valueOf(MIB),
                    "Largest answer of a unary read; larger wishes are cut to it.");
    public static final BrokerConfigKey<Integer> WORKER_THREADS =
            optional(
                    "worker.threads",
                    ConfigValueType.integer(0, 1024),
                    "",
                    "0",
                    "Threads of each kind: event loops, those that serve partitions when event"
                            + " loops do not, those that encode records, those that recover logs; 0"
                            + " is one a core.");
    public static final BrokerConfigKey<Integer> FLUSH_THREADS =
            optional(
                    "flush.threads",
                    ConfigValueType.integer(1, 256),
                    "",
                    "4",
                    "Flushes of different files that run at a time.");
    public static final BrokerConfigKey<Long> SHUTDOWN_DRAIN_MS =
            optional(
                    "shutdown.drain.ms",
                    ConfigValueType.longInteger(0, 600_000),
                    "ms",
                    "10000",
                    "How long a stopping node waits for others to take its leaderships over, and"
                            + " then, once more, for the acknowledgements it owes.");
    public static final BrokerConfigKey<LoggingLevel> LOGGING_LEVEL =
            optional(
                    "logging.level",
                    ConfigValueType.choice(LoggingLevel.class),
                    "",
                    "info",
                    "How much the node logs to its standard error.");
    public static final BrokerConfigKey<Map<String, LoggingLevel>> LOGGING_LEVELS =
            optional(
                    "logging.levels",
                    ConfigValueType.levels(),
                    "",
                    "",
                    "Levels of single loggers, for example `dev.weir.broker=debug`.");
    public static final BrokerConfigKey<LoggingFormat> LOGGING_FORMAT =
            optional(
                    "logging.format",
                    ConfigValueType.choice(LoggingFormat.class),
                    "",
                    "text",
                    "A line for people, or a JSON object a line. Control characters are escaped in"
                            + " both.");

    /// Every static key, in the order of the documentation.
    public static List<BrokerConfigKey<?>> all() {
        return List.copyOf(ALL);
    }

    /// The key of that name.
    public static Optional<BrokerConfigKey<?>> byName(String name) {
        for (var key : ALL) {
            if (key.name().equals(name)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    private static <T> BrokerConfigKey<T> required(
            String name, ConfigValueType<T> type, String doc) {
        return add(new BrokerConfigKey<>(name, type, "", null, Requirement.REQUIRED, doc));
    }

    private static <T> BrokerConfigKey<T> optional(
            String name,
            ConfigValueType<T> type,
            String unit,
            @Nullable String defaultText,
            String doc) {
        return add(new BrokerConfigKey<>(name, type, unit, defaultText, Requirement.OPTIONAL, doc));
    }

    private static <T> BrokerConfigKey<T> add(BrokerConfigKey<T> key) {
        ALL.add(key);
        return key;
    }
}
