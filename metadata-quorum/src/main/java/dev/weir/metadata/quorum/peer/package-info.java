// SPDX-License-Identifier: Apache-2.0
/// Prevents a quorum voter with a stale disk, a duplicate identity or a diverged log from taking
/// part in Raft (ADR 0024).
///
/// [VoterAdmissionGate] exchanges status with the other voters and applies the rules in the
/// subpackage `core`. [GatedRaftTransport] and [InboundRaftCallFilter] block outgoing and incoming
/// Raft messages until the gate allows them.
@NullMarked
package dev.weir.metadata.quorum.peer;

import org.jspecify.annotations.NullMarked;
