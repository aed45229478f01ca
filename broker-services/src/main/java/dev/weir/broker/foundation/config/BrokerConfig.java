// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.address.VoterConfig;
import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.config.NameSuggester;
import dev.weir.common.config.Secret;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A node's static configuration, parsed from its file, environment and command line, and
/// validated. Immutable.
///
/// An unknown, missing or duplicate key or an invalid value causes a [ConfigException] that gives
/// the file, line, key and remedy. Topic defaults in the file ([#dynamicDefaults]) only initialize
/// the cluster's values. Durations and sizes may have a unit, such as `7d` or `10GiB`.
public final class BrokerConfig {

    private static final String UNSPECIFIC_ORIGIN = "configuration";

    private final Map<BrokerConfigKey<?>, Object> values;
    private final Map<String, String> dynamicDefaults;
    private final boolean isClusterIdConfigured;

    private BrokerConfig(
            Map<BrokerConfigKey<?>, Object> values, Map<String, String> dynamicDefaults) {
        this(values, dynamicDefaults, values.containsKey(BrokerConfigKey.CLUSTER_ID));
    }

    private BrokerConfig(
            Map<BrokerConfigKey<?>, Object> values,
            Map<String, String> dynamicDefaults,
            boolean isClusterIdConfigured) {
        this.isClusterIdConfigured = isClusterIdConfigured;
        this.values = Map.copyOf(values);
        this.dynamicDefaults = Map.copyOf(dynamicDefaults);
    }

    /// Loads and validates a configuration file. Relative paths are resolved against the file's
    /// directory.
    ///
    /// @throws ConfigException if the file is unreadable or invalid
    public static BrokerConfig load(Path file) {
        return load(file, Map.of(), Map.of());
    }

    /// Loads and validates a configuration from three sources, each of which takes precedence over
    /// the previous one. Relative paths from the last two are resolved against the working
    /// directory.
    ///
    /// @param file the configuration file, or `null` if there is none
    /// @param environment the variables of the process; see [ConfigEnvironment]
    /// @param overrides the keys and values of the `--override` option
    /// @throws ConfigException if the file is unreadable or the configuration is invalid
    public static BrokerConfig load(
            @Nullable Path file, Map<String, String> environment, Map<String, String> overrides) {
        var entries = new LinkedHashMap<String, ConfigEntry>();
        if (file != null) {
            entries.putAll(ConfigFile.read(file));
        }
        var variables = ConfigEnvironment.read(environment);
        entries.putAll(variables);
        entries.putAll(entriesOf(overrides, "--override"));
        var isOnlySource = variables.isEmpty() && overrides.isEmpty();
        var origin = file != null && isOnlySource ? ConfigFile.location(file) : UNSPECIFIC_ORIGIN;
        return new Reader(entries, origin).read(environment);
    }

    /// Creates a validated configuration from a map, for embedded use and tests. Relative paths are
    /// resolved against the working directory.
    ///
    /// @throws ConfigException if the configuration is invalid
    public static BrokerConfig of(Map<String, String> texts) {
        var entries = entriesOf(texts, UNSPECIFIC_ORIGIN);
        return new Reader(entries, UNSPECIFIC_ORIGIN).read(Map.of());
    }

    private static Map<String, ConfigEntry> entriesOf(Map<String, String> texts, String origin) {
        var entries = new TreeMap<String, ConfigEntry>();
        texts.forEach((key, text) -> entries.put(key, new ConfigEntry(text, origin)));
        return entries;
    }

    /// Returns the names of all static and dynamic keys.
    static List<String> keyNames() {
        var names = new ArrayList<String>();
        BrokerConfigKey.all().forEach(key -> names.add(key.name()));
        names.addAll(DynamicConfigKeys.names());
        return names;
    }

    /// Returns the value of a key.
    ///
    /// @throws IllegalStateException if the key is not set and has no default
    public <T> T get(BrokerConfigKey<T> key) {
        var value = find(key);
        if (value == null) {
            throw new IllegalStateException(key.name() + " is not set and has no default");
        }
        return value;
    }

