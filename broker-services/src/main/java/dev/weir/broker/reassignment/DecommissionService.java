// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.reassignment;

import dev.weir.broker.admin.CommandSubmitter;
import dev.weir.broker.admin.VoterChangeService;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.reassignment.core.ClusterUsage;
import dev.weir.broker.reassignment.core.DecommissionStatus;
import dev.weir.broker.reassignment.core.DecommissionStatus.Stage;
import dev.weir.broker.reassignment.core.PlacementPlan;
import dev.weir.broker.reassignment.core.ReassignmentPlanner;
import dev.weir.broker.reassignment.core.VoterSuccession;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/// Removes a node from the cluster without losing data or interrupting clients.
///
/// Each call of [#advance] takes the steps that the current metadata allows, and keeps no state.
/// Any node can therefore serve the next call, including the one that is leaving.
///
/// 1. The node is marked as decommissioning, so it gets no new replicas and gives up its
///    leaderships.
/// 2. Its replicas are reassigned.
/// 3. If it is a voter, another node takes its vote.
/// 4. It is marked as decommissioned, and the controller unregisters it as soon as it stops.
///
/// Thread-safe. All calls require `ALTER` on the cluster. A rejected request throws, or fails its
/// stage with, an [ApiException].
public final class DecommissionService {
    /// The rejections of a plan that a concurrent change has made obsolete.
    private static final Set<ErrorReason> OBSOLETE_PLAN =
            Set.of(ErrorReason.UNKNOWN_TOPIC_ID, ErrorReason.INVALID_REPLICA_ASSIGNMENT);

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;
    private final ClusterUsageCollector collector;
    private final VoterChangeService voters;

    public DecommissionService(
            AccessControl access,
            CommandSubmitter submitter,
            ClusterUsageCollector collector,
            VoterChangeService voters) {
        this.metadata = submitter.metadata();
        this.access = access;
        this.submitter = submitter;
        this.collector = collector;
        this.voters = voters;
    }

