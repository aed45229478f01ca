// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandResult.TopicCreatedOrAltered;
import dev.weir.metadata.controller.core.CommandResult.TopicRemoved;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.TopicImage;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Creates, alters and deletes topics by submitting commands to the controller. Stateless.
///
/// A rejected request throws, or fails its stage with, an [ApiException].
public final class TopicAdminService {

    /// Bounds the memory and the controller's time that one request can take.
    private static final int MAX_TOPICS_PER_REQUEST = 1_000;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ApiLimits limits;
    private final EffectiveConfigs configs;
    private final CommandSubmitter submitter;
    private final QuotaEnforcer quotas;
    private final boolean rejectsOverQuota;

    TopicAdminService(
            MetadataSource metadata,
            AccessControl access,
            ApiLimits limits,
            EffectiveConfigs configs,
            CommandSubmitter submitter,
            QuotaEnforcer quotas,
            boolean rejectsOverQuota) {
        this.metadata = metadata;
        this.access = access;
        this.limits = limits;
        this.configs = configs;
        this.submitter = submitter;
        this.quotas = quotas;
        this.rejectsOverQuota = rejectsOverQuota;
    }

    /// Returns a service that counts changes against `controller_mutation_rate`, but rejects them
    /// only if `isRejecting`. Otherwise the caller must delay the client's next change.
    public TopicAdminService rejectingOverQuota(boolean isRejecting) {
        return new TopicAdminService(
                metadata, access, limits, configs, submitter, quotas, isRejecting);
    }

    /// A request to create a topic.
    ///
    /// @param partitions the partition count, or empty for this node's `num.partitions`
    /// @param replicationFactor the replication factor, or empty for this node's
    ///   `default.replication.factor`
    /// @param configs the topic's overrides of the cluster configuration
    /// @param validateOnly whether to validate the request without creating the topic
    /// @param replicaAssignment the node ids of each partition's replicas, or empty to let the
    ///   controller place them. It takes the place of the defaults for both counts.
    public record NewTopic(
            String name,
            OptionalInt partitions,
            OptionalInt replicationFactor,
            Map<String, String> configs,
            boolean validateOnly,
            List<List<Integer>> replicaAssignment) {

        /// Creates a request that lets the controller place the replicas.
        public NewTopic(
                String name,
                OptionalInt partitions,
                OptionalInt replicationFactor,
                Map<String, String> configs,
                boolean validateOnly) {
            this(name, partitions, replicationFactor, configs, validateOnly, List.of());
        }
    }

    public CompletionStage<TopicChange> create(NewTopic request, RequestContext caller) {
        access.requireCreateTopic(caller, request.name);
        TopicErrors.requireName(request.name);
        var assignment = request.replicaAssignment;
        int partitions =
                request.partitions.orElse(
                        assignment.isEmpty() ? configs.defaultPartitions() : assignment.size());
        limits.requirePartitions(Math.max(partitions, assignment.size()));
        // Applications often create a topic just to learn that it exists.
        if (!request.validateOnly && metadata.image().topics().topic(request.name).isEmpty()) {
            quotas.admitMutation(partitions, rejectsOverQuota, caller);
        }
        var command =
                new ControllerCommand.CreateTopic(
                        UUID.randomUUID(),
                        request.name,
                        OptionalInt.of(partitions),
                        request.replicationFactor.isPresent() || !assignment.isEmpty()
                                ? request.replicationFactor
                                : configs.configuredReplicationFactor(),
                        new TreeMap<>(request.configs),
                        request.validateOnly,
                        false,
                        assignment,
                        caller.owner());
        return submitter
                .submit(command, TopicCreatedOrAltered.class, caller)
                .thenApply(
                        committed -> {
                            var created = committed.result();
                            var decided =
                                    new TopicMetadata(
                                            created.topicId(),
                                            created.name(),
                                            created.partitions());
                            return new TopicChange(
                                    latest(decided), List.of(), committed.metadataOffset());
                        });
    }

    /// Creates topics with as few controller commands as possible. Each topic succeeds or fails by
    /// itself, but none is created unless the caller may create all of them.
    ///
    /// @return the result of each request, in order
    public List<CompletableFuture<TopicChange>> createAll(
            List<NewTopic> requests, RequestContext caller) {
        if (requests.size() > MAX_TOPICS_PER_REQUEST) {
            throw new ApiException(
                    ApiError.badField(
                            "topics",
                            "must have at most %d entries, but has %d; split the request"
                                    .formatted(MAX_TOPICS_PER_REQUEST, requests.size())));
        }
        requests.forEach(request -> access.requireCreateTopic(caller, request.name));
        return CommandCombiner.together(
                () -> requests.stream().map(request -> tryCreate(request, caller)).toList());
    }

