// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.Secret;
import dev.weir.metadata.controller.core.ControllerSettings;

import org.jspecify.annotations.Nullable;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Declares one static key of a node's configuration file, with its type, default and
/// documentation. The constants of this class are all such keys. Changing one requires a restart.
///
/// The file may also set defaults for the dynamic topic keys. Those are declared in the metadata
/// module, because the controller validates them.
///
/// @param <T> the type of the parsed value
/// @param name the key as written in the file
/// @param type the parser and the valid values
/// @param unit the unit, such as `bytes` or `ms`; empty if there is none
/// @param defaultText the default as it would be written in the file; `null` if there is none
/// @param requirement whether the file must set the key
/// @param doc the description for the configuration reference, in Markdown
public record BrokerConfigKey<T>(
        String name,
        ConfigValueType<T> type,
        String unit,
        @Nullable String defaultText,
        Requirement requirement,
        String doc) {

    /// Compares by name, which is unique. Bootstrapping the generated record methods would add 25
    /// ms to startup.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof BrokerConfigKey<?> key && name.equals(key.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /// Returns the port of an address key that has a default.
    static int defaultPort(BrokerConfigKey<HostPort> key) {
        return HostPort.parse(Objects.requireNonNull(key.defaultText())).port();
    }

    /// Whether the file must set the key.
    public enum Requirement {
        /// The node does not start without the key.
        REQUIRED,
        /// The key has a default, or its feature is off when it is not set.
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
                    "The ID of the cluster that the node belongs to. If not set, it is read from"
                        + " the node's directories, and nodes with `cluster.initial.nodes` generate"
                        + " it when they form the cluster. A directory that belongs to another"
                        + " cluster is rejected.");
    public static final BrokerConfigKey<Integer> NODE_ID =
            required(
                    "node.id",
                    ConfigValueType.integer(1, Integer.MAX_VALUE),
                    "The node's ID, which must be unique in the cluster. A data directory that"
                            + " belongs to another node is rejected. It may be omitted if"
                            + " `cluster.initial.nodes` lists the machine's host name.");
    public static final BrokerConfigKey<String> BROKER_RACK =
            optional(
                    "broker.rack",
                    ConfigValueType.word(),
                    "",
                    null,
                    "The node's failure domain, such as a rack or an availability zone. The"
                        + " replicas of a partition are spread across racks, and a consumer that"
                        + " sets its rack reads from an in-sync replica in that rack.");
    public static final BrokerConfigKey<Path> DATA_DIR =
            required(
                    "data.dir",
                    ConfigValueType.directory(),
                    "The primary data directory, which stores partitions and the files that the"
                        + " node needs to start. A relative path is resolved against the directory"
                        + " of the configuration file.");
    public static final BrokerConfigKey<List<Path>> DATA_EXTRA_DIRS =
            optional(
                    "data.extra.dirs",
                    ConfigValueType.directories(),
                    "",
                    "",
                    "Data directories in addition to `data.dir`, each on its own disk (JBOD)."
                            + " Unlike Kafka's `log.dirs`, the list does not include `data.dir`."
                            + " Each replica is stored in one directory. If a disk fails, the"
                            + " node continues with the other directories.");
    public static final BrokerConfigKey<Path> METADATA_DIR =
            optional(
                    "metadata.dir",
                    ConfigValueType.directory(),
                    "",
                    null,
                    "The directory for the metadata log and its snapshots. If not set: the"
                            + " subdirectory `metadata` of `data.dir`.");
    public static final BrokerConfigKey<HostPort> LISTEN_ADDRESS =
            optional(
                    "listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9400",
                    "The listen address for clients.");
    public static final BrokerConfigKey<HostPort> ADVERTISED_ADDRESS =
            optional(
                    "advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that clients use to connect to this node, as published in the"
                            + " cluster metadata. If not set: `listen.address`. It must be set if"
                            + " `listen.address` is a wildcard address (0.0.0.0 or [::]).");
    public static final BrokerConfigKey<HostPort> INTERNAL_LISTEN_ADDRESS =
            optional(
                    "internal.listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9402",
                    "The listen address for other nodes: replication, heartbeats and forwarded"
                            + " requests. Clients must not use it.");
    public static final BrokerConfigKey<HostPort> INTERNAL_ADVERTISED_ADDRESS =
            optional(
                    "internal.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that other nodes use to connect to this node. If not set:"
                            + " `internal.listen.address`.");
    public static final BrokerConfigKey<HostPort> QUORUM_LISTEN_ADDRESS =
            optional(
                    "quorum.listen.address",
                    ConfigValueType.address(),
                    "",
                    "127.0.0.1:9401",
                    "The listen address for the other voters of the metadata quorum while it is a"
                            + " voter. On a node with `cluster.bootstrap`, the default host is"
                            + " that of the internal listener.");
    public static final BrokerConfigKey<HostPort> QUORUM_ADVERTISED_ADDRESS =
            optional(
                    "quorum.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address that the other voters use to connect to this node. If not set:"
                            + " `quorum.listen.address`.");
    public static final BrokerConfigKey<List<InitialNode>> CLUSTER_INITIAL_NODES =
            optional(
                    "cluster.initial.nodes",
                    ConfigValueType.initialNodes(),
                    "",
                    null,
                    "The nodes that form a new cluster as its voters, each with the address of"
                            + " its internal listener (port 9402 by default). Use the same value"
                            + " on every node. A node with this key formats its empty directories"
                            + " itself, and takes the defaults of its id and addresses from its"
                            + " entry. See [Containers](../guides/containers.md).");
    public static final BrokerConfigKey<List<VoterConfig>> QUORUM_VOTERS =
            optional(
                    "quorum.voters",
                    ConfigValueType.voters(),
                    "",
                    null,
                    "The initial voters of the metadata quorum. Use the same value on every initial"
                        + " voter. `weir format` prints a node's entry; the directory ID may be"
                        + " omitted if there is only one voter and `cluster.bootstrap` is not set."
                        + " Change the voters with `weir cluster voters`; the list need not be"
                        + " updated afterwards. A node whose directory is not in the list finds the"
                        + " cluster through it and runs as an observer.");
    public static final BrokerConfigKey<List<HostPort>> CLUSTER_BOOTSTRAP =
            optional(
                    "cluster.bootstrap",
                    ConfigValueType.addresses(),
                    "",
                    null,
                    "The internal addresses of one or more nodes of the cluster. A node that sets"
                        + " this key and is not in `quorum.voters` starts as an observer: a broker"
                        + " that does not vote and receives the metadata from any available voter."
                        + " `weir cluster voters` can make it a voter.");
    public static final BrokerConfigKey<HostPort> METRICS_ADDRESS =
            optional(
                    "metrics.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address of `/metrics` and the probes, which use HTTPS if `tls.dir` is"
                            + " set. If not set, there is no metrics listener.");
    public static final BrokerConfigKey<Integer> METRICS_MAX_SERIES =
            optional(
                    "metrics.max.series",
                    ConfigValueType.integer(0, 10_000_000),
                    "",
                    "50000",
                    "The maximum number of series for topics, groups and partitions in one scrape."
                            + " Beyond it, the largest topics and the groups with the most lag"
                            + " remain.");
    public static final BrokerConfigKey<Boolean> CONSOLE_ENABLE =
            optional(
                    "console.enable",
                    ConfigValueType.bool(),
                    "",
                    "true",
                    "Whether the node serves the web console.");
    public static final BrokerConfigKey<HostPort> CONSOLE_ADDRESS =
            optional(
                    "console.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "The address of the web console, which uses HTTPS if `tls.dir` is set. If not"
                            + " set: `127.0.0.1:9404`, and the node runs without the console if"
                            + " that port is in use.");
    public static final BrokerConfigKey<List<String>> CONSOLE_ALLOWED_HOSTS =
            optional(
                    "console.allowed.hosts",
                    ConfigValueType.hosts(),
                    "",
                    "",
                    "Additional host names under which browsers may reach the console and"
                        + " `/metrics`, such as the name of a proxy. The node's own addresses and"
                        + " `localhost` are always allowed. Requests for any other name are"
                        + " rejected, so that a malicious website cannot reach the console through"
                        + " a user's browser (DNS rebinding).");
    public static final BrokerConfigKey<Long> CONSOLE_SESSION_IDLE_MS =
            optional(
                    "console.session.idle.ms",
                    ConfigValueType.longInteger(1_000, 365 * DAY_MS),
                    "ms",
                    "3600000",
                    "The time without activity of the user after which a console session ends. The"
                            + " automatic refreshes of an unattended page are not activity.");
    public static final BrokerConfigKey<Long> CONSOLE_SESSION_LIFETIME_MS =
            optional(
                    "console.session.lifetime.ms",
                    ConfigValueType.longInteger(1_000, 365 * DAY_MS),
                    "ms",
                    "43200000",
                    "The time after a login at which a console session ends, even if it is in"
                            + " use.");
    public static final BrokerConfigKey<Secret<URI>> SCHEMA_REGISTRY_URL =
            optional(
                    "schema.registry.url",
                    ConfigValueType.secret(ConfigValueType.httpAddress()),
                    "",
                    null,
                    "The URL of an external Confluent-compatible schema registry, which replaces"
                        + " the built-in one for validating, encoding and decoding records. Set it"
                        + " on all nodes. The URL may contain a password, so it is never returned"
                        + " or logged.");
    public static final BrokerConfigKey<Boolean> REMOTE_STORAGE_FILE_ENABLE =
            optional(
                    "remote.storage.file.enable",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Whether `remote.storage.url` may be a `file:` URL, which lets a super user"
                            + " write to this node's file system. All nodes must see the same"
                            + " directory. `weir dev` sets it to `true`.");
    public static final BrokerConfigKey<Boolean> KAFKA_PROTOCOL_ENABLE =
            optional(
                    "kafka.protocol.enable",
                    ConfigValueType.bool(),
                    "",
                    "true",
                    "Whether the node accepts Kafka clients on `listen.address`, in addition to"
                            + " gRPC clients.");
    public static final BrokerConfigKey<HostPort> KAFKA_ADVERTISED_ADDRESS =
            optional(
                    "kafka.advertised.address",
                    ConfigValueType.address(),
                    "",
                    null,
                    "A single address for the whole cluster that is advertised to Kafka clients,"
                        + " such as a load balancer or a forwarded port. Use it when clients cannot"
                        + " reach every node. They then see one broker, and this node forwards"
                        + " requests for partitions that other nodes lead. If not set, each node's"
                        + " `advertised.address` is advertised.");
    public static final BrokerConfigKey<Boolean> AUTO_CREATE_TOPICS_ENABLE =
            optional(
                    "auto.create.topics.enable",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Whether this node creates a missing topic with the default settings when a"
                            + " Kafka client requests its metadata. `weir dev` sets it to `true`.");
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
                    "The default replication factor for topics that are created through this node."
                        + " Topic creation fails if the replication factor exceeds the number of"
                        + " nodes that can take replicas. If not set: 3, or the number of the"
                        + " cluster's nodes if there are fewer, counting those that are down, have"
                        + " a failed disk or have not started yet. Use the same value on every"
                        + " node.");
    public static final BrokerConfigKey<Boolean> RAISE_CLUSTER_RETENTION =
            optional(
                    "raise.cluster.retention",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "What a starting node does if its configuration asks for more retention than"
                            + " the cluster's [topic"
                            + " defaults](../guides/storage.md#topic-defaults). If `false`, it"
                            + " refuses to start. If `true`, it first raises them, as `weir"
                            + " cluster config` would. It never changes a value that was set for"
                            + " the cluster.");
    public static final BrokerConfigKey<Path> TLS_DIR =
            optional(
                    "tls.dir",
                    ConfigValueType.directory(),
                    "",
                    null,
                    "The directory with the node's certificate `tls.crt`, its key `tls.key` and"
                            + " the trusted certificate authorities `ca.crt`; setting it enables"
                            + " TLS on all listeners, authentication and ACLs. The files are"
                            + " reloaded when they change.");
    public static final BrokerConfigKey<Path> CLIENT_TLS_DIR =
            optional(
                    "client.tls.dir",
                    ConfigValueType.directory(),
                    "",
                    null,
                    "A directory with another `tls.crt` and `tls.key`, for example from a public"
                        + " certificate authority, that the client, console and metrics listeners"
                        + " present. Client certificates are still verified against `ca.crt` in"
                        + " `tls.dir`.");
    public static final BrokerConfigKey<Boolean> CLIENT_TLS_PREFER_HTTP2 =
            optional(
                    "client.tls.prefer.http2",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Whether the client listener selects HTTP/2 if a TLS client offers both HTTP"
                        + " versions. Set it for a gRPC proxy that offers both, such as Traefik."
                        + " Browsers also offer both, and must then open the console at"
                        + " `console.address`.");
    public static final BrokerConfigKey<Set<Listener>> INSECURE_LISTENERS =
            optional(
                    "insecure.listeners",
                    ConfigValueType.listeners(),
                    "",
                    "false",
                    "The listeners that accept connections without TLS. Without `tls.dir`, it must"
                        + " name every listener that is not on loopback. Anyone who can reach an"
                        + " insecure `client`, `internal` or `quorum` listener has full access.");
    public static final BrokerConfigKey<Boolean> INSECURE_PEER_CONNECTIONS =
            optional(
                    "insecure.peer.connections",
                    ConfigValueType.bool(),
                    "",
                    "false",
                    "Whether the node connects to other nodes without TLS although `tls.dir` is"
                            + " set. Needed only while a running cluster is being secured.");
    public static final BrokerConfigKey<Long> CONNECTIONS_MAX_REAUTH_MS =
            optional(
                    "connections.max.reauth.ms",
                    ConfigValueType.longInteger(0, Integer.MAX_VALUE),
                    "ms",
                    "0",
                    "The time after which a Kafka client that uses SASL must log in again on its"
                        + " connection, or is disconnected. 0 sets no limit. A session always ends"
                        + " when its token expires or its password is changed.");
    public static final BrokerConfigKey<Integer> FAILED_AUTHENTICATION_DELAY_MS =
            optional(
                    "connection.failed.authentication.delay.ms",
                    ConfigValueType.integer(0, 5_000),
                    "ms",
                    "100",
                    "The minimum time that the node takes to refuse a password or token.");
    public static final BrokerConfigKey<String> SSL_PRINCIPAL_MAPPING_RULES =
            optional(
                    "ssl.principal.mapping.rules",
                    ConfigValueType.principalMappingRules(),
                    "",
                    null,
                    "The rules that derive a user's name from the subject of its certificate, as in"
                        + " Kafka. `DEFAULT` is the whole distinguished name. If not set, the name"
                        + " is that of the `weir://user/` URI, or else the common name. Use the"
                        + " same value on all nodes.");
    public static final BrokerConfigKey<URI> OAUTH_JWKS_URL =
            optional(
                    "sasl.oauthbearer.jwks.endpoint.url",
                    ConfigValueType.keySetAddress(),
                    "",
                    null,
                    "The address of the token issuer's public keys, as a JSON Web Key Set;"
                            + " setting it enables logins with JSON Web Tokens for all protocols."
                            + " Requires `tls.dir`, the expected issuer and the expected"
                            + " audience.");
    public static final BrokerConfigKey<Long> OAUTH_JWKS_REFRESH_MS =
            optional(
                    "sasl.oauthbearer.jwks.endpoint.refresh.ms",
                    ConfigValueType.longInteger(1, Integer.MAX_VALUE),
                    "ms",
                    "3600000",
                    "The age at which the next login fetches the issuer's keys again. A token with"
                            + " an unknown key causes a fetch earlier.");
    public static final BrokerConfigKey<String> OAUTH_ISSUER =
            optional(
                    "sasl.oauthbearer.expected.issuer",
                    ConfigValueType.word(),
                    "",
                    null,
                    "The exact value that a token's `iss` claim must have.");
    public static final BrokerConfigKey<List<String>> OAUTH_AUDIENCE =
            optional(
                    "sasl.oauthbearer.expected.audience",
                    ConfigValueType.words(),
                    "",
                    null,
                    "The audiences of which a token's `aud` claim must contain at least one.");
    public static final BrokerConfigKey<String> OAUTH_SUB_CLAIM =
            optional(
                    "sasl.oauthbearer.sub.claim.name",
                    ConfigValueType.word(),
                    "",
                    "sub",
                    "The claim that holds the user name. Choose one that users cannot set"
                            + " themselves.");
    public static final BrokerConfigKey<Integer> OAUTH_CLOCK_SKEW_SECONDS =
            optional(
                    "sasl.oauthbearer.clock.skew.seconds",
                    ConfigValueType.integer(0, 3_600),
                    "s",
                    "30",
                    "The time for which a token is accepted after its `exp` claim and before its"
                            + " `nbf` claim.");
    public static final BrokerConfigKey<Long> TLS_EXPIRY_WARNING_MS =
            optional(
                    "tls.expiry.warning.ms",
                    ConfigValueType.longInteger(0, 3650 * DAY_MS),
                    "ms",
                    String.valueOf(60 * DAY_MS),
                    "How long before its end the node's certificate or certificate authority is"
                            + " reported in the log and the cluster's health. Lower it for"
                            + " short-lived certificates that are renewed automatically.");

    public static final BrokerConfigKey<Long> METADATA_HISTORY_MS =
            optional(
                    "metadata.history.ms",
                    ConfigValueType.longInteger(1, Long.MAX_VALUE),
                    "ms",
                    String.valueOf(DAY_MS),
                    "How long the metadata history is retained. This limits how far back `weir"
                            + " cluster metadata --at` can go.");
    public static final BrokerConfigKey<Long> METADATA_HISTORY_BYTES =
            optional(
                    "metadata.history.bytes",
                    ConfigValueType.longInteger(MIB, Long.MAX_VALUE),
                    "bytes",
                    String.valueOf(256L * MIB),
                    "The maximum size of the metadata history on disk. The oldest history is"
                            + " deleted first.");
    public static final BrokerConfigKey<Long> QUORUM_ELECTION_TIMEOUT_MS =
            optional(
                    "quorum.election.timeout.ms",
                    ConfigValueType.longInteger(50, 60_000),
                    "ms",
                    "2000",
                    "The minimum time without contact from the quorum leader before a voter starts"
                        + " an election. The actual timeout is random, up to 1.5 times this value."
                        + " If the leader's process exits, the election starts immediately.");
    public static final BrokerConfigKey<Long> BROKER_HEARTBEAT_INTERVAL_MS =
            optional(
                    "broker.heartbeat.interval.ms",
                    ConfigValueType.longInteger(10, 60_000),
                    "ms",
                    "650",
                    "The interval between the node's heartbeats to the controller.");
    public static final BrokerConfigKey<Long> BROKER_SESSION_TIMEOUT_MS =
            optional(
                    "broker.session.timeout.ms",
                    ConfigValueType.longInteger(100, 600_000),
                    "ms",
                    "2000",
                    "The time without a heartbeat after which the controller fences the node. Each"
                        + " of its replicas beyond 500 adds 1 ms, up to 7 s. Must be greater than"
                        + " `broker.heartbeat.interval.ms`.");
    public static final BrokerConfigKey<Long> REPLICA_LAG_TIME_MAX_MS =
            optional(
                    "replica.lag.time.max.ms",
                    ConfigValueType.longInteger(100, 3_600_000),
                    "ms",
                    "10000",
                    "How long a follower may lag before the leader removes it from the ISR.");
    public static final BrokerConfigKey<Long> LOG_RETENTION_CHECK_INTERVAL_MS =
            optional(
                    "log.retention.check.interval.ms",
                    ConfigValueType.longInteger(100, 24 * 3_600_000),
                    "ms",
                    "60000",
                    "The interval at which the node checks for log segments that have exceeded"
                            + " their topic's retention.");
    public static final BrokerConfigKey<Long> LOG_SCRUB_BYTES_PER_SECOND =
            optional(
                    "log.scrub.bytes.per.second",
                    ConfigValueType.longInteger(0, 1L << 40),
                    "bytes/s",
                    "4194304",
                    "The rate at which the background scrubber reads stored records to detect and"
                        + " repair corruption. Set to 0 to disable scrubbing. Corruption detected"
                        + " during reads is still repaired.");
    public static final BrokerConfigKey<Long> LOG_SCRUB_INTERVAL_MS =
            optional(
                    "log.scrub.interval.ms",
                    ConfigValueType.longInteger(100, 366L * 24 * 3_600_000),
                    "ms",
                    "604800000",
                    "The minimum time before the scrubber checks the same segment again. After a"
                            + " restart, all segments are checked again.");
    public static final BrokerConfigKey<Long> GROUP_SESSION_TIMEOUT_MS =
            optional(
                    "group.session.timeout.ms",
                    ConfigValueType.longInteger(12_000, 600_000),
                    "ms",
                    "15000",
                    "How long a client may be unresponsive, including to keepalive pings, before"
                        + " its connection is closed and the partitions of its group members are"
                        + " reassigned. It is also how long a static member may be disconnected"
                        + " without losing its partitions. A gRPC member whose heartbeats stop is"
                        + " also removed within this time. Use the same value on every node.");
    public static final BrokerConfigKey<Integer> GROUP_INITIAL_REBALANCE_DELAY_MS =
            optional(
                    "group.initial.rebalance.delay.ms",
                    ConfigValueType.integer(0, Integer.MAX_VALUE),
                    "ms",
                    "500",
                    "How long the first rebalance of an empty classic group waits for more members"
                            + " after each join. Kafka's default is 3000.");
    public static final BrokerConfigKey<Integer> TRANSACTION_MAX_TIMEOUT_MS =
            optional(
                    "transaction.max.timeout.ms",
                    ConfigValueType.integer(1_000, Integer.MAX_VALUE),
                    "ms",
                    "3600000",
                    "The longest transaction timeout that a producer may request. An abandoned"
                        + " transaction can hold up readers of committed records for that long. Use"
                        + " the same value on every node.");
    public static final BrokerConfigKey<Long> TRANSACTIONAL_ID_EXPIRATION_MS =
            optional(
                    "transactional.id.expiration.ms",
                    ConfigValueType.longInteger(1_000, Integer.MAX_VALUE),
                    "ms",
                    "604800000",
                    "How long the transaction coordinator keeps a transactional id that is not"
                        + " used. Its producer must then initialize it again. A coordinator that is"
                        + " short of memory keeps it for at most an hour. Use the same value on"
                        + " every node.");
    public static final BrokerConfigKey<Integer> MESSAGE_MAX_BYTES =
            optional(
                    "message.max.bytes",
                    ConfigValueType.integer(KIB, 32 * MIB),
                    "bytes",
                    ConfigKeys.MAX_MESSAGE_BYTES.defaultText(),
                    "The maximum size of a record batch, including its header, for topics that do"
                            + " not set `max.message.bytes`.");
    public static final BrokerConfigKey<Integer> GRPC_MAX_MESSAGE_BYTES =
            optional(
                    "grpc.max.message.bytes",
                    ConfigValueType.integer(64 * KIB, 33 * MIB),
                    "bytes",
                    String.valueOf(4 * MIB),
                    "The maximum size of a gRPC message from a client, both before and after"
                        + " decompression. Increase it only if clients send larger batches. If not"
                        + " set: 4 MiB, or `message.max.bytes` if that is larger.");
    public static final BrokerConfigKey<Integer> MAX_CONNECTIONS =
            optional(
                    "max.connections",
                    ConfigValueType.integer(1, 1_000_000),
                    "",
                    null,
                    "The maximum number of client connections. Further connections are closed. With"
                            + " authentication, only those that have logged in count, one user can"
                            + " have 80% of them, and super users can have 64 more. Connections are"
                            + " also limited by the heap and by the process's open file limit"
                            + " (`ulimit -n`). If not set: one for every 32 KiB of the heap, and at"
                            + " least 12,500.");
    public static final BrokerConfigKey<Integer> MAX_CONNECTIONS_PER_IP =
            optional(
                    "max.connections.per.ip",
                    ConfigValueType.integer(1, Integer.MAX_VALUE),
                    "",
                    null,
                    "The maximum number of client connections from one IP address. Further"
                            + " connections are closed, except those of super users. By default,"
                            + " only `max.connections` applies.");

    public static final BrokerConfigKey<List<AddressRange>> PROXY_PROTOCOL_TRUSTED_ADDRESSES =
            optional(
                    "proxy.protocol.trusted.addresses",
                    ConfigValueType.addressRanges(),
                    "",
                    "",
                    "The TCP proxies whose connections to the client listener must start with a"
                            + " [PROXY protocol](../guides/containers.md#tcp-proxies) header."
                            + " Limits, ACLs and the audit log then use the address in that"
                            + " header.");
    public static final BrokerConfigKey<Integer> TLS_HANDSHAKES_MAX =
            optional(
                    "tls.handshakes.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "1024",
                    "The maximum number of incomplete TLS handshakes at each listener except the"
                            + " quorum's. At the limit, a handshake"
                            + " of the address with the most handshakes is closed.");

    public static final BrokerConfigKey<Integer> TLS_HANDSHAKES_MAX_PER_IP =
            optional(
                    "tls.handshakes.max.per.ip",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "256",
                    "The maximum number of incomplete TLS handshakes from one IP address. A"
                            + " further connection from it replaces one of them.");

    public static final BrokerConfigKey<Integer> TLS_HANDSHAKE_TIMEOUT_MS =
            optional(
                    "tls.handshake.timeout.ms",
                    ConfigValueType.integer(100, 600_000),
                    "ms",
                    "10000",
                    "The time within which a new connection must" + " complete its TLS handshake.");

    public static final BrokerConfigKey<Integer> CONNECTION_CALLS_MAX =
            optional(
                    "connection.calls.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "256",
                    "The maximum number of concurrent calls on one connection.");
    public static final BrokerConfigKey<Long> STREAM_IDLE_MS =
            optional(
                    "stream.idle.ms",
                    ConfigValueType.longInteger(100, DAY_MS),
                    "ms",
                    "600000",
                    "How long a stream may have no activity and no pending responses before the"
                        + " node closes it with `IDLE_STREAM`. A call whose client leaves a request"
                        + " incomplete or responses unread for this long is reset.");
    public static final BrokerConfigKey<Integer> GRPC_STREAM_KEEPALIVE_MS =
            optional(
                    "grpc.stream.keepalive.ms",
                    ConfigValueType.integer(0, 3_600_000),
                    "ms",
                    "20000",
                    "How long the node may send nothing on a client's gRPC stream before it sends"
                        + " an empty keepalive message. Keep it below half the idle timeout of any"
                        + " proxy. Streams other than `Consume` and `Receive` must request these"
                        + " messages. Set to 0 to disable them.");
    public static final BrokerConfigKey<Integer> METADATA_WATCHES_MAX =
            optional(
                    "metadata.watches.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "1000",
                    "The maximum number of metadata watches on the node. One thread sends every"
                            + " metadata change to each of them.");
    public static final BrokerConfigKey<Integer> STREAM_SUBSCRIPTIONS_MAX =
            optional(
                    "stream.subscriptions.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "10000",
                    "The maximum number of subscriptions on one fetch stream.");
    public static final BrokerConfigKey<Integer> REQUEST_PARTITIONS_MAX =
            optional(
                    "request.partitions.max",
                    ConfigValueType.integer(1, 100_000),
                    "",
                    "10000",
                    "The maximum number of partitions that one request may create or refer to.");
    public static final BrokerConfigKey<Integer> IN_FLIGHT_MEMORY_PERCENT =
            optional(
                    "in.flight.memory.percent",
                    ConfigValueType.integer(1, 50),
                    "%",
                    "30",
                    "The percentage of the heap for batches in flight. A third each is for"
                            + " produce requests from clients, produce requests that other nodes"
                            + " forward, and batches replicated from leaders. The limits for"
                            + " other requests and for fetch responses are derived from it; see"
                            + " docs/guides/limits.md.");
    public static final BrokerConfigKey<Long> PRODUCE_CREDIT_BYTES =
            optional(
                    "produce.credit.bytes",
                    ConfigValueType.longInteger(64 * KIB, 256L * MIB),
                    "bytes",
                    null,
                    "The flow-control credit of a produce stream: the number of bytes that a client"
                        + " may send before it receives a response. This also limits the size of"
                        + " one request. If not set: 4 MiB, or `grpc.max.message.bytes` if that is"
                        + " larger.");
    public static final BrokerConfigKey<Long> FETCH_CREDIT_MAX_BYTES =
            optional(
                    "fetch.credit.max.bytes",
                    ConfigValueType.longInteger(64 * KIB, 1024L * MIB),
                    "bytes",
                    String.valueOf(64 * MIB),
                    "The maximum flow-control credit of a fetch stream: the number of bytes that"
                            + " the node may send before the client grants more.");
    public static final BrokerConfigKey<Integer> READ_MAX_BYTES =
            optional(
                    "read.max.bytes",
                    ConfigValueType.integer(KIB, 3 * MIB),
                    "bytes",
                    String.valueOf(MIB),
                    "The maximum size of the response to a unary read. A request for more is"
                            + " reduced to this limit.");
    public static final BrokerConfigKey<Integer> WORKER_THREADS =
            optional(
                    "worker.threads",
                    ConfigValueType.integer(0, 1024),
                    "",
                    "0",
                    "The number of threads in each of these pools: partition workers,"
                            + " disk readers (at least 2), record encoders and log recovery (at"
                            + " least 4). 0 means one thread per CPU core.");
    public static final BrokerConfigKey<Integer> EVENT_LOOP_THREADS =
            optional(
                    "event.loop.threads",
                    ConfigValueType.integer(0, 1024),
                    "",
                    "0",
                    "The number of event loops, which serve connections and append"
                            + " records. Lower it if several nodes share a machine's cores. 0"
                            + " means as many as `worker.threads`.");
    public static final BrokerConfigKey<Integer> COORDINATOR_THREADS =
            optional(
                    "coordinator.threads",
                    ConfigValueType.integer(0, 24),
                    "",
                    "0",
                    "The number of threads of the group coordinator, and of the transaction"
                        + " coordinator. A thread starts when it is first needed. 0 means as many"
                        + " as `worker.threads`, up to 24.");
    public static final BrokerConfigKey<Integer> GROUP_MAX_SIZE =
            optional(
                    "group.max.size",
                    ConfigValueType.integer(1, Integer.MAX_VALUE),
                    "",
                    "5000",
                    "The maximum number of members of a consumer group, of all protocols together."
                            + " The group must also fit the memory of its coordinator.");
    public static final BrokerConfigKey<Integer> FLUSH_THREADS =
            optional(
                    "flush.threads",
                    ConfigValueType.integer(1, 256),
                    "",
                    "4",
                    "The maximum number of files that are flushed to disk concurrently.");
    public static final BrokerConfigKey<Long> SHUTDOWN_DRAIN_MS =
            optional(
                    "shutdown.drain.ms",
                    ConfigValueType.longInteger(0, 600_000),
                    "ms",
                    "10000",
                    "How long a node that is shutting down waits for other nodes to take over its"
                            + " partition leaderships. It then waits up to the same time again for"
                            + " pending acknowledgements.");
    public static final BrokerConfigKey<LoggingLevel> LOGGING_LEVEL =
            optional(
                    "logging.level",
                    ConfigValueType.choice(LoggingLevel.class),
                    "",
                    "info",
                    "The level of the log messages that the node writes to standard error.");
    public static final BrokerConfigKey<Map<String, LoggingLevel>> LOGGING_LEVELS =
            optional(
                    "logging.levels",
                    ConfigValueType.levels(),
                    "",
                    "",
                    "Log levels for individual loggers, for example `dev.weir.broker=debug`.");
    public static final BrokerConfigKey<LoggingFormat> LOGGING_FORMAT =
            optional(
                    "logging.format",
                    ConfigValueType.choice(LoggingFormat.class),
                    "",
                    "text",
                    "The format of log messages: `text` for human-readable lines, or `json` for one"
                            + " JSON object per line. Control characters are escaped in both.");

    /// Returns all static keys, in the order of the configuration reference.
    public static List<BrokerConfigKey<?>> all() {
        return List.copyOf(ALL);
    }

    /// Returns the static key with the given name, if there is one.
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
