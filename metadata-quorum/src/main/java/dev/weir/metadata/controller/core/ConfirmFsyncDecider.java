// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ConfirmFsync;
import dev.weir.metadata.record.PartitionChanged;

import java.util.List;

/// Decides [ConfirmFsync]. The partition epoch that it names is above that of the change of
/// durability, and any later change of members or of durability raises it: so the report speaks of
/// exactly the members that the partition has now.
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
                    "the report does not cover every member of ISR and ELR");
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
