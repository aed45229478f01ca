// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.config;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Derives cluster-wide topic defaults from the configuration files of the cluster's initial
/// (founding) nodes, so that all nodes apply the same values (ADR 0029).
///
/// The founding nodes are the voters and registered brokers at the time of the first report. Each
/// reports its file once. The merged values are stored as cluster configuration under reserved
/// keys, which clients can neither set nor remove, and rank below values that were set for the
/// cluster.
///
/// Kafka's tools can set a topic default for a single running broker, so Weir allows that too. If
/// the brokers' values differ, topics inherit the one that deletes or rejects the fewest records.
///
/// A change that deletes records must be confirmed with `allow_deletion`. A lower
/// `delete.retention.ms` needs no confirmation, because it removes only tombstones.
///
/// Stateless.
public final class TopicDefaults {

    /// The key that lists the founding nodes that have yet to report; absent before the first
    /// report.
    public static final String AWAITED_NODES = "initial.awaited.nodes";

    /// The key of a random id that is chosen once for each metadata log. Unlike the cluster id, it
    /// changes if the metadata is reformatted.
    public static final String METADATA_ID = "initial.metadata.id";

    private static final String PREFIX = "initial.";
    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();
    private static final String UNLIMITED = "-1";
    private static final List<ConfigKey> KEYS =
            ConfigKeys.all().stream()
                    .filter(
                            key ->
                                    key.levels().contains(ConfigKey.Level.FILE)
                                            || key.equals(ConfigKeys.MAX_MESSAGE_BYTES))
                    .toList();

    private TopicDefaults() {}

    /// Returns the keys whose defaults a configuration file can give, sorted by name.
    public static List<ConfigKey> keys() {
        return KEYS;
    }

    /// Returns the reserved key under which the initial value of `key` is stored.
    public static String storedName(ConfigKey key) {
        return PREFIX + key.name();
    }

    /// Returns whether only the controller may write this key.
    public static boolean isReserved(String name) {
        return name.startsWith(PREFIX)
                || name.equals(RecoveryAcknowledgement.KEY)
                || name.equals(ManualPlacements.KEY);
    }

    /// Returns the id of the metadata log, or empty before the first report.
    public static Optional<UUID> metadataId(ClusterImage image) {
        return image.configs().explicitValue(CLUSTER, METADATA_ID).map(UUID::fromString);
    }

    /// Returns the founding nodes that have yet to report, or empty before the first report.
    public static Optional<List<Integer>> awaitedNodes(ClusterImage image) {
        return image.configs()
                .explicitValue(CLUSTER, AWAITED_NODES)
                .map(
                        ids ->
                                ids.isEmpty()
                                        ? List.of()
                                        : Stream.of(ids.split(",")).map(Integer::valueOf).toList());
    }

    /// Returns the registered brokers whose files are still unknown. It is not empty until every
    /// registered founding node has reported, in a new cluster or after a migration.
    public static List<Integer> unreportedBrokers(ClusterImage image) {
        return awaitedNodes(image)
                .map(
                        ids ->
                                ids.stream()
                                        .filter(id -> image.brokers().broker(id).isPresent())
                                        .toList())
                .orElseGet(
                        () ->
                                image.brokers().all().stream()
                                        .map(BrokerState::nodeId)
                                        .sorted()
                                        .toList());
    }

    /// Returns the value of `key` that the files give, or empty if the built-in default applies.
    ///
    /// While a registered broker has not reported its file, that file might retain more data than
    /// the known ones. Until then each node uses its own file, except that these defaults delete
    /// and compact nothing.
    static Optional<String> value(ClusterImage image, ConfigKey key, Map<String, String> ownFile) {
        if (unreportedBrokers(image).isEmpty()) {
            return image.configs().explicitValue(CLUSTER, storedName(key));
        }
        var own = Optional.ofNullable(ownFile.get(key.name()));
        if (image.topics().idByName().isEmpty()) {
            return own;
        }
        if (isRetentionLimit(key)) {
            return Optional.of(UNLIMITED);
        }
        return key.equals(ConfigKeys.CLEANUP_POLICY)
                ? own.map(policy -> safer(key, policy, ConfigKeys.DELETE))
                : own;
    }

    /// Merges two valid values of one of the [#keys] into the one that deletes and rejects the
    /// fewest records: the larger number, the cleanup policies that both have, or `LogAppendTime`.
    /// The result does not depend on the order of the arguments.
    public static String safer(ConfigKey key, String first, String second) {
        if (first.equals(second)) {
            return first;
        }
        if (key.equals(ConfigKeys.CLEANUP_POLICY)) {
            return Stream.of(ConfigKeys.COMPACT, ConfigKeys.DELETE)
                    .filter(policy -> first.contains(policy) && second.contains(policy))
                    .collect(Collectors.joining(","));
        }
        if (key.equals(ConfigKeys.TIMESTAMP_TYPE)) {
            return ConfigKeys.LOG_APPEND_TIME;
        }
        long a = Long.parseLong(first);
        long b = Long.parseLong(second);
        return isRetentionLimit(key) && Math.min(a, b) < 0
                ? UNLIMITED
                : Long.toString(Math.max(a, b));
    }

    /// Returns whether two valid values of one of the [#keys] are equivalent.
    public static boolean isSame(ConfigKey key, String first, String second) {
        return switch (key.type()) {
            case ConfigKey.Type.WholeNumber _ ->
                    ConfigKeys.effectiveValue(key, Long.parseLong(first))
                            == ConfigKeys.effectiveValue(key, Long.parseLong(second));
            case ConfigKey.Type.Choice _, ConfigKey.Type.Regex _ ->
                    Set.of(first.split(",")).equals(Set.of(second.split(",")));
        };
    }

    private static boolean isRetentionLimit(ConfigKey key) {
        return key.equals(ConfigKeys.RETENTION_MS) || key.equals(ConfigKeys.RETENTION_BYTES);
    }
}
