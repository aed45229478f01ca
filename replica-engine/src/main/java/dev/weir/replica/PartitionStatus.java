// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;

/// A partition as its owner last published it. Immutable.
///
/// @param leaderId node that leads, or [dev.weir.replica.core.PartitionAssignment#NO_LEADER]
/// @param leading this node leads and takes produces
/// @param logStartOffset inclusive
/// @param highWatermark exclusive end of what may be read
/// @param durableEndOffset exclusive end of what is on this node's stable storage
/// @param logEndOffset exclusive end of the local log
/// @param offlineReason why the partition takes no calls, when it does not
/// @param isAheadOfLeader it has committed records that its leader lacks, keeps them and does not
///   follow
/// @param isDiskFull whether records were refused just now for want of room
/// @param isCorrupt whether some of what it stored is known not to be what was written
public record PartitionStatus(
        TopicIdPartition id,
        int leaderId,
        int leaderEpoch,
        int partitionEpoch,
        List<Integer> replicas,
        List<Integer> isr,
        boolean leading,
        long logStartOffset,
        long highWatermark,
        long durableEndOffset,
        long logEndOffset,
        Optional<String> offlineReason,
        boolean isAheadOfLeader,
        boolean isDiskFull,
        boolean isCorrupt) {

    /// What can be wrong with a replica, the worst first.
    public enum Fault {
        /// It takes no calls because files of its log are missing or corrupt.
        LOST,
        /// It takes no calls.
        OFFLINE,
        /// Its log was quarantined, and it has not been in sync since.
        REFILLING,
        /// It takes no more records.
        FULL,
        /// Some of what it stored is not what was written.
        DAMAGED
    }

    /// What is wrong with it.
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
