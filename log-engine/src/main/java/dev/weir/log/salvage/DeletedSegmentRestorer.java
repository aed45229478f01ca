// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.BatchValidationResult;

/// Restores a segment file that was deleted or replaced while the node had it open. The data is
/// still readable through the open file descriptor, so it is copied from there back to disk.
public final class DeletedSegmentRestorer {

    private DeletedSegmentRestorer() {}

    /// Copies the segment, which the caller has retained and which takes no more appends. Durable
    /// on return.
    ///
    /// @throws LogException if the descriptor was already closed, the bytes are not what was
    ///   written, or the disk is full; the segment's files are then unchanged
    public static void restore(PartitionFiles files, LogSegment segment, int indexIntervalBytes) {
        var window = new BufferedBatchReader(segment.file(), segment.sizeBytes());
        try (var writer =
                new SealedSegmentWriter(files, segment.baseOffset(), indexIntervalBytes)) {
            while (writer.sizeBytes() < segment.sizeBytes()
                    && window.batchAt(writer.sizeBytes())
                            instanceof BatchValidationResult.Valid(var batch)) {
                writer.add(batch);
            }
            var written = segment.index().end(segment.endOffset(), segment.sizeBytes());
            if (!writer.end(segment.endOffset()).equals(written)) {
                throw new LogException.CorruptLogException(
                        segment.path(),
                        writer.sizeBytes(),
                        "batches that match the segment's index",
                        "corrupt or missing batches");
            }
            writer.finish(segment.endOffset());
        }
    }
}
