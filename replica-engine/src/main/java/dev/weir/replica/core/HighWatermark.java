// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.replication.ReplicaOffsets;

import java.util.List;

/// Tracks a replica's high watermark: the offset below which every record is on all in-sync
/// replicas at the topic's durability level. Consumers never see records at or above it.
///
/// It never decreases, regardless of changes to the ISR, the leader or the topic's durability,
/// unless the log is truncated below it. It never exceeds the log end offset of a replica that
/// counts as in sync.
///
/// Not thread-safe: owned by the replica's state machine.
final class HighWatermark {

    private long offset;

    /// @param offset the checkpointed value, at most the log end offset. It may be lower than a
    ///   value that clients have seen. That is safe, because the start offset of the leader's epoch
    ///   limits the responses until the high watermark has caught up (KIP-101)
    HighWatermark(long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException(
                    "high watermark must not be negative, but is " + offset);
        }
        this.offset = offset;
    }

    long offset() {
        return offset;
    }

    /// Advances to the smallest end offset of the members at the topic's durability level, if that
    /// is higher.
    ///
    /// @param members the committed ISR plus the members of pending proposals, including the
    ///   leader; never empty
    /// @return `true` if the high watermark advanced
    boolean advance(List<ReplicaOffsets> members, Durability durability) {
        if (members.isEmpty()) {
            throw new IllegalStateException(
                    "the ISR is empty, although it must contain the leader");
        }
        var smallest = Long.MAX_VALUE;
        for (var member : members) {
            smallest = Math.min(smallest, member.endOffset(durability));
        }
        if (smallest <= offset) {
            return false;
        }
        offset = smallest;
        return true;
    }

    /// Raises the high watermark to the given value, if that is higher. A follower uses this to
    /// adopt its leader's high watermark.
    ///
    /// @param leaderHighWatermark must be at most this replica's log end offset
    void raiseTo(long leaderHighWatermark) {
        offset = Math.max(offset, leaderHighWatermark);
    }

    /// Lowers the high watermark to the log end offset after a truncation. Committed records are
    /// truncated only after an unclean election that an operator requested.
    void truncateTo(long logEnd) {
        offset = Math.min(offset, logEnd);
    }

    /// Sets the high watermark after the log was reset to the leader's log start offset, below
    /// which all records were committed.
    void reset(long logStart) {
        offset = logStart;
    }
}