    /// Returns the value of a key, or `null` if it is not set and has no default.
    @SuppressWarnings("unchecked")
    public <T> @Nullable T find(BrokerConfigKey<T> key) {
        // The cast is safe, because the value was parsed by the key's own type.
        return (T) values.get(key);
    }

    private <T> T getOrElse(BrokerConfigKey<T> key, Supplier<T> fallback) {
        var value = find(key);
        return value == null ? fallback.get() : value;
    }

    /// Returns the ID of the node's cluster.
    ///
    /// @throws IllegalStateException if it was neither configured nor set with [#withClusterId]
    public UUID clusterId() {
        return get(BrokerConfigKey.CLUSTER_ID);
    }

    /// Returns a copy with the cluster ID that was read from the node's directories.
    public BrokerConfig withClusterId(UUID clusterId) {
        var updated = new HashMap<>(values);
        updated.put(BrokerConfigKey.CLUSTER_ID, clusterId);
        return new BrokerConfig(updated, dynamicDefaults, isClusterIdConfigured);
    }

    /// Returns whether the operator has set `cluster.id`.
    public boolean isClusterIdConfigured() {
        return isClusterIdConfigured;
    }

    /// Returns the node's ID, at least 1.
    public int nodeId() {
        return get(BrokerConfigKey.NODE_ID);
    }

    /// Returns the absolute path of the primary data directory.
    public Path dataDir() {
        return get(BrokerConfigKey.DATA_DIR);
    }

    /// Returns the absolute paths of the additional data directories.
    public List<Path> extraDataDirs() {
        return get(BrokerConfigKey.DATA_EXTRA_DIRS);
    }

    /// Returns the absolute path of the metadata log's directory.
    public Path metadataDir() {
        return getOrElse(BrokerConfigKey.METADATA_DIR, () -> dataDir().resolve("metadata"));
    }

    /// Returns the address of the client listener.
    public HostPort listenAddress() {
        return get(BrokerConfigKey.LISTEN_ADDRESS);
    }

    /// Returns the address that is advertised to clients.
    public HostPort advertisedAddress() {
        return getOrElse(BrokerConfigKey.ADVERTISED_ADDRESS, this::listenAddress);
    }

    /// Returns the address of the inter-node listener.
    public HostPort internalListenAddress() {
        return get(BrokerConfigKey.INTERNAL_LISTEN_ADDRESS);
    }

    /// Returns the address that is advertised to other nodes.
    public HostPort internalAdvertisedAddress() {
        return getOrElse(BrokerConfigKey.INTERNAL_ADVERTISED_ADDRESS, this::internalListenAddress);
    }

    /// Returns the address of the metadata quorum listener.
    public HostPort quorumListenAddress() {
        return get(BrokerConfigKey.QUORUM_LISTEN_ADDRESS);
    }

    /// Returns the address that is advertised to the other quorum voters.
    public HostPort quorumAdvertisedAddress() {
        return getOrElse(BrokerConfigKey.QUORUM_ADVERTISED_ADDRESS, this::quorumListenAddress);
    }

    /// Returns the configured voters of the metadata quorum, or an empty list.
    public List<VoterConfig> quorumVoters() {
        return getOrElse(BrokerConfigKey.QUORUM_VOTERS, List::of);
    }

    /// Returns a copy with other entries in `quorum.voters`.
    public BrokerConfig withQuorumVoters(List<VoterConfig> voters) {
        var updated = new HashMap<>(values);
        updated.put(BrokerConfigKey.QUORUM_VOTERS, List.copyOf(voters));
        return new BrokerConfig(updated, dynamicDefaults, isClusterIdConfigured);
    }

