// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ConfirmFsync;
import dev.weir.metadata.record.PartitionChanged;

import java.util.List;

/// Handles [ConfirmFsync], with which a partition leader confirms that all ISR and ELR members have
/// flushed their logs after the topic was switched to `durability=fsync`.
///
/// The command must carry the current partition epoch. The durability change raised that epoch, and
/// so does any later change of membership or durability. An accepted report therefore refers to
/// exactly the partition's current members.
final class ConfirmFsyncDecider {

    private ConfirmFsyncDecider() {}

    static ControllerDecision decide(ConfirmFsync command, DecisionContext context) {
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
        if (!command.covered().containsAll(state.isr())
                || !command.covered().containsAll(state.elr())) {
            return ControllerDecision.reject(
                    Code.INELIGIBLE_REPLICA,
                    "the fsync confirmation does not cover every member of the ISR and ELR");
        }
        if (!state.fsyncUnproven()) {
            return ControllerDecision.accept(new CommandResult.PartitionUpdated(state));
        }
        var next =
                PartitionTransitions.asSingleChange(
                        state, PartitionTransitions.withFsyncUnproven(state, false));
        return ControllerDecision.accept(
                List.of(
                        PartitionChanged.to(
                                command.partition().topicId(),
                                command.partition().partition(),
                                next)),
                new CommandResult.PartitionUpdated(next));
    }
}
