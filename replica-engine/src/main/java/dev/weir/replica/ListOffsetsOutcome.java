// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.replica.core.partition.NotLeaderHint;

import java.util.OptionalLong;

/// The result of a list-offsets request for one partition: an offset or an error.
public sealed interface ListOffsetsOutcome {

    /// The requested offset.
    ///
    /// @param timestampMs the timestamp of the record at `offset`, if a lookup by timestamp found
    ///   one
    /// @param leaderEpoch the current leader epoch; for an end-of-epoch query, the epoch that ends
    ///   at `offset`
    record Found(
            long offset,
            OptionalLong timestampMs,
            int leaderEpoch,
            long logStartOffset,
            long highWatermark,
            long lastStableOffset)
            implements ListOffsetsOutcome {}

    /// There is no such offset, because the requested leader epoch is newer than the current one,
    /// or nothing has been uploaded.
    record Unknown() implements ListOffsetsOutcome {}

    /// NOT_LEADER: this replica is not the leader, or the request has a newer leader epoch than the
    /// replica.
    record Rejected(NotLeaderHint hint) implements ListOffsetsOutcome {}

    /// HIGH_WATERMARK_NOT_READY: the leader was elected so recently that its high watermark may
    /// still be below offsets that consumers have seen, or it does not know yet how the
    /// transactions in its log have ended. The client should retry shortly.
    record HighWatermarkNotReady() implements ListOffsetsOutcome {}

    /// Backpressure: too many reads are in progress. The client should retry later.
    record Overloaded(String resource) implements ListOffsetsOutcome {}

    /// STORED_BATCH_CORRUPT: the lookup encountered corrupt data.
    ///
    /// @param reason safe to send to the client; contains no file name
    record Corrupt(String reason) implements ListOffsetsOutcome {}

    /// REMOTE_STORAGE_UNAVAILABLE: the remote tier cannot be read now. The client should retry.
    ///
    /// @param reason safe to send to the client
    record RemoteUnavailable(String reason) implements ListOffsetsOutcome {}

    /// LOG_DIR_OFFLINE: the log cannot be read.
    record LogDirOffline(String reason) implements ListOffsetsOutcome {}

    /// INTERNAL_ERROR: an unexpected error, whose details are in the node's application log.
    record Failed() implements ListOffsetsOutcome {}

    /// The topic was deleted or the node is shutting down.
    record Closed() implements ListOffsetsOutcome {}
}
