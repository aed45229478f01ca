// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import dev.weir.replica.core.partition.Durability;

/// The log end offset and the flushed offset of one replica, as acknowledged by that replica.
/// `durableOffset <= appendedOffset` always holds.
///
/// @param appendedOffset the log end offset, exclusive
/// @param durableOffset the end of the records on stable storage, exclusive
public record ReplicaOffsets(int nodeId, long appendedOffset, long durableOffset) {

    public ReplicaOffsets {
        if (durableOffset < 0 || appendedOffset < durableOffset) {
            throw new IllegalStateException(
                    "replica "
                            + nodeId
                            + " has an invalid durable end offset "
                            + durableOffset
                            + " for log end offset "
                            + appendedOffset);
        }
    }

    /// Returns the end offset at a durability level: the durable offset for `FSYNC`, otherwise the
    /// log end offset.
    public long endOffset(Durability durability) {
        return durability == Durability.FSYNC ? durableOffset : appendedOffset;
    }
}
