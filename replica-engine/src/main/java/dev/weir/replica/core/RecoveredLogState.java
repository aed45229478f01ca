// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// The offsets and last leader epoch of a log after recovery, from which a replica is initialized.
///
/// @param logStartOffset the first retained offset
/// @param logEndOffset the end of the log, exclusive
/// @param durableEndOffset the end of the records on stable storage, exclusive
/// @param latestEpoch the leader epoch of the last batch, or -1 if the log never had one
/// @param highWatermark the checkpointed high watermark, which may be outside the log's range; 0 if
///   there is none
public record RecoveredLogState(
        long logStartOffset,
        long logEndOffset,
        long durableEndOffset,
        int latestEpoch,
        long highWatermark) {

    public RecoveredLogState {
        if (logStartOffset < 0
                || durableEndOffset < logStartOffset
                || logEndOffset < durableEndOffset) {
            throw new IllegalArgumentException(
                    "inconsistent log offsets: start "
                            + logStartOffset
                            + ", end "
                            + logEndOffset
                            + ", durable end "
                            + durableEndOffset);
        }
    }

    /// Returns the checkpointed high watermark, clamped to the log's range.
    long startingHighWatermark() {
        return Math.clamp(highWatermark, logStartOffset, logEndOffset);
    }
}
