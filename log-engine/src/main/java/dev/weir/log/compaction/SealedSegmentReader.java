// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.ChainedChecksum;
import dev.weir.log.segment.ChecksummedBatchRange;
import dev.weir.log.segment.LogSegment;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

/// Reads all batches of a sealed segment for compaction, and verifies them.
///
/// The CRC of a batch covers neither its base offset nor its leader epoch. Compaction computes new
/// checksums for what it copies, so an error in these fields could never be detected or repaired
/// afterwards. The last batch is therefore returned only if the [ChainedChecksum] of all batches
/// matches the segment's index. The caller must not put any compacted output into the log before it
/// has read the last batch.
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
