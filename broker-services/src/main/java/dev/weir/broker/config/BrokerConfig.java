// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.config.ConfigUnit;
import dev.weir.metadata.config.NameSuggester;
import dev.weir.metadata.config.Secret;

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

/// A node's static configuration: checked, complete, immutable.
///
/// Strict: an unknown key, a missing one, a bad value or a key set twice is a [ConfigException]
/// that names file, line, key and cure. Topic defaults in the file, [#dynamicDefaults], only
/// initialize the cluster's values. Durations and sizes may have a unit, such as `7d` or `10GiB`.
public final class BrokerConfig {

    private final Map<BrokerConfigKey<?>, Object> values;
    private final Map<String, String> dynamicDefaults;
    private final List<String> warnings;

    private BrokerConfig(
            Map<BrokerConfigKey<?>, Object> values,
            Map<String, String> dynamicDefaults,
            List<String> warnings) {
        this.values = Map.copyOf(values);
        this.dynamicDefaults = Map.copyOf(dynamicDefaults);
        this.warnings = List.copyOf(warnings);
    }

    /// Reads and checks a file. Relative directories in it are relative to the file's directory.
    ///
    /// @throws ConfigException one line, cause and cure
    public static BrokerConfig load(Path file) {
        var parent = file.toAbsolutePath().normalize().getParent();
        var base = parent == null ? Path.of("/") : parent;
        return new Reader(ConfigFile.read(file), file, base).read();
    }

    /// Checks values that come from no file: for programs and tests. Relative directories are
    /// relative to the working directory.
    ///
    /// @throws ConfigException one line, cause and cure
    public static BrokerConfig of(Map<String, String> texts) {
        var entries = new LinkedHashMap<String, ConfigFile.Entry>();
        new TreeMap<>(texts)
                .forEach((key, text) -> entries.put(key, new ConfigFile.Entry(text, 0)));
        return new Reader(entries, Path.of("configuration"), Path.of("").toAbsolutePath()).read();
    }

    /// The value of a key that has a default or is required.
    ///
    /// @throws IllegalStateException for a key that has neither and is not set
    public <T> T get(BrokerConfigKey<T> key) {
        var value = find(key);
        if (value == null) {
            throw new IllegalStateException(key.name() + " is not set and has no default");
        }
        return value;
    }

    /// The value of a key, or null when it is not set and has no default.
    @SuppressWarnings("unchecked")
    public <T> @Nullable T find(BrokerConfigKey<T> key) {
        // The reader stored what the key's own type parsed.
        return (T) values.get(key);
    }

    private <T> T getOrElse(BrokerConfigKey<T> key, Supplier<T> fallback) {
        var value = find(key);
        return value == null ? fallback.get() : value;
    }

    /// The cluster that the node belongs to.
    ///
    /// @throws IllegalStateException when the configuration does not say, see [#withClusterId]
    public UUID clusterId() {
        return get(BrokerConfigKey.CLUSTER_ID);
    }

    /// This, with the cluster that the node's directories name.
    public BrokerConfig withClusterId(UUID clusterId) {
        var updated = new HashMap<>(values);
        updated.put(BrokerConfigKey.CLUSTER_ID, clusterId);
        return new BrokerConfig(updated, dynamicDefaults, warnings);
    }

    /// The node's number in the cluster, at least 1.
    public int nodeId() {
        return get(BrokerConfigKey.NODE_ID);
    }

    /// Where partitions are stored; absolute.
    public Path dataDir() {
        return get(BrokerConfigKey.DATA_DIR);
    }

    /// Where partitions are stored beside that; absolute.
    public List<Path> extraDataDirs() {
        return get(BrokerConfigKey.DATA_EXTRA_DIRS);
    }

    /// Where the metadata log is stored; absolute.
    public Path metadataDir() {
        return getOrElse(BrokerConfigKey.METADATA_DIR, () -> dataDir().resolve("metadata"));
    }

    /// Where clients are served.
    public HostPort listenAddress() {
        return get(BrokerConfigKey.LISTEN_ADDRESS);
    }

    /// The address that clients are told.
    public HostPort advertisedAddress() {
        return getOrElse(BrokerConfigKey.ADVERTISED_ADDRESS, this::listenAddress);
    }

