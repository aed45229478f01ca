// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.record.MetadataRecord;

import java.util.List;

/// What a decider makes of a command: records that would carry it out, or a refusal.
sealed interface ControllerDecision {

    /// Carry it out.
    ///
    /// @param records what to propose, as one batch; empty if nothing has to change
    /// @param result what to answer once they have applied
    record Accept(List<MetadataRecord> records, CommandResult result)
            implements ControllerDecision {}

    /// Do not.
    ///
    /// @param rejection why
    record Reject(CommandRejection rejection) implements ControllerDecision {}

    static ControllerDecision accept(List<MetadataRecord> records, CommandResult result) {
        return new Accept(List.copyOf(records), result);
    }

    static ControllerDecision accept(CommandResult result) {
        return new Accept(List.of(), result);
    }

    static ControllerDecision reject(Code code, String message) {
        return new Reject(new CommandRejection(code, message));
    }
}
