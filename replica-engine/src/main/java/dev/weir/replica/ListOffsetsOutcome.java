// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.replica.core.NotLeaderHint;

import java.util.OptionalLong;

/// The answer to one question for an offset.
public sealed interface ListOffsetsOutcome {

    /// The offset asked for.
    ///
    /// @param timestampMs of the record at `offset`, for a question by time that found one
    /// @param leaderEpoch the leader's; of the end of an epoch, the epoch that ends there
    record Found(
            long offset,
            OptionalLong timestampMs,
            int leaderEpoch,
            long logStartOffset,
            long highWatermark)
            implements ListOffsetsOutcome {}

    /// There is no such offset: the question names an epoch that is yet to come.
    record Unknown() implements ListOffsetsOutcome {}

    /// NOT_LEADER.
    record Rejected(NotLeaderHint hint) implements ListOffsetsOutcome {}

    /// HIGH_WATERMARK_NOT_READY: the leader is so new that its high watermark may still lie below
    /// offsets that readers have seen. Retry soon.
    record HighWatermarkNotReady() implements ListOffsetsOutcome {}

    /// Pressure: too many reads. Retry later.
    record Overloaded(String resource) implements ListOffsetsOutcome {}

    /// STORED_BATCH_CORRUPT: the search met bytes that are not what was written.
    ///
    /// @param reason fit for the asker: names no file
    record Corrupt(String reason) implements ListOffsetsOutcome {}

    /// LOG_DIR_OFFLINE.
    record LogDirOffline(String reason) implements ListOffsetsOutcome {}

    /// INTERNAL_ERROR: a defect, which the node's log has.
    record Failed() implements ListOffsetsOutcome {}

    /// The topic was deleted, or the node shuts down.
    record Closed() implements ListOffsetsOutcome {}
}
