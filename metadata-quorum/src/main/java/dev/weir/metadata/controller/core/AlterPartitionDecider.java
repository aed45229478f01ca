// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.IsrMember;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterPartition;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.List;
import java.util.Optional;

/// Handles a leader's [AlterPartition] request to change the ISR. The change is accepted only if
/// the leader epoch, the partition epoch and the members' incarnations are all current (KIP-903).
/// An accepted request increases the partition epoch even if the ISR stays the same.
final class AlterPartitionDecider {

    private AlterPartitionDecider() {}

    static ControllerDecision decide(AlterPartition command, DecisionContext context) {
        var request =
                new PartitionLeaderRequest(
                        command.partition(),
                        command.leaderId(),
                        command.leaderIncarnation(),
                        command.leaderEpoch(),
                        command.partitionEpoch());
        var rejection = request.validate(context);
        if (rejection.isPresent()) {
            return rejection.get();
        }
        var state = request.state(context);
        var nodes = command.isr().stream().map(IsrMember::nodeId).toList();
        if (nodes.stream().distinct().count() != nodes.size()
                || !state.replicas().containsAll(nodes)
                || !nodes.contains(command.leaderId())) {
            return ControllerDecision.reject(
                    Code.INELIGIBLE_REPLICA,
                    "the proposed ISR must contain the leader, only replicas of the partition, and"
                            + " no duplicates");
        }
        var ineligible =
                command.isr().stream()
                        .flatMap(
                                member ->
                                        ineligibilityReason(
                                                member, command.partition(), state, context)
                                                .stream())
                        .findFirst();
        if (ineligible.isPresent()) {
            return ControllerDecision.reject(Code.INELIGIBLE_REPLICA, ineligible.get());
        }
        var min = context.minInsyncReplicas(command.partition().topicId(), state);
        var next =
                PartitionTransitions.asSingleChange(
                        state,
                        PartitionTransitions.withoutRecovering(
                                PartitionTransitions.withIsr(state, nodes, min)));
        return ControllerDecision.accept(
                List.of(
                        PartitionChanged.to(
                                command.partition().topicId(),
                                command.partition().partition(),
                                next)),
                new CommandResult.PartitionUpdated(next));
    }

    private static Optional<String> ineligibilityReason(
            IsrMember member, TopicIdPartition id, PartitionState state, DecisionContext context) {
        var nodeId = member.nodeId();
        var broker = context.image().brokers().broker(nodeId);
        if (!broker.map(BrokerState::incarnation).equals(Optional.of(member.incarnation()))) {
            return Optional.of(
                    "the proposed ISR has an incarnation of broker "
                            + nodeId
                            + " that is not the registered one");
        }
        var joins = !state.isr().contains(nodeId);
        var cannotJoin =
                context.isUnavailable(id, state, nodeId)
                        || context.isFull(id, nodeId)
                        || broker.map(BrokerState::isShuttingDown).orElse(true);
        return joins && cannotJoin
                ? Optional.of(
                        "broker "
                                + nodeId
                                + " cannot join the ISR because it is fenced, shutting down or out"
                                + " of disk space, or its replica is unavailable")
                : Optional.empty();
    }
}
