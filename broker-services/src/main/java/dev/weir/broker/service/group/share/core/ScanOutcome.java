// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import java.util.List;

/// The response to a [ScanQuery]. It contains no keys or values. Immutable.
public sealed interface ScanOutcome {

    /// The records to deliver below `nextOffset`. Transaction markers and aborted, compacted and
    /// filtered records are absent.
    ///
    /// @param runs ascending, and not below the query's offset
    /// @param nextOffset where the next scan starts; at least `logStartOffset`
    /// @param log the version of the leader's log
    record Summary(List<Run> runs, long nextOffset, long logStartOffset, LogVersion log)
            implements ScanOutcome {

        /// Returns the current epoch of the leader.
        public int leaderEpoch() {
            return log.leaderEpoch();
        }
    }

    /// The leader's `log` may differ from the query's from `offset` on, which is below the query's.
    record Truncated(long offset, LogVersion log) implements ScanOutcome {}

    /// The log could not be read.
    ///
    /// @param cause safe to show to clients
    record Failed(String cause) implements ScanOutcome {}

    /// Records with consecutive offsets in one stored batch.
    ///
    /// @param count at least 1
    /// @param recordBytes the batch's stored size divided by its record count, rounded up
    /// @param endsBatch whether this is the last run of its batch
    /// @param keyHashes one per record, with 0 for a null key; empty unless the query asks for them
    /// @param isUndecided whether the group's filter could not decide about the records
    record Run(
            long firstOffset,
            int count,
            int recordBytes,
            boolean endsBatch,
            List<Long> keyHashes,
            boolean isUndecided) {

        /// Creates a run of records that match the group's filter, if it has one.
        public Run(
                long firstOffset,
                int count,
                int recordBytes,
                boolean endsBatch,
                List<Long> keyHashes) {
            this(firstOffset, count, recordBytes, endsBatch, keyHashes, false);
        }
    }
}