    /// Returns the entries of `cluster.initial.nodes` by ascending node id, or an empty list.
    public List<InitialNode> initialNodes() {
        return getOrElse(BrokerConfigKey.CLUSTER_INITIAL_NODES, List::of);
    }

    /// Returns the ids of the nodes that are configured as the first voters, or an empty list.
    public List<Integer> initialVoterIds() {
        return quorumVoters().isEmpty()
                ? initialNodes().stream().map(InitialNode::nodeId).toList()
                : quorumVoters().stream().map(VoterConfig::nodeId).toList();
    }

    /// Returns the internal addresses at which the node looks for its cluster: those of
    /// `cluster.initial.nodes` and `cluster.bootstrap`. They may include its own.
    public List<HostPort> bootstrapAddresses() {
        return Stream.concat(
                        initialNodes().stream().map(InitialNode::address),
                        getOrElse(BrokerConfigKey.CLUSTER_BOOTSTRAP, List::of).stream())
                .distinct()
                .toList();
    }

    /// Returns whether this is a static configuration that lists neither a node's id nor its
    /// internal address. Empty nodes would then form a new cluster without consulting that node.
    public boolean mayFormWithout(int otherId, Endpoint internalAddress) {
        return !initialNodes().isEmpty()
                && quorumVoters().isEmpty()
                && !initialVoterIds().contains(otherId)
                && bootstrapAddresses().stream()
                        .noneMatch(
                                listed ->
                                        listed.port() == internalAddress.port()
                                                && listed.host()
                                                        .equalsIgnoreCase(internalAddress.host()));
    }

    /// Returns whether this file makes any newly formatted node start a quorum of its own: its
    /// entry in `quorum.voters` has no directory ID or it is the only initial node, and it names no
    /// other node.
    public boolean startsOwnQuorum() {
        if (!initialNodes().isEmpty() && quorumVoters().isEmpty()) {
            return bootstrapAddresses().equals(List.of(internalAdvertisedAddress()));
        }
        return bootstrapAddresses().isEmpty()
                && quorumVoters().stream().anyMatch(voter -> voter.directoryId() == null);
    }

    /// Returns whether the node is configured to start as an observer, which replicates the
    /// metadata without voting. Cluster formation or a voter change can give it another role.
    public boolean isObserver() {
        return !bootstrapAddresses().isEmpty()
                && quorumVoters().stream().noneMatch(voter -> voter.nodeId() == nodeId());
    }

    /// Returns the single address that all nodes advertise to Kafka clients, or `null` if each node
    /// advertises its own.
    public @Nullable HostPort kafkaAdvertisedAddress() {
        return find(BrokerConfigKey.KAFKA_ADVERTISED_ADDRESS);
    }

    /// Returns whether a missing topic is created when a Kafka client requests it.
    public boolean autoCreateTopicsEnabled() {
        return get(BrokerConfigKey.AUTO_CREATE_TOPICS_ENABLE);
    }

    /// Returns the address that serves `/metrics`, or `null` if there is none.
    public @Nullable HostPort metricsAddress() {
        return find(BrokerConfigKey.METRICS_ADDRESS);
    }

    /// Returns the address of the web console, or `null` if it is not configured.
    public @Nullable HostPort consoleAddress() {
        return find(BrokerConfigKey.CONSOLE_ADDRESS);
    }

    /// Returns the number of threads that serve partitions, at least 1.
    public int workerThreads() {
        var threads = get(BrokerConfigKey.WORKER_THREADS);
        return threads > 0 ? threads : Runtime.getRuntime().availableProcessors();
    }

    /// Returns the number of event loops that serve connections, at least 1.
    public int eventLoopThreads() {
        var threads = get(BrokerConfigKey.EVENT_LOOP_THREADS);
        return threads > 0 ? threads : workerThreads();
    }

    /// Returns the most threads that each coordinator may use, at least 1.
    public int coordinatorThreads() {
        var threads = get(BrokerConfigKey.COORDINATOR_THREADS);
        return threads > 0 ? threads : workerThreads();
    }

