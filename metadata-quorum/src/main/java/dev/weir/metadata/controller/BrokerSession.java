// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.Heartbeat;

/// One broker process's heartbeat stream, seen from the controller. Fenced when it stays silent for
/// the session timeout (2 s), or closes.
///
/// **Threading:** any thread; nothing blocks.
public interface BrokerSession extends AutoCloseable {

    /// The broker lives. Sent every 300 ms.
    void heartbeat(Heartbeat heartbeat);

    /// The stream ended, for whatever reason. Idempotent.
    @Override
    void close();
}
