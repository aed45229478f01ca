// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CompactionState.Pass;
import dev.weir.log.compaction.CompactionState.Swap;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/// Persists the compaction progress of a log, and makes the replacement of old segments by a
/// compacted segment (a swap) atomic across crashes.
///
/// A swap has four steps:
///
/// 1. The files of the new segment are made durable under temporary names.
/// 2. [#planSwap] records which segments they replace. From here on, recovery completes the swap.
/// 3. The log's writer renames the files and calls [#markSwapApplied].
/// 4. [#resolveSwap] makes the renames durable and removes the swap from the checkpoint.
///
/// A truncation of the log ends a pending swap: it is rolled back if step 3 has not begun, and
/// completed if step 3 is done.
///
/// Thread-safe. [#purgeOffset], [#raisePurgeOffset], [#copiedGap], [#onGapAppended],
/// [#onGapCopied], [#setCopiedHighWatermark], [#hasUnstoredOffsets], [#requestFile], [#isPlanned],
/// [#markSwapStarted] and [#markSwapApplied] are called by the log's writer and never block.
public final class CompactionCheckpoint {

    private static final String NAME = "compaction";

    private final PartitionFiles files;
    private final Disk disk;
    private final CheckpointFile file;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile CompactionState state;
    private volatile boolean isStored;
    private volatile boolean isFileRequested;
    private volatile boolean hasAppendedGap;

    /// A lower bound for the purge offset, which [#state] may not have yet. Only the log's writer
    /// assigns it.
    private volatile long raisedPurgeOffset;

    /// The last copied gap, which [#state] may not have yet. Only the log's writer assigns it.
    private volatile CopiedGap copiedGap;

    private volatile long tombstoneStartOffset;
    private long generation;
    private volatile @Nullable Swap planned;
    private volatile boolean isStarted;
    private volatile boolean isApplied;

    /// Loads the checkpoint. [#recover] must have run before.
    ///
    /// @param endOffset the end offset of the recovered log
    public CompactionCheckpoint(PartitionFiles files, long endOffset) {
        this.files = files;
        this.disk = files.context().disk();
        this.file = file(files);
        var stored = files.exists() ? read(file) : Optional.<CompactionState>empty();
        // Without a purge offset, the file counts as lost, so that the offset is inferred.
        stored = stored.filter(found -> found.purgeOffset() != CompactionState.NO_PURGE_OFFSET);
        this.isStored = stored.isPresent();
        this.state = stored.orElse(CompactionState.NONE).truncatedTo(endOffset);
        this.copiedGap = state.copiedGap();
    }

    private static CheckpointFile file(PartitionFiles files) {
        return new CheckpointFile(files.context().disk(), files.directory(), NAME, "CMPT", 1);
    }

