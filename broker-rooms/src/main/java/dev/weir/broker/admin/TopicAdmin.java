// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.controller.core.CommandResult.TopicGone;
import dev.weir.metadata.controller.core.CommandResult.TopicMade;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.TopicName;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/// Makes, changes and deletes topics. Stateless.
///
/// All calls fail, or throw, an [ApiException] when the change is refused.
public final class TopicAdmin {

    private final MetadataSource metadata;
    private final Access access;
    private final ApiLimits limits;
    private final EffectiveConfigs configs;
    private final Changes changes;

    TopicAdmin(
            MetadataSource metadata,
            Access access,
            ApiLimits limits,
            EffectiveConfigs configs,
            Changes changes) {
        this.metadata = metadata;
        this.access = access;
        this.limits = limits;
        this.configs = configs;
        this.changes = changes;
    }

    /// A topic that is wanted.
    ///
    /// @param partitions how many; empty: this node's `num.partitions`
    /// @param replicationFactor replicas of each; empty: this node's `default.replication.factor`
    /// @param configs what differs from the cluster's configuration
    /// @param isCheck whether only to say what would be made
    public record NewTopic(
            String name,
            OptionalInt partitions,
            OptionalInt replicationFactor,
            Map<String, String> configs,
            boolean isCheck) {}

    public CompletionStage<Changed<TopicMade>> create(NewTopic wanted, Caller caller) {
        access.requireTopic(caller, Operation.CREATE, wanted.name);
        TopicErrors.requireName(wanted.name);
        int partitions = wanted.partitions.orElseGet(configs::defaultPartitions);
        limits.requirePartitions(partitions);
        var command =
                new ControllerCommand.CreateTopic(
                        UUID.randomUUID(),
                        wanted.name,
                        OptionalInt.of(partitions),
                        wanted.replicationFactor.isPresent()
                                ? wanted.replicationFactor
                                : configs.configuredReplicationFactor(),
                        new TreeMap<>(wanted.configs),
                        wanted.isCheck,
                        false);
        return changes.submit(command, TopicMade.class, caller);
    }

    public CompletionStage<Changed<TopicGone>> delete(TopicKey key, Caller caller) {
        var topic = access.topic(metadata.image(), key, caller, Operation.DELETE);
        return changes.submit(
                new ControllerCommand.DeleteTopic(byId(topic)), TopicGone.class, caller);
    }

    /// What is to change of a topic.
    ///
    /// @param partitions how many it is to have; empty: as many as it has
    /// @param configs by key; empty: back to what the cluster's configuration says
    /// @param isCheck whether only to say if it can be done
    public record Alteration(
            OptionalInt partitions, SortedMap<String, Optional<String>> configs, boolean isCheck) {}

    /// A topic that was changed.
    ///
    /// @param topic as this node knows it now
    /// @param warnings what the change means beside what was asked for, a sentence each
    public record Altered(TopicImage topic, List<String> warnings, long metadataOffset) {}

    public CompletionStage<Altered> alter(TopicKey key, Alteration wanted, Caller caller) {
        var topic = access.topic(metadata.image(), key, caller, Operation.ALTER);
        int partitions = wanted.partitions.orElse(0);
        limits.requirePartitions(partitions);
        if (partitions > 0 && TopicName.isInternal(topic.name())) {
            throw new ApiException(TopicErrors.internal(topic.name()));
        }
        var warnings =
                partitions > topic.partitions().size()
                        ? List.of(
                                "records with the same key go to other partitions from now on:"
                                        + " order per key ends at the change")
                        : List.<String>of();
        var command =
                new ControllerCommand.AlterTopic(
                        byId(topic), wanted.partitions, wanted.configs, wanted.isCheck);
        return changes.submit(command, TopicMade.class, caller)
                .thenApply(done -> new Altered(newest(topic), warnings, done.metadataOffset()));
    }

    private TopicImage newest(TopicImage before) {
        return metadata.image().topics().topic(before.topicId()).orElse(before);
    }

    private static ControllerCommand.TopicRef byId(TopicImage topic) {
        return new ControllerCommand.TopicRef.ById(topic.topicId());
    }
}
