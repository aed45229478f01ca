// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.record.PartitionState;

import java.util.Optional;
import java.util.UUID;

/// What a request of a partition's leader rests on; the same checks for all of them.
///
/// @param partition which one
/// @param leaderId the asking leader
/// @param leaderIncarnation the asking process
/// @param leaderEpoch the epoch it leads in
/// @param partitionEpoch the partition epoch it has seen
record PartitionLeaderRequest(
        TopicIdPartition partition,
        int leaderId,
        UUID leaderIncarnation,
        int leaderEpoch,
        int partitionEpoch) {

    /// @return a refusal if the request rests on something that is no longer so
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

    /// The partition's state; only after [#validate] found nothing.
    PartitionState state(DecisionContext context) {
        return context.image().topics().partition(partition).orElseThrow();
    }

    private Optional<ControllerDecision> validateEpochs(PartitionState state) {
        if (!state.isLedBy(leaderId) || state.leaderEpoch() != leaderEpoch) {
            return Optional.of(
                    ControllerDecision.reject(
                            Code.FENCED_LEADER_EPOCH,
                            "leader epoch " + state.leaderEpoch() + ", not " + leaderEpoch));
        }
        return state.partitionEpoch() == partitionEpoch
                ? Optional.empty()
                : Optional.of(
                        ControllerDecision.reject(
                                Code.STALE_PARTITION_EPOCH,
                                "partition epoch "
                                        + state.partitionEpoch()
                                        + ", not "
                                        + partitionEpoch));
    }
}
