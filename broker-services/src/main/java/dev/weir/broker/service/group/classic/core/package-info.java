// SPDX-License-Identifier: Apache-2.0

/// Kafka's classic group protocol (JoinGroup, SyncGroup, Heartbeat, LeaveGroup) as a deterministic
/// state machine without I/O. Members join a generation, its leader computes the assignments, and
/// the coordinator distributes them as opaque bytes.
///
/// [dev.weir.broker.service.group.classic.core.ClassicGroup] holds the state of one group.
/// Committed offsets, the log, and groups with server-side assignment are handled by its owner,
/// outside this package.
@NullMarked
package dev.weir.broker.service.group.classic.core;

import org.jspecify.annotations.NullMarked;
