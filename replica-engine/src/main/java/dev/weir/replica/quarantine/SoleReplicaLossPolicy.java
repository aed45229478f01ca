// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.quarantine;

import dev.weir.log.recovery.RecoveryMode;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionAssignment;

/// Decides whether the only replica of a partition must stay offline until an operator runs `weir
/// topic salvage`, because the replica may have lost acknowledged records. If it stayed online, new
/// records would reuse the offsets of the lost records.
public final class SoleReplicaLossPolicy {

    private SoleReplicaLossPolicy() {}

    /// Returns whether the recovered log must reach its checkpointed high watermark. With
    /// durability `fsync`, every record below that offset was flushed, so a shorter log proves a
    /// loss. A replica that another one can refill needs no salvage.
    ///
    /// @param mode `KEEP_VALID_PREFIX` after the loss of the journal or an I/O error
    public static boolean mustReachHighWatermark(
            PartitionAssignment assignment, int nodeId, Durability durability, RecoveryMode mode) {
        return mode == RecoveryMode.KEEP_VALID_PREFIX
                && durability == Durability.FSYNC
                && !assignment.fsyncUnconfirmed()
                && assignment.replicationFactor() == 1
                && !QuarantinePolicy.mayQuarantine(assignment, nodeId);
    }

    /// Returns the offset that such a log must reach.
    ///
    /// The checkpointed high watermark is up to a second old, so it cannot show that a lost journal
    /// had no later records. Any log that has had a record then counts as one offset too short. The
    /// first records of a log are never journaled.
    public static long requiredEndOffset(
            long logEndOffset, long highWatermark, boolean hasLostJournal) {
        return hasLostJournal && logEndOffset > 0
                ? Math.max(highWatermark, logEndOffset + 1)
                : highWatermark;
    }
}
