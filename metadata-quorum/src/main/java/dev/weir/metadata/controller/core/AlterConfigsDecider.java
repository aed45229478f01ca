// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.config.GroupConfigPolicy;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/// Handles the [AlterConfigs] command. Validates the changes and produces the configuration
/// records, together with any resulting partition changes in the same batch.
///
/// - When `min.insync.replicas` changes, the ELR is cleared for each partition whose ISR meets the
///   new minimum (capped at the replica count), because the ELR applies only below the minimum.
/// - When `durability` changes to `fsync`, members count as before until a leader has confirmed
///   that they have flushed up to its log end. A change to `replicated` applies immediately.
///
/// The first group configuration also raises the feature level, which every registered node must
/// support. Until then, nodes can still be downgraded.
final class AlterConfigsDecider {

    private AlterConfigsDecider() {}

    /// @param isBySuperUser whether the author may exceed [GroupConfigPolicy#maxGroups]
    static ControllerDecision decide(
            AlterConfigs command, boolean isBySuperUser, DecisionContext context) {
        if (!isBySuperUser && exceedsGroupLimit(command, context.image())) {
            return ControllerDecision.reject(
                    Code.INVALID_CONFIG,
                    GroupConfigPolicy.maxGroups(context.image().configs())
                            + " groups already have a configuration; delete the values of groups"
                            + " that are no longer used, or increase group.configs.max");
        }
        return switch (command.target()) {
            case ConfigTarget.OfTopic(var name) ->
                    context.image()
                            .topics()
                            .topic(name)
                            .map(t -> decide(command, new ConfigScope.Topic(t.topicId()), context))
                            .orElseGet(
                                    () ->
                                            ControllerDecision.reject(
                                                    Code.UNKNOWN_TOPIC,
                                                    "the topic does not exist"));
            case ConfigTarget.OfScope target -> decide(command, target.scope(), context);
        };
    }

