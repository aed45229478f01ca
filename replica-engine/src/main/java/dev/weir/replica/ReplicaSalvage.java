// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.salvage.IntactOffsetsSummary;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.salvage.SalvagePlan;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/// The per-replica steps of a salvage, which rebuilds a partition from the readable data left on
/// its replicas (ADR 0026).
///
/// Thread-safe; no method blocks. A step that cannot be done fails its future with an exception
/// whose message names the cause.
public interface ReplicaSalvage {

    /// The remaining contents of a replica.
    ///
    /// @param hasLostData whether its log fails to open, or was quarantined and has not been
    ///   replicated again yet
    /// @param logs its log and its pending and replaced logs in quarantine
    record Scan(boolean hasLostData, List<IntactOffsetsSummary> logs) {}

    /// Returns whether the replica is known to have corrupt records. Reads no file.
    ///
    /// Corruption is known only if a read or the scrubber has found it since the node last started.
    CompletableFuture<Boolean> isCorrupt();

    /// Closes the replica's log, if it is open, and reports it as lost. The replica stays offline
    /// until it is rebuilt or its node restarts. If another replica leads before that, the log is
    /// quarantined and copied again.
    ///
    /// @param leaderEpoch an epoch that the replica's node must have applied on completion
    CompletableFuture<Void> takeOffline(int leaderEpoch);

    /// Reads all files of the replica and changes nothing.
    CompletableFuture<Scan> scan();

    /// Reads about 1 MiB of the batches that the last [#scan] found in a directory, from the start
    /// of a range on. Returns no bytes if the range has none.
    CompletableFuture<ByteBuffer> read(String directory, OffsetRange range);

    /// Reads the open log for the repair of another replica, which needs no scan; see
    /// [ReplicaLinks#readStoredBatches].
    CompletableFuture<ByteBuffer> readStored(long offset, int maxBytes);

    /// Replaces the replica's log according to a plan made from the last [#scan], and opens it.
    /// Durable on completion. Fails if the partition has had a leader since the scan.
    ///
    /// @param leaderEpoch the epoch in which the partition must be without a leader; the replica
    ///   waits until it has applied that epoch
    /// @param replicas returns the other replicas by node id, as this replica reaches them
    CompletableFuture<Void> rebuild(
            int leaderEpoch, SalvagePlan plan, IntFunction<ReplicaSalvage> replicas);
}
