// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

/// The current leader as known to this replica, returned to the client with a NOT_LEADER error.
///
/// @param leaderId the leader's node id, or [PartitionAssignment#NO_LEADER]
public record NotLeaderHint(int leaderId, int leaderEpoch) {}
