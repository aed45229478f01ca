// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionFile;
import dev.weir.log.compaction.CompactionRun;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.StateFiles;
import dev.weir.log.salvage.SegmentRestore;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.Segment;
import dev.weir.log.segment.SegmentList;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What a log is at the moment: shared by the parts of [PartitionLog] that read and change it.
///
/// **Threading:** the volatile fields are read by any thread and written by the log's writer, the
/// others are the writer's own.
final class LogContents {

    final LogDirectory directory;
    final PartitionId partition;
    final PartitionFiles files;
    final StateFiles stateFiles;
    final LogHeads heads;

    /// Whether the directory's volume was open before anything was written for this log.
    final boolean isCoveredByVolume;

    // Published: the list before the end that needs it.
    volatile SegmentList segments;
    volatile long startOffset;
    volatile long endOffset;
    volatile long durableEndOffset;
    volatile LeaderEpochHistory epochs;
    volatile @Nullable LogException failure;
    volatile boolean closed;

    LogConfig config;

    /// The log start as it is written down, durably: at most [#startOffset]. Files below it may go.
    long recordedStart;

    ProducerStates producers;
    long lastNowMs;

    /// Encoded producer states at the start: what a reset brought, or what none would be.
    byte[] startProducers;

    /// Truncations and resets so far.
    long generation;

    final CompactionFile compactionFile;

    /// The pass that is under way: meanwhile nothing is removed from the start.
    @Nullable CompactionRun compaction;

    @Nullable LogFlush inFlight;
    List<StateFiles.Snapshot> snapshots = List.of();

    /// What found no room half-way: nothing else is taken before it was carried out.
    Cut unfinished = Cut.NONE;

    enum Cut {
        NONE,
        TRUNCATION,
        RESET
    }

    LogContents(
            LogDirectory directory, PartitionId partition, LogOpening opening, LogConfig config) {
        var outcome = opening.outcome();
        this.directory = directory;
        this.isCoveredByVolume = directory.hasVolume();
        this.partition = partition;
        this.files = opening.files();
        this.config = config;
        this.segments = new SegmentList(outcome.segments());
        this.startOffset = outcome.logStartOffset();
        this.recordedStart = startOffset;
        this.endOffset = outcome.logEndOffset();
        this.durableEndOffset = outcome.logEndOffset();
        this.epochs = outcome.epochs();
        this.producers = opening.producers();
        this.lastNowMs = opening.nowMs();
        this.startProducers = opening.startProducers().encodeSnapshot();
        this.stateFiles = new StateFiles(files, epochs, () -> startOffset);
        this.heads = new LogHeads(files, directory.config());
        this.compactionFile = new CompactionFile(files, endOffset);
    }

    void requireWritable() {
        requireUsable();
        if (unfinished != Cut.NONE) {
            throw new IllegalStateException("not finished: " + unfinished);
        }
    }

    /// Whether files may be removed or replaced.
    boolean isAtRest() {
        return !closed && failure == null && unfinished == Cut.NONE;
    }

    /// As [#requireWritable], for what finishes an unfinished cut.
    void requireUsable() {
        if (closed) {
            throw new LogException.LogClosedException(files.directory());
        }
        var first = failure;
        if (first != null) {
            throw new LogException.DiskFailedException(files.directory(), "append", first);
        }
    }

    /// Ends the log. The first failure stays the one that is told.
    LogException fail(LogException e) {
        var first = failure;
        if (first == null) {
            failure = e;
            return e;
        }
        return first;
    }

    /// Whether a failure leaves the log as it was: more room, and the same call may succeed.
    static boolean isPassing(LogException e) {
        return e instanceof LogException.DiskFullException
                || e instanceof LogException.ResourcesExhaustedException;
    }

    /// Remembers the producer states at the end, for the next flush to write.
    void addSnapshot() {
        var next = new ArrayList<>(snapshots);
        next.removeIf(snapshot -> snapshot.offset() == endOffset);
        next.add(new StateFiles.Snapshot(endOffset, producers.encodeSnapshot()));
        snapshots = List.copyOf(next);
    }

    /// Takes the first segment out of the log, which lies below the recorded start.
    void dropFirst() {
        var first = segments.all().getFirst();
        first.alone(
                () -> {
                    var gone = files.renameExpired(first.baseOffset());
                    segments = segments.withoutFirst();
                    first.leave(Optional.of(gone));
                });
    }

    /// Takes the last segment out of the log.
    void drop(Segment segment) {
        segment.alone(
                () -> {
                    var gone = files.renameAway(segment.baseOffset());
                    segments = segments.withoutLast();
                    segment.leave(Optional.of(gone));
                });
    }

    /// Writes the small files and the given retained segments of a closed log again, and releases
    /// the segments. One that cannot be restored does not stop the others.
    ///
    /// @throws LogException the first failure
    void restore(List<Segment> lost) {
        var failures = new ArrayList<LogException>();
        try {
            directory.raiseRecoveryPoint(partition, durableEndOffset);
            files.create();
            files.writeEpochs(epochs);
            files.writeProducers(startOffset, startProducers);
            files.writeLogStart(startOffset);
            files.syncEntries(true);
            for (var segment : lost) {
                try {
                    SegmentRestore.restore(files, segment, config.indexIntervalBytes());
                } catch (LogException e) {
                    failures.add(e);
                }
            }
        } catch (LogException e) {
            failures.add(e);
        } finally {
            lost.forEach(Segment::release);
        }
        if (!failures.isEmpty()) {
            // Records may have been acknowledged before their flush.
            directory.raiseRecoveryPoint(partition, endOffset);
            throw failures.getFirst();
        }
    }
}
