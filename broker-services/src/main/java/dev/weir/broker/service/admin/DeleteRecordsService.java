// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.cluster.routing.OffsetLookupService;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.time.Clock;

import java.util.HashSet;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// Deletes a partition's records before a given offset or timestamp, like Kafka's DeleteRecords
/// (ADR 0018). Stateless.
///
/// Each partition's leader resolves the position and checks it against the last stable offset, and
/// the controller commits the deletion to the metadata log. The response is sent once the leaders
/// have advanced their log start offsets.
public final class DeleteRecordsService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ApiLimits limits;
    private final EffectiveConfigs configs;
    private final OffsetLookupService leaderOffsets;
    private final CommandSubmitter submitter;

    DeleteRecordsService(
            MetadataSource metadata,
            AccessControl access,
            ApiLimits limits,
            EffectiveConfigs configs,
            OffsetLookupService leaderOffsets,
            CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.limits = limits;
        this.configs = configs;
        this.leaderOffsets = leaderOffsets;
        this.submitter = submitter;
    }

    /// The records to delete from one partition.
    ///
    /// @param before the position before which all records are deleted; offset -1 means the last
    ///   stable offset
    public record PartitionRequest(RequestedPartition partition, ReadStartPosition before) {}

    /// Deletes records. Each partition succeeds or fails independently.
    ///
    /// @return one outcome per request, in the same order
    /// @throws ApiException if the request is invalid or not authorized, in which case nothing is
    ///   deleted
    public CompletionStage<List<DeleteRecordsOutcome>> delete(
            List<PartitionRequest> requests, RequestContext caller) {
        limits.requirePartitions(requests.size());
        long nowMs = Clock.SYSTEM.monotonicMs();
        long deadlineMs = nowMs + caller.timeoutMs(nowMs, ApiLimits.ACK_TIMEOUT_MS);
        var operations =
                requests.stream()
                        .map(request -> newOperation(request, caller, deadlineMs))
                        .toList();
        var seen = new HashSet<TopicIdPartition>();
        for (var operation : operations) {
            if (!seen.add(operation.id())) {
                throw new ApiException(
                        ApiError.badField("partitions", "must not contain duplicates"));
            }
        }
        return runToCompletion(operations, caller)
                .thenApply(_ -> operations.stream().map(DeleteRecordsOperation::outcome).toList());
    }

    /// Checks one partition as [#delete] does, without deleting anything.
    ///
    /// @throws ApiException if [#delete] would reject a request that includes it
    public void validate(PartitionRequest request, RequestContext caller) {
        var _ = newOperation(request, caller, Clock.SYSTEM.monotonicMs());
    }

    private DeleteRecordsOperation newOperation(
            PartitionRequest request, RequestContext caller, long deadlineMs) {
        var image = metadata.image();
        var topic = access.resolveTopic(image, request.partition.topic(), caller, Operation.DELETE);
        int partition = ResolvedTopic.of(topic).partition(request.partition.number()).partition();
        if (!configs.hasDeletePolicy(image, topic)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.POLICY_VIOLATION,
                            "cannot delete records from topic "
                                    + MessageSanitizer.quote(topic.name())
                                    + ": its cleanup.policy is compact"));
        }
        DeleteRecordsOperation.validate(request.before, System.currentTimeMillis());
        var target = new DeleteRecordsOperation.Target(topic, partition, caller, deadlineMs);
        return new DeleteRecordsOperation(metadata, leaderOffsets, target, request.before);
    }

    /// Runs the operations, retrying those whose leader changed in the meantime, until each has an
    /// outcome.
    private CompletionStage<Void> runToCompletion(
            List<DeleteRecordsOperation> operations, RequestContext caller) {
        return runAll(pending(operations), DeleteRecordsOperation::queryLeader)
                .thenCompose(_ -> submitToController(pending(operations), caller))
                .thenCompose(
                        _ ->
                                pending(operations).isEmpty()
                                        ? CompletableFuture.completedStage(null)
                                        : runToCompletion(operations, caller));
    }

    private CompletionStage<Void> submitToController(
            List<DeleteRecordsOperation> operations, RequestContext caller) {
        if (operations.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        var toDelete = new TreeMap<TopicIdPartition, DeletionBoundary>();
        operations.forEach(operation -> toDelete.put(operation.id(), operation.toDelete()));
        return submitter
                .submit(
                        new ControllerCommand.DeleteRecords(toDelete),
                        CommandResult.Deleted.class,
                        caller)
                .thenCompose(
                        committed -> {
                            var deleted = committed.result().partitions();
                            var earlier = committed.result().earlier();
                            return runAll(
                                    operations.stream()
                                            .filter(operation -> deleted.contains(operation.id()))
                                            .toList(),
                                    operation ->
                                            operation.awaitLeader(
                                                    earlier.getOrDefault(
                                                            operation.id(),
                                                            DeletionBoundary.NONE)));
                        });
    }

    private static List<DeleteRecordsOperation> pending(List<DeleteRecordsOperation> operations) {
        return operations.stream().filter(DeleteRecordsOperation::isPending).toList();
    }

    private static CompletionStage<Void> runAll(
            List<DeleteRecordsOperation> operations,
            Function<DeleteRecordsOperation, CompletionStage<Void>> step) {
        return CompletableFuture.allOf(
                operations.stream()
                        .map(operation -> step.apply(operation).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new));
    }
}
