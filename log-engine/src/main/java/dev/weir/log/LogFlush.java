// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.disk.Disk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.recovery.LogStateWriter;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFlush;

import org.jspecify.annotations.Nullable;

import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.List;

/// What one flush covers, and what came of it.
final class LogFlush implements FlushTicket {

    private final Scope scope;
    private final PartitionFiles files;
    private final LogStateWriter stateFiles;
    private final boolean isCoveredByVolume;
    private boolean completed;
    private @Nullable LogException error;
    // Written last: who sees it sees the error.
    private volatile boolean hasRun;

    /// @param isCoveredByVolume whether an error of anything written for this log is told by the
    ///   directory's volume
    LogFlush(
            Scope scope,
            PartitionFiles files,
            LogStateWriter stateFiles,
            boolean isCoveredByVolume) {
        this.scope = scope;
        this.isCoveredByVolume = isCoveredByVolume;
        this.files = files;
        this.stateFiles = stateFiles;
    }

    /// Captured on the log's turn.
    ///
    /// @param generation truncations and resets so far
    /// @param endOffset log end
    /// @param parts segments, each held
    /// @param directoryNew whether the partition's directory may not be durable itself
    /// @param epochs history at the end
    /// @param snapshots producer states to be written
    record Scope(
            long generation,
            long endOffset,
            List<SegmentFlush> parts,
            boolean directoryNew,
            LeaderEpochHistory epochs,
            List<LogStateWriter.ProducerSnapshot> snapshots) {}

    @Override
    public long endOffset() {
        return scope.endOffset();
    }

    @Override
    public long unflushedBytes() {
        return scope.parts().stream().mapToLong(SegmentFlush::unflushedBytes).sum();
    }

    /// Several files and two directories wait for the disk, for a few bytes.
    @Override
    public boolean canGroupFlush() {
        return isCoveredByVolume && isFirst();
    }

    Scope scope() {
        return scope;
    }

    /// Runs many that gain by it, with one call to the file system for all.
    static void runAsGroup(List<LogFlush> flushes, Disk.Volume volume) {
        var errors = new IdentityHashMap<LogFlush, LogException>();
        for (var flush : flushes) {
            try {
                flush.writeEpochs();
            } catch (LogException e) {
                errors.put(flush, e);
            }
        }
        // Whatever ends this early leaves all unproved.
        @Nullable LogException failure =
                new LogException.DiskFailedException(Path.of(""), "flush", null);
        try {
            volume.flush();
            failure = null;
        } catch (LogException e) {
            failure = e;
        } finally {
            for (var flush : flushes) {
                var writeError = errors.get(flush);
                flush.error = writeError != null ? writeError : failure;
                flush.hasRun = true;
            }
        }
    }

    @Override
    public void run() {
        // As above.
        @Nullable LogException outcome =
                new LogException.DiskFailedException(files.directory(), "flush", null);
        try {
            scope.parts().forEach(SegmentFlush::run);
            if (scope.parts().stream().anyMatch(SegmentFlush::entryDirty)) {
                writeEpochs();
                files.syncEntries(scope.directoryNew());
            }
            stateFiles.write(scope.generation(), scope.epochs(), scope.snapshots());
            outcome = null;
        } catch (LogException e) {
            outcome = e;
        } catch (Throwable e) {
            outcome = new LogException.DiskFailedException(files.directory(), "flush", e);
            throw e;
        } finally {
            error = outcome;
            hasRun = true;
        }
    }

    private void writeEpochs() {
        if (isFirst()) {
            stateFiles.writeFirstEpochs(scope.generation(), scope.epochs());
        } else {
            stateFiles.writeEpochs(scope.generation(), scope.epochs());
        }
    }

    /// Whether nothing of the log was durable before, and there is no order to keep between its
    /// files.
    private boolean isFirst() {
        var parts = scope.parts();
        return scope.directoryNew()
                && scope.snapshots().isEmpty()
                && parts.size() == 1
                && !parts.getFirst().sealed();
    }

    /// The error of a run that returned. Once.
    ///
    /// @throws IllegalStateException if it did not run, or was completed before
    @Nullable LogException finish() {
        if (!hasRun || completed) {
            throw new IllegalStateException(completed ? "completed twice" : "not run yet");
        }
        completed = true;
        scope.parts().forEach(SegmentFlush::release);
        return error;
    }
}
