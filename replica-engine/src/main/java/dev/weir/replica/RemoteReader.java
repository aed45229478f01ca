// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.LogSlice;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Reads the records that have left a leader's disk from the remote tier (KIP-405).
///
/// A read returns only what is in memory. Otherwise it starts a download, and the caller reads
/// again when that has finished. Each attempt thus uses the replica's newest state.
///
/// After a quorum recovery, reads below the local log start and deletions of objects wait until an
/// operator acknowledges the loss (ADR 0069). The metadata may have forgotten that a topic is
/// tiered, so consumers would skip its uploaded records, and needed objects could be deleted.
///
/// Thread-safe. No method blocks.
public interface RemoteReader {

    /// The reader of a node that cannot reach the remote tier.
    RemoteReader NONE = _ -> new Unavailable("this node has not connected to the bucket yet");

    /// Selects the first batch that ends above `offset` and has a timestamp of at least
    /// `minTimestampMs`, and the batches that follow it.
    ///
    /// @param leaderEpoch the epoch in which this node leads the partition
    /// @param endOffset no returned batch extends beyond it
    /// @param localStartOffset the reader continues in the local log from there
    /// @param minTimestampMs `Long.MIN_VALUE` for any batch
    /// @param maxBytes the first batch is returned even if it is larger
    /// @param isStreaming as in [FetchParams]
    /// @param owner is charged for the downloads
    record Request(
            TopicIdPartition partition,
            int leaderEpoch,
            RemoteLogState remoteLog,
            long offset,
            long endOffset,
            long localStartOffset,
            long minTimestampMs,
            int maxBytes,
            boolean isStreaming,
            ResourceOwner owner) {}

    /// The result of one attempt to read.
    sealed interface Result {}

    /// At least one batch.
    ///
    /// @param slice owned by the receiver
    /// @param aborted the aborted transactions whose batches `slice` may contain
    record Batches(LogSlice slice, List<AbortedTransaction> aborted) implements Result {}

    /// No batch matches below the end of the request or of the remote log, whichever is lower.
    record NoMatch() implements Result {}

    /// A download is needed. It continues even if the caller does not wait for it.
    ///
    /// @param resumeOffset no batch matches below it, so the next attempt may start there
    record Loading(long resumeOffset, Download download) implements Result {}

    /// The read may succeed later.
    ///
    /// @param reason safe to send to the client
    record Unavailable(String reason) implements Result {}

    /// The records from the requested offset up to `nextOffset`, exclusive, are missing or corrupt.
    ///
    /// @param reason safe to send to the client
    record Corrupt(long nextOffset, String reason) implements Result {}

    /// A download that a caller can wait for.
    @FunctionalInterface
    interface Download {

        /// Waits for a limited time. Cancelling the result ends the wait, but not the download.
        ///
        /// @return completes on any thread; empty if the caller should read again
        CompletableFuture<Optional<Unavailable>> await();
    }

    /// Reads from memory, or starts the next download that the request needs.
    Result read(Request request);

    /// Returns whether an empty remote log proves that the offsets below the local log have
    /// expired. In a tiered topic, it does only once the leader has checked the store for uploads
    /// that the metadata has lost.
    default boolean isStartOffsetKnown(TopicIdPartition partition, int leaderEpoch) {
        return true;
    }

    /// Returns whether reads below the local log must wait until an operator acknowledges a quorum
    /// recovery. The metadata may have lost uploads, or even that the topic is tiered.
    default boolean isHeldByRecovery(TopicIdPartition partition) {
        return false;
    }

    /// Returns whether the leader of this epoch may rely on the remote log to keep the records that
    /// local retention removes. The default keeps them on the disk.
    default boolean allowsLocalRetention(TopicIdPartition partition, int leaderEpoch) {
        return false;
    }
}