    /// Returns whether the listener accepts connections without TLS: `tls.dir` is not set, or
    /// `insecure.listeners` names it.
    public boolean isOpen(Listener listener) {
        return find(BrokerConfigKey.TLS_DIR) == null
                || get(BrokerConfigKey.INSECURE_LISTENERS).contains(listener);
    }

    /// Returns the open listeners that are not bound to loopback. The node warns about them.
    public List<Listener> exposedListeners() {
        var found = new ArrayList<Listener>();
        for (var listener : Listener.values()) {
            var address = find(listener.addressKey());
            if (address != null && !address.isLoopback() && isOpen(listener)) {
                found.add(listener);
            }
        }
        return List.copyOf(found);
    }

    /// Returns the listener's address as `KEY=ADDRESS`, for messages.
    public String describe(Listener listener) {
        return listener.addressKey().name() + "=" + find(listener.addressKey());
    }

    /// Returns the validated values of the dynamic keys in the file, by name. They have the lowest
    /// precedence.
    public Map<String, String> dynamicDefaults() {
        return dynamicDefaults;
    }

    /// Converts entries into validated values, and throws at the first problem.
    ///
    /// @param origin begins the messages that are not about a single entry
    private record Reader(Map<String, ConfigEntry> entries, String origin) {

        BrokerConfig read(Map<String, String> environment) {
            var values = new HashMap<BrokerConfigKey<?>, Object>();
            var dynamicDefaults = new TreeMap<String, String>();
            entries.forEach(
                    (name, entry) -> {
                        var key = BrokerConfigKey.byName(name);
                        if (key.isPresent()) {
                            values.put(key.get(), parse(key.get(), entry));
                        } else if (DynamicConfigKeys.isKnown(name)) {
                            dynamicDefaults.put(name, checkDynamic(name, entry));
                        } else {
                            throw unknown(name, entry);
                        }
                    });
            var initialNodes = new BrokerConfig(values, dynamicDefaults).initialNodes();
            if (!initialNodes.isEmpty()) {
                new InitialNodeDefaults(values, initialNodes)
                        .apply(() -> ConfigEnvironment.hostName(environment));
            }
            for (var key : BrokerConfigKey.all()) {
                var defaultText = key.defaultText();
                if (values.containsKey(key)) {
                    continue;
                }
                if (key.requirement() == BrokerConfigKey.Requirement.REQUIRED) {
                    throw new ConfigException(
                            "%s: %s is missing: add a line '%s=...' or set %s (%s)"
                                    .formatted(
                                            origin,
                                            key.name(),
                                            key.name(),
                                            ConfigEnvironment.variableOf(key.name()),
                                            key.type().range().replace("`", "")));
                }
                if (defaultText != null) {
                    values.put(key, parse(key, new ConfigEntry(defaultText, origin)));
                }
            }
            if (entries.containsKey(BrokerConfigKey.MESSAGE_MAX_BYTES.name())) {
                applyBatchLimit(values, dynamicDefaults);
            }
            var config = new BrokerConfig(values, dynamicDefaults);
            if (defaultsToInternalHost(config)
                    && !entries.containsKey(BrokerConfigKey.QUORUM_LISTEN_ADDRESS.name())) {
                config = withQuorumOnInternalHost(config);
            }
            validateCombination(config);
            return config;
        }

        /// Makes `message.max.bytes` the default for topics, and raises the default of
        /// `grpc.max.message.bytes` to it.
        private void applyBatchLimit(
                Map<BrokerConfigKey<?>, Object> values, Map<String, String> dynamicDefaults) {
            var config = new BrokerConfig(values, dynamicDefaults);
            int maxBatchBytes = config.get(BrokerConfigKey.MESSAGE_MAX_BYTES);
            dynamicDefaults.put(ConfigKeys.MAX_MESSAGE_BYTES.name(), String.valueOf(maxBatchBytes));
            var grpcLimit = BrokerConfigKey.GRPC_MAX_MESSAGE_BYTES;
            if (!entries.containsKey(grpcLimit.name())) {
                values.put(grpcLimit, Math.max(config.get(grpcLimit), maxBatchBytes));
            }
        }

