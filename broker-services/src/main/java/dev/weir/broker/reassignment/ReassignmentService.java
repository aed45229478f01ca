// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.reassignment.core.PlacementPlan;
import dev.weir.broker.reassignment.core.ReassignmentPlanner;
import dev.weir.broker.reassignment.core.ReassignmentReport;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.CatchUpThrottleConfig;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// Plans, starts, cancels and lists partition reassignments. Stateless and thread-safe.
///
/// Changes require `ALTER` on the cluster, and queries `DESCRIBE`. A change completes when the
/// target replicas are committed, not when the data has been copied. With `validateOnly`, it
/// returns the same plan and changes nothing. A rejected request throws, or fails its stage with,
/// an [ApiException].
public final class ReassignmentService {
    private static final int MAX_CANCEL_WARNINGS = 10;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;
    private final ClusterUsageCollector collector;

    /// The replicas that one partition should have, with the preferred leader first.
    public record Target(RequestedPartition partition, List<Integer> replicas) {}

    /// A plan, and the metadata offset at which it was stored or validated.
    public record Planned(PlacementPlan plan, long metadataOffset) {}

    /// The number of cancelled reassignments, and the reasons why others were not cancelled.
    public record Cancelled(int partitions, List<String> warnings, long metadataOffset) {}

    /// A partition with an unfinished reassignment.
    public record Ongoing(String topic, int partition, PartitionState state) {}

    /// A node that is joining or leaving, with its current number of replicas.
    public record ChangingNode(int nodeId, BrokerMembership membership, int replicas) {}

    /// The unfinished reassignments and membership changes.
    ///
    /// @param throttleBytesPerSecond the cluster-wide limit on each node's catch-up traffic
    public record Listing(
            ReassignmentReport report,
            List<ChangingNode> nodes,
            long throttleBytesPerSecond,
            long metadataOffset) {}

    public ReassignmentService(
            AccessControl access, CommandSubmitter submitter, ClusterUsageCollector collector) {
        this.metadata = submitter.metadata();
        this.access = access;
        this.submitter = submitter;
        this.collector = collector;
    }

