// SPDX-License-Identifier: Apache-2.0
/// Checks a voter's identity, disk and log against the other voters, and keeps Raft messages from
/// passing until the checks allow them (ADR 0024). The rules are in the subpackage `core`.
@NullMarked
package dev.weir.metadata.quorum.peer;

import org.jspecify.annotations.NullMarked;
