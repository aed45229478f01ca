// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.ReportVerifiedReplicas;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ReplicasChanged;

import java.util.ArrayList;
import java.util.List;

/// Completes a reassignment that removes all but one of a partition's replicas. The remaining
/// replica will be the only copy, so its node must first check the log for corruption. This class
/// handles the node's report that the log is intact ([ReportVerifiedReplicas]).
final class VerifiedReplicasDecider {

    private VerifiedReplicasDecider() {}

    static ControllerDecision decide(ReportVerifiedReplicas report, DecisionContext context) {
        var records = new ArrayList<MetadataRecord>();
        for (var entry : report.partitionEpochs().entrySet()) {
            var id = entry.getKey();
            var state = context.image().topics().partition(id).orElse(null);
            if (state == null
                    || state.partitionEpoch() != entry.getValue()
                    || !state.targetReplicas().equals(List.of(report.nodeId()))) {
                continue;
            }
            var next = ReassignmentScheduler.advanceVerified(id, state, context);
            if (!next.equals(state)) {
                var change = PartitionTransitions.asSingleChange(state, next);
                records.add(new ReplicasChanged(id.topicId(), id.partition(), change));
            }
        }
        return ControllerDecision.accept(records, new CommandResult.Done());
    }
}
