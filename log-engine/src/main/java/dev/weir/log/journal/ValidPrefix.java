// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import java.util.Optional;

/// Describes how far a segment file has valid batches, counted from its start.
///
/// The replay of the write-ahead journal needs this in two cases. If a segment has lost the sidecar
/// file that identifies it, a journal entry belongs to the segment only if the entry continues the
/// valid batches. If parts of the journal are lost, the end of the valid batches shows whether
/// batches are missing before an entry.
///
/// @param leaderEpoch the leader epoch of the last valid batch, or -1 if there is none
record ValidPrefix(int endPosition, long endOffset, int leaderEpoch) {
    static final ValidPrefix EMPTY = new ValidPrefix(0, 0, -1);

    /// Reads the file up to its first invalid batch. Blocks on disk I/O.
    static ValidPrefix of(DiskFile file) {
        return EMPTY.extendedIn(file);
    }

    /// Reads on from these batches up to the next invalid one. Blocks on disk I/O.
    ValidPrefix extendedIn(DiskFile file) {
        long sizeBytes = Math.min(file.sizeBytes(), Integer.MAX_VALUE);
        var reader = BufferedBatchReader.onHeap(file, sizeBytes);
        var prefix = this;
        while (prefix.endPosition < sizeBytes
                && reader.batchAt(prefix.endPosition)
                        instanceof BatchValidationResult.Valid(var batch)) {
            prefix =
                    new ValidPrefix(
                            prefix.endPosition + batch.sizeBytes(),
                            batch.nextOffset(),
                            batch.leaderEpoch());
        }
        return prefix;
    }

    /// Returns the part of an entry that directly follows these batches, by position and offset, in
    /// the same leader epoch. One leader gives an offset to only one record, whereas a batch of a
    /// new epoch could belong to another segment of this name.
    Optional<JournalFrame.Entry> continuationIn(JournalFrame.Entry entry) {
        var batches = entry.batches();
        for (int index = 0; index < batches.limit(); ) {
            var batch = RecordBatch.peek(batches, index);
            if (entry.position() + index == endPosition
                    && batch.baseOffset() == endOffset
                    && batch.leaderEpoch() == leaderEpoch) {
                var rest = batches.slice(index, batches.limit() - index);
                return Optional.of(new JournalFrame.Entry(entry.segment(), endPosition, rest));
            }
            index += batch.sizeBytes();
        }
        return Optional.empty();
    }
}
