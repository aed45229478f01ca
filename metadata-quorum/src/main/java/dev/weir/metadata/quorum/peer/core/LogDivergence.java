// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.UUID;

/// Records that another voter's metadata log contradicts this voter's.
///
/// @param peerStart the start id of the other voter's process whose log was compared
/// @param description the difference, for operators
/// @param isOwn whether this voter detected it; otherwise the other voter reported it
public record LogDivergence(UUID peerStart, String description, boolean isOwn) {}
