// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.record.PartitionState;

import java.util.Optional;
import java.util.UUID;

/// Identifies the partition leader that sent a command to the controller, and checks its epochs so
/// that commands from a former leader are rejected.
///
/// @param leaderEpoch the epoch in which the sender is the leader
/// @param partitionEpoch the latest partition epoch that the sender has seen
record PartitionLeaderRequest(
        TopicIdPartition partition,
        int leaderId,
        UUID leaderIncarnation,
        int leaderEpoch,
        int partitionEpoch) {

    /// Returns a rejection if the partition does not exist, or the incarnation, leader or epochs
    /// are not current.
    Optional<ControllerDecision> validate(DecisionContext context) {
        var state = context.image().topics().partition(partition);
        if (state.isEmpty()) {
            return Optional.of(
                    context.image().topics().topic(partition.topicId()).isEmpty()
                            ? ControllerDecision.reject(
                                    Code.UNKNOWN_TOPIC_ID,
                                    "there is no topic with id " + partition.topicId())
                            : ControllerDecision.reject(
                                    Code.UNKNOWN_PARTITION,
                                    "there is no partition " + partition.partition()));
        }
        return IncarnationValidator.validate(leaderId, leaderIncarnation, context)
                .or(() -> validateEpochs(state.get()));
    }

    /// Returns the partition's state. Call it only after [#validate] has returned empty.
    PartitionState state(DecisionContext context) {
        return context.image().topics().partition(partition).orElseThrow();
    }

    private Optional<ControllerDecision> validateEpochs(PartitionState state) {
        if (!state.isLedBy(leaderId) || state.leaderEpoch() != leaderEpoch) {
            return Optional.of(
                    ControllerDecision.reject(
                            Code.FENCED_LEADER_EPOCH,
                            "node "
                                    + leaderId
                                    + " is not the current leader in epoch "
                                    + leaderEpoch
                                    + "; the partition is at leader epoch "
                                    + state.leaderEpoch()));
        }
        return state.partitionEpoch() == partitionEpoch
                ? Optional.empty()
                : Optional.of(
                        ControllerDecision.reject(
                                Code.STALE_PARTITION_EPOCH,
                                "the request has partition epoch "
                                        + partitionEpoch
                                        + ", but the current one is "
                                        + state.partitionEpoch()));
    }
}
