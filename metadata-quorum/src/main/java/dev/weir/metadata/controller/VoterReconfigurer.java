// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand.VoterCommand;

import java.util.concurrent.CompletionStage;

/// Adds and removes voters of the metadata quorum while it is running.
public interface VoterReconfigurer {

    /// Changes the voters, without blocking. A change is rejected while another is in progress.
    ///
    /// If the leader is asked to remove itself, it transfers leadership instead and returns
    /// [CommandOutcome.NotController], so that the caller retries with the new leader.
    ///
    /// @return a stage that completes on any thread, never exceptionally
    CompletionStage<CommandOutcome> change(VoterCommand command);
}
