// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import dev.weir.broker.foundation.security.AuditEvent;

/// A record of the audit log: an event that occurred `count` times on a node.
///
/// @param timeMs the time of the first occurrence, in milliseconds since the Unix epoch
public record AuditEntry(long timeMs, int nodeId, AuditEvent event, long count) {}
