// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ReportIncompleteLeader;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.OptionalInt;

/// Decides [ReportIncompleteLeader]: a leader that lacks committed records leaves ISR and ELR, and
/// who has them leads. The old leader fills up by following.
///
/// Only a member of ISR or ELR is heeded: while it is one, it holds the high watermark where it is,
/// so nothing is lost with the leader. Without a member's seat it may be behind itself, and what
/// the leader has committed since counts as well: then an operator has to choose.
final class IncompleteLeaderDemotion {

    private IncompleteLeaderDemotion() {}

    static ControllerDecision decide(ReportIncompleteLeader command, DecisionContext context) {
        var id = command.partition();
        var known = context.image().topics().partition(id);
        if (known.isEmpty()) {
            return ControllerDecision.reject(
                    Code.UNKNOWN_PARTITION,
                    "there is no partition " + id.topicId() + "/" + id.partition());
        }
        var rejection =
                IncarnationValidator.validate(command.nodeId(), command.incarnation(), context);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        // A leader's registration raises the epoch: the epoch stands for its process as well.
        var state = known.get();
        if (state.leader().isEmpty() || state.leaderEpoch() != command.leaderEpoch()) {
            return ControllerDecision.reject(
                    Code.FENCED_LEADER_EPOCH,
                    "leader epoch " + state.leaderEpoch() + ", not " + command.leaderEpoch());
        }
        var isMember =
                state.isr().contains(command.nodeId()) || state.elr().contains(command.nodeId());
        if (!isMember || state.isLedBy(command.nodeId())) {
            return ControllerDecision.reject(
                    Code.INELIGIBLE_REPLICA,
                    "node " + command.nodeId() + " is no other member of ISR or ELR");
        }
        var next =
                PartitionTransitions.asSingleChange(
                        state, electReporter(id, state, command, context));
        return ControllerDecision.accept(
                List.of(PartitionChanged.to(id.topicId(), id.partition(), next)),
                new CommandResult.PartitionUpdated(next));
    }

    private static PartitionState electReporter(
            TopicIdPartition id,
            PartitionState state,
            ReportIncompleteLeader command,
            DecisionContext context) {
        var next = PartitionTransitions.withoutReplica(state, state.leader().orElseThrow());
        var nodeId = command.nodeId();
        if (!context.isLive(id, state, nodeId)) {
            return PartitionLeaderElector.targetState(
                    id, PartitionTransitions.withLeader(next, OptionalInt.empty()), context);
        }
        return next.isr().contains(nodeId)
                ? PartitionTransitions.withLeader(next, OptionalInt.of(nodeId))
                : PartitionTransitions.electFromElr(
                        next, nodeId, context.minInsyncReplicas(id.topicId(), state));
    }
}
