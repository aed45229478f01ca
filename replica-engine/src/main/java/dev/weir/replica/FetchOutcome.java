// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.segment.LogSlice;
import dev.weir.replica.core.partition.NotLeaderHint;

import java.util.List;
import java.util.OptionalLong;

/// The result of a fetch from one partition: record batches or an error.
public sealed interface FetchOutcome {

    /// Whole committed batches in offset order. Empty only if the fetch did not wait for data.
    /// Where aborted batches were removed, the last batch may have no records.
    ///
    /// @param slice owned by the receiver, which releases it once after sending the bytes; the
    ///   first batch may start below the requested offset
    /// @param highWatermark the end of the replicated records, exclusive
    /// @param lastStableOffset the end of the records that `READ_COMMITTED` may return, exclusive
    /// @param logStartOffset the first retained offset, inclusive
    /// @param aborted the aborted transactions whose batches `slice` may contain; empty unless
    ///   [FetchParams#listsAborted] is set
    record Data(
            LogSlice slice,
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            int leaderEpoch,
            List<AbortedTransaction> aborted)
            implements FetchOutcome {}

    /// OFFSET_OUT_OF_RANGE: the offset is below the log start offset or beyond the log end offset.
    record OffsetOutOfRange(long offset, long logStartOffset, long highWatermark, int leaderEpoch)
            implements FetchOutcome {}

    /// NOT_LEADER: this replica is not the leader, or the request has a newer leader epoch than the
    /// replica.
    record Rejected(NotLeaderHint hint) implements FetchOutcome {}

    /// Backpressure: too many fetches are delayed or reading from disk. The client should retry
    /// later.
    record Overloaded(String resource) implements FetchOutcome {}

    /// STORED_BATCH_CORRUPT: a stored batch is corrupt.
    ///
    /// @param nextOffset the offset at which reading can resume after the corruption; empty if
    ///   unknown
    /// @param reason safe to send to the client; contains no file name
    record Corrupt(long offset, OptionalLong nextOffset, String reason) implements FetchOutcome {}

    /// REMOTE_STORAGE_UNAVAILABLE: the remote tier cannot be read now. The client should retry.
    ///
    /// @param reason safe to send to the client
    record RemoteUnavailable(String reason) implements FetchOutcome {}

    /// LOG_DIR_OFFLINE: the log cannot be read.
    record LogDirOffline(String reason) implements FetchOutcome {}

    /// INTERNAL_ERROR: an unexpected error, whose details are in the node's application log.
    record Failed() implements FetchOutcome {}

    /// The topic was deleted or the node is shutting down.
    record Closed() implements FetchOutcome {}
}
