// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.status;

import dev.weir.replica.core.partition.Durability;

import java.util.OptionalLong;

/// The replication progress of one replica as seen by the leader, for diagnostics.
///
/// @param isInMaximalIsr whether the high watermark waits for the replica, because it is in the ISR
///   or in a pending ISR proposal
/// @param hasSession whether the leader is pushing to the replica or is about to; always `true` for
///   the leader
/// @param appendedOffset the log end offset, exclusive; empty until the replica reports it in its
///   current session
/// @param durableOffset the end of the records on stable storage, exclusive; empty in the same case
/// @param lagMs the time since the replica was last caught up, or 0 if it is caught up now
/// @param leaderMissingOffset the offset from which the leader lacks committed records that this
///   replica has; empty if there are none
/// @param mayTruncateCommitted whether an unclean election allows the replica to quarantine those
///   records; otherwise it keeps them and does not replicate
public record ReplicaProgress(
        int nodeId,
        boolean isInMaximalIsr,
        boolean hasSession,
        OptionalLong appendedOffset,
        OptionalLong durableOffset,
        long lagMs,
        OptionalLong leaderMissingOffset,
        boolean mayTruncateCommitted) {

    /// Creates the progress of a replica that is not ahead of its leader.
    public ReplicaProgress(
            int nodeId,
            boolean isInMaximalIsr,
            boolean hasSession,
            OptionalLong appendedOffset,
            OptionalLong durableOffset,
            long lagMs) {
        this(
                nodeId,
                isInMaximalIsr,
                hasSession,
                appendedOffset,
                durableOffset,
                lagMs,
                OptionalLong.empty(),
                false);
    }

    /// Returns the end offset at a durability level: the durable offset for `FSYNC`, otherwise the
    /// log end offset.
    public OptionalLong end(Durability durability) {
        return durability == Durability.FSYNC ? durableOffset : appendedOffset;
    }
}
