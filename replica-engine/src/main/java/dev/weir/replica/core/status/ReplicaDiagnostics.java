// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.status;

import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.transaction.BlockingTransaction;

import java.util.List;
import java.util.Optional;

/// An immutable diagnostic snapshot of a replica: its role, its offsets and, on the leader, the
/// progress of all replicas.
///
/// @param logStartOffset the first readable offset, inclusive
/// @param localStartOffset the first offset in the local log, from which a new replica copies
/// @param highWatermark the end of the replicated records, exclusive
/// @param lastStableOffset the end of the records that `READ_COMMITTED` may return, exclusive
/// @param logEndOffset the end of the log, exclusive
/// @param durability the level that the replica currently applies, which may lag the latest
///   metadata
/// @param isDiskFull whether the last append or flush failed for lack of space
/// @param replicas the progress of all replicas, this one first; empty unless this replica is the
///   leader
/// @param blockingTransaction empty unless this replica is the leader and readers wait for an open
///   transaction
public record ReplicaDiagnostics(
        ReplicaRole role,
        long logStartOffset,
        long localStartOffset,
        long highWatermark,
        long lastStableOffset,
        long logEndOffset,
        Durability durability,
        boolean isDiskFull,
        List<ReplicaProgress> replicas,
        Optional<BlockingTransaction> blockingTransaction) {

    /// Returns a copy that does not name a transactional id.
    public ReplicaDiagnostics withoutTransactionalId() {
        return new ReplicaDiagnostics(
                role,
                logStartOffset,
                localStartOffset,
                highWatermark,
                lastStableOffset,
                logEndOffset,
                durability,
                isDiskFull,
                replicas,
                blockingTransaction.map(BlockingTransaction::withoutId));
    }
}
