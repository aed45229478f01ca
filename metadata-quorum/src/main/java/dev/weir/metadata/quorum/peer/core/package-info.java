// SPDX-License-Identifier: Apache-2.0
/// The rules by which a quorum voter checks its identity, its disk and its log against the other
/// voters (ADR 0024).
///
/// [VoterAdmission] decides from each [VoterPeerStatus] which Raft messages are allowed, and
/// [LogDivergenceChecker] compares logs. The package uses no I/O, clock, threads or randomness, so
/// the simulator runs the same code.
@NullMarked
package dev.weir.metadata.quorum.peer.core;

import org.jspecify.annotations.NullMarked;
