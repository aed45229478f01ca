// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import static java.util.concurrent.CompletableFuture.completedStage;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.reassignment.core.ClusterUsage;
import dev.weir.broker.operations.reassignment.core.DecommissionStatus;
import dev.weir.broker.operations.reassignment.core.DecommissionStatus.Stage;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.broker.operations.reassignment.core.ReassignmentPlanner;
import dev.weir.broker.operations.reassignment.core.VoterSuccession;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.broker.service.admin.voters.core.VoterSelection;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// Advances the removal of a node from the cluster. A removal has several steps, such as marking
/// the node as leaving, moving its replicas away, and removing it from the metadata quorum. An
/// instance serves one call of [DecommissionService#advance]: it determines from the metadata how
/// far the removal has come, and takes the steps that are possible now. Never blocks.
final class DecommissionOperation {
    /// The rejections of a plan that a concurrent change has made obsolete.
    private static final Set<ErrorReason> OBSOLETE_PLAN =
            Set.of(ErrorReason.UNKNOWN_TOPIC_ID, ErrorReason.INVALID_REPLICA_ASSIGNMENT);

    private final int nodeId;
    private final boolean validateOnly;
    private final boolean mayShrink;
    private final RequestContext caller;
    private final ReassignmentCommands commands;
    private final ClusterUsageCollector collector;
    private final VoterChangeService voters;
    private final MetadataSource metadata;

    DecommissionOperation(
            int nodeId,
            boolean validateOnly,
            boolean mayShrink,
            RequestContext caller,
            ReassignmentCommands commands,
            ClusterUsageCollector collector,
            VoterChangeService voters) {
        this.nodeId = nodeId;
        this.validateOnly = validateOnly;
        this.mayShrink = mayShrink;
        this.caller = caller;
        this.commands = commands;
        this.collector = collector;
        this.voters = voters;
        this.metadata = commands.submitter().metadata();
    }

    /// @param image includes every change that was committed before the call
    CompletionStage<DecommissionStatus> advance(ClusterImage image) {
        if (!image.brokers().membership(nodeId).isLeaving()) {
            return commands.changeMembership(nodeId, firstStep(), true)
                    .thenCompose(
                            _ ->
                                    collector.collectAll(
                                            withNodeLeaving(metadata.image()),
                                            commands.visibility()))
                    .thenCompose(this::start);
        }
        return hasReplicas(image)
                ? collector.collectAll(image, commands.visibility()).thenCompose(this::resume)
                : leaveQuorum(PlacementPlan.EMPTY);
    }

    private MembershipChange firstStep() {
        return mayShrink ? MembershipChange.START_SHRINK : MembershipChange.START_DECOMMISSION;
    }

    private PlacementPlan plan(ClusterUsage usage) {
        return mayShrink
                ? ReassignmentPlanner.decommissionAndShrink(usage, nodeId)
                : ReassignmentPlanner.decommission(usage, nodeId);
    }

    /// The first plan is made before the node is marked, so that a rejection changes nothing.
    private ClusterImage withNodeLeaving(ClusterImage image) {
        var broker = image.brokers().broker(nodeId);
        if (broker.isEmpty()) {
            return image;
        }
        var leaving =
                BrokerMembershipChanged.of(
                        broker.get().registration(), BrokerMembership.DECOMMISSIONING);
        return image.with(List.of(leaving));
    }

    private CompletionStage<DecommissionStatus> start(ClusterUsage usage) {
        var plan = plan(usage).withWarnings(voterWarnings(usage.image()));
        TargetValidator.requireSpace(plan);
        // Only once the node is marked does the controller allow internal topics to lose replicas,
        // and exempt the moves from the owners' shares.
        var moves = new TreeMap<>(plan.targets());
        moves.entrySet()
                .removeIf(
                        move ->
                                move.getValue().size()
                                        < usage.image()
                                                .topics()
                                                .partition(move.getKey())
                                                .orElseThrow()
                                                .finalReplicas()
                                                .size());
        var validated = commands.withoutAuthor().store(moves, Origin.OTHER, true);
        if (validateOnly) {
            return validated.thenApply(_ -> status(Stage.NOT_STARTED, usage, plan));
        }
        return validated
                .thenCompose(_ -> changeMembership(firstStep()))
                .thenCompose(_ -> reassign(usage, plan));
    }

    private CompletionStage<DecommissionStatus> resume(ClusterUsage usage) {
        var plan = plan(usage);
        return validateOnly
                ? completedStage(status(Stage.REASSIGNING, usage, plan))
                : reassign(usage, plan);
    }

    private CompletionStage<DecommissionStatus> reassign(ClusterUsage usage, PlacementPlan plan) {
        return commands.store(plan.targets(), Origin.OTHER, false)
                .exceptionally(this::ignoreObsoletePlan)
                .thenComposeAsync(_ -> afterReassign(usage, plan), collector.executor());
    }

    /// The next call makes a new plan.
    private long ignoreObsoletePlan(Throwable failure) {
        var error = rejectionOf(failure);
        if (!OBSOLETE_PLAN.contains(error.reason())) {
            throw new ApiException(error);
        }
        return metadata.image().offset();
    }

