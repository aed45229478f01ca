// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.DiskHeadroom;
import dev.weir.log.producer.ActiveProducer;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.replication.LogTail;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.transaction.TransactionMessage;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// This node's replica of one partition. Handles produce, fetch and list-offsets requests and
/// reports the replica's state.
///
/// Thread-safe; no method blocks. On a gRPC event loop, work runs inline if the partition is idle;
/// otherwise it is queued in the partition's mailbox.
public interface Partition {

    /// Returns the topic id and partition index.
    TopicIdPartition id();

    /// Appends a batch and completes the listener as the request's `acks` requires. The batch is
    /// validated, including its CRC, on the calling thread before it is queued. If the queue is
    /// full, the outcome is `Overloaded`.
    void produce(ProduceParams command, ProduceListener listener);

    /// Delivers a message from a transaction coordinator. It is dropped unless this replica is the
    /// leader, and if the queue is full; the protocol repeats it.
    default void onTransactionMessage(TransactionMessage.ToParticipant message) {}

    /// Reads committed records. Data in memory is delivered on the calling thread before this
    /// method returns, and data on disk by a reader thread. A delayed fetch completes when new
    /// records are committed.
    PendingFetch fetch(FetchParams command, FetchListener listener);

    /// Returns the first offset that can be read without the remote tier.
    default long localStartOffset() {
        return status().localStartOffset();
    }

    /// Looks up an offset. A leader that is the only in-sync replica first waits up to one second
    /// for a pending flush, unless the result does not depend on the high watermark.
    ///
    /// @param leaderEpoch the highest leader epoch that the client has seen; a replica with a lower
    ///   epoch rejects the request
    void listOffsets(OffsetQuery query, OptionalInt leaderEpoch, ListOffsetsListener listener);

    /// Looks up an offset for a client, which is charged for downloads from the remote tier.
    default void listOffsets(
            OffsetQuery query,
            OptionalInt leaderEpoch,
            ResourceOwner owner,
            ListOffsetsListener listener) {
        listOffsets(query, leaderEpoch, listener);
    }

    /// Returns the replica's detailed state, for diagnostics. The report is built only on demand.
    ///
    /// @return a future that is completed on the partition's mailbox thread, which dependent stages
    ///   must not block; it fails with `RejectedExecutionException` if the queue is full
    CompletableFuture<ReplicaDiagnostics> report();

    /// Returns what the log contains at an offset, whether or not it is committed. Never waits for
    /// the remote tier.
    ///
    /// @return a future that is completed by a reader thread; it fails with
    ///   `RejectedExecutionException` if too many reads are in progress
    CompletableFuture<OffsetInspection> contentAt(long offset);

    /// Like [#contentAt(long)], but downloads a record of the remote tier, and charges `owner`.
    default CompletableFuture<OffsetInspection> contentAt(long offset, ResourceOwner owner) {
        return contentAt(offset);
    }

    /// Returns the producers in the partition's producer state, longest idle first. The list is
    /// empty if the log cannot be opened.
    ///
    /// @return a future that is completed on the partition's mailbox thread; it fails with
    ///   `RejectedExecutionException` if the queue is full or the log is being truncated
    default CompletableFuture<List<ActiveProducer>> producers() {
        return CompletableFuture.completedFuture(List.of());
    }

    /// A replica's disk usage and write rate.
    ///
    /// @param sizeBytes the size of all retained records
    /// @param bytesPerSecond the write rate over the last minute
    /// @param lastWriteMs the wall-clock time of the last write; empty if the log has no records
    record Usage(long sizeBytes, long bytesPerSecond, OptionalLong lastWriteMs) {}

    /// Returns the replica's [Usage], or empty if the log cannot be opened.
    default CompletableFuture<Optional<Usage>> usage() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Returns the end of the log, also while the partition has no leader, or empty if the log
    /// cannot be used.
    default CompletableFuture<Optional<LogTail>> tail() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Returns the segments of the log, lowest first, or empty if the log cannot be opened.
    default CompletableFuture<Optional<List<SegmentInfo>>> segments() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Returns the state from which uploads are planned, or empty unless this replica leads and its
    /// log is open.
    default Optional<TierStatus> tierStatus() {
        return Optional.empty();
    }

    /// Returns the size of the log in bytes, or 0 while it is not open. Unlike [#usage], this never
    /// opens it.
    default long openLogBytes() {
        return 0;
    }

    /// Returns the heap for the log's segments beyond the first few, in bytes. A log that is not
    /// open takes none. Thread-safe; does not block.
    default long segmentHeapBytes() {
        return 0;
    }

    /// Returns the space for a coordinator's log on this replica's disk, or on that of a follower
    /// which has less and which the minimum ISR needs. It is unlimited while the log is not open.
    default DiskHeadroom diskHeadroom() {
        return DiskHeadroom.UNLIMITED;
    }

    /// Returns whether the replica has records but its log has not been opened yet. In that case
    /// [#status] does not have its start and end offsets.
    default boolean isUnopened() {
        return false;
    }

    /// Returns whether this node is the leader and accepts produce requests. Cheaper than
    /// [#status], because it is called for every batch.
    default boolean isLeader() {
        return status().leading();
    }

    /// Returns whether this replica has become the leader in `leaderEpoch`, and so accepts produce
    /// requests for that epoch. This happens shortly after the election. Once the result has
    /// changed back to `false`, it stays `false`.
    default boolean isLeaderInEpoch(int leaderEpoch) {
        var status = status();
        return status.leading() && status.leaderEpoch() == leaderEpoch;
    }

    /// Returns the last published state. It does not include changes made by a mailbox turn that is
    /// still running.
    PartitionStatus status();

    /// Returns the replica's fault as reported to the controller, or empty if it is healthy.
    default Optional<PartitionStatus.Fault> fault() {
        return status().fault();
    }
}
