// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

/// This node's role for one partition: leader, follower or offline. Immutable; each transition
/// creates a new value.
///
/// ```
///             metadata names another leader, or none
///   Leader ───────────────────────────────────────▶ Follower
///     ▲                                                │
///     └────────────────────────────────────────────────┘
///             metadata names this node
///   any ──▶ Offline   (log failure or invariant violation; left only by a restart)
/// ```
public sealed interface ReplicaRole {

    /// Returns the leader's node id as known to this replica, or [PartitionAssignment#NO_LEADER].
    int leaderId();

    /// Returns the newest leader epoch known to this replica. Never decreases.
    int leaderEpoch();

    /// This node is the leader.
    ///
    /// @param epochStartOffset the log end offset at the time it became the leader
    record Leader(int leaderId, int leaderEpoch, long epochStartOffset) implements ReplicaRole {}

    /// Another node is the leader, or there is no leader.
    record Follower(int leaderId, int leaderEpoch) implements ReplicaRole {}

    /// The replica has failed, and neither accepts nor acknowledges writes.
    ///
    /// @param reason a human-readable cause; never parsed
    /// @param readable whether committed records may still be read if the disk allows it: `true`
    ///   after an I/O error, `false` after an invariant violation
    /// @param isHighWatermarkCurrent whether the replica was the leader with an up-to-date high
    ///   watermark when it went offline and there has been no leader since, so that it can still
    ///   tell which offsets are committed or out of range
    record Offline(
            int leaderId,
            int leaderEpoch,
            String reason,
            boolean readable,
            boolean isHighWatermarkCurrent)
            implements ReplicaRole {

        /// Returns this role updated for a new leader epoch.
        public Offline withLeader(int newLeaderId, int newEpoch) {
            var isNext = leaderId != PartitionAssignment.NO_LEADER && newEpoch == leaderEpoch + 1;
            var hadNoLeader = isNext && newLeaderId == PartitionAssignment.NO_LEADER;
            return new Offline(
                    newLeaderId, newEpoch, reason, readable, isHighWatermarkCurrent && hadNoLeader);
        }
    }
}