    private CompletionStage<DecommissionStatus> afterReassign(
            ClusterUsage before, PlacementPlan plan) {
        var usage =
                new ClusterUsage(
                        metadata.image(), before.nodes(), before.downForMs(), before.visibility());
        if (!usage.image().brokers().membership(nodeId).isLeaving()) {
            // A concurrent cancel may have finished before the targets were stored.
            var stored =
                    DecommissionService.findRemovals(nodeId, usage.image()).stream()
                            .filter(id -> plan.targets().containsKey(id))
                            .toList();
            return ReassignmentService.cancel(usage.image(), stored, commands)
                    .thenApply(_ -> status(Stage.NOT_STARTED, usage, PlacementPlan.EMPTY));
        }
        return hasReplicas(usage.image())
                ? completedStage(status(Stage.REASSIGNING, usage, plan))
                : leaveQuorum(plan);
    }

    /// Takes the remaining steps for a node that has no replicas. The voters are read from the
    /// quorum leader, because this node's view may lack a recent change. A decommissioned node is
    /// checked too, because unregistering a leaving node marks it as decommissioned even if it
    /// still votes.
    private CompletionStage<DecommissionStatus> leaveQuorum(PlacementPlan plan) {
        var step = "the metadata quorum";
        var committed = completedStage(caller).thenCompose(voters::committedVoters);
        return committed
                .handle(
                        (nodes, failure) ->
                                failure == null
                                        ? leaveQuorum(plan, nodes)
                                        : waitAfter(failure, step, plan, List.of()))
                .thenCompose(Function.identity());
    }

    private CompletionStage<DecommissionStatus> leaveQuorum(
            PlacementPlan plan, List<Integer> committedVoters) {
        var image = metadata.image();
        boolean isVoter = committedVoters.contains(nodeId);
        var target = targetVoters(image, committedVoters);
        if (!isVoter && image.brokers().membership(nodeId) == BrokerMembership.DECOMMISSIONED) {
            return completedStage(complete(plan, committedVoters, image.offset()));
        }
        if (isVoter && target.isEmpty()) {
            return waitFor("a live node that can take the vote", true, plan, target);
        }
        var obstacle = VoterSuccession.findObstacle(image.brokers(), committedVoters, target);
        if (obstacle.isPresent()) {
            return waitFor(obstacle.get(), true, plan, target);
        }
        if (validateOnly) {
            return waitFor("the next step of the decommission", false, plan, target);
        }
        return isVoter ? changeVoters(plan, target) : finish(plan, committedVoters);
    }

    private CompletionStage<DecommissionStatus> changeVoters(
            PlacementPlan plan, List<Integer> target) {
        var step = "the change of the voters to " + target;
        return completedStage(target)
                .thenCompose(nodes -> voters.alterVoters(nodes, false, caller))
                .handle(
                        (_, failure) ->
                                failure == null
                                        ? finish(plan, target)
                                        : waitAfter(failure, step, plan, target))
                .thenCompose(Function.identity());
    }

    private CompletionStage<DecommissionStatus> finish(PlacementPlan plan, List<Integer> target) {
        return changeMembership(MembershipChange.FINISH_DECOMMISSION)
                .thenApply(offset -> complete(plan, target, offset));
    }

    private CompletionStage<Long> changeMembership(MembershipChange change) {
        return commands.changeMembership(nodeId, change, false);
    }

    private boolean hasReplicas(ClusterImage image) {
        return !DecommissionStatus.assignedPartitions(image, nodeId).isEmpty();
    }

    /// Returns the voters after the decommission, or an empty list if the node is not a voter.
    private List<Integer> targetVoters(ClusterImage image, List<Integer> current) {
        return current.contains(nodeId)
                ? VoterSuccession.targetVoters(image.brokers(), current)
                : List.of();
    }

    private List<String> voterWarnings(ClusterImage image) {
        var current = voters.voters();
        if (!current.contains(nodeId)) {
            return List.of();
        }
        var target = targetVoters(image, current);
        var warnings = new ArrayList<>(VoterSuccession.warnings(current, target));
        VoterSelection.rackWarning(image.brokers(), target).ifPresent(warnings::add);
        VoterSuccession.findObstacle(image.brokers(), current, target)
                .ifPresent(obstacle -> warnings.add("the decommission will wait for " + obstacle));
        return warnings;
    }

    private DecommissionStatus status(Stage stage, ClusterUsage usage, PlacementPlan plan) {
        return DecommissionStatus.of(
                stage, usage, nodeId, plan, targetVoters(usage.image(), voters.voters()));
    }

    private static DecommissionStatus complete(
            PlacementPlan plan, List<Integer> target, long offset) {
        return DecommissionStatus.withoutReplicas(Stage.COMPLETE, plan, target, "", false, offset);
    }

    /// Reports a rejected step as the condition that the decommission waits for.
    private CompletionStage<DecommissionStatus> waitAfter(
            Throwable failure, String step, PlacementPlan plan, List<Integer> target) {
        var error = rejectionOf(failure);
        return waitFor(step + ": " + error.message(), isPermanent(error), plan, target);
    }

    private CompletionStage<DecommissionStatus> waitFor(
            String condition, boolean isBlocked, PlacementPlan plan, List<Integer> target) {
        long offset = metadata.image().offset();
        return completedStage(
                DecommissionStatus.withoutReplicas(
                        Stage.CHANGING_VOTERS, plan, target, condition, isBlocked, offset));
    }

    private static boolean isPermanent(ApiError error) {
        return error.retryDelay() == null
                && error.reason() != ErrorReason.CHANGE_OUTCOME_UNKNOWN
                && error.reason() != ErrorReason.VOTER_CHANGE_IN_PROGRESS;
    }

    /// Returns the error of a failed stage, or throws the failure if it is not a rejection.
    private static ApiError rejectionOf(Throwable failure) {
        var cause = Failures.unwrap(failure);
        if (cause instanceof ApiException rejection) {
            return rejection.error();
        }
        throw new CompletionException(cause);
    }
}
