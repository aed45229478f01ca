// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.reassignment.core.NodeUsage;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.broker.operations.reassignment.core.ReassignmentPlanner;
import dev.weir.broker.operations.reassignment.core.ReassignmentReport;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.CatchUpThrottleConfig;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Plans, starts, cancels and lists partition reassignments. Stateless and thread-safe.
///
/// Listing requires `DESCRIBE` on the cluster. Making a change requires `ALTER` or Weir's
/// additional ACL operation `OPERATE` on the cluster, and `DESCRIBE` on each topic that the request
/// names. A request that names no topic applies to all topics, but its response mentions only those
/// that the caller may describe.
///
/// A change completes when the new assignment is committed to the metadata log, without waiting for
/// data to be copied. With `validateOnly`, a method returns the planned reassignments without
/// starting them. A rejection is an [ApiException], which is either thrown or fails the returned
/// stage.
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

    /// The result of a cancel.
    ///
    /// @param partitions the number of cancelled reassignments
    /// @param skippedPartitions the number of reassignments that cannot be cancelled
    /// @param warnings the reasons for those, and the decommissions that are still in progress
    public record Cancelled(
            int partitions, int skippedPartitions, List<String> warnings, long metadataOffset) {}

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
                .thenApply(image -> new TargetValidator(image, access, caller))
                .thenCompose(validator -> reassign(targets, validateOnly, validator, commands));
    }

    private CompletionStage<Planned> reassign(
            List<Target> targets,
            boolean validateOnly,
            TargetValidator validator,
            ReassignmentCommands commands) {
        var valid = validateAll(targets, validator);
        return plan(validator.image(), valid, commands)
                .thenCompose(
                        plan -> {
                            TargetValidator.requireSpace(plan);
                            return commands.execute(plan, valid, Origin.MANUAL, validateOnly)
                                    .thenApply(offset -> new Planned(plan, offset));
                        });
    }

    private CompletionStage<PlacementPlan> plan(
            ClusterImage image,
            SortedMap<TopicIdPartition, List<Integer>> targets,
            ReassignmentCommands commands) {
        return collector
                .collect(image, topicIds(targets), commands.visibility())
                .thenApply(usage -> ReassignmentPlanner.reassign(usage, targets));
    }

    private static SortedMap<TopicIdPartition, List<Integer>> validateAll(
            List<Target> targets, TargetValidator validator) {
        var valid = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var target : targets) {
            if (target.replicas().isEmpty()) {
                var message =
                        "the target replicas of partition %d are empty; name at least one node"
                                .formatted(target.partition().number());
                throw new ApiException(
                        ApiError.of(ErrorReason.INVALID_REPLICA_ASSIGNMENT, message));
            }
            var id = validator.validate(target.partition(), target.replicas());
            if (valid.put(id, List.copyOf(target.replicas())) != null) {
                var problem =
                        "lists " + validator.name(id) + " twice; give each partition one target";
                throw new ApiException(ApiError.badField("partitions", problem));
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
        return commands.latestImage()
                .thenApply(image -> new TargetValidator(image, access, caller))
                .thenCompose(
                        validator ->
                                alterEach(
                                        targets,
                                        allowReplicationFactorChange,
                                        validator,
                                        commands));
    }

    private CompletionStage<Map<RequestedPartition, ApiError>> alterEach(
            Map<RequestedPartition, List<Integer>> targets,
            boolean allowReplicationFactorChange,
            TargetValidator validator,
            ReassignmentCommands commands) {
        var errors = new HashMap<RequestedPartition, ApiError>();
        var requested = new HashMap<TopicIdPartition, RequestedPartition>();
        var valid = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var entry : targets.entrySet()) {
            var target = entry.getValue();
            try {
                var id = validator.validate(entry.getKey(), target);
                if (!allowReplicationFactorChange && !target.isEmpty()) {
                    requireSameReplicationFactor(validator, id, target);
                }
                requested.put(id, entry.getKey());
                valid.put(id, target);
            } catch (ApiException e) {
                errors.put(entry.getKey(), e.error());
            }
        }
        return findWithoutSpace(validator.image(), valid, commands)
                .thenCompose(
                        shortages -> {
                            for (var shortage : shortages.entrySet()) {
                                var error = TargetValidator.lackOfSpace(shortage.getValue());
                                errors.put(requested.get(shortage.getKey()), error);
                                valid.remove(shortage.getKey());
                            }
                            return commands.store(valid, Origin.MANUAL, false);
                        })
                .thenApply(_ -> errors);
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
            ClusterImage image,
            SortedMap<TopicIdPartition, List<Integer>> targets,
            ReassignmentCommands commands) {
        var started = new TreeMap<>(targets);
        started.values().removeIf(List::isEmpty);
        return started.isEmpty()
                ? CompletableFuture.completedStage(new TreeMap<>())
                : plan(image, started, commands).thenApply(PlacementPlan::withoutSpace);
    }

    /// Adds or removes replicas of all partitions of a topic.
    public CompletionStage<Planned> changeReplicationFactor(
            RequestedTopic key,
            int replicationFactor,
            boolean validateOnly,
            RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(image -> planReplicationFactor(image, key, replicationFactor, caller))
                .thenCompose(plan -> executeIfAllFit(plan, validateOnly, commands));
    }

    private CompletionStage<PlacementPlan> planReplicationFactor(
            ClusterImage image, RequestedTopic key, int factor, RequestContext caller) {
        var topic = access.resolveTopic(image, key, caller, Operation.DESCRIBE);
        var topicId = topic.topicId();
        access.requireReplicationFactorChange(caller, topic.name());
        requireReplicationFactor(image, factor);
        return collector
                .collectAll(image, access.visibility(caller))
                .thenApply(
                        usage ->
                                ReassignmentPlanner.changeReplicationFactor(
                                        usage, topicId, factor));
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
                .thenCompose(image -> collector.collectAll(image, commands.visibility()))
                .thenApply(ReassignmentPlanner::balance)
                .thenCompose(plan -> execute(plan, Origin.BALANCE, validateOnly, commands));
    }

    private static CompletionStage<Planned> executeIfAllFit(
            PlacementPlan plan, boolean validateOnly, ReassignmentCommands commands) {
        TargetValidator.requireSpace(plan);
        return execute(plan, Origin.OTHER, validateOnly, commands);
    }

    private static CompletionStage<Planned> execute(
            PlacementPlan plan,
            Origin origin,
            boolean validateOnly,
            ReassignmentCommands commands) {
        return commands.execute(plan, origin, validateOnly)
                .thenApply(offset -> new Planned(plan, offset));
    }

    /// Cancels reassignments. One that cannot be cancelled rejects the whole request.
    ///
    /// @param partitions must not be empty
    public CompletionStage<Cancelled> cancel(
            List<RequestedPartition> partitions, RequestContext caller) {
        var commands = authorize(caller);
        return commands.latestImage()
                .thenCompose(
                        image ->
                                cancel(
                                        image,
                                        validateCancels(image, partitions, caller),
                                        commands));
    }

    private List<TopicIdPartition> validateCancels(
            ClusterImage image, List<RequestedPartition> partitions, RequestContext caller) {
        var validator = new TargetValidator(image, access, caller);
        return partitions.stream().map(each -> validator.validate(each, List.of())).toList();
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
                            rejection ->
                                    problems.add(
                                            commands.visibility().hides(image, id.topicId())
                                                    ? "cannot cancel the reassignment of "
                                                            + Visibility.HIDDEN_PARTITION
                                                    : rejection.message()),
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
        for (int node : leavingOriginalReplicas(image, cancels.keySet())) {
            warnings.add(
                    "node %d is still being decommissioned; run 'weir cluster decommission %d --cancel' to keep it"
                            .formatted(node, node));
        }
        return commands.store(cancels, Origin.OTHER, false)
                .thenApply(
                        offset -> new Cancelled(cancels.size(), problems.size(), warnings, offset));
    }

    private static List<Integer> leavingOriginalReplicas(
            ClusterImage image, Collection<TopicIdPartition> partitions) {
        return partitions.stream()
                .map(id -> image.topics().partition(id).orElseThrow())
                .flatMap(state -> state.originalReplicas().stream())
                .distinct()
                .sorted()
                .filter(node -> image.brokers().membership(node).isLeaving())
                .toList();
    }

    /// Returns the unfinished reassignments with their progress. Contacts other nodes only if there
    /// is one, and works without a controller.
    ///
    /// @param topic empty selects all topics. Hidden ones count towards the totals, so that a
    ///   caller who waits for a balance does not see it end early
    public CompletionStage<Listing> list(Optional<RequestedTopic> topic, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var image = metadata.image();
        var selected = new HashSet<>(image.topics().reassigning());
        if (topic.isPresent()) {
            var found = access.resolveTopic(image, topic.get(), caller, Operation.DESCRIBE);
            selected.removeIf(id -> !id.topicId().equals(found.topicId()));
        }
        var report =
                selected.isEmpty()
                        ? CompletableFuture.completedFuture(ReassignmentReport.EMPTY)
                        : collector
                                .collect(image, List.of(), access.visibility(caller))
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

    /// Returns this node's disk space and its replicas of the given topics, for another node's
    /// plan. The caller must be authorized to describe all topics.
    public CompletionStage<NodeUsage> localUsage(Set<UUID> topicIds, RequestContext caller) {
        access.requireDescribeAll(caller, metadata.image(), List.of());
        return collector.local().read(topicIds);
    }

    private ReassignmentCommands authorize(RequestContext caller) {
        access.requireOperate(caller);
        return new ReassignmentCommands(
                submitter, collector.executor(), Optional.of(caller), access.visibility(caller));
    }

    private static List<UUID> topicIds(Map<TopicIdPartition, ?> partitions) {
        return partitions.keySet().stream().map(TopicIdPartition::topicId).distinct().toList();
    }
}
