// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.core.OffsetInspection;
import dev.weir.replica.core.OffsetQuery;
import dev.weir.replica.core.ReplicaReport;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// One partition's replica on this node.
///
/// **Threading:** every method may be called by any thread and none blocks. On a gRPC event loop
/// the work is done inline when the partition is idle; elsewhere it is queued.
public interface Partition {

    /// Which partition this is.
    TopicIdPartition id();

    /// Appends a batch and answers under its acks rule. The batch is checked, CRC included, on the
    /// calling thread before anything is queued; a full queue answers `Overloaded`.
    void produce(ProduceParams command, ProduceListener listener);

    /// Reads committed records. Data in memory is answered before this returns, on the calling
    /// thread; cold data by a reader thread; what waits, when something is committed.
    PendingFetch fetch(FetchParams command, FetchListener listener);

    /// Answers where a position is. A leader that is the only in-sync replica first waits up to one
    /// second for a pending flush, unless the answer does not depend on the high watermark.
    ///
    /// @param leaderEpoch highest leader epoch the asker has seen; a lower leader refuses
    void listOffsets(OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener);

    /// What the replica knows of its partition, for whoever asks why it is as it is. Costs the
    /// partition nothing while nobody asks.
    ///
    /// @return completed by the partition's owner, whom what hangs on it must not hold up; with a
    ///   `RejectedExecutionException` if the queue is full
    CompletableFuture<ReplicaReport> report();

    /// What the log has at an offset, committed or not.
    ///
    /// @return completed by a reader thread; with a `RejectedExecutionException` if there are too
    ///   many reads
    CompletableFuture<OffsetInspection> contentAt(long offset);

    /// The producers that it remembers, the longest idle first: empty if the log cannot be opened.
    ///
    /// @return completed by the partition's owner; with a `RejectedExecutionException` if the queue
    ///   is full, or the log is being cut
    default CompletableFuture<List<ActiveProducer>> producers() {
        return CompletableFuture.completedFuture(List.of());
    }

    /// What it takes of the disk, and how fast that grows.
    ///
    /// @param sizeBytes of all records that are kept
    /// @param bytesPerSecond that were written in the last minute
    /// @param lastWriteMs wall time; empty if there is no record
    record Usage(long sizeBytes, long bytesPerSecond, OptionalLong lastWriteMs) {}

    /// Its [Usage]; empty if the log cannot be opened.
    default CompletableFuture<Optional<Usage>> usage() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Returns the segments of the log, lowest first, or empty if the log cannot be opened.
    default CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Whether it holds records that nobody has looked at yet: then [#status] does not know where
    /// they begin and end.
    default boolean isUnopened() {
        return false;
    }

    /// Whether this node leads it and takes produces. Asked for each batch, so it costs less than
    /// [#status].
    default boolean isLeader() {
        return status().leading();
    }

    /// Whether the replica here has heard that it leads in this epoch, so that it takes produces
    /// that name it: it was elected a moment earlier. Once it no longer does, it never will again.
    default boolean isLeaderInEpoch(int leaderEpoch) {
        var status = status();
        return status.leading() && status.leaderEpoch() == leaderEpoch;
    }

    /// The last published state. May lag the owner by the current turn.
    PartitionStatus status();

    /// This replica's condition, as reported to the controller.
    default Optional<PartitionStatus.Fault> fault() {
        return status().fault();
    }
}
