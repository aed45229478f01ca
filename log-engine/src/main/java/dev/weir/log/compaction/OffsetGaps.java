// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.LogSegment;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import java.util.List;

/// Finds the gaps in a compacted log: the offsets at which it has no record.
///
/// A follower that is far behind may miss tombstones that the leader has already removed, and so
/// keep deleted keys. To detect this, replication needs the log's *purge offset*: the offset below
/// which compaction may have removed tombstones. If the purge offset is unknown, the end of the
/// last gap is a safe substitute, because every removed tombstone leaves a gap.
///
/// Stateless.
public final class OffsetGaps {

    /// Limits the time that a search adds to opening a log.
    private static final int MAX_SCANNED_BYTES = 32 << 20;

    /// The size up to which a search is about as cheap as storing its result.
    private static final int CHEAP_SCAN_BYTES = 1 << 20;

    private OffsetGaps() {}

    /// Returns whether a log is too large to be searched at every start.
    public static boolean isSlowToSearch(List<LogSegment> segments) {
        return segments.stream().mapToLong(LogSegment::sizeBytes).sum() > CHEAP_SCAN_BYTES;
    }

    /// Returns whether a batch has fewer records than offsets.
    public static boolean hasGaps(RecordBatch batch) {
        return batch.recordCount() <= batch.lastOffsetDelta();
    }

    /// Returns an offset above all gaps in a batch and directly before it, or 0 if there are none.
    ///
    /// @param previousEndOffset the end offset of the previous batch
    public static long endOfGaps(long previousEndOffset, RecordBatch batch) {
        if (hasGaps(batch)) {
            return batch.nextOffset();
        }
        return batch.baseOffset() > previousEndOffset ? batch.baseOffset() : 0;
    }

    /// Returns an offset above all gaps of a log that is at least `fromOffset`. Reads about 32 MiB
    /// of the newest batches at most. Committed batches that it does not or cannot read count as a
    /// gap. Blocks on disk I/O.
    public static long endOfGaps(List<LogSegment> segments, long fromOffset, long highWatermark) {
        return endOfGaps(segments, fromOffset, highWatermark, MAX_SCANNED_BYTES);
    }

    /// Like [#endOfGaps(List, long, long)], with a given limit in bytes.
    public static long endOfGaps(
            List<LogSegment> segments, long fromOffset, long highWatermark, long maxBytes) {
        long end = fromOffset;
        long remainingBytes = maxBytes;
        for (var segment : segments.reversed()) {
            if (segment.endOffset() <= end) {
                break;
            }
            if (remainingBytes <= 0) {
                return Math.max(end, Math.min(segment.endOffset(), highWatermark));
            }
            long fromPosition = segment.sizeBytes() - remainingBytes;
            end = Math.max(end, endOfGaps(segment, fromOffset, fromPosition, highWatermark));
            remainingBytes -= segment.sizeBytes();
        }
        return end;
    }

    private static long endOfGaps(
            LogSegment segment, long fromOffset, long fromPosition, long highWatermark) {
        var index = segment.index().view();
        var start = index.get(0);
        for (int i = 1; i < index.count(); i++) {
            var entry = index.get(i);
            if (entry.position() > fromPosition && entry.offset() > fromOffset) {
                break;
            }
            start = entry;
        }
        long end = start.position() > 0 ? Math.min(start.offset(), highWatermark) : 0;
        long nextOffset = start.position() > 0 ? start.offset() : segment.baseOffset();
        var reader = BufferedBatchReader.onHeap(segment.file(), segment.sizeBytes());
        int position = start.position();
        while (position < segment.sizeBytes()
                && reader.headerAt(position) instanceof BatchValidationResult.Valid(var batch)) {
            end = Math.max(end, endOfGaps(nextOffset, batch));
            nextOffset = batch.nextOffset();
            position += batch.sizeBytes();
        }
        // A corrupt header can have any offset.
        boolean isComplete = nextOffset == segment.endOffset() && end <= segment.endOffset();
        return isComplete ? end : Math.min(segment.endOffset(), highWatermark);
    }
}
