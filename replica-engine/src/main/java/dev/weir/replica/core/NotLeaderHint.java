// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Who leads, as far as this replica knows: the hint in a NOT_LEADER answer.
///
/// @param leaderId node that leads, or [PartitionAssignment#NO_LEADER]
/// @param leaderEpoch its epoch
public record NotLeaderHint(int leaderId, int leaderEpoch) {}
