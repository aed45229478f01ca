// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.cli.config.ConfigValues;
import dev.weir.client.NewTopic;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;

import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/// Plans the topics, and the cluster's settings, which they inherit. Not thread-safe.
final class TopicPlanner {
    /// The keys for which a lower value removes records sooner. A negative value is no limit.
    private static final List<ConfigKey> RETENTION_LIMITS =
            List.of(
                    ConfigKeys.RETENTION_MS,
                    ConfigKeys.RETENTION_BYTES,
                    ConfigKeys.DELETE_RETENTION_MS,
                    ConfigKeys.MIN_COMPACTION_LAG_MS);

    private final DesiredState files;
    private final ClusterState cluster;
    private final PlanBuilder plan;
    private final SettingsChange clusterChange;

    TopicPlanner(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        this.files = files;
        this.cluster = cluster;
        this.plan = plan;
        var wanted =
                new TreeMap<>(
                        files.cluster()
                                .map(DesiredState.Settings::values)
                                .orElse(cluster.settings()));
        // A value that the cluster has had since its creation need not be set.
        cluster.initialSettings().stream()
                .flatMap(initial -> initial.entrySet().stream())
                .filter(initial -> !cluster.settings().containsKey(initial.getKey()))
                .forEach(initial -> wanted.remove(initial.getKey(), initial.getValue()));
        this.clusterChange = new SettingsChange(cluster.settings(), wanted);
    }

    void run() {
        if (!clusterChange.isEmpty()) {
            planCluster(files.cluster().orElseThrow().at());
        }
        files.topics().forEach(this::planTopic);
        var pruned = new HashSet<String>();
        for (var topic : cluster.topics().entrySet()) {
            var name = topic.getKey();
            if (!files.topics().containsKey(name)
                    && plan.prune(
                            scope -> scope.hasTopic(name),
                            at -> new Change.TopicDeletion(name, topic.getValue().id(), at))) {
                pruned.add(name);
            }
        }
        files.groups().values().forEach(group -> requireDeadLetterTopic(group, pruned));
    }

    private void requireDeadLetterTopic(DesiredState.Settings group, Set<String> pruned) {
        var topic = group.values().get(GroupConfigKeys.DEAD_LETTER_TOPIC.name());
        if (pruned.contains(topic)) {
            plan.refuse(
                    group.at(),
                    "--prune would delete the group's dead-letter topic %s: declare the topic, or remove the setting"
                            .formatted(topic));
        }
    }

    private void planCluster(Location at) {
        plan.add(new Change.ClusterUpdate(clusterChange, at));
        for (var name : clusterChange.keys()) {
            ConfigKeys.key(name)
                    .filter(ConfigKeys::isTopicLevel)
                    .flatMap(key -> cluster.inherited(key, clusterChange.after()))
                    .ifPresent(value -> plan.addNewDefault(name, value));
        }
        warnAboutRetention("the default for topics", clusterChange);
        var offsets = ConfigKeys.OFFSETS_RETENTION_MS;
        shortening(offsets, clusterChange, TopicPlanner::isLower)
                .ifPresent(
                        text ->
                                plan.warn(
                                        Warning.Severity.CONFIRM,
                                        text
                                                + ", which deletes the offsets of groups that have"
                                                + " been idle for longer"));
    }

    private void planTopic(String name, DesiredState.Topic wanted) {
        var found = cluster.topics().get(name);
        if (found == null) {
            var topic =
                    new NewTopic(
                            name,
                            wanted.partitions(),
                            wanted.replicationFactor(),
                            wanted.configs());
            plan.add(new Change.TopicCreation(topic, wanted.at()));
            return;
        }
        int partitions = wanted.partitions() == 0 ? found.partitions() : wanted.partitions();
        if (partitions < found.partitions()) {
            plan.refuse(
                    wanted.at(),
                    "the topic has %d partitions, which cannot be reduced to %d: set 'partitions: %1$d', or declare a new topic"
                            .formatted(found.partitions(), partitions));
            return;
        }
        var settings = new SettingsChange(found.configs(), wanted.configs());
        var update =
                new Change.TopicUpdate(name, found.partitions(), partitions, settings, wanted.at());
        if (update.addsPartitions() || !settings.isEmpty()) {
            plan.add(update);
            warnAboutRetention("topic " + name, settings);
        }
        if (update.addsPartitions()) {
            plan.warn(
                    Warning.Severity.ASK,
                    "topic %s grows from %d to %d partitions, which cannot be undone: keys then map to other partitions, so their order is not kept across the change"
                            .formatted(name, found.partitions(), partitions));
        }
        planReplication(name, found.replicationFactors(), wanted);
    }

    private void planReplication(String name, SortedSet<Integer> found, DesiredState.Topic wanted) {
        int factor = wanted.replicationFactor();
        if (factor == 0 || found.equals(Set.of(factor))) {
            return;
        }
        plan.add(new Change.ReplicationUpdate(name, found, factor, wanted.at()));
        if (factor < found.last()) {
            plan.warn(
                    Warning.Severity.ASK,
                    "topic %s goes from %d to %d replica(s), so it survives fewer failures"
                            .formatted(name, found.last(), factor));
        }
    }

    private void warnAboutRetention(String owner, SettingsChange change) {
        Stream.concat(
                        RETENTION_LIMITS.stream()
                                .map(key -> shortening(key, change, TopicPlanner::isLower)),
                        Stream.of(
                                shortening(
                                        ConfigKeys.CLEANUP_POLICY,
                                        change,
                                        TopicPlanner::addsPolicy)))
                .flatMap(Optional::stream)
                .forEach(
                        text ->
                                plan.warn(
                                        Warning.Severity.ASK,
                                        "%s: %s, which may remove records sooner"
                                                .formatted(owner, text)));
    }

    /// Describes the change of a key if it is stricter, or if an inherited value is unknown.
    private Optional<String> shortening(
            ConfigKey key, SettingsChange change, BiPredicate<String, String> isStricter) {
        var name = key.name();
        if (Objects.equals(change.before().get(name), change.after().get(name))) {
            return Optional.empty();
        }
        var before =
                Optional.ofNullable(change.before().get(name))
                        .or(() -> cluster.inherited(key, clusterChange.before()));
        var after =
                Optional.ofNullable(change.after().get(name))
                        .or(() -> cluster.inherited(key, clusterChange.after()));
        if (before.isPresent()
                && after.isPresent()
                && !isStricter.test(before.get(), after.get())) {
            return Optional.empty();
        }
        return Optional.of(
                "%s changes from %s to %s".formatted(name, text(name, before), text(name, after)));
    }

    private static String text(String key, Optional<String> value) {
        return value.map(known -> ConfigValues.readable(key, known))
                .map(known -> known.equals("-1") ? "no limit" : known.isEmpty() ? "''" : known)
                .orElse("the cluster's default");
    }

    private static boolean isLower(String before, String after) {
        // As an unsigned number, -1 is the highest.
        return Long.compareUnsigned(Long.parseLong(after), Long.parseLong(before)) < 0;
    }

    private static boolean addsPolicy(String before, String after) {
        return Stream.of(ConfigKeys.DELETE, ConfigKeys.COMPACT)
                .anyMatch(policy -> after.contains(policy) && !before.contains(policy));
    }
}
