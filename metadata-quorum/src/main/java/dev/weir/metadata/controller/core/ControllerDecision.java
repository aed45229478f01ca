// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.record.MetadataRecord;

import java.util.List;

/// The controller's decision on a command: either the metadata records that execute it, or a
/// rejection.
sealed interface ControllerDecision {

    /// The command is accepted.
    ///
    /// @param records the records to propose as one batch; empty if nothing has to change
    /// @param result the result to return once the records are applied
    record Accept(List<MetadataRecord> records, CommandResult result)
            implements ControllerDecision {}

    /// The command is rejected.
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
