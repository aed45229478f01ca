// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.disk.Disk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.Journal;
import dev.weir.log.journal.JournalEntry;
import dev.weir.log.recovery.LogMetadataFileWriter;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFlush;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Flushes the dirty segments and the metadata files of one partition log to disk. This
/// implementation of [FlushTicket] holds the state captured when the flush began, and the error, if
/// any, once it has run.
final class LogFlush implements FlushTicket {

    /// The size of the batches up to which a flush costs mainly its calls, and not its bytes.
    private static final int MAX_GROUPED_BYTES = 128 << 10;

    private final Scope scope;
    private final PartitionFiles files;
    private final LogMetadataFileWriter stateFiles;
    private final CompactionCheckpoint compactionFile;
    private final boolean mayUseVolume;
    private boolean completed;
    private @Nullable LogException error;
    // A missing error does not mean success: an unexpected exception can leave none.
    private boolean isFlushed;
    private boolean isJournaled;

    // Written last, to publish the fields above.
    private volatile boolean hasRun;

    /// @param mayUseVolume whether the directory's [Disk.Volume] reports the errors of all writes
    ///   to this log, and is not busy
    LogFlush(
            Scope scope,
            PartitionFiles files,
            LogMetadataFileWriter stateFiles,
            CompactionCheckpoint compactionFile,
            boolean mayUseVolume) {
        this.scope = scope;
        this.mayUseVolume = mayUseVolume;
        this.files = files;
        this.stateFiles = stateFiles;
        this.compactionFile = compactionFile;
    }

    /// The state to flush, captured by the log's writer.
    ///
    /// @param generation the number of truncations and resets so far
    /// @param endOffset the log end offset
    /// @param parts the dirty segments, each retained until [#finish]
    /// @param directoryNew whether the partition directory itself may not be durable yet
    /// @param epochs the leader epoch history at the log end
    /// @param snapshots the producer snapshots to write
    /// @param canJournal whether there is one part, and only its few new batches are not durable
    record Scope(
            long generation,
            long endOffset,
            List<SegmentFlush> parts,
            boolean directoryNew,
            LeaderEpochHistory epochs,
            List<LogMetadataFileWriter.ProducerSnapshot> snapshots,
            boolean canJournal) {}

    @Override
    public long endOffset() {
        return scope.endOffset();
    }

    /// After a restart or a leader change, a flush syncs several files for only a few bytes.
    @Override
    public boolean canGroupFlush() {
        return mayUseVolume
                && (isUnordered()
                        || scope.parts().stream().mapToLong(SegmentFlush::unflushedBytes).sum()
                                <= MAX_GROUPED_BYTES);
    }

    private boolean isUnordered() {
        return isFirst() && !compactionFile.hasUnstoredOffsets();
    }

    Scope scope() {
        return scope;
    }

    /// Runs the flushes that the journal accepts, and returns the others, which have not run.
    static List<FlushTicket> runInJournal(List<FlushTicket> tickets, Journal journal) {
        var eligible = new ArrayList<LogFlush>(tickets.size());
        var entries = new ArrayList<JournalEntry>(tickets.size());
        for (var ticket : tickets) {
            var flush = (LogFlush) ticket;
            if (flush.scope.canJournal()) {
                eligible.add(flush);
                entries.add(
                        new JournalEntry(
                                flush.scope.parts().getFirst(),
                                flush.stateFiles::storeJournaledEpochs));
            }
        }
        journal.write(entries, index -> eligible.get(index).onJournaled());
        var refused = new ArrayList<FlushTicket>();
        for (var ticket : tickets) {
            if (!((LogFlush) ticket).hasRun) {
                refused.add(ticket);
            }
        }
        return refused;
    }

    private void onJournaled() {
        isJournaled = true;
        isFlushed = true;
        hasRun = true;
    }

    /// Returns whether the batches are durable only in the journal. The flush must have run.
    boolean isJournaled() {
        return isJournaled;
    }

    /// Runs flushes with a number of flushes of the file system that does not depend on their
    /// count.
    static void runAsGroup(List<LogFlush> flushes, Disk disk, Disk.Volume volume) {
        var unordered = new ArrayList<LogFlush>();
        var others = new ArrayList<LogFlush>();
        flushes.forEach(flush -> (flush.isUnordered() ? unordered : others).add(flush));
        if (unordered.size() > 1) {
            runUnordered(unordered, volume);
        } else {
            others.addAll(unordered);
        }
        disk.runSharingFlushes(others);
    }

    private static void runUnordered(List<LogFlush> flushes, Disk.Volume volume) {
        for (var flush : flushes) {
            try {
                flush.writeEpochs();
            } catch (LogException e) {
                flush.error = e;
            }
        }
        try {
            volume.flush();
            flushes.forEach(flush -> flush.isFlushed = true);
        } catch (LogException e) {
            flushes.forEach(flush -> flush.error = Objects.requireNonNullElse(flush.error, e));
        } finally {
            flushes.forEach(flush -> flush.hasRun = true);
        }
    }

    @Override
    public void run() {
        try {
            compactionFile.storeOffsets();
            compactionFile.createRequestedFile();
            if (scope.parts().stream().anyMatch(part -> part.sealed() && part.entryDirty())) {
                // Recovery takes a sealed sidecar as proof that its segment was durable.
                files.syncEntries(false);
            }
            scope.parts().forEach(SegmentFlush::run);
            if (scope.parts().stream().anyMatch(SegmentFlush::entryDirty)) {
                writeEpochs();
                files.syncEntries(scope.directoryNew());
            }
            stateFiles.write(scope.generation(), scope.epochs(), scope.snapshots());
            stateFiles.storeAbortedChunks(scope.generation());
            isFlushed = true;
        } catch (LogException e) {
            error = e;
        } catch (Throwable e) {
            error = new LogException.DiskFailedException(files.directory(), "flush", e);
            throw e;
        } finally {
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

    /// Returns whether none of the log is durable yet and its files can be synced in any order.
    private boolean isFirst() {
        var parts = scope.parts();
        return scope.directoryNew()
                && scope.snapshots().isEmpty()
                && parts.size() == 1
                && !parts.getFirst().sealed();
    }

    /// Releases the segments and returns the error of the flush, or `null` if it succeeded.
    ///
    /// @throws IllegalStateException if the flush has not run, or was already finished
    @Nullable LogException finish() {
        if (!hasRun || completed) {
            throw new IllegalStateException(
                    completed
                            ? "the flush has already been completed"
                            : "the flush has not run yet");
        }
        completed = true;
        scope.parts().forEach(SegmentFlush::release);
        return error != null || isFlushed
                ? error
                : new LogException.DiskFailedException(files.directory(), "flush", null);
    }
}
