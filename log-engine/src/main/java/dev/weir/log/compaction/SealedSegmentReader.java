// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.ChainedChecksum;
import dev.weir.log.segment.ChecksummedBatchRange;
import dev.weir.log.segment.LogSegment;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

/// Reads and verifies the batches of a sealed segment (one that is no longer appended to) for
/// compaction.
///
/// A batch's CRC does not cover its base offset or leader epoch. These fields are protected by a
/// running checksum over all batches ([ChainedChecksum]), which is stored in the segment's index.
/// The reader can verify this checksum only when it reaches the last batch, and throws on a
/// mismatch.
///
/// The caller must therefore read the last batch before it puts any compacted output into the log.
/// Compacted output gets new checksums, so corruption that was copied into it could never be
/// detected or repaired.
///
/// Not thread-safe. Blocks on disk I/O.
final class SealedSegmentReader {

    private final LogSegment segment;
    private final BufferedBatchReader window;
    private final ChainedChecksum checksum = new ChainedChecksum();
    private int position;
    private int chain;

    SealedSegmentReader(LogSegment segment) {
        this.segment = segment;
        // Direct memory is freed only by a garbage collection, and a pass opens many readers.
        this.window = BufferedBatchReader.onHeap(segment.file(), segment.sizeBytes());
    }

    boolean hasNext() {
        return position < segment.sizeBytes();
    }

    /// Returns a view that is valid until the next call.
    ///
    /// @throws LogException.CorruptLogException after marking the segment for repair
    RecordBatch next() {
        var check = window.batchAt(position);
        if (!(check instanceof BatchValidationResult.Valid(var batch))) {
            throw corrupt("a valid batch", check.toString());
        }
        chain = checksum.next(chain, batch);
        position += batch.sizeBytes();
        if (!hasNext() && !matchesIndex()) {
            throw corrupt("the offsets and leader epochs that were written", "a checksum mismatch");
        }
        return batch;
    }

    /// The index has no such range if a truncation has shortened the segment, and ended the pass.
    private boolean matchesIndex() {
        return ChecksummedBatchRange.covering(segment, position - 1, position)
                .map(range -> range.to().chain() == chain)
                .orElse(true);
    }

    private LogException corrupt(String expected, String actual) {
        segment.markCorrupt();
        return new LogException.CorruptLogException(segment.path(), position, expected, actual);
    }
}
