// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/// Submits commands and broker heartbeats to the active controller.
///
/// Thread-safe; no method blocks. The returned stages complete on the controller's thread, so
/// dependent actions must only enqueue work.
public interface ControllerGateway {

    /// Submits a command to the active controller.
    ///
    /// @param timeout the time after which the outcome is [CommandOutcome.Unknown]
    /// @return a stage that never completes exceptionally; if the outcome is
    ///   [CommandOutcome.Committed], this node's image already reflects it
    CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout);

    /// Opens the heartbeat session of a registered broker. The broker stays fenced until it has
    /// one.
    ///
    /// A session survives controller failover: a new controller is notified of every open session.
    ///
    /// @param nodeId the broker's node id
    /// @param incarnation the id of the process that registered
    BrokerSession openSession(int nodeId, UUID incarnation);
}