    /// Where other nodes are served.
    public HostPort internalListenAddress() {
        return get(BrokerConfigKey.INTERNAL_LISTEN_ADDRESS);
    }

    /// The address that other nodes are told.
    public HostPort internalAdvertisedAddress() {
        return getOrElse(BrokerConfigKey.INTERNAL_ADVERTISED_ADDRESS, this::internalListenAddress);
    }

    /// Where the quorum's other members reach this one.
    public HostPort quorumListenAddress() {
        return get(BrokerConfigKey.QUORUM_LISTEN_ADDRESS);
    }

    /// Where they are told to.
    public HostPort quorumAdvertisedAddress() {
        return getOrElse(BrokerConfigKey.QUORUM_ADVERTISED_ADDRESS, this::quorumListenAddress);
    }

    /// The members of the metadata quorum; empty when the configuration names none.
    public List<VoterConfig> quorumVoters() {
        return getOrElse(BrokerConfigKey.QUORUM_VOTERS, List::of);
    }

    /// Whether the node takes no part in the metadata quorum, but is fed by it.
    public boolean isObserver() {
        return find(BrokerConfigKey.CLUSTER_BOOTSTRAP) != null
                && quorumVoters().stream().noneMatch(voter -> voter.nodeId() == nodeId());
    }

    /// The one address of all nodes for Kafka's clients; null if they reach each node.
    public @Nullable HostPort kafkaAdvertisedAddress() {
        return find(BrokerConfigKey.KAFKA_ADVERTISED_ADDRESS);
    }

    /// Whether Kafka's clients get the topics that they ask for.
    public boolean autoCreateTopicsEnabled() {
        return get(BrokerConfigKey.AUTO_CREATE_TOPICS_ENABLE);
    }

    /// Where `/metrics` is served; null for nowhere.
    public @Nullable HostPort metricsAddress() {
        return find(BrokerConfigKey.METRICS_ADDRESS);
    }

    /// Where the console is served; null where the configuration does not say.
    public @Nullable HostPort consoleAddress() {
        return find(BrokerConfigKey.CONSOLE_ADDRESS);
    }

    /// Threads that serve partitions, at least 1.
    public int workerThreads() {
        var threads = get(BrokerConfigKey.WORKER_THREADS);
        return threads > 0 ? threads : Runtime.getRuntime().availableProcessors();
    }

    /// Listeners that are not on loopback, each as `KEY=ADDRESS`; without TLS each is a risk that
    /// the node warns of.
    public List<String> insecureListeners() {
        var found = new ArrayList<String>();
        for (var key :
                List.of(
                        BrokerConfigKey.LISTEN_ADDRESS,
                        BrokerConfigKey.INTERNAL_LISTEN_ADDRESS,
                        BrokerConfigKey.QUORUM_LISTEN_ADDRESS,
                        BrokerConfigKey.METRICS_ADDRESS,
                        BrokerConfigKey.CONSOLE_ADDRESS)) {
            var address = find(key);
            if (address != null && !address.isLoopback()) {
                found.add(key.name() + "=" + address);
            }
        }
        return List.copyOf(found);
    }

    /// What the file says about dynamic keys: name to text, checked. Lowest in precedence.
    public Map<String, String> dynamicDefaults() {
        return dynamicDefaults;
    }

    /// Returns one line for each deprecated or ambiguous key, to be shown to the operator.
    public List<String> warnings() {
        return warnings;
    }

    /// One reading: turns entries into checked values, or ends with the first problem.
    private record Reader(Map<String, ConfigFile.Entry> entries, Path file, Path base) {