        /// Returns whether the node joined through `cluster.bootstrap`. It keeps its quorum address
        /// when it is later added to `quorum.voters`, unless that entry is on loopback.
        private static boolean defaultsToInternalHost(BrokerConfig config) {
            return !config.bootstrapAddresses().isEmpty()
                    && config.quorumVoters().stream()
                            .noneMatch(
                                    voter ->
                                            voter.nodeId() == config.nodeId()
                                                    && voter.address().isLoopback());
        }

        /// Gives an observer a quorum address that the other nodes can reach, so that it can become
        /// a voter without a restart.
        private static BrokerConfig withQuorumOnInternalHost(BrokerConfig config) {
            var values = new HashMap<>(config.values);
            int port = config.quorumListenAddress().port();
            values.put(
                    BrokerConfigKey.QUORUM_LISTEN_ADDRESS,
                    new HostPort(config.internalListenAddress().host(), port));
            values.putIfAbsent(
                    BrokerConfigKey.QUORUM_ADVERTISED_ADDRESS,
                    new HostPort(config.internalAdvertisedAddress().host(), port));
            return new BrokerConfig(values, config.dynamicDefaults);
        }

        private Object parse(BrokerConfigKey<?> key, ConfigEntry entry) {
            try {
                return absolute(
                        key.type().parser().apply(ConfigUnit.normalize(key.name(), entry.text())),
                        entry.baseDirectory());
            } catch (IllegalArgumentException e) {
                throw new ConfigException(
                        "%s: %s=%s: %s; valid values: %s"
                                .formatted(
                                        entry.origin(),
                                        key.name(),
                                        key.type().isSecret()
                                                ? Secret.HIDDEN
                                                : TextEscaper.quote(entry.text()),
                                        e.getMessage(),
                                        key.type().range().replace("`", "")),
                        e);
            }
        }

        private static Object absolute(Object value, Path base) {
            return switch (value) {
                case Path path -> base.resolve(path).normalize();
                case List<?> list -> list.stream().map(each -> absolute(each, base)).toList();
                default -> value;
            };
        }

        private String checkDynamic(String name, ConfigEntry entry) {
            try {
                var value = ConfigUnit.normalize(name, entry.text());
                var problem = DynamicConfigKeys.problem(name, value);
                if (problem.isPresent()) {
                    throw new IllegalArgumentException(problem.get());
                }
                return value;
            } catch (IllegalArgumentException e) {
                throw new ConfigException(
                        "%s: %s=%s: %s"
                                .formatted(
                                        entry.origin(),
                                        name,
                                        TextEscaper.quote(entry.text()),
                                        e.getMessage()),
                        e);
            }
        }

        private ConfigException unknown(String name, ConfigEntry entry) {
            var remedy =
                    NameSuggester.suggest(name, keyNames())
                            .map(near -> "did you mean " + near + "?")
                            .orElse(
                                    "remove the line, or see docs/reference/configuration.md for"
                                            + " the valid keys");
            return new ConfigException(
                    "%s: unknown key %s: %s"
                            .formatted(entry.origin(), TextEscaper.quote(name), remedy));
        }

        private void validateSecurity(BrokerConfig config) {
            for (var listener : config.exposedListeners()) {
                if (!config.get(BrokerConfigKey.INSECURE_LISTENERS).contains(listener)) {
                    throw problem(
                            "%s is not a loopback address, and tls.dir is not set: create a secure cluster with 'weir cluster init', use 127.0.0.1, or add %s to insecure.listeners on a trusted network"
                                    .formatted(config.describe(listener), listener.label()));
                }
            }
            if (config.find(BrokerConfigKey.CLIENT_TLS_DIR) != null
                    && config.find(BrokerConfigKey.TLS_DIR) == null) {
                throw problem(
                        "client.tls.dir is set without tls.dir: set tls.dir to the directory with"
                                + " the node's own certificate");
            }
        }

