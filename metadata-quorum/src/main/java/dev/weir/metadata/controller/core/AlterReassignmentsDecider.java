// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;

/// Handles [AlterReassignments]: stores the target replicas, which [ReassignmentScheduler] then
/// works towards.
///
/// A cancel makes the original replicas the target. It is therefore subject to the same rules as
/// any other reassignment, and never removes a replica that the partition depends on.
final class AlterReassignmentsDecider {

    private AlterReassignmentsDecider() {}

    static ControllerDecision decide(AlterReassignments command, DecisionContext context) {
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
        int limit = context.settings().maxReplicasPerBroker();
        int before = maxReplicasPerBroker(image);
        if (maxReplicasPerBroker(image.with(records)) > Math.max(limit, before)) {
            return ControllerDecision.reject(
                    Code.LIMIT_EXCEEDED,
                    "the reassignment would put more than "
                            + limit
                            + " replicas on one node; choose other nodes");
        }
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records, new CommandResult.Done());
    }

    private static int maxReplicasPerBroker(ClusterImage image) {
        return new ReplicaPlacer(image, image.brokers().assignable()).maxReplicasPerBroker();
    }
}
