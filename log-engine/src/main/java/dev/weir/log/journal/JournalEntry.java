// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.SegmentFlush;

/// An entry of the [Journal], the write-ahead file that all logs of a data directory share. It
/// covers batches that were recently appended to one log, and is needed until that log's own
/// segment file has been flushed.
///
/// @param storeEpochs a thread-safe callback that makes the log's leader epoch history durable
///   before it returns. It does nothing if the history on disk already has the epochs of these
///   batches.
public record JournalEntry(SegmentFlush batches, Runnable storeEpochs) {

    LogSegment segment() {
        return batches.segment();
    }

    /// Makes the entry unnecessary. That includes the epochs, because the log's recovery point
    /// cannot pass an epoch that is not stored, and recovery takes a corrupt batch above that point
    /// for a torn write. Blocks on disk I/O.
    void flushToLog() {
        batches.flushJournaled();
        storeEpochs.run();
    }
}