    private CompletableFuture<TopicChange> tryCreate(NewTopic request, RequestContext caller) {
        try {
            return create(request, caller).toCompletableFuture();
        } catch (ApiException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /// The result of deleting a topic.
    ///
    /// @param unavailableNodes the fenced nodes that have a replica, whose files remain; ascending
    public record TopicDeletion(
            UUID topicId,
            String name,
            int partitions,
            List<Integer> unavailableNodes,
            long metadataOffset) {}

    public CompletionStage<TopicDeletion> delete(RequestedTopic key, RequestContext caller) {
        var topic = access.resolveTopic(metadata.image(), key, caller, Operation.DELETE);
        quotas.admitMutation(topic.partitions().size(), rejectsOverQuota, caller);
        return submitter
                .submit(new ControllerCommand.DeleteTopic(byId(topic)), TopicRemoved.class, caller)
                .thenApply(
                        committed ->
                                new TopicDeletion(
                                        topic.topicId(),
                                        topic.name(),
                                        topic.partitions().size(),
                                        fencedReplicas(topic),
                                        committed.metadataOffset()));
    }

    private List<Integer> fencedReplicas(TopicImage topic) {
        var brokers = metadata.image().brokers();
        return topic.partitions().stream()
                .flatMap(partition -> partition.replicas().stream())
                .distinct()
                .filter(nodeId -> brokers.broker(nodeId).filter(BrokerState::isFenced).isPresent())
                .sorted()
                .toList();
    }

    /// A request to alter a topic.
    ///
    /// @param partitions the new partition count, or empty to keep it
    /// @param configs the new values by key; an empty value removes the topic's override
    /// @param validateOnly whether to validate the request without applying it
    /// @param replicaAssignment the node ids of each added partition's replicas, or empty to let
    ///   the controller place them
    /// @param expected see [ControllerCommand.AlterConfigs]
    public record AlterRequest(
            OptionalInt partitions,
            SortedMap<String, Optional<String>> configs,
            boolean validateOnly,
            List<List<Integer>> replicaAssignment,
            SortedMap<String, Optional<String>> expected) {

        /// Creates a request without a precondition.
        public AlterRequest(
                OptionalInt partitions,
                SortedMap<String, Optional<String>> configs,
                boolean validateOnly,
                List<List<Integer>> replicaAssignment) {
            this(
                    partitions,
                    configs,
                    validateOnly,
                    replicaAssignment,
                    Collections.emptySortedMap());
        }
    }

    /// The result of creating or altering a topic.
    ///
    /// @param topic its latest state on this node; for a validate-only creation, the state that it
    ///   would have
    /// @param warnings side effects of the change, one sentence each
    public record TopicChange(TopicMetadata topic, List<String> warnings, long metadataOffset) {}

    public CompletionStage<TopicChange> alter(
            RequestedTopic key, AlterRequest request, RequestContext caller) {
        var topic = authorize(key, request, caller);
        int partitions = request.partitions.orElse(0);
        limits.requirePartitions(Math.max(partitions, request.replicaAssignment.size()));
        if (partitions > 0 && TopicNameValidator.isInternal(topic.name())) {
            throw new ApiException(TopicErrors.internal(topic.name()));
        }
        if (!request.validateOnly && partitions > 0) {
            quotas.admitMutation(partitions - topic.partitions().size(), rejectsOverQuota, caller);
        }
        var warnings =
                partitions > topic.partitions().size()
                        ? List.of(
                                "adding partitions changes which partition a key maps to, so"
                                        + " ordering per key is not preserved across this change")
                        : List.<String>of();
        var command =
                new ControllerCommand.AlterTopic(
                        byId(topic),
                        request.partitions,
                        request.configs,
                        request.validateOnly,
                        request.replicaAssignment,
                        caller.owner(),
                        request.expected);
        return submitter
                .submit(command, TopicCreatedOrAltered.class, caller)
                .thenApply(
                        committed ->
                                new TopicChange(
                                        latest(TopicMetadata.of(topic)),
                                        warnings,
                                        committed.metadataOffset()));
    }

    /// Returns the topic if the caller may make the change. The configuration needs
    /// `ALTER_CONFIGS`, and everything else `ALTER`.
    public TopicImage authorize(RequestedTopic key, AlterRequest request, RequestContext caller) {
        var operation = request.configs.isEmpty() ? Operation.ALTER : Operation.ALTER_CONFIGS;
        var topic = access.resolveTopic(metadata.image(), key, caller, operation);
        if (request.partitions.isPresent() || !request.replicaAssignment.isEmpty()) {
            access.requireTopic(caller, Operation.ALTER, topic.name());
        }
        return topic;
    }

    private TopicMetadata latest(TopicMetadata known) {
        return metadata.image()
                .topics()
                .topic(known.topicId())
                .map(TopicMetadata::of)
                .orElse(known);
    }

    private static ControllerCommand.TopicRef byId(TopicImage topic) {
        return new ControllerCommand.TopicRef.ById(topic.topicId());
    }
}
