// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

/// Receives the events that `weir cluster audit` shows.
@FunctionalInterface
public interface AuditLog {

    /// Discards all events.
    AuditLog NONE = _ -> {};

    /// Records an event, or counts it as dropped if too many are waiting. Thread-safe; never blocks
    /// or throws.
    void record(AuditEvent event);
}
