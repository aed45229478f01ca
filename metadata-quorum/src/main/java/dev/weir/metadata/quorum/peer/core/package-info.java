// SPDX-License-Identifier: Apache-2.0
/// The rules by which a voter checks its identity, its disk and its log against the other voters
/// (ADR 0024). Pure: no I/O, clock, thread or randomness, so the simulator runs the same code.
@NullMarked
package dev.weir.metadata.quorum.peer.core;

import org.jspecify.annotations.NullMarked;