    /// Starts or continues the decommission of a node, which may be down. The first call is
    /// rejected if too few nodes or too little disk space would remain. Later calls report such a
    /// problem as the condition that the decommission waits for.
    ///
    /// @param validateOnly whether to return the plan and the current stage without a change
    /// @param resumeOnly whether to leave a node unchanged that is not being decommissioned
    public CompletionStage<DecommissionStatus> advance(
            int nodeId, boolean validateOnly, boolean resumeOnly, RequestContext caller) {
        var commands = authorize(nodeId, caller);
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            boolean isPreview =
                                    validateOnly
                                            || (resumeOnly
                                                    && !image.brokers()
                                                            .membership(nodeId)
                                                            .isLeaving());
                            var step = new Step(nodeId, isPreview, caller, commands);
                            return switch (image.brokers().membership(nodeId)) {
                                case JOINING, ACTIVE ->
                                        commands.changeMembership(
                                                        nodeId,
                                                        MembershipChange.START_DECOMMISSION,
                                                        true)
                                                .thenCompose(_ -> step.start(metadata.image()));
                                case DECOMMISSIONING -> step.resume(image);
                                case DECOMMISSIONED ->
                                        CompletableFuture.completedStage(
                                                complete(
                                                        PlacementPlan.EMPTY,
                                                        List.of(),
                                                        image.offset()));
                            };
                        });
    }

    /// Makes a leaving node a normal node again, and cancels the reassignments that remove its
    /// replicas. Does nothing for a node that is not leaving.
    public CompletionStage<ReassignmentService.Cancelled> cancel(
            int nodeId, RequestContext caller) {
        var commands = authorize(nodeId, caller);
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            var removing =
                                    image.topics().reassigning().stream()
                                            .filter(
                                                    id -> {
                                                        var state =
                                                                image.topics()
                                                                        .partition(id)
                                                                        .orElseThrow();
                                                        return image.brokers()
                                                                        .membership(nodeId)
                                                                        .isLeaving()
                                                                && state.originalReplicas()
                                                                        .contains(nodeId)
                                                                && !state.targetReplicas()
                                                                        .contains(nodeId);
                                                    })
                                            .toList();
                            // The membership changes last, so that a retry still finds the
                            // reassignments.
                            return ReassignmentService.cancel(image, removing, commands)
                                    .thenCompose(
                                            cancelled ->
                                                    commands.changeMembership(
                                                                    nodeId,
                                                                    MembershipChange
                                                                            .CANCEL_DECOMMISSION,
                                                                    false)
                                                            .thenCompose(
                                                                    offset ->
                                                                            commands
                                                                                    .electPreferredLeaders(
                                                                                            image.brokers()
                                                                                                            .membership(
                                                                                                                    nodeId)
                                                                                                            .isLeaving()
                                                                                                    ? preferredBy(
                                                                                                            nodeId)
                                                                                                    : List
                                                                                                            .of(),
                                                                                            offset))
                                                            .thenApply(
                                                                    offset ->
                                                                            new ReassignmentService
                                                                                    .Cancelled(
                                                                                    cancelled
                                                                                            .partitions(),
                                                                                    List.of(),
                                                                                    offset)));
                        });
    }

    private List<TopicIdPartition> preferredBy(int nodeId) {
        var image = metadata.image();
        return DecommissionStatus.assignedPartitions(image, nodeId).stream()
                .filter(
                        id ->
                                image.topics().partition(id).orElseThrow().replicas().getFirst()
                                        == nodeId)
                .toList();
    }

    private ReassignmentCommands authorize(int nodeId, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        if (nodeId < 1) {
            throw new ApiException(ApiError.badField("node_id", "must be at least 1"));
        }
        return new ReassignmentCommands(submitter, collector.executor(), Optional.of(caller));
    }

    private static DecommissionStatus complete(
            PlacementPlan plan, List<Integer> targetVoters, long offset) {
        return DecommissionStatus.withoutReplicas(
                Stage.COMPLETE, plan, targetVoters, "", false, offset);
    }

    /// Returns the error of a failed stage, or throws the failure if it is not a rejection.
    private static ApiError rejectionOf(Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof ApiException rejection) {
            return rejection.error();
        }
        throw new CompletionException(cause);
    }

    /// The work of one call of [#advance].
    private final class Step {
        private final int nodeId;
        private final boolean validateOnly;
        private final RequestContext caller;
        private final ReassignmentCommands commands;
        private final List<Integer> currentVoters = voters.voters();

        Step(
                int nodeId,
                boolean validateOnly,
                RequestContext caller,
                ReassignmentCommands commands) {
            this.nodeId = nodeId;
            this.validateOnly = validateOnly;
            this.caller = caller;
            this.commands = commands;
        }

        /// Plans as if the node were already leaving, so that a rejection changes nothing.
        CompletionStage<DecommissionStatus> start(ClusterImage image) {
            var leaving =
                    image.brokers()
                            .broker(nodeId)
                            .map(
                                    broker ->
                                            image.with(
                                                    List.of(
                                                            BrokerMembershipChanged.of(
                                                                    broker.registration(),
                                                                    BrokerMembership
                                                                            .DECOMMISSIONING))))
                            .orElse(image);
            return collector
                    .collectAll(leaving)
                    .thenCompose(
                            usage -> {
                                var plan =
                                        ReassignmentPlanner.decommission(usage, nodeId)
                                                .withWarnings(voterWarnings(leaving));
                                TargetValidator.requireSpace(plan);
                                var validated = commands.store(plan.targets(), true);
                                return validateOnly
                                        ? validated.thenApply(
                                                _ ->
                                                        DecommissionStatus.of(
                                                                Stage.NOT_STARTED,
                                                                usage,
                                                                nodeId,
                                                                plan,
                                                                targetVoters(leaving)))
                                        : validated
                                                .thenCompose(
                                                        _ ->
                                                                commands.changeMembership(
                                                                        nodeId,
                                                                        MembershipChange
                                                                                .START_DECOMMISSION,
                                                                        false))
                                                .thenCompose(_ -> execute(usage, plan));
                            });
        }

        CompletionStage<DecommissionStatus> resume(ClusterImage image) {
            if (DecommissionStatus.assignedPartitions(image, nodeId).isEmpty()) {
                return finish(image, PlacementPlan.EMPTY);
            }
            return collector
                    .collectAll(image)
                    .thenCompose(
                            usage -> {
                                var plan = ReassignmentPlanner.decommission(usage, nodeId);
                                return validateOnly
                                        ? CompletableFuture.completedStage(
                                                DecommissionStatus.of(
                                                        Stage.REASSIGNING,
                                                        usage,
                                                        nodeId,
                                                        plan,
                                                        targetVoters(image)))
                                        : execute(usage, plan);
                            });
        }

        private CompletionStage<DecommissionStatus> execute(
                ClusterUsage usage, PlacementPlan plan) {
            return commands.store(plan.targets(), false)
                    .handle(
                            (_, failure) -> {
                                if (failure != null
                                        && !OBSOLETE_PLAN.contains(rejectionOf(failure).reason())) {
                                    throw new ApiException(rejectionOf(failure));
                                }
                                return metadata.image();
                            })
                    .thenCompose(
                            image ->
                                    DecommissionStatus.assignedPartitions(image, nodeId).isEmpty()
                                            ? finish(image, plan)
                                            : CompletableFuture.completedStage(
                                                    DecommissionStatus.of(
                                                            Stage.REASSIGNING,
                                                            new ClusterUsage(
                                                                    image,
                                                                    usage.nodes(),
                                                                    usage.downForMs()),
                                                            nodeId,
                                                            plan,
                                                            targetVoters(image))));
        }

        /// Takes the steps for a node that has no replicas.
        private CompletionStage<DecommissionStatus> finish(ClusterImage image, PlacementPlan plan) {
            // This node's view of the voters can be outdated, and a dry run returns the committed
            // ones.
            return CompletableFuture.completedStage(currentVoters)
                    .thenCompose(nodes -> voters.alterVoters(nodes, true, caller))
                    .handle(
                            (result, failure) ->
                                    failure == null ? result.previous() : currentVoters)
                    .thenCompose(committed -> finish(image, plan, committed));
        }

        private CompletionStage<DecommissionStatus> finish(
                ClusterImage image, PlacementPlan plan, List<Integer> committedVoters) {
            boolean isVoter = committedVoters.contains(nodeId);
            var target =
                    isVoter
                            ? VoterSuccession.targetVoters(image.brokers(), committedVoters)
                            : List.<Integer>of();
            if (isVoter && target.isEmpty()) {
                return CompletableFuture.completedStage(
                        changingVoters(plan, target, "a live node that can take the vote", true));
            }
            if (validateOnly) {
                return CompletableFuture.completedStage(
                        changingVoters(plan, target, "the next step of the decommission", false));
            }
            var obstacle =
                    isVoter
                            ? changeVoters(target)
                            : CompletableFuture.completedStage(Optional.<ApiError>empty());
            return obstacle.thenCompose(
                    error ->
                            error.isPresent()
                                    ? CompletableFuture.completedStage(
                                            changingVoters(
                                                    plan,
                                                    target,
                                                    "the change of the voters to "
                                                            + target
                                                            + ": "
                                                            + error.get().message(),
                                                    isPermanent(error.get())))
                                    : commands.changeMembership(
                                                    nodeId,
                                                    MembershipChange.FINISH_DECOMMISSION,
                                                    false)
                                            .thenApply(offset -> complete(plan, target, offset)));
        }

        /// Returns the reason if the change is not possible yet.
        private CompletionStage<Optional<ApiError>> changeVoters(List<Integer> target) {
            return CompletableFuture.completedStage(target)
                    .thenCompose(nodes -> voters.alterVoters(nodes, false, caller))
                    .handle(
                            (_, failure) ->
                                    failure == null
                                            ? Optional.empty()
                                            : Optional.of(rejectionOf(failure)));
        }

        private static boolean isPermanent(ApiError error) {
            return error.retryDelay() == null
                    && error.reason() != ErrorReason.CHANGE_OUTCOME_UNKNOWN
                    && error.reason() != ErrorReason.VOTER_CHANGE_IN_PROGRESS;
        }

        private DecommissionStatus changingVoters(
                PlacementPlan plan, List<Integer> target, String waitingFor, boolean isBlocked) {
            return DecommissionStatus.withoutReplicas(
                    Stage.CHANGING_VOTERS,
                    plan,
                    target,
                    waitingFor,
                    isBlocked,
                    metadata.image().offset());
        }

        private List<Integer> targetVoters(ClusterImage image) {
            return currentVoters.contains(nodeId)
                    ? VoterSuccession.targetVoters(image.brokers(), currentVoters)
                    : List.of();
        }

        private List<String> voterWarnings(ClusterImage image) {
            return currentVoters.contains(nodeId)
                    ? VoterSuccession.warnings(currentVoters, targetVoters(image))
                    : List.of();
        }
    }
}