        BrokerConfig read() {
            var values = new HashMap<BrokerConfigKey<?>, Object>();
            var dynamicDefaults = new TreeMap<String, String>();
            var warnings = new ArrayList<String>();
            var current = DeprecatedKeys.translate(entries, this::at, warnings::add);
            current.forEach(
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
            for (var key : BrokerConfigKey.all()) {
                var defaultText = key.defaultText();
                if (values.containsKey(key)) {
                    continue;
                }
                if (key.requirement() == BrokerConfigKey.Requirement.REQUIRED) {
                    throw new ConfigException(
                            "%s: %s is missing: add a line '%s=...' (%s)"
                                    .formatted(
                                            ConfigFile.location(file),
                                            key.name(),
                                            key.name(),
                                            key.type().range().replace("`", "")));
                }
                if (defaultText != null) {
                    values.put(key, parse(key, new ConfigFile.Entry(defaultText, 0)));
                }
            }
            if (current.containsKey(BrokerConfigKey.MESSAGE_MAX_BYTES.name())) {
                dynamicDefaults.put(
                        ConfigKeys.MAX_MESSAGE_BYTES.name(),
                        String.valueOf(values.get(BrokerConfigKey.MESSAGE_MAX_BYTES)));
            }
            var config = new BrokerConfig(values, dynamicDefaults, warnings);
            validateCombination(config);
            return config;
        }

        private Object parse(BrokerConfigKey<?> key, ConfigFile.Entry entry) {
            try {
                return absolute(
                        key.type().parser().apply(ConfigUnit.normalize(key.name(), entry.text())));
            } catch (IllegalArgumentException e) {
                throw new ConfigException(
                        "%s: %s=%s: %s; it takes %s"
                                .formatted(
                                        at(entry),
                                        key.name(),
                                        key.type().isSecret()
                                                ? Secret.HIDDEN
                                                : TextEscaper.quote(entry.text()),
                                        e.getMessage(),
                                        key.type().range().replace("`", "")),
                        e);
            }
        }

        private Object absolute(Object value) {
            return switch (value) {
                case Path path -> base.resolve(path).normalize();
                case List<?> list -> list.stream().map(this::absolute).toList();
                default -> value;
            };
        }

        private String checkDynamic(String name, ConfigFile.Entry entry) {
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
                                        at(entry),
                                        name,
                                        TextEscaper.quote(entry.text()),
                                        e.getMessage()),
                        e);
            }
        }

        private ConfigException unknown(String name, ConfigFile.Entry entry) {
            var known = new ArrayList<String>();
            BrokerConfigKey.all().forEach(key -> known.add(key.name()));
            known.addAll(DynamicConfigKeys.names());
            var remedy =
                    NameSuggester.suggest(name, known)
                            .map(near -> "did you mean " + near + "?")
                            .orElse(
                                    "remove the line, or see docs/configuration.md for the keys"
                                            + " there are");
            return new ConfigException(
                    "%s: unknown key %s: %s".formatted(at(entry), TextEscaper.quote(name), remedy));
        }

        private void validateCombination(BrokerConfig config) {
            var insecure = config.insecureListeners();
            if (!insecure.isEmpty() && !config.get(BrokerConfigKey.INSECURE_LISTENERS)) {
                throw problem(
                        "%s is not on loopback and there is no TLS yet: use 127.0.0.1, or set insecure.listeners=true on a network you trust"
                                .formatted(insecure.getFirst()));
            }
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
                            "node.id=%d is not the voter that quorum.voters names (%s), and only a sole voter itself may leave out the directory id: add the one that 'weir format' printed"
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
                            "data.extra.dirs names %s, which is in use already: name each directory once, and data.dir and metadata.dir not at all"
                                    .formatted(directory));
                }
            }
        }

        private void requireNonWildcard(String key, HostPort advertised, String audience) {
            if (advertised.isWildcard()) {
                throw problem(
                        "%s is where the node listens, and leads %s nowhere: set %s=HOST:%d, the name or address by which they reach this node"
                                .formatted(advertised, audience, key, advertised.port()));
            }
        }

        private void requireGreater(
                BrokerConfig config, BrokerConfigKey<Long> larger, BrokerConfigKey<Long> smaller) {
            if (config.get(larger) <= config.get(smaller)) {
                throw problem(
                        "%s=%d must be above %s=%d"
                                .formatted(
                                        larger.name(),
                                        config.get(larger),
                                        smaller.name(),
                                        config.get(smaller)));
            }
        }

        private ConfigException problem(String text) {
            return new ConfigException(ConfigFile.location(file) + ": " + text);
        }

        private String at(ConfigFile.Entry entry) {
            return entry.line() == 0
                    ? ConfigFile.location(file)
                    : ConfigFile.location(file, entry.line());
        }
    }
}