        private void validateTokens(BrokerConfig config) {
            var url = BrokerConfigKey.OAUTH_JWKS_URL;
            for (var key :
                    List.of(
                            BrokerConfigKey.TLS_DIR,
                            BrokerConfigKey.OAUTH_ISSUER,
                            BrokerConfigKey.OAUTH_AUDIENCE)) {
                var value = config.find(key);
                if (config.find(url) != null && (value == null || List.of().equals(value))) {
                    throw problem(
                            "%s is set without %s: set both to accept tokens"
                                    .formatted(url.name(), key.name()));
                }
            }
        }

        private void validatePeerConnections(BrokerConfig config) {
            if (!config.get(BrokerConfigKey.INSECURE_PEER_CONNECTIONS)) {
                return;
            }
            if (config.find(BrokerConfigKey.TLS_DIR) == null) {
                throw problem(
                        "insecure.peer.connections=true has no effect without tls.dir: set tls.dir,"
                                + " or remove it");
            }
            if (!config.isOpen(Listener.INTERNAL) || !config.isOpen(Listener.QUORUM)) {
                throw problem(
                        "insecure.peer.connections=true, but nodes with the same settings could not"
                                + " connect to this one: remove it, or add internal and quorum to"
                                + " insecure.listeners");
            }
        }

        private void validateCombination(BrokerConfig config) {
            validateTokens(config);
            validateSecurity(config);
            validatePeerConnections(config);
            requireNonWildcard("advertised.address", config.advertisedAddress(), "clients");
            requireNonWildcard(
                    "internal.advertised.address",
                    config.internalAdvertisedAddress(),
                    "the other nodes");
            requireNonWildcard(
                    "quorum.advertised.address",
                    config.quorumAdvertisedAddress(),
                    "the other voters");
            for (var voter : config.quorumVoters()) {
                if (voter.directoryId() == null && voter.nodeId() != config.nodeId()) {
                    throw problem(
                            "node.id is %d, but the quorum.voters entry %s is for another node and has no directory ID: add the directory ID that 'weir format' printed on that node"
                                    .formatted(config.nodeId(), voter));
                }
            }
            requireDistinctDirectories(config);
            requireGreater(
                    config,
                    BrokerConfigKey.BROKER_SESSION_TIMEOUT_MS,
                    BrokerConfigKey.BROKER_HEARTBEAT_INTERVAL_MS);
        }

        private void requireDistinctDirectories(BrokerConfig config) {
            var seen = new HashSet<>(Set.of(config.dataDir(), config.metadataDir()));
            for (var directory : config.extraDataDirs()) {
                if (!seen.add(directory)) {
                    throw problem(
                            "data.extra.dirs contains %s, which is already in use: list each directory once, and do not list data.dir or metadata.dir"
                                    .formatted(directory));
                }
            }
        }

        private void requireNonWildcard(String key, HostPort advertised, String audience) {
            if (advertised.isWildcard()) {
                throw problem(
                        "%s is a wildcard address, which %s cannot connect to: set %s=HOST:%d, where HOST is the name or address at which they can reach this node"
                                .formatted(advertised, audience, key, advertised.port()));
            }
        }

        private void requireGreater(
                BrokerConfig config, BrokerConfigKey<Long> larger, BrokerConfigKey<Long> smaller) {
            if (config.get(larger) <= config.get(smaller)) {
                throw problem(
                        "%s=%d must be greater than %s=%d"
                                .formatted(
                                        larger.name(),
                                        config.get(larger),
                                        smaller.name(),
                                        config.get(smaller)));
            }
        }

        private ConfigException problem(String text) {
            return new ConfigException(origin + ": " + text);
        }
    }
}
