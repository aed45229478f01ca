// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;

/// An immutable snapshot of a replica's leadership, offsets and health, as last published by the
/// replica.
///
/// @param leaderId the leader's node id, or
///   [dev.weir.replica.core.partition.PartitionAssignment#NO_LEADER]
/// @param leading whether this node is the leader and accepts produce requests
/// @param logStartOffset the first offset that has not expired or been deleted, inclusive. While [a
///   quorum recovery holds reads][RemoteReader#isHeldByRecovery], no offset counts as expired.
/// @param localStartOffset the first offset that can be read without remote storage
/// @param highWatermark the end of the replicated records, exclusive
/// @param lastStableOffset the end of the records that `READ_COMMITTED` may return, exclusive
/// @param durableEndOffset the end of the records on this node's stable storage, exclusive
/// @param logEndOffset the end of the local log, exclusive
/// @param offlineReason why the replica is offline; empty if it is online
/// @param isAheadOfLeader whether the replica has committed records that its leader lacks, in which
///   case it keeps them and does not replicate
/// @param isDiskFull whether an append was recently rejected for lack of space
/// @param isCorrupt whether some of the stored data is known to be corrupt
public record PartitionStatus(
        TopicIdPartition id,
        int leaderId,
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> isr,
        boolean leading,
        long logStartOffset,
        long localStartOffset,
        long highWatermark,
        long lastStableOffset,
        long durableEndOffset,
        long logEndOffset,
        Optional<String> offlineReason,
        boolean isAheadOfLeader,
        boolean isDiskFull,
        boolean isCorrupt) {

    /// The faults that a replica can have, most severe first.
    public enum Fault {
        /// The replica is offline because log files are missing or corrupt.
        LOST,
        /// The replica is offline until the controller has recorded that its log has a torn tail.
        TORN_TAIL,

        /// The replica is offline.
        OFFLINE,
        /// The replica's log was quarantined, and the replica has not been in sync since.
        REFILLING,
        /// The replica rejects appends for lack of space.
        FULL,
        /// Some of the stored data is corrupt.
        DAMAGED
    }

    /// Returns the most severe fault that this status shows, or empty if there is none.
    public Optional<Fault> fault() {
        if (offlineReason.isPresent()) {
            return Optional.of(Fault.OFFLINE);
        }
        if (isDiskFull) {
            return Optional.of(Fault.FULL);
        }
        return isCorrupt ? Optional.of(Fault.DAMAGED) : Optional.empty();
    }
}
