// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.Endpoint;

/// Checks whether a broker's endpoint refuses connections, which lets the controller detect a dead
/// process before its session times out.
@FunctionalInterface
public interface BrokerPortProbe {

    /// Opens a connection and closes it again. Called on a separate thread, and may block for a
    /// short timeout.
    ///
    /// @return `true` only if the connection was refused, so that no process is listening; a
    ///   timeout or any other failure is inconclusive
    boolean isRefused(Endpoint endpoint);
}
