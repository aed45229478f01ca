// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.log.LogSlice;
import dev.weir.replica.core.NotLeaderHint;

import java.util.OptionalLong;

/// The answer to one fetch.
public sealed interface FetchOutcome {

    /// Whole committed batches, ascending; none only when the fetch did not wait.
    ///
    /// @param slice owned by the receiver, who releases it once, when the bytes are sent. The first
    ///   batch may begin below the wanted offset
    /// @param highWatermark exclusive end of what may be read
    /// @param logStartOffset inclusive start of what is still there
    record Data(LogSlice slice, long highWatermark, long logStartOffset, int leaderEpoch)
            implements FetchOutcome {}

    /// OFFSET_OUT_OF_RANGE: below the log start or beyond the log end.
    record OffsetOutOfRange(long offset, long logStartOffset, long highWatermark, int leaderEpoch)
            implements FetchOutcome {}

    /// NOT_LEADER: this replica does not lead, or the reader knows a newer epoch than its own.
    record Rejected(NotLeaderHint hint) implements FetchOutcome {}

    /// Pressure: too many fetches are parked or being read. Retry later.
    record Overloaded(String resource) implements FetchOutcome {}

    /// STORED_BATCH_CORRUPT: what is stored is not what was written.
    ///
    /// @param nextOffset where a read can go on after the damage; empty if that is not known
    /// @param reason fit for the reader: names no file
    record Corrupt(long offset, OptionalLong nextOffset, String reason) implements FetchOutcome {}

    /// LOG_DIR_OFFLINE: the bytes cannot be read.
    record LogDirOffline(String reason) implements FetchOutcome {}

    /// INTERNAL_ERROR: a defect, which the node's log has.
    record Failed() implements FetchOutcome {}

    /// The topic was deleted, or the node shuts down.
    record Closed() implements FetchOutcome {}
}
