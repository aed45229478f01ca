// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentIndex.Entry;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The result of scanning one segment file for a salvage: the ranges of batches that are still
/// intact.
///
/// @param chunks consecutive intact batches, ascending, in units of about [#CHUNK_BYTES]
/// @param isFullyIntact whether the segment is sealed and exactly matches its sidecar
/// @param hasTransactions whether an intact batch is transactional
/// @param knownEndOffset the end of the segment according to its name, sidecar and batches; an
///   unreadable tail of unknown length counts as one offset
/// @param epochs the leader epochs of the intact batches up to the end of this segment
record SalvageableSegment(
        long baseOffset,
        List<Chunk> chunks,
        boolean isFullyIntact,
        boolean hasTransactions,
        long knownEndOffset,
        LeaderEpochHistory epochs) {

    static final int CHUNK_BYTES = 1 << 20;

    /// Batches between two file positions, and the offsets that they account for.
    record Chunk(OffsetRange range, long fromPosition, long toPosition) {}

    /// Reads a whole segment. Changes nothing.
    ///
    /// @param nextBaseOffset the base offset of the next segment, or `Long.MAX_VALUE`
    /// @param epochs those of the earlier segments
    /// @param checkCancelled called regularly; throws to end the scan
    static SalvageableSegment scan(
            PartitionFiles files,
            long baseOffset,
            long nextBaseOffset,
            LeaderEpochHistory epochs,
            Runnable checkCancelled) {
        var disk = files.context().disk();
        var path = files.sidecar(baseOffset);
        var sidecar = disk.exists(path) ? SegmentSidecar.read(disk, path).orElse(null) : null;
        var expectedIdentity = files.identity(baseOffset);
        if (sidecar != null
                && !(sidecar.identity().topicId().equals(expectedIdentity.topicId())
                        && sidecar.identity().partition() == expectedIdentity.partition())) {
            return new SalvageableSegment(baseOffset, List.of(), false, false, 0, epochs);
        }
        try (var file = disk.open(files.log(baseOffset))) {
            var scanner = new Scanner(file, sidecar, baseOffset, nextBaseOffset, epochs);
            return scanner.run(
                    sidecar != null && sidecar.identity().isSameLocation(expectedIdentity),
                    checkCancelled);
        }
    }

    private static final class Scanner {
        private final List<Chunk> chunks = new ArrayList<>();
        private final List<Entry> entries;
        private final @Nullable Entry end;
        private final BufferedBatchReader window;
        private final SegmentIndex index;
        private final long baseOffset;
        private final long endPosition;
        private final long offsetLimit;
        private LeaderEpochHistory epochs;
        private long nextOffset;
        private boolean hasTransactions;

        /// The position at which the last intact batch ends.
        private long intactPosition;

        Scanner(
                DiskFile file,
                @Nullable SidecarContent sidecar,
                long baseOffset,
                long nextBaseOffset,
                LeaderEpochHistory epochs) {
            this.entries = sidecar == null ? List.of() : sidecar.entries();
            this.end = sidecar == null ? null : sidecar.end();
            this.endPosition =
                    Math.min(file.sizeBytes(), end == null ? Integer.MAX_VALUE : end.position());
            this.offsetLimit =
                    Math.min(nextBaseOffset, end == null ? Long.MAX_VALUE : end.offset());
            this.window = new BufferedBatchReader(file, endPosition);
            this.index = new SegmentIndex(baseOffset, Integer.MAX_VALUE);
            this.baseOffset = baseOffset;
            this.nextOffset = baseOffset;
            this.epochs = epochs;
        }

        SalvageableSegment run(boolean isOwnSidecar, Runnable checkCancelled) {
            for (long position = 0; position < endPosition; ) {
                checkCancelled.run();
                position = tryAccept(position) ? intactPosition : skip(position);
            }
            boolean isFullyIntact =
                    isOwnSidecar
                            && !chunks.isEmpty()
                            && index.end(nextOffset, (int) intactPosition).equals(end);
            long knownEnd = Math.max(nextOffset, end == null ? 0 : end.offset());
            if (end == null && window.isUnreadableAfter(intactPosition)) {
                // Recovery rejects this log because the page may hold records that were
                // acknowledged after the checkpoint. Their offsets must not be reused.
                knownEnd++;
            }
            return new SalvageableSegment(
                    baseOffset,
                    List.copyOf(chunks),
                    isFullyIntact,
                    hasTransactions,
                    knownEnd,
                    epochs);
        }

        private boolean tryAccept(long position) {
            if (!(window.headerAt(position) instanceof BatchValidationResult.Valid(var header))
                    || header.baseOffset() < nextOffset
                    || header.nextOffset() > offsetLimit
                    || header.leaderEpoch() < epochs.latestEpoch().orElse(0)
                    || isContradictedByNext(position, header)
                    || !(window.batchAt(position)
                            instanceof BatchValidationResult.Valid(var batch))) {
                return false;
            }
            // Offsets between adjacent batches were removed by compaction; they are not lost.
            boolean isAdjacent = position == intactPosition;
            long from = isAdjacent ? nextOffset : batch.baseOffset();
            long fromPosition = position;
            if (isAdjacent
                    && !chunks.isEmpty()
                    && position - chunks.getLast().fromPosition() < CHUNK_BYTES) {
                var last = chunks.removeLast();
                from = last.range().from();
                fromPosition = last.fromPosition();
            }
            index.add(batch, (int) position);
            hasTransactions |= batch.isTransactional();
            epochs = epochs.assign(batch.leaderEpoch(), batch.baseOffset());
            nextOffset = batch.nextOffset();
            intactPosition = position + batch.sizeBytes();
            chunks.add(new Chunk(new OffsetRange(from, nextOffset), fromPosition, intactPosition));
            return true;
        }

        /// Returns whether the next batch contradicts a jump in this batch's base offset or leader
        /// epoch, which the CRC does not cover.
        private boolean isContradictedByNext(long position, RecordBatch header) {
            long endOffset = header.nextOffset();
            int epoch = header.leaderEpoch();
            long next = position + header.sizeBytes();
            boolean jumps =
                    header.baseOffset() > nextOffset || epoch > epochs.latestEpoch().orElse(0);
            return jumps
                    && next < endPosition
                    && window.headerAt(next) instanceof BatchValidationResult.Valid(var following)
                    && (following.baseOffset() < endOffset || following.leaderEpoch() < epoch);
        }

        /// Returns the next position at which a batch may start. Searching byte by byte is the last
        /// resort, because the value of a record can contain a valid batch.
        private long skip(long position) {
            if (window.headerAt(position) instanceof BatchValidationResult.Valid(var header)) {
                long next = position + header.sizeBytes();
                if (next == endPosition
                        || window.headerAt(next) instanceof BatchValidationResult.Valid) {
                    return next;
                }
            }
            for (var entry : entries) {
                if (entry.position() > position) {
                    return entry.position();
                }
            }
            return window.nextPossibleHeader(position + 1);
        }
    }
}