    private static ControllerDecision decide(
            AlterConfigs command, ConfigScope scope, DecisionContext context) {
        var rejection = checkScopeExists(scope, context.image());
        if (rejection.isPresent()) {
            return rejection.get();
        }
        var error = validate(scope, command.changes(), context);
        if (error.isEmpty() && scope instanceof ConfigScope.Group group) {
            error =
                    GroupConfigPolicy.findConflict(
                            context.image().configs(), group, command.changes());
        }
        if (error.isPresent()) {
            return ControllerDecision.reject(Code.INVALID_CONFIG, error.get());
        }
        var stale =
                SettingPrecondition.check(
                        scope, command.expected(), command.changes(), context.image());
        if (stale.isPresent()) {
            return stale.get();
        }
        var records = records(scope, command.changes(), context);
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records, new CommandResult.Done());
    }

    private static boolean exceedsGroupLimit(AlterConfigs command, ClusterImage image) {
        return command.target() instanceof ConfigTarget.OfScope(ConfigScope.Group group)
                && GroupConfigPolicy.addsGroup(image.configs(), group, command.changes())
                && image.configs().groups().size() >= GroupConfigPolicy.maxGroups(image.configs());
    }

    private static Optional<ControllerDecision> checkScopeExists(
            ConfigScope scope, ClusterImage image) {
        return switch (scope) {
            case ConfigScope.Cluster _, ConfigScope.Group _ -> Optional.empty();
            case ConfigScope.Broker(var nodeId) ->
                    image.brokers().broker(nodeId).isPresent()
                            ? Optional.empty()
                            : Optional.of(
                                    ControllerDecision.reject(
                                            Code.UNKNOWN_BROKER, "there is no broker " + nodeId));
            case ConfigScope.Topic(var topicId) ->
                    image.topics().topic(topicId).isPresent()
                            ? Optional.empty()
                            : Optional.of(
                                    ControllerDecision.reject(
                                            Code.UNKNOWN_TOPIC_ID,
                                            "there is no topic with id " + topicId));
        };
    }

    /// Returns why the changes are invalid, or empty if they are valid. Removing a key requires
    /// only that the key exists.
    static Optional<String> validate(
            ConfigScope scope,
            SortedMap<String, Optional<String>> changes,
            DecisionContext context) {
        return changes.entrySet().stream()
                .flatMap(change -> validate(scope, change, context).stream())
                .findFirst()
                .or(() -> SchemaRegistryConfig.validate(changes, context.image()))
                .or(() -> TieringConfigValidator.validate(scope, changes, context.image()))
                .or(
                        () ->
                                CompactionLagValidator.validate(
                                        scope, changes, context.image().configs()))
                .or(
                        () ->
                                CoordinatorTopicConfigValidator.validate(
                                        scope, changes, context.image()));
    }

    private static Optional<String> validate(
            ConfigScope scope,
            Map.Entry<String, Optional<String>> change,
            DecisionContext context) {
        var key = change.getKey();
        if (change.getValue().isPresent()) {
            var value = change.getValue().get();
            return context.configValidator()
                    .validate(scope, key, value)
                    .or(
                            () ->
                                    FeatureGate.requireForConfig(context.image(), key)
                                            .map(CommandRejection::message));
        }
        var isKnown =
                ConfigKeys.key(key).or(() -> GroupConfigKeys.key(key)).isPresent()
                        || (context.image().configs().explicitValue(scope, key).isPresent()
                                && !TopicDefaults.isReserved(key));
        return isKnown
                ? Optional.empty()
                : context.configValidator()
                        .validate(scope, key, "")
                        .or(
                                () ->
                                        Optional.of(
                                                "cannot remove a configuration key that does not"
                                                        + " exist"));
    }

    /// Returns the records for the values that actually change, followed by the resulting partition
    /// changes.
    static List<MetadataRecord> records(
            ConfigScope scope,
            SortedMap<String, Optional<String>> changes,
            DecisionContext context) {
        var records = new ArrayList<MetadataRecord>();
        changes.forEach(
                (key, value) -> {
                    if (!context.image().configs().explicitValue(scope, key).equals(value)) {
                        records.add(
                                value.<MetadataRecord>map(text -> new ConfigSet(scope, key, text))
                                        .orElseGet(() -> new ConfigRemoved(scope, key)));
                    }
                });
        if (!records.isEmpty()) {
            var after = context.image().with(records);
            affectedTopics(scope, context.image())
                    .forEach(topic -> addPartitionChanges(topic, context.image(), after, records));
            records.addAll(RemoteLogRemoval.onConfigChanged(scope, context.image(), after));
        }
        return records;
    }

    private static Collection<TopicImage> affectedTopics(ConfigScope scope, ClusterImage image) {
        return switch (scope) {
            case ConfigScope.Cluster _ -> image.topics().all();
            case ConfigScope.Topic(var topicId) -> image.topics().topic(topicId).stream().toList();
            case ConfigScope.Broker _, ConfigScope.Group _ -> List.of();
        };
    }

    private static void addPartitionChanges(
            TopicImage topic,
            ClusterImage before,
            ClusterImage after,
            List<MetadataRecord> records) {
        var topicId = topic.topicId();
        var wasFsync = TopicReplicationConfig.isFsync(before.configs(), topicId);
        var isFsync = TopicReplicationConfig.isFsync(after.configs(), topicId);
        var minKey = ConfigKeys.MIN_INSYNC_REPLICAS.name();
        if (wasFsync == isFsync
                && before.configs()
                        .resolve(topicId, minKey)
                        .equals(after.configs().resolve(topicId, minKey))) {
            return;
        }
        for (var partition = 0; partition < topic.partitions().size(); partition++) {
            var state = topic.partitions().get(partition);
            var rf = state.replicationFactor();
            var oldMin = TopicReplicationConfig.minInsyncReplicas(before.configs(), topicId, rf);
            var newMin = TopicReplicationConfig.minInsyncReplicas(after.configs(), topicId, rf);
            var next = state;
            if (oldMin != newMin && state.isr().size() >= newMin) {
                next = PartitionTransitions.withoutElr(next);
            }
            next =
                    PartitionTransitions.withFsyncUnproven(
                            next, isUnproven(state, wasFsync, isFsync));
            if (!next.equals(state)) {
                records.add(
                        PartitionChanged.to(
                                topicId,
                                partition,
                                PartitionTransitions.asSingleChange(state, next)));
            }
        }
    }

    private static boolean isUnproven(PartitionState state, boolean wasFsync, boolean isFsync) {
        return isFsync && (state.fsyncUnproven() || !wasFsync);
    }
}
