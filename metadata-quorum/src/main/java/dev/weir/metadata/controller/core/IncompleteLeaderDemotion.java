// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ReportIncompleteLeader;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.OptionalInt;

/// Replaces a partition leader after a follower reports that the leader lacks committed records
/// ([ReportIncompleteLeader]). The controller removes the leader from the ISR and ELR and elects
/// that follower. The former leader then catches up as a follower.
///
/// If the follower does not know whether the records are committed, the leader is probably
/// complete. It then stays in the ELR, and is replaced only by a follower that is live.
///
/// Only reports from ISR or ELR members are accepted. Such a member keeps the high watermark from
/// advancing, so demoting the leader loses nothing. Any other replica may itself lack records that
/// the leader has committed since, so an operator has to choose.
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
        // Re-registering the leader raises the leader epoch, so the epoch also identifies the
        // leader's process.
        var state = known.get();
        if (state.leader().isEmpty() || state.leaderEpoch() != command.leaderEpoch()) {
            return ControllerDecision.reject(
                    Code.FENCED_LEADER_EPOCH,
                    "leader epoch "
                            + command.leaderEpoch()
                            + " is not current, or the partition has no leader; the partition is at"
                            + " leader epoch "
                            + state.leaderEpoch());
        }
        var isMember =
                state.isr().contains(command.nodeId()) || state.elr().contains(command.nodeId());
        if (!isMember || state.isLedBy(command.nodeId())) {
            return ControllerDecision.reject(
                    Code.INELIGIBLE_REPLICA,
                    "node " + command.nodeId() + " is not a follower in the ISR or ELR");
        }
        if (command.isLossUncertain() && !context.isLive(id, state, command.nodeId())) {
            return ControllerDecision.reject(
                    Code.INELIGIBLE_REPLICA, "node " + command.nodeId() + " cannot lead now");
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
        int leader = state.leader().orElseThrow();
        var next =
                command.isLossUncertain()
                        ? PartitionTransitions.moveToElr(state, leader)
                        : PartitionTransitions.withoutReplica(state, leader);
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
