// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.config.ManualPlacements;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The controller logic that starts or cancels partition reassignments ([AlterReassignments]). It
/// validates and stores each partition's target replicas. [ReassignmentScheduler] then carries out
/// the reassignment.
///
/// Cancelling a reassignment makes the original replicas the target. A cancellation is therefore
/// subject to the same rules as any other reassignment, and never removes a replica that the
/// partition depends on.
final class AlterReassignmentsDecider {

    private AlterReassignmentsDecider() {}

    /// @param isByUser whether the author is an ordinary user, to whom the owners' shares apply
    static ControllerDecision decide(
            AlterReassignments command, boolean isByUser, DecisionContext context) {
        var image = context.image();
        if (command.targets().size() > AlterReassignments.MAX_PARTITIONS) {
            return ControllerDecision.reject(
                    Code.LIMIT_EXCEEDED,
                    "one command can reassign at most %d partitions, but this one has %d"
                            .formatted(
                                    AlterReassignments.MAX_PARTITIONS, command.targets().size()));
        }
        var records = new ArrayList<MetadataRecord>();
        for (var entry : command.targets().entrySet()) {
            var id = entry.getKey();
            var rejection = ReassignmentValidator.validate(image, id, entry.getValue());
            if (rejection.isPresent()) {
                return new ControllerDecision.Reject(rejection.get());
            }
            var state = image.topics().partition(id).orElseThrow();
            var target = entry.getValue().isEmpty() ? state.originalReplicas() : entry.getValue();
            if (!target.equals(state.finalReplicas())) {
                var next =
                        ReassignmentScheduler.advance(
                                id, state.toBuilder().targetReplicas(target).build(), context);
                records.add(
                        new ReplicasChanged(
                                id.topicId(),
                                id.partition(),
                                PartitionTransitions.asSingleChange(state, next)));
            }
        }
        var after = image.with(records);
        // A cancel only returns to an earlier placement, and must always be possible.
        if (!command.targets().values().stream().allMatch(List::isEmpty)) {
            var aboveLimit = ReplicaLimitValidator.validateReassignment(after, context);
            if (aboveLimit.isPresent()) {
                return aboveLimit.get();
            }
        }
        if (isByUser) {
            var started =
                    command.targets().entrySet().stream()
                            .filter(entry -> !entry.getValue().isEmpty())
                            .filter(entry -> !vacatesNode(image, entry.getKey(), entry.getValue()))
                            .map(Map.Entry::getKey)
                            .toList();
            var aboveShare = ReplicaShareValidator.validateReassignment(started, after, context);
            if (aboveShare.isPresent()) {
                return aboveShare.get();
            }
        }
        if (command.origin() != AlterReassignments.Origin.OTHER) {
            var placed = new TreeMap<>(command.targets());
            placed.values().removeIf(List::isEmpty);
            boolean isManual = command.origin() == AlterReassignments.Origin.MANUAL;
            records.addAll(ManualPlacements.mark(image, placed.keySet(), isManual));
        }
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records, new CommandResult.Done());
    }

    /// Returns whether `target` takes a partition off a node that is being decommissioned, without
    /// adding a replica. No share applies to that, because the remaining nodes must take them all.
    private static boolean vacatesNode(
            ClusterImage image, TopicIdPartition id, List<Integer> target) {
        var state = image.topics().partition(id).orElseThrow();
        return target.size() <= state.finalReplicas().size()
                && Stream.concat(state.replicas().stream(), state.finalReplicas().stream())
                        .filter(node -> !target.contains(node))
                        .anyMatch(node -> image.brokers().membership(node).isLeaving());
    }
}
