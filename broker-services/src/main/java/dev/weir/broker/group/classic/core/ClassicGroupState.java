// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

/// What a classic group is at.
public enum ClassicGroupState {
    /// It has no members.
    EMPTY,
    /// Members come together for the next generation.
    PREPARING_REBALANCE,
    /// The next generation is there and waits for its leader to share the work out.
    COMPLETING_REBALANCE,
    /// Everybody can know what to do.
    STABLE
}
