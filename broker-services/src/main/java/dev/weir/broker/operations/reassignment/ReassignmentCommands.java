// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Gatherers;

/// Submits to the controller the metadata changes that carry out one partition reassignment
/// request.
///
/// The returned futures complete on `executor`, or fail with an [ApiException]. The future of a
/// change yields this node's current offset in the metadata log, taken when the change completes.
///
/// @param caller the client that requested the changes; empty if the cluster initiated them
/// @param visibility the topics whose names the caller is allowed to see
record ReassignmentCommands(
        CommandSubmitter submitter,
        Executor executor,
        Optional<RequestContext> caller,
        Visibility visibility) {

    /// Returns metadata that includes every change that was committed before this call. A plan from
    /// older metadata could undo a reassignment that another node has just started.
    CompletionStage<ClusterImage> latestImage() {
        return send(new AlterReassignments(new TreeMap<>(), true))
                .thenApply(_ -> submitter.metadata().image());
    }

    /// Returns a copy whose commands have no author, so that no user's share applies to them.
    ReassignmentCommands withoutAuthor() {
        return new ReassignmentCommands(submitter, executor, Optional.empty(), visibility);
    }

    /// Stores the targets of a plan. Also moves the leadership of the partitions whose replicas are
    /// only reordered, which the controller would do only at its next periodic check.
    CompletionStage<Long> execute(PlacementPlan plan, Origin origin, boolean validateOnly) {
        return execute(plan, plan.targets(), origin, validateOnly);
    }

    /// Like [#execute(PlacementPlan, Origin, boolean)], for the targets that a user has requested.
    /// The plan omits those that a partition already has, but they count as placed by hand too.
    CompletionStage<Long> execute(
            PlacementPlan plan,
            SortedMap<TopicIdPartition, List<Integer>> targets,
            Origin origin,
            boolean validateOnly) {
        var stored = store(targets, origin, validateOnly);
        var reordered =
                plan.partitions().stream()
                        .filter(PlacementPlan.PartitionChange::changesOnlyLeader)
                        .map(PlacementPlan.PartitionChange::id)
                        .toList();
        return validateOnly
                ? stored
                : stored.thenCompose(offset -> electPreferredLeaders(reordered, offset));
    }

    /// Stores targets, where an empty list cancels a reassignment. If they need several commands,
    /// the controller validates all of them before the first one takes effect.
    CompletionStage<Long> store(
            SortedMap<TopicIdPartition, List<Integer>> targets,
            Origin origin,
            boolean validateOnly) {
        var batches =
                batches(List.copyOf(targets.keySet())).stream()
                        .map(
                                ids -> {
                                    var batch = new TreeMap<TopicIdPartition, List<Integer>>();
                                    ids.forEach(id -> batch.put(id, targets.get(id)));
                                    return batch;
                                })
                        .toList();
        var commands = new ArrayList<ControllerCommand>();
        if (validateOnly || batches.size() > 1) {
            batches.forEach(batch -> commands.add(new AlterReassignments(batch, true, origin)));
        }
        if (!validateOnly) {
            batches.forEach(batch -> commands.add(new AlterReassignments(batch, false, origin)));
        }
        return sendInOrder(commands, submitter.metadata().image().offset());
    }

    /// @param offset the result if there are no partitions
    CompletionStage<Long> electPreferredLeaders(List<TopicIdPartition> partitions, long offset) {
        return sendInOrder(
                batches(partitions).stream()
                        .<ControllerCommand>map(
                                ids ->
                                        new ControllerCommand.ElectLeaders(
                                                new TreeSet<>(ids), ElectionKind.PREFERRED))
                        .toList(),
                offset);
    }

    CompletionStage<Long> changeMembership(
            int nodeId, MembershipChange change, boolean validateOnly) {
        return send(new ControllerCommand.ChangeMembership(nodeId, change, validateOnly));
    }

    private static List<List<TopicIdPartition>> batches(List<TopicIdPartition> partitions) {
        return partitions.stream()
                .gather(Gatherers.windowFixed(AlterReassignments.MAX_PARTITIONS))
                .toList();
    }

    private CompletionStage<Long> sendInOrder(List<ControllerCommand> commands, long offset) {
        CompletionStage<Long> stage = CompletableFuture.completedStage(offset);
        for (var command : commands) {
            stage = stage.thenCompose(_ -> send(command));
        }
        return stage;
    }

    private CompletionStage<Long> send(ControllerCommand command) {
        return caller.map(author -> submitter.submit(command, CommandResult.class, author))
                .orElseGet(() -> submitter.submitWithoutAuthor(command, CommandResult.class))
                .exceptionally(
                        failure -> {
                            if (Failures.unwrap(failure) instanceof ApiException rejection) {
                                throw withoutHiddenTopics(rejection);
                            }
                            throw new CompletionException(Failures.unwrap(failure));
                        })
                .thenApplyAsync(CommittedCommandResult::metadataOffset, executor);
    }

    /// Any text from the controller may name any topic, so a caller from whom some are hidden
    /// receives only the reason.
    private ApiException withoutHiddenTopics(ApiException rejection) {
        if (visibility.showsEveryTopic(submitter.metadata().image())) {
            return rejection;
        }
        var reason = rejection.error().reason();
        return new ApiException(
                ApiError.of(
                        reason,
                        reason.description()
                                + " The details are shown only to users who may describe all"
                                + " topics."));
    }
}
