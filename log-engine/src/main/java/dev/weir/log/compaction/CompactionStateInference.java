// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.LogSegment;

import java.util.List;

/// Derives upper bounds for a compacted log's purge offset and copied gap from the gaps in its
/// offsets, when the stored values are lost or cannot be trusted. For the log's writer; blocks on
/// disk I/O.
///
/// @param compactionFile receives the bounds
/// @param startOffset the log start offset
/// @param endOffset the log end offset
public record CompactionStateInference(
        CompactionCheckpoint compactionFile,
        List<LogSegment> segments,
        long startOffset,
        long endOffset) {

    /// See [dev.weir.log.PartitionLog#inferLostCompactionState].
    ///
    /// @param recoveryPoint the offset below which the log was known to be durable
    public void inferLostState(long recoveryPoint, long highWatermark) {
        if (compactionFile.isStored()) {
            if (hasGapsAbove(Math.max(recoveryPoint, cleanedEndOffset()))) {
                compactionFile.onGapCopied(CopiedGap.UNKNOWN);
            }
        } else if (raisePurgeOffsetAboveGaps(highWatermark > 0 ? highWatermark : endOffset)) {
            compactionFile.onGapCopied(CopiedGap.UNKNOWN);
        }
        storeInferredOffsets();
    }

    /// See [dev.weir.log.PartitionLog#requireRecopyIfCompacted].
    public void requireRecopyIfCompacted() {
        if (hasGapsAbove(startOffset)) {
            compactionFile.raisePurgeOffset(Math.max(compactionFile.purgeOffset(), endOffset) + 1);
            // The leader may happen to have the same purge offset.
            compactionFile.onGapCopied(new CopiedGap(endOffset, 0));
            compactionFile.storeOffsets();
        }
    }

    /// Returns the end of the range whose gaps the log's own compaction explains.
    private long cleanedEndOffset() {
        return Math.max(startOffset, compactionFile.state().cleanedEndOffset());
    }

    private boolean hasGapsAbove(long offset) {
        return OffsetGaps.endOfGaps(segments, offset, endOffset, Long.MAX_VALUE) > offset;
    }

    /// Returns `false` if the log has no gap above [#cleanedEndOffset].
    private boolean raisePurgeOffsetAboveGaps(long highWatermark) {
        long knownEnd = cleanedEndOffset();
        long end = OffsetGaps.endOfGaps(segments, knownEnd, highWatermark);
        if (end > knownEnd) {
            compactionFile.raisePurgeOffset(end);
        }
        return end > knownEnd;
    }

    private void storeInferredOffsets() {
        try {
            compactionFile.storeOffsets();
            if (!compactionFile.isStored() && OffsetGaps.isSlowToSearch(segments)) {
                compactionFile.store();
            }
        } catch (LogException.DiskFullException _) {
            // The log must open on a full disk. Its next flush stores a raised offset.
        }
    }
}
