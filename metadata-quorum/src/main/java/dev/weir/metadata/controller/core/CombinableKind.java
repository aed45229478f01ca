// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerCommand.AlterTopic;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;

import java.util.Optional;

/// The kinds of controller commands that a node may batch into one [ControllerCommand.Combined].
/// All commands in a batch must be of the same kind, so that the history of metadata changes shown
/// to operators can summarize the batch in one entry.
public enum CombinableKind {
    CREATE_TOPIC,
    DELETE_TOPIC,
    ADD_PARTITIONS,
    CONFIGURATION,
    SECURITY,
    PARTITION_STATE;

    /// Returns the kind of a command without an author, or empty if it must be sent alone.
    public static Optional<CombinableKind> of(ControllerCommand command) {
        return switch (command) {
            case ControllerCommand.CreateTopic _ -> Optional.of(CREATE_TOPIC);
            case ControllerCommand.DeleteTopic _ -> Optional.of(DELETE_TOPIC);
            case AlterTopic alter when alter.changes().isEmpty() -> Optional.of(ADD_PARTITIONS);
            case AlterTopic alter when alter.totalPartitions().isEmpty() ->
                    Optional.of(CONFIGURATION);
            case ControllerCommand.AlterConfigs _ -> Optional.of(CONFIGURATION);
            // One deletion can fill a batch, and must be complete before the next one starts.
            case SecurityCommand.DeleteAcls _ -> Optional.empty();
            case SecurityCommand _ -> Optional.of(SECURITY);
            case ControllerCommand.AlterPartition _, ControllerCommand.ConfirmFsync _ ->
                    Optional.of(PARTITION_STATE);
            default -> Optional.empty();
        };
    }
}
