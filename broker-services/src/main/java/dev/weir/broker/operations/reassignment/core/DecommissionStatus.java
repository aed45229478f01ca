// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/// The progress of decommissioning a node, which moves its replicas to other nodes and then removes
/// it from the metadata quorum. Immutable.
///
/// @param plan the reassignments that the current step of the decommission has started, or would
///   start if it were run
/// @param progress the progress of the reassignments that move replicas off the node
/// @param targetVoters the ids of the quorum's voters after the decommission; empty if the node is
///   not a voter. Once `stage` is `COMPLETE`, this is the quorum's committed list of voters
/// @param waitingFor what the decommission waits for, as a phrase that can follow "waiting for";
///   empty if the decommission is complete
/// @param isBlocked whether the wait can end only if a node returns or an operator intervenes
public record DecommissionStatus(
        Stage stage,
        PlacementPlan plan,
        ReassignmentReport progress,
        int remainingLeaderships,
        int remainingReplicas,
        List<Integer> targetVoters,
        String waitingFor,
        boolean isBlocked,
        long metadataOffset) {
    /// The stages of a decommission, in order.
    public enum Stage {
        NOT_STARTED,
        /// The node's leaderships and replicas are moving to other nodes.
        REASSIGNING,
        /// The node has no replicas, but is still a voter.
        CHANGING_VOTERS,
        /// The node can be switched off.
        COMPLETE
    }

    /// Returns the status of a node that has no replicas.
    public static DecommissionStatus withoutReplicas(
            Stage stage,
            PlacementPlan plan,
            List<Integer> targetVoters,
            String waitingFor,
            boolean isBlocked,
            long metadataOffset) {
        return new DecommissionStatus(
                stage,
                plan,
                ReassignmentReport.EMPTY,
                0,
                0,
                targetVoters,
                waitingFor,
                isBlocked,
                metadataOffset);
    }

    /// Returns the status of a node that may still have replicas.
    ///
    /// @param stage `NOT_STARTED` or `REASSIGNING`
    public static DecommissionStatus of(
            Stage stage,
            ClusterUsage usage,
            int nodeId,
            PlacementPlan plan,
            List<Integer> targetVoters) {
        var assigned = assignedPartitions(usage.image(), nodeId);
        var progress =
                ReassignmentReport.of(
                        usage,
                        id ->
                                assigned.contains(id)
                                        && !usage.state(id).targetReplicas().contains(nodeId));
        var obstacle = findObstacle(usage, nodeId, assigned, plan, progress);
        var waitingFor =
                obstacle.or(
                                () ->
                                        progress.partitions().stream()
                                                .findFirst()
                                                .map(ReassignmentReport.Entry::waitingFor))
                        .orElse(
                                stage == Stage.NOT_STARTED
                                        ? "the decommission to be started"
                                        : "the next step of the decommission");
        return new DecommissionStatus(
                stage,
                plan,
                progress,
                (int) assigned.stream().filter(id -> usage.state(id).isLedBy(nodeId)).count(),
                (int)
                        assigned.stream()
                                .filter(id -> usage.state(id).replicas().contains(nodeId))
                                .count(),
                targetVoters,
                waitingFor,
                obstacle.isPresent(),
                usage.image().offset());
    }

    /// Returns the partitions that have the node among their replicas or target replicas.
    public static SortedSet<TopicIdPartition> assignedPartitions(ClusterImage image, int nodeId) {
        var assigned = new TreeSet<TopicIdPartition>();
        for (var topic : image.topics().all()) {
            int number = 0;
            for (var state : topic.partitions()) {
                if (state.replicas().contains(nodeId) || state.targetReplicas().contains(nodeId)) {
                    assigned.add(new TopicIdPartition(topic.topicId(), number));
                }
                number++;
            }
        }
        return assigned;
    }

    private static boolean dependsOnlyOn(PartitionState state, int nodeId) {
        return state.leader().isEmpty()
                && ReassignmentReport.completeReplicas(state).equals(List.of(nodeId));
    }

    private static Optional<String> findObstacle(
            ClusterUsage usage,
            int nodeId,
            Set<TopicIdPartition> assigned,
            PlacementPlan plan,
            ReassignmentReport progress) {
        var onlyCopies =
                assigned.stream().filter(id -> dependsOnlyOn(usage.state(id), nodeId)).toList();
        if (!onlyCopies.isEmpty()) {
            return Optional.of(
                    "%s and has the only complete copy of %s; start the node, or give up the data (docs/guides/operations.md#decommission-a-node)"
                            .formatted(
                                    ReassignmentText.unavailableNode(usage, nodeId),
                                    ReassignmentText.partitions(usage, onlyCopies)));
        }
        if (!plan.withoutSpace().isEmpty()) {
            return Optional.of("disk space: " + plan.withoutSpace().firstEntry().getValue());
        }
        var planned = plan.targets();
        var unplaced =
                assigned.stream()
                        .filter(
                                id ->
                                        planned.getOrDefault(id, usage.state(id).finalReplicas())
                                                .contains(nodeId))
                        .toList();
        if (!unplaced.isEmpty()) {
            return Optional.of(
                    "a node that can take a replica of "
                            + ReassignmentText.partitions(usage, unplaced)
                            + "; add a node, or lower the replication factor (of internal topics"
                            + " with --shrink-internal-topics)");
        }
        return progress.partitions().stream()
                .filter(entry -> entry.state() == ReassignmentReport.State.BLOCKED)
                .findFirst()
                .map(
                        entry ->
                                "%s (%s)"
                                        .formatted(
                                                entry.waitingFor(),
                                                ReassignmentText.partitions(
                                                        usage, List.of(entry.id()))));
    }
}