    private static Optional<CompactionState> read(CheckpointFile file) {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Present(_, var payload) ->
                    Optional.of(CompactionState.decode(payload));
            // Without the checkpoint, the whole log is compacted again.
            case CheckpointFile.ReadOutcome.Missing _, CheckpointFile.ReadOutcome.Corrupt _ ->
                    Optional.empty();
        };
    }

    /// Completes a swap that a crash interrupted. Must be called before recovery scans the
    /// segments.
    public static void recover(PartitionFiles files) {
        var file = file(files);
        var state = read(file).orElse(CompactionState.NONE);
        state.swap()
                .ifPresent(
                        swap -> {
                            completeSwap(files, swap);
                            file.write(state.with(Optional.empty()).encode());
                        });
    }

    /// Performs the remaining steps of a swap. Idempotent.
    private static void completeSwap(PartitionFiles files, Swap swap) {
        var disk = files.context().disk();
        var first = swap.baseOffsets().getFirst();
        for (var path : new Path[] {files.log(first), files.sidecar(first)}) {
            var cleaned = cleanedPath(path, swap.nonce());
            if (disk.exists(cleaned)) {
                disk.rename(cleaned, path);
            }
        }
        for (var base : swap.baseOffsets().subList(1, swap.baseOffsets().size())) {
            for (var path : new Path[] {files.log(base), files.sidecar(base)}) {
                if (disk.exists(path)) {
                    disk.delete(path);
                }
            }
        }
        files.syncEntries(false);
    }

    /// Returns the temporary name of the file that will replace `path`.
    static Path cleanedPath(Path path, long nonce) {
        return path.resolveSibling(
                "%s.%016x%s".formatted(path.getFileName(), nonce, SegmentFileNames.CLEANED));
    }

    /// Returns the persisted state.
    public CompactionState state() {
        lock.lock();
        try {
            return state;
        } finally {
            lock.unlock();
        }
    }

    /// Returns the persisted [CompactionState#cleanedEndOffset]. Never blocks.
    public long cleanedEndOffset() {
        return state.cleanedEndOffset();
    }

    /// Returns an offset below which the log has no tombstone. It is not persisted.
    long tombstoneStartOffset() {
        return tombstoneStartOffset;
    }

    /// Returns whether there is a valid file. If not, it was either never written or is lost.
    public boolean isStored() {
        return isStored;
    }

    /// Returns the purge offset.
    public long purgeOffset() {
        return Math.max(state.purgeOffset(), raisedPurgeOffset);
    }

    /// Raises the purge offset to at least `offset`. Not durable until [#storeOffsets].
    public void raisePurgeOffset(long offset) {
        raisedPurgeOffset = Math.max(purgeOffset(), offset);
    }

    /// Returns the last gap that the log copied from a leader.
    public CopiedGap copiedGap() {
        return copiedGap;
    }

    /// Makes [#storeOffsets] write the file if it is missing, because a log that is opened with a
    /// gap and without the file counts as having lost the file.
    ///
    /// The gaps of a writer that keeps its offsets, such as a restore, are then not mistaken for
    /// removed tombstones. If the node crashes before the file is written, shorter replicas may be
    /// copied again needlessly.
    public void onGapAppended() {
        hasAppendedGap = true;
    }

    /// Records that the log has copied a gap. Not durable until [#storeOffsets].
    public void onGapCopied(CopiedGap gap) {
        copiedGap = copiedGap.max(gap);
    }

    /// Replaces the high watermark of the last copied gap. Not durable until [#storeOffsets].
    public void setCopiedHighWatermark(long offset) {
        copiedGap = new CopiedGap(offset, copiedGap.reconciledEpoch());
    }

    /// Returns whether [#storeOffsets] has anything to write.
    public boolean hasUnstoredOffsets() {
        return raisedPurgeOffset > state.purgeOffset()
                || !copiedGap.equals(state.copiedGap())
                || (hasAppendedGap && !isStored);
    }

    /// Makes the purge offset and the last copied gap durable. Blocks only if one has changed.
    public void storeOffsets() {
        if (hasUnstoredOffsets()) {
            store();
        }
    }

    /// Makes the next [#createRequestedFile] write the file, even if it has no content yet.
    public void requestFile() {
        isFileRequested = true;
    }

    /// Writes the file if it was requested and is missing, unless the disk is full.
    public void createRequestedFile() {
        if (isFileRequested && !isStored) {
            try {
                store();
            } catch (LogException.DiskFullException _) {
                // The next flush tries again.
            }
        }
    }

    /// Writes the file. Durable on return.
    public void store() {
        lock.lock();
        try {
            write(state);
        } finally {
            lock.unlock();
        }
    }

    /// Replaces the purge offset of a log that has no segments yet, and forgets its copied gaps.
    /// Durable on return.
    public void resetOffsets(long purgeOffset) {
        lock.lock();
        try {
            raisedPurgeOffset = 0;
            copiedGap = CopiedGap.NONE;
            var reset = state.withOffsets(purgeOffset, copiedGap);
            if (!reset.equals(state)) {
                write(reset);
            }
        } finally {
            lock.unlock();
        }
    }

    /// Returns the current generation, which each truncation or reset of the log increments.
    long generation() {
        lock.lock();
        try {
            return generation;
        } finally {
            lock.unlock();
        }
    }

    /// Records the segments that are about to be replaced. Durable on return.
    ///
    /// @param purgeOffset the purge offset after the tombstones that the swap removes, or 0
    /// @return `false`, without writing anything, if the log has been truncated since
    ///   `expectedGeneration`
    boolean planSwap(long expectedGeneration, Swap swap, long purgeOffset) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            write(
                    state.with(Optional.of(swap))
                            .withOffsets(Math.max(state.purgeOffset(), purgeOffset), copiedGap));
            isStarted = false;
            isApplied = false;
            planned = swap;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether this swap is planned and has not been started or cancelled.
    public boolean isPlanned(Swap swap) {
        return swap.equals(planned) && !isStarted;
    }

    /// Marks the start of the renames. If they fail partway, the next recovery completes them.
    public void markSwapStarted() {
        isStarted = true;
    }

    /// Marks the renames as complete.
    public void markSwapApplied() {
        isApplied = true;
    }

    /// Ends the pending swap: commits it if it was applied, and rolls it back if it was not
    /// started. A partially applied swap is left to recovery. Blocks on disk I/O.
    void resolveSwap() {
        lock.lock();
        try {
            var swap = planned;
            if (swap == null || (isStarted && !isApplied)) {
                return;
            }
            if (isApplied) {
                files.syncEntries(false);
            }
            write(state.with(Optional.empty()));
            planned = null;
            if (!isApplied) {
                deleteCleanedFiles(swap);
            }
        } finally {
            lock.unlock();
        }
    }

    private void deleteCleanedFiles(Swap swap) {
        var first = swap.baseOffsets().getFirst();
        for (var path : new Path[] {files.log(first), files.sidecar(first)}) {
            var cleaned = cleanedPath(path, swap.nonce());
            if (disk.exists(cleaned)) {
                disk.delete(cleaned);
            }
        }
    }

    /// Persists a completed pass, unless the log has been truncated since `expectedGeneration`.
    ///
    /// @return whether it was persisted
    boolean recordPass(long expectedGeneration, Pass pass, long newTombstoneStartOffset) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            write(state.with(pass));
            tombstoneStartOffset = newTombstoneStartOffset;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Prepares for a truncation: resolves the pending swap and prevents running compactions from
    /// planning another. Blocks on disk I/O if the state changes.
    ///
    /// @param endOffset the new log end offset; records appended from here on count as not
    ///   compacted
    public void beginGeneration(long endOffset) {
        lock.lock();
        try {
            generation++;
            tombstoneStartOffset = 0;
            resolveSwap();
            var truncated = state.truncatedTo(endOffset);
            if (!truncated.equals(state)) {
                write(truncated);
            }
        } finally {
            lock.unlock();
        }
    }

    private void write(CompactionState changed) {
        var next =
                changed.withOffsets(Math.max(changed.purgeOffset(), raisedPurgeOffset), copiedGap);
        file.write(next.encode());
        state = next;
        isStored = true;
    }
}
