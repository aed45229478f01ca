// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.SegmentFlush;

/// The newly appended batches of one log, which the write-ahead [Journal] keeps until the log's own
/// segment has been flushed.
///
/// @param storeEpochs a callback that writes the log's leader epoch history to disk, unless the
///   stored history already has all epochs of these batches. Thread-safe, and durable on return.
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
