// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import java.util.Optional;

/// Describes where the valid batches at the start of a segment file end.
///
/// Crash recovery copies batches from the write-ahead journal back into their segment files. It
/// needs this information in two cases:
///
/// - The segment has lost its sidecar, the companion file that holds its unique id. Recovery cannot
///   match journal entries by id then, and accepts an entry only if it directly follows the valid
///   batches.
/// - Part of the journal is lost. A gap between the valid batches and the next journal entry then
///   shows that batches are missing.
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
