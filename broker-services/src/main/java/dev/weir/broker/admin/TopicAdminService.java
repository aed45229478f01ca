// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;
import dev.weir.metadata.controller.core.CommandResult.TopicRemoved;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.TopicImage;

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
public final class TopicAdminService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ApiLimits limits;
    private final EffectiveConfigs configs;
    private final CommandSubmitter submitter;

    TopicAdminService(
            MetadataSource metadata,
            AccessControl access,
            ApiLimits limits,
            EffectiveConfigs configs,
            CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.limits = limits;
        this.configs = configs;
        this.submitter = submitter;
    }

    /// A topic that is wanted.
    ///
    /// @param partitions how many; empty: this node's `num.partitions`
    /// @param replicationFactor replicas of each; empty: this node's `default.replication.factor`
    /// @param configs what differs from the cluster's configuration
    /// @param validateOnly whether only to say what would be made
    public record NewTopic(
            String name,
            OptionalInt partitions,
            OptionalInt replicationFactor,
            Map<String, String> configs,
            boolean validateOnly) {}

    public CompletionStage<CommittedChange<TopicCreatedOrAltered>> create(
            NewTopic request, RequestContext caller) {
        access.requireTopic(caller, Operation.CREATE, request.name);
        TopicErrors.requireName(request.name);
        int partitions = request.partitions.orElseGet(configs::defaultPartitions);
        limits.requirePartitions(partitions);
        var command =
                new ControllerCommand.CreateTopic(
                        UUID.randomUUID(),
                        request.name,
                        OptionalInt.of(partitions),
                        request.replicationFactor.isPresent()
                                ? request.replicationFactor
                                : configs.configuredReplicationFactor(),
                        new TreeMap<>(request.configs),
                        request.validateOnly,
                        false);
        return submitter.submit(command, TopicCreatedOrAltered.class, caller);
    }

    public CompletionStage<CommittedChange<TopicRemoved>> delete(
            TopicKey key, RequestContext caller) {
        var topic = access.resolveTopic(metadata.image(), key, caller, Operation.DELETE);
        return submitter.submit(
                new ControllerCommand.DeleteTopic(byId(topic)), TopicRemoved.class, caller);
    }

    /// What is to change of a topic.
    ///
    /// @param partitions how many it is to have; empty: as many as it has
    /// @param configs by key; empty: back to what the cluster's configuration says
    /// @param validateOnly whether only to say if it can be done
    public record AlterRequest(
            OptionalInt partitions,
            SortedMap<String, Optional<String>> configs,
            boolean validateOnly) {}

    /// A topic that was changed.
    ///
    /// @param topic as this node knows it now
    /// @param warnings what the change means beside what was asked for, a sentence each
    public record AlterResult(TopicImage topic, List<String> warnings, long metadataOffset) {}

    public CompletionStage<AlterResult> alter(
            TopicKey key, AlterRequest request, RequestContext caller) {
        var topic = access.resolveTopic(metadata.image(), key, caller, Operation.ALTER);
        int partitions = request.partitions.orElse(0);
        limits.requirePartitions(partitions);
        if (partitions > 0 && TopicNameValidator.isInternal(topic.name())) {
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
                        byId(topic), request.partitions, request.configs, request.validateOnly);
        return submitter
                .submit(command, TopicCreatedOrAltered.class, caller)
                .thenApply(
                        committed ->
                                new AlterResult(
                                        latestImage(topic), warnings, committed.metadataOffset()));
    }

    private TopicImage latestImage(TopicImage before) {
        return metadata.image().topics().topic(before.topicId()).orElse(before);
    }

    private static ControllerCommand.TopicRef byId(TopicImage topic) {
        return new ControllerCommand.TopicRef.ById(topic.topicId());
    }
}
