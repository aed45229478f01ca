// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ControllerErrors;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedPartition;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.record.PartitionState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Starts, cancels and lists partition reassignments. Thread-safe.
///
/// A rejected request throws, or fails its stage with, an [ApiException].
public final class ReassignmentService {
    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;

    /// A partition with an unfinished reassignment.
    public record Ongoing(String topic, int partition, PartitionState state) {}

    public ReassignmentService(
            MetadataSource metadata, AccessControl access, CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.submitter = submitter;
    }

    /// Starts or cancels the reassignment of each valid partition, regardless of errors in the
    /// others (KIP-455). Requires `ALTER` on the cluster.
    ///
    /// @param targets the target replicas of each partition; an empty list cancels its reassignment
    /// @param allowReplicationFactorChange whether a target may have another size than the
    ///   partition's final replicas (KIP-860)
    /// @return the errors of the partitions that were rejected
    public CompletionStage<Map<RequestedPartition, ApiError>> alterEach(
            Map<RequestedPartition, List<Integer>> targets,
            boolean allowReplicationFactorChange,
            RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        var image = metadata.image();
        var errors = new HashMap<RequestedPartition, ApiError>();
        var valid = new TreeMap<TopicIdPartition, List<Integer>>();
        targets.forEach(
                (partition, target) -> {
                    try {
                        var topic =
                                access.resolveTopic(
                                        image, partition.topic(), caller, Operation.ALTER);
                        var id = new TopicIdPartition(topic.topicId(), partition.number());
                        var rejection = ReassignmentValidator.validate(image, id, target);
                        if (rejection.isPresent()) {
                            throw new ApiException(ControllerErrors.of(rejection.get()));
                        }
                        var state = topic.partitions().get(id.partition());
                        if (target.isEmpty() && !state.isReassigning()) {
                            throw new ApiException(
                                    ApiError.of(
                                            ErrorReason.NO_REASSIGNMENT_IN_PROGRESS,
                                            "the partition is not being reassigned"));
                        }
                        if (!allowReplicationFactorChange
                                && !target.isEmpty()
                                && target.size() != state.finalReplicas().size()) {
                            throw new ApiException(
                                    ApiError.of(
                                            ErrorReason.INVALID_REPLICATION_FACTOR,
                                            "the target changes the replication factor"));
                        }
                        valid.put(id, target);
                    } catch (ApiException e) {
                        errors.put(partition, e.error());
                    }
                });
        return valid.isEmpty()
                ? CompletableFuture.completedStage(errors)
                : submitter
                        .submit(
                                new ControllerCommand.AlterReassignments(valid, false),
                                CommandResult.Done.class,
                                caller)
                        .thenApply(_ -> errors);
    }

    /// Returns the unfinished reassignments of the topics that the caller may describe, from this
    /// node's metadata alone. Requires `DESCRIBE` on the cluster.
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
}
