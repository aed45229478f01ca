// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import java.util.OptionalInt;

/// The result of a controller command: committed, rejected, sent to the wrong node, or unknown.
/// Every command gets exactly one.
public sealed interface CommandOutcome {

    /// The change was committed by the quorum and applied on the controller's node. Also used if no
    /// change was needed and the state that shows this is committed.
    ///
    /// @param result the command's result
    /// @param metadataOffset an image at or after this offset reflects the change
    record Committed(CommandResult result, long metadataOffset) implements CommandOutcome {}

    /// The command was rejected and had no effect. The code is also [CommandRejection.Code#BUSY] if
    /// an intermediate queue is full.
    ///
    /// @param rejection the reason
    /// @param metadataOffset an image at or after this offset shows the cause
    record Rejected(CommandRejection rejection, long metadataOffset) implements CommandOutcome {}

    /// This node is not the active controller, and the command had no effect. The caller should
    /// retry, at the hinted node if there is one.
    ///
    /// @param leaderHint the node id of the quorum leader as known to the responding node; may be
    ///   that node itself if its activation is still in progress
    record NotController(OptionalInt leaderHint) implements CommandOutcome {}

    /// The command timed out or leadership was lost after it may have been proposed, so it may or
    /// may not take effect. The caller should check the metadata before retrying.
    ///
    /// @param reason a human-readable cause; never parsed
    record Unknown(String reason) implements CommandOutcome {}
}
