// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.reassignment.ReassignmentService.Cancelled;
import dev.weir.broker.operations.reassignment.core.DecommissionStatus;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.ControllerCommand.MembershipChange;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/// Removes a node from the cluster without losing data or interrupting clients.
///
/// Each call of [#advance] takes the steps that the current metadata allows, and keeps no state.
/// Any node can therefore serve the next call, including the one that is leaving.
///
/// 1. The node is marked as decommissioning, so it gets no new replicas and gives up its
///    leaderships.
/// 2. Its replicas are reassigned.
/// 3. If it is a voter, another node replaces it in the quorum.
/// 4. It is marked as decommissioned, and the controller unregisters it as soon as it stops.
///
/// Thread-safe. All calls require `ALTER` on the cluster. A rejected request throws, or fails its
/// stage with, an [ApiException].
///
/// Cancelling does not undo finished steps. Replicas that have moved stay on their new nodes until
/// the next balance, and a vote that was handed over is not returned.
public final class DecommissionService {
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
    /// @param mayShrink whether internal topics lose the replicas that no other node can take
    public CompletionStage<DecommissionStatus> advance(
            int nodeId,
            boolean validateOnly,
            boolean resumeOnly,
            boolean mayShrink,
            RequestContext caller) {
        var commands = authorize(nodeId, caller);
        return commands.latestImage()
                .thenCompose(
                        image -> {
                            boolean isLeaving = image.brokers().membership(nodeId).isLeaving();
                            boolean isPreview = validateOnly || (resumeOnly && !isLeaving);
                            var operation =
                                    new DecommissionOperation(
                                            nodeId, isPreview, mayShrink, caller, commands,
                                            collector, voters);
                            return operation.advance(image);
                        });
    }

    /// Makes a leaving node a normal node again, and cancels the reassignments that remove its
    /// replicas. Does nothing for a node that is not leaving.
    public CompletionStage<Cancelled> cancel(int nodeId, RequestContext caller) {
        var commands = authorize(nodeId, caller);
        return commands.latestImage().thenCompose(image -> cancel(nodeId, image, commands));
    }

    private CompletionStage<Cancelled> cancel(
            int nodeId, ClusterImage image, ReassignmentCommands commands) {
        var change = MembershipChange.CANCEL_DECOMMISSION;
        if (!image.brokers().membership(nodeId).isLeaving()) {
            return commands.changeMembership(nodeId, change, false)
                    .thenApply(offset -> new Cancelled(0, 0, List.of(), offset));
        }
        // The reassignments are cancelled first, so that a retry still finds them.
        return ReassignmentService.cancel(image, findRemovals(nodeId, image), commands)
                .thenCompose(
                        first ->
                                commands.changeMembership(nodeId, change, false)
                                        .thenCompose(
                                                offset ->
                                                        finishCancel(
                                                                nodeId,
                                                                first.partitions(),
                                                                offset,
                                                                commands)));
    }

    /// Cancels the reassignments that a concurrent [#advance] started before the membership
    /// changed, and reports those that cannot be cancelled.
    private CompletionStage<Cancelled> finishCancel(
            int nodeId, int alreadyCancelled, long offset, ReassignmentCommands commands) {
        var image = metadata.image();
        var cancelled = ReassignmentService.cancel(image, findRemovals(nodeId, image), commands);
        var restored =
                cancelled.thenCompose(
                        result ->
                                restoreLeaderships(
                                        nodeId,
                                        Math.max(offset, result.metadataOffset()),
                                        commands));
        return cancelled.thenCombine(
                restored,
                (result, lastOffset) ->
                        new Cancelled(
                                alreadyCancelled + result.partitions(),
                                result.skippedPartitions(),
                                result.warnings(),
                                lastOffset));
    }

    /// Returns the partitions whose reassignment removes a replica from the node.
    static List<TopicIdPartition> findRemovals(int nodeId, ClusterImage image) {
        var removals = new ArrayList<TopicIdPartition>();
        for (var id : image.topics().reassigning()) {
            var state = image.topics().partition(id).orElseThrow();
            if (state.originalReplicas().contains(nodeId)
                    && !state.targetReplicas().contains(nodeId)) {
                removals.add(id);
            }
        }
        return removals;
    }

    private CompletionStage<Long> restoreLeaderships(
            int nodeId, long offset, ReassignmentCommands commands) {
        var image = metadata.image();
        var preferred = new ArrayList<TopicIdPartition>();
        for (var id : DecommissionStatus.assignedPartitions(image, nodeId)) {
            if (image.topics().partition(id).orElseThrow().replicas().getFirst() == nodeId) {
                preferred.add(id);
            }
        }
        return commands.electPreferredLeaders(preferred, offset);
    }

    private ReassignmentCommands authorize(int nodeId, RequestContext caller) {
        access.requireOperate(caller);
        if (nodeId < 1) {
            throw new ApiException(ApiError.badField("node_id", "must be at least 1"));
        }
        return new ReassignmentCommands(
                submitter, collector.executor(), Optional.of(caller), access.visibility(caller));
    }
}