    /// Sets the target replicas of partitions. One invalid target rejects the whole request.
    public CompletionStage<Planned> reassign(
            List<Target> targets, boolean validateOnly, RequestContext caller) {
        var commands = authorize(caller);
        if (targets.isEmpty()) {
            throw new ApiException(ApiError.badField("partitions", "must not be empty"));
        }
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            var valid =
                                    validateAll(
                                            targets, new TargetValidator(image, access, caller));
                            return collector
                                    .collect(image, topicIds(valid))
                                    .thenCompose(
                                            usage ->
                                                    executeWhole(
                                                            ReassignmentPlanner.reassign(
                                                                    usage, valid),
                                                            validateOnly,
                                                            commands));
                        });
    }

    private static SortedMap<TopicIdPartition, List<Integer>> validateAll(
            List<Target> targets, TargetValidator validator) {
        var valid = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var target : targets) {
            if (target.replicas().isEmpty()) {
                throw new ApiException(
                        ApiError.of(
                                ErrorReason.INVALID_REPLICA_ASSIGNMENT,
                                "the target replicas of partition "
                                        + target.partition().number()
                                        + " are empty; name at least one node"));
            }
            var id = validator.validate(target.partition(), target.replicas());
            if (valid.put(id, List.copyOf(target.replicas())) != null) {
                throw new ApiException(
                        ApiError.badField(
                                "partitions",
                                "lists "
                                        + validator.name(id)
                                        + " twice; give each partition one target"));
            }
        }
        return valid;
    }

    /// Starts or cancels the reassignment of each valid partition, regardless of errors in the
    /// others (KIP-455). As in Kafka, reordering replicas does not move the leadership.
    ///
    /// @param targets the target replicas of each partition; an empty list cancels its reassignment
    /// @param allowReplicationFactorChange whether a target may have another size than the
    ///   partition's final replicas (KIP-860)
    /// @return the errors of the partitions that were rejected
    public CompletionStage<Map<RequestedPartition, ApiError>> alterEach(
            Map<RequestedPartition, List<Integer>> targets,
            boolean allowReplicationFactorChange,
            RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImageAtAnyLevel()
                .thenCompose(
                        image -> {
                            var validator = new TargetValidator(image, access, caller);
                            var errors = new HashMap<RequestedPartition, ApiError>();
                            var requested = new HashMap<TopicIdPartition, RequestedPartition>();
                            var valid = new TreeMap<TopicIdPartition, List<Integer>>();
                            targets.forEach(
                                    (partition, target) -> {
                                        try {
                                            var id = validator.validate(partition, target);
                                            if (!allowReplicationFactorChange
                                                    && !target.isEmpty()) {
                                                requireSameReplicationFactor(validator, id, target);
                                            }
                                            requested.put(id, partition);
                                            valid.put(id, target);
                                        } catch (ApiException e) {
                                            errors.put(partition, e.error());
                                        }
                                    });
                            return findWithoutSpace(image, valid)
                                    .thenCompose(
                                            withoutSpace -> {
                                                withoutSpace.forEach(
                                                        (id, shortage) ->
                                                                errors.put(
                                                                        requested.get(id),
                                                                        TargetValidator.lackOfSpace(
                                                                                shortage)));
                                                valid.keySet().removeAll(withoutSpace.keySet());
                                                return commands.store(valid, false);
                                            })
                                    .thenApply(_ -> errors);
                        });
    }

    private static void requireSameReplicationFactor(
            TargetValidator validator, TopicIdPartition id, List<Integer> target) {
        int current = validator.image().topics().partition(id).orElseThrow().finalReplicas().size();
        if (target.size() != current) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.INVALID_REPLICATION_FACTOR,
                            "the target changes the replication factor of %s from %d to %d, which the request does not allow"
                                    .formatted(validator.name(id), current, target.size())));
        }
    }

    private CompletionStage<SortedMap<TopicIdPartition, String>> findWithoutSpace(
            ClusterImage image, SortedMap<TopicIdPartition, List<Integer>> targets) {
        var started = new TreeMap<>(targets);
        started.values().removeIf(List::isEmpty);
        return started.isEmpty()
                ? CompletableFuture.completedStage(new TreeMap<>())
                : collector
                        .collect(image, topicIds(started))
                        .thenApply(
                                usage ->
                                        ReassignmentPlanner.reassign(usage, started)
                                                .withoutSpace());
    }

    /// Adds or removes replicas of all partitions of a topic.
    public CompletionStage<Planned> changeReplicationFactor(
            RequestedTopic key,
            int replicationFactor,
            boolean validateOnly,
            RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            var topic = access.resolveTopic(image, key, caller, Operation.ALTER);
                            requireReplicationFactor(image, replicationFactor);
                            return collector
                                    .collectAll(image)
                                    .thenCompose(
                                            usage ->
                                                    executeWhole(
                                                            ReassignmentPlanner
                                                                    .changeReplicationFactor(
                                                                            usage,
                                                                            topic.topicId(),
                                                                            replicationFactor),
                                                            validateOnly,
                                                            commands));
                        });
    }

    private static void requireReplicationFactor(ClusterImage image, int replicationFactor) {
        int nodes = image.brokers().assignable().size();
        if (replicationFactor < 1 || replicationFactor > nodes) {
            var message =
                    replicationFactor < 1
                            ? "the replication factor must be at least 1, but is "
                                    + replicationFactor
                            : "%d replicas need %d nodes, but only %d can receive replicas; add a node, or choose a lower replication factor"
                                    .formatted(replicationFactor, replicationFactor, nodes);
            throw new ApiException(
                    ApiError.of(ErrorReason.INVALID_REPLICATION_FACTOR, message)
                            .withViolation("replication_factor", message));
        }
    }

    /// Spreads the replicas and preferred leaders over the live nodes, as far as their disks allow.
    public CompletionStage<Planned> balance(boolean validateOnly, RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(collector::collectAll)
                .thenCompose(
                        usage ->
                                execute(
                                        ReassignmentPlanner.balance(usage),
                                        validateOnly,
                                        commands));
    }

    private static CompletionStage<Planned> executeWhole(
            PlacementPlan plan, boolean validateOnly, ReassignmentCommands commands) {
        TargetValidator.requireSpace(plan);
        return execute(plan, validateOnly, commands);
    }

    private static CompletionStage<Planned> execute(
            PlacementPlan plan, boolean validateOnly, ReassignmentCommands commands) {
        return commands.execute(plan, validateOnly).thenApply(offset -> new Planned(plan, offset));
    }

    /// Cancels reassignments. One that cannot be cancelled rejects the whole request.
    ///
    /// @param partitions must not be empty
    public CompletionStage<Cancelled> cancel(
            List<RequestedPartition> partitions, RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            var validator = new TargetValidator(image, access, caller);
                            return cancel(
                                    image,
                                    partitions.stream()
                                            .map(
                                                    partition ->
                                                            validator.validate(
                                                                    partition, List.of()))
                                            .toList(),
                                    commands);
                        });
    }

    /// Cancels all reassignments that can be cancelled.
    public CompletionStage<Cancelled> cancelAll(RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(image -> cancel(image, image.topics().reassigning(), commands));
    }

    /// Cancels those of the given reassignments that can be cancelled.
    static CompletionStage<Cancelled> cancel(
            ClusterImage image,
            Collection<TopicIdPartition> partitions,
            ReassignmentCommands commands) {
        var cancels = new TreeMap<TopicIdPartition, List<Integer>>();
        var problems = new ArrayList<String>();
        for (var id : partitions) {
            ReassignmentValidator.validate(image, id, List.of())
                    .ifPresentOrElse(
                            rejection -> problems.add(rejection.message()),
                            () -> cancels.put(id, List.of()));
        }
        var warnings =
                new ArrayList<>(
                        problems.subList(0, Math.min(problems.size(), MAX_CANCEL_WARNINGS)));
        if (problems.size() > warnings.size()) {
            warnings.add(
                    (problems.size() - warnings.size())
                            + " more reassignments cannot be cancelled");
        }
        cancels.keySet().stream()
                .flatMap(
                        id ->
                                image
                                        .topics()
                                        .partition(id)
                                        .orElseThrow()
                                        .originalReplicas()
                                        .stream())
                .distinct()
                .sorted()
                .filter(node -> image.brokers().membership(node).isLeaving())
                .forEach(
                        node ->
                                warnings.add(
                                        "node %d is still being decommissioned; run 'weir cluster decommission %d --cancel' to keep it"
                                                .formatted(node, node)));
        return commands.store(cancels, false)
                .thenApply(offset -> new Cancelled(cancels.size(), warnings, offset));
    }

    /// Returns the unfinished reassignments with their progress. Contacts other nodes only if there
    /// is one, and works without a controller.
    ///
    /// @param topic empty selects all topics that the caller may describe
    public CompletionStage<Listing> list(Optional<RequestedTopic> topic, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var image = metadata.image();
        var topicId =
                topic.map(
                        key ->
                                access.resolveTopic(image, key, caller, Operation.DESCRIBE)
                                        .topicId());
        var selected =
                image.topics().reassigning().stream()
                        .filter(
                                id ->
                                        topicId.map(id.topicId()::equals)
                                                .orElseGet(
                                                        () ->
                                                                access.mayDescribeTopic(
                                                                        caller,
                                                                        image.topics()
                                                                                .topic(id.topicId())
                                                                                .orElseThrow()
                                                                                .name())))
                        .collect(Collectors.toSet());
        var report =
                selected.isEmpty()
                        ? CompletableFuture.completedFuture(ReassignmentReport.EMPTY)
                        : collector
                                .collect(image, List.of())
                                .thenApply(
                                        usage -> ReassignmentReport.of(usage, selected::contains));
        return report.thenApply(
                found ->
                        new Listing(
                                found,
                                changingNodes(image),
                                CatchUpThrottleConfig.clusterBytesPerSecond(image.configs()),
                                image.offset()));
    }

    private static List<ChangingNode> changingNodes(ClusterImage image) {
        var nodes = new ArrayList<ChangingNode>();
        for (int node : image.brokers().byId().keySet()) {
            var membership = image.brokers().membership(node);
            if (membership != BrokerMembership.ACTIVE) {
                long replicas =
                        image.topics().all().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .filter(state -> state.replicas().contains(node))
                                .count();
                nodes.add(new ChangingNode(node, membership, (int) replicas));
            }
        }
        return nodes;
    }

    /// Returns the unfinished reassignments of the topics that the caller may describe, from this
    /// node's metadata alone.
    public List<Ongoing> ongoing(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var topics = metadata.image().topics();
        return topics.reassigning().stream()
                .map(
                        id ->
                                new Ongoing(
                                        topics.topic(id.topicId()).orElseThrow().name(),
                                        id.partition(),
                                        topics.partition(id).orElseThrow()))
                .filter(ongoing -> access.mayDescribeTopic(caller, ongoing.topic()))
                .toList();
    }

    private ReassignmentCommands authorize(RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        return new ReassignmentCommands(submitter, collector.executor(), Optional.of(caller));
    }

    private static List<UUID> topicIds(Map<TopicIdPartition, ?> partitions) {
        return partitions.keySet().stream().map(TopicIdPartition::topicId).distinct().toList();
    }
}
