// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ElectLeaders;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;

/// Handles [ElectLeaders]: runs preferred or unclean leader elections for as many partitions as fit
/// in one metadata batch. The caller repeats the command until no partition changes.
final class RequestedElection {

    private RequestedElection() {}

    static ControllerDecision decide(ElectLeaders command, DecisionContext context) {
        var records = new ArrayList<MetadataRecord>();
        var changed = new TreeSet<TopicIdPartition>();
        for (var id : command.partitions()) {
            var state = context.image().topics().partition(id);
            if (context.image().topics().topic(id.topicId()).isEmpty()) {
                // The topic was deleted after the caller listed it. This must not block the other
                // elections.
                continue;
            }
            if (state.isEmpty()) {
                return ControllerDecision.reject(
                        Code.UNKNOWN_PARTITION,
                        "there is no partition " + id.topicId() + "/" + id.partition());
            }
            if (command.kind() == ElectionKind.UNCLEAN
                    && command.salvagedNode().isEmpty()
                    && state.get().leader().isEmpty()
                    && state.get().replicas().stream()
                            .anyMatch(node -> context.needsSalvage(id, node))) {
                return salvageRequired(id, context);
            }
            var next = elect(command, id, state.get(), context);
            if (next.isPresent()
                    && records.size() < ControllerCommand.ElectLeaders.MAX_PARTITIONS) {
                var change = PartitionTransitions.asSingleChange(state.get(), next.get());
                records.add(PartitionChanged.to(id.topicId(), id.partition(), change));
                changed.add(id);
            }
        }
        if (records.isEmpty()
                && command.kind() == ElectionKind.UNCLEAN
                && command.salvagedNode().isEmpty()
                && command.partitions().stream().anyMatch(id -> awaitsLogEnds(id, context))) {
            return ControllerDecision.reject(
                    Code.BUSY,
                    "the replicas have not reported the ends of their logs yet; retry the"
                            + " election");
        }
        return ControllerDecision.accept(records, new CommandResult.LeadersElected(changed));
    }

    /// Rejects an unclean election that could choose an emptied replica, to which all others would
    /// then truncate.
    private static ControllerDecision salvageRequired(
            TopicIdPartition id, DecisionContext context) {
        var topic = context.image().topics().topic(id.topicId()).orElseThrow().name();
        return ControllerDecision.reject(
                Code.SALVAGE_REQUIRED,
                ("replicas of %s-%d have lost files, and an unclean election would discard the"
                     + " records that are still intact: run 'weir topic salvage %s --partition %d'")
                        .formatted(topic, id.partition(), topic, id.partition()));
    }

    /// Records the possible loss while the node's log is still the old one, because the salvage may
    /// be interrupted once it is rebuilt. The replica also stops counting as complete, so that it
    /// cannot succeed a complete replica that returns meanwhile.
    private static Optional<PartitionState> beforeSalvage(PartitionState state, int node) {
        if (state.leader().isPresent() || !state.replicas().contains(node)) {
            return Optional.empty();
        }
        var next =
                state.isInIsrOrElr(node) ? PartitionTransitions.markRecovering(state, node) : state;
        return Optional.of(PartitionTransitions.withUncleanLeader(next, OptionalInt.empty()));
    }

    /// Elects the salvaged replica. If it is still reported as lost, it leads as soon as that
    /// report is withdrawn. If it leads already, after a clean election, the loss is recorded now.
    private static Optional<PartitionState> salvaged(PartitionState state, int node) {
        if (state.isLedBy(node) && state.uncleanEpoch() < state.leaderEpoch()) {
            return Optional.of(PartitionTransitions.withUncleanLeader(state, state.leader()));
        }
        return state.leader().isEmpty() && state.replicas().contains(node)
                ? Optional.of(PartitionTransitions.electUnclean(state, node))
                : Optional.empty();
    }

    private static Optional<PartitionState> elect(
            ElectLeaders command,
            TopicIdPartition id,
            PartitionState state,
            DecisionContext context) {
        var node = command.salvagedNode();
        return switch (command.kind()) {
            case PREFERRED -> preferred(id, state, context);
            case UNCLEAN ->
                    node.isPresent()
                            ? salvaged(state, node.getAsInt())
                            : unclean(id, state, context);
            case BEFORE_SALVAGE ->
                    node.isPresent() ? beforeSalvage(state, node.getAsInt()) : Optional.empty();
            case RECORD_LOSS -> recordLoss(state);
        };
    }

    private static Optional<PartitionState> recordLoss(PartitionState state) {
        return state.leader().isPresent()
                        && state.uncleanEpoch() < state.leaderEpoch()
                        && state.isr().size() == state.replicas().size()
                ? Optional.of(PartitionTransitions.withUncleanLeader(state, state.leader()))
                : Optional.empty();
    }

    /// Returns the state with the preferred replica as leader, or empty if it already leads or
    /// cannot lead.
    static Optional<PartitionState> preferred(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        var preferred = state.replicas().getFirst();
        var canLead =
                !state.isLedBy(preferred)
                        && state.isr().contains(preferred)
                        && context.isLive(id, state, preferred)
                        && context.isFitToLead(id, preferred);
        return canLead
                ? Optional.of(PartitionTransitions.withLeader(state, OptionalInt.of(preferred)))
                : Optional.empty();
    }

    /// Declares the current leader's log authoritative, so that out-of-sync replicas discard any
    /// committed records that it lacks.
    private static Optional<PartitionState> confirmUncleanLeader(PartitionState state) {
        var isDone = state.uncleanEpoch() == state.leaderEpoch();
        return isDone || state.isr().size() == state.replicas().size()
                ? Optional.empty()
                : Optional.of(PartitionTransitions.withUncleanLeader(state, state.leader()));
    }

    private static Optional<PartitionState> unclean(
            TopicIdPartition id, PartitionState state, DecisionContext context) {
        return state.leader().isPresent()
                ? confirmUncleanLeader(state)
                : LogComparison.electAmongLive(id, state, context);
    }

    /// Returns whether an unclean election that changed nothing has to wait for reports.
    private static boolean awaitsLogEnds(TopicIdPartition id, DecisionContext context) {
        return context.image()
                .topics()
                .partition(id)
                .filter(state -> state.leader().isEmpty())
                .filter(
                        state ->
                                !PartitionLeaderElector.live(id, state, state.replicas(), context)
                                        .isEmpty())
                .isPresent();
    }
}
