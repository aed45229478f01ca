// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.Heartbeat;

/// The controller's end of one broker process's heartbeat stream. The broker is fenced if it sends
/// no heartbeat for the session timeout (2 s), or if the stream closes and its port refuses
/// connections.
///
/// Thread-safe; no method blocks.
public interface BrokerSession extends AutoCloseable {

    /// Delivers a heartbeat from the broker, which sends one every `broker.heartbeat.interval.ms`.
    void heartbeat(Heartbeat heartbeat);

    /// Reports that the stream has ended, for any reason. Idempotent.
    @Override
    void close();
}
