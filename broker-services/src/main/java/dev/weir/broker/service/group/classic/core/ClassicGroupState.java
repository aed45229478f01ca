// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

/// The rebalance state of a classic group, as in Kafka.
public enum ClassicGroupState {
    /// The group has no members.
    EMPTY,
    /// The group is waiting for its members to join the next generation.
    PREPARING_REBALANCE,
    /// The new generation is waiting for its leader's assignment.
    COMPLETING_REBALANCE,
    /// The assignment is complete and available to every member.
    STABLE
}
