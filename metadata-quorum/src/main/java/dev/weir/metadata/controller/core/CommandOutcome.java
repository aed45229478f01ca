// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import java.util.OptionalInt;

/// How a command ended. Every command gets exactly one.
public sealed interface CommandOutcome {

    /// Committed by the quorum and applied on the controller's node; or no change was needed, and
    /// what that rests on is committed.
    ///
    /// @param result the answer
    /// @param metadataOffset an image at least this new shows the effect
    record Committed(CommandResult result, long metadataOffset) implements CommandOutcome {}

    /// Refused; nothing changed. [CommandRejection.Code#BUSY] also where a queue on the way is
    /// full.
    ///
    /// @param rejection why
    /// @param metadataOffset an image at least this new shows the reason
    record Rejected(CommandRejection rejection, long metadataOffset) implements CommandOutcome {}

    /// No active controller here; nothing changed. Retry, at the hinted node if there is one.
    ///
    /// @param leaderHint node id of the quorum's leader as the node that answers believes; may be
    ///   that node, when its activation is still on its way
    record NotController(OptionalInt leaderHint) implements CommandOutcome {}

    /// The deadline passed, or leadership was lost, after the command may have been proposed:
    /// whether it counts cannot be told from here. Look at the image, then retry.
    ///
    /// @param reason for logs and people; not parsed
    record Unknown(String reason) implements CommandOutcome {}
}
