// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer.core;

import java.util.UUID;

/// A finding that another voter's metadata log contradicts this voter's.
///
/// @param peerStart the start of the other voter whose log was compared
/// @param description what differs, for an operator
/// @param isOwn whether this voter found it; otherwise the other voter reported it
public record LogDivergence(UUID peerStart, String description, boolean isOwn) {}
