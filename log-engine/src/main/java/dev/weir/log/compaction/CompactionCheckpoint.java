// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CompactionState.Pass;
import dev.weir.log.compaction.CompactionState.Swap;
import dev.weir.log.disk.Disk;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/// Owns what a log's compaction writes down, and with it every swap of segments:
///
/// 1. the new segment's files are durable, under names that mean nothing;
/// 2. [#planSwap] writes down what they replace: from here on a crash ends in the new segment;
/// 3. the log renames the files, on its turn, and says so by [#markSwapApplied];
/// 4. [#resolveSwap] makes the names durable and forgets the swap.
///
/// A cut of the log ends a swap that is under way, backwards before step 3 and forwards after it.
///
/// **Threading:** any thread; [#isPlanned], [#markSwapStarted] and [#markSwapApplied] are the log's
/// turn's and never wait.
public final class CompactionCheckpoint {

    private static final String NAME = "compaction";

    private final PartitionFiles files;
    private final Disk disk;
    private final CheckpointFile file;
    private final ReentrantLock lock = new ReentrantLock();
    private CompactionState state;
    private long generation;
    private volatile @Nullable Swap planned;
    private volatile boolean isStarted;
    private volatile boolean isApplied;

    /// Reads what is there, which recovery has settled.
    ///
    /// @param endOffset of the log that was recovered
    public CompactionCheckpoint(PartitionFiles files, long endOffset) {
        this.files = files;
        this.disk = files.context().disk();
        this.file = file(files);
        this.state = files.exists() ? read(file).truncatedTo(endOffset) : CompactionState.NONE;
    }

    private static CheckpointFile file(PartitionFiles files) {
        return new CheckpointFile(files.context().disk(), files.directory(), NAME, "CMPT", 1);
    }

    private static CompactionState read(CheckpointFile file) {
        return switch (file.read()) {
            case CheckpointFile.ReadOutcome.Present(_, var payload) ->
                    CompactionState.decode(payload);
            // Without it everything is compacted once more.
            case CheckpointFile.ReadOutcome.Missing _, CheckpointFile.ReadOutcome.Corrupt _ ->
                    CompactionState.NONE;
        };
    }

    /// Ends a swap that a crash interrupted. Before a log's files are looked at.
    public static void recover(PartitionFiles files) {
        var file = file(files);
        var state = read(file);
        state.swap()
                .ifPresent(
                        swap -> {
                            completeSwap(files, swap);
                            file.write(state.with(Optional.empty()).encode());
                        });
    }

    /// Does what is left of a swap. Each step may have been done, and may be done again.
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

    /// Where a file lies until it takes another's place.
    static Path cleanedPath(Path path, long nonce) {
        return path.resolveSibling(
                "%s.%016x%s".formatted(path.getFileName(), nonce, SegmentFileNames.CLEANED));
    }

    /// What is written down.
    public CompactionState state() {
        lock.lock();
        try {
            return state;
        } finally {
            lock.unlock();
        }
    }

    /// The generation of the log that swaps may belong to.
    long generation() {
        lock.lock();
        try {
            return generation;
        } finally {
            lock.unlock();
        }
    }

    /// Writes down what is about to be replaced. Durable on return.
    ///
    /// @return `false` if the log was cut since: nothing was written
    boolean planSwap(long expectedGeneration, Swap swap) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            write(state.with(Optional.of(swap)));
            isStarted = false;
            isApplied = false;
            planned = swap;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Whether a swap is still to be made.
    public boolean isPlanned(Swap swap) {
        return swap.equals(planned) && !isStarted;
    }

    /// Files are about to be renamed. If that fails half-way, the next start does the rest.
    public void markSwapStarted() {
        isStarted = true;
    }

    /// The files have their names.
    public void markSwapApplied() {
        isApplied = true;
    }

    /// Ends the swap that is under way: for good if it was applied, else as if it had never been.
    /// Waits for the disk.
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

    /// Notes a pass over the log.
    void recordPass(long expectedGeneration, Pass pass) {
        lock.lock();
        try {
            if (expectedGeneration == generation) {
                write(state.with(pass));
            }
        } finally {
            lock.unlock();
        }
    }

    /// The log is about to be cut: no swap is under way on return, and none that was begun before
    /// will be. Waits for the disk where one was.
    ///
    /// @param endOffset what lies above it is new from now on
    public void beginGeneration(long endOffset) {
        lock.lock();
        try {
            generation++;
            resolveSwap();
            var truncated = state.truncatedTo(endOffset);
            if (!truncated.equals(state)) {
                write(truncated);
            }
        } finally {
            lock.unlock();
        }
    }

    private void write(CompactionState next) {
        file.write(next.encode());
        state = next;
    }
}
