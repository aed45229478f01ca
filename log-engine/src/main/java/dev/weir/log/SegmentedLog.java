// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogWritabilityState.PendingOperation;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.compaction.CompactionStateInference;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.compaction.CopiedGap;
import dev.weir.log.compaction.OffsetGaps;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogMetadataFileWriter;
import dev.weir.log.recovery.SegmentRecoveryPolicy;
import dev.weir.log.recovery.SegmentRepair;
import dev.weir.log.segment.BatchLengthRepair;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.segment.SegmentReader;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/// Appends to, flushes and truncates the segments of one partition. It owns the segment list, the
/// end offsets and the leader epochs, and reports each change to the [ProducerStateManager].
///
/// These are all the calls that change the segment list, an offset, or the producer snapshots that
/// wait for a flush:
///
/// | Call | Segment list | End offset | Durable end offset | Pending snapshots |
/// |---|---|---|---|---|
/// | [#appendAsLeader], [#appendAsFollower] | may roll | raises | | adds one at a roll |
/// | [#sealActiveSegment] | | | | adds one |
/// | [#completeFlush] | | | raises | removes those written |
/// | [#flushForClose] | | | raises | adds one, removes those written |
/// | [#truncateTo] | removes from the end | lowers | lowers | removes those above the end |
/// | [#resetTo] | empties | sets | sets | removes those above 0 |
/// | [#removeFirstSegment] | removes the first | | | |
/// | [#replaceCompactedSegments] | replaces a range | | | |
///
/// The start offset belongs to [LogStartState]. Of the calls above, only [#resetTo] changes it.
///
/// The log's writer calls all methods, except for the accessors that are marked thread-safe. Those
/// read volatile fields, which only the writer assigns. The writer publishes a segment list before
/// the end offset that needs it, so a reader must read the end offset first.
final class SegmentedLog {

    /// An active segment up to this size is quick to scan during recovery.
    static final int SMALL_SEGMENT_BYTES = 16 << 10;

    private final LogDirectory directory;
    private final TopicIdPartition partition;
    private final PartitionFiles files;
    private final LogWritabilityState lifecycle;
    private final LogStartState start;
    private final LogMetadataFileWriter stateFiles;
    private final ActiveSegmentFactory segmentFactory;
    private final CompactionCheckpoint compactionFile;
    private final ProducerStateManager producerState;

    /// Whether the directory's volume was open before the active segment was created.
    private boolean isCoveredByVolume;

    private volatile SegmentList segments;
    private volatile long endOffset;
    private volatile long durableEndOffset;
    private volatile LeaderEpochHistory epochs;

    private volatile LogConfig config;

    /// The wall-clock time of the last attempt to append, or else of opening the log.
    private volatile long lastAppendMs;

    /// The number of truncations and resets so far. Work begun in an earlier generation is ignored.
    private long generation;

    private @Nullable LogFlush flushInFlight;
    private boolean mayWriteBehind;

    /// The segment of the last flush if that went to the journal. It is set before the durable end
    /// offset rises.
    private volatile @Nullable LogSegment journaledSegment;

    /// The number of segments that this log has added to the directory's [SegmentCountLimit].
    private int countedSegments;

    SegmentedLog(
            LogDirectory directory,
            TopicIdPartition partition,
            RecoveredLog opening,
            LogConfig config,
            LogWritabilityState lifecycle,
            LogStartState start,
            ProducerStateManager producerState) {
        var outcome = opening.outcome();
        this.directory = directory;
        this.isCoveredByVolume = directory.groupFlusher().isAvailable();
        this.partition = partition;
        this.files = opening.files();
        this.lifecycle = lifecycle;
        this.start = start;
        this.config = config;
        this.segments = new SegmentList(outcome.segments());
        this.endOffset = outcome.logEndOffset();
        this.durableEndOffset = outcome.logEndOffset();
        this.epochs = outcome.epochs();

        this.producerState = producerState;
        this.lastAppendMs = opening.nowMs();
        this.stateFiles =
                new LogMetadataFileWriter(files, epochs, start::offset, producerState::aborted);
        this.segmentFactory = new ActiveSegmentFactory(files, directory.config());
        this.compactionFile = new CompactionCheckpoint(files, endOffset);
        countSegments(SegmentCountLimit.countOf(segments));
    }

    /// Returns the current segments as an immutable list. Thread-safe.
    SegmentList segments() {
        return segments;
    }

    private void publish(SegmentList next) {
        segments = next;
        countSegments(SegmentCountLimit.countOf(next));
    }

    private void countSegments(int count) {
        directory.segmentCount().add(count - countedSegments);
        countedSegments = count;
    }

    /// Returns whether the active segment may be sealed; see [SegmentCountLimit].
    boolean mayRoll() {
        return directory.segmentCount().mayRoll(segments) || isCompactedUpToActiveSegment();
    }

    /// Such a log needs a new sealed segment for its next compaction, which merges it again.
    private boolean isCompactedUpToActiveSegment() {
        return config.compaction().isEnabled()
                && compactionFile.state().cleanedEndOffset()
                        >= segments.all().getLast().baseOffset();
    }

    /// Returns the size up to which compaction merges segments.
    int mergedSegmentBytes() {
        return directory.segmentCount().isWithinShare(segments)
                ? config.segmentBytes()
                : Math.max(config.segmentBytes(), SegmentCountLimit.LARGE_SEGMENT_BYTES);
    }

    /// Returns the exclusive end of the appended records. Thread-safe.
    long endOffset() {
        return endOffset;
    }

    /// Returns the exclusive end of the records that are known to be durable. Thread-safe.
    long durableEndOffset() {
        return durableEndOffset;
    }

    /// Returns the exclusive end of the records that are durable without the journal, and whose
    /// epochs are in the history's file. Thread-safe.
    long recoveryPoint() {
        return Math.min(flushedEndOffset(), stateFiles.storedEpochsEndOffset());
    }

    private long flushedEndOffset() {
        long durableEnd = durableEndOffset;
        var journaled = journaledSegment;
        return journaled == null ? durableEnd : Math.min(durableEnd, journaled.flushedEndOffset());
    }

    /// Returns the immutable leader epoch history. Thread-safe.
    LeaderEpochHistory epochs() {
        return epochs;
    }

    LogConfig config() {
        return config;
    }

    long lastAppendMs() {
        return lastAppendMs;
    }

    CompactionCheckpoint compactionFile() {
        return compactionFile;
    }

    /// Returns the inference for the log as it is now, or empty unless the log is compacted.
    Optional<CompactionStateInference> compactionInference() {
        return config.compaction().isEnabled()
                ? Optional.of(
                        new CompactionStateInference(
                                compactionFile, segments.all(), start.offset(), endOffset))
                : Optional.empty();
    }

    void updateConfig(LogConfig newConfig) {
        config = newConfig;
        segments.last()
                .filter(last -> !last.isSealed())
                .ifPresent(active -> active.setSyncPreallocation(newConfig.syncPreallocation()));
    }

    // Appending

    void setWriteBehind(boolean isAllowed) {
        mayWriteBehind = isAllowed;
    }

    /// Assigns offsets and the leader epoch to the batches, one in each buffer, and appends them.
    AppendResult appendAsLeader(
            List<ByteBuffer> batches, List<ProducerOwner> writers, int leaderEpoch, long nowMs) {
        lifecycle.requireWritable();
        if (batches.isEmpty() || leaderEpoch < epochs.latestEpoch().orElse(0)) {
            throw new IllegalArgumentException(
                    "cannot append %d batches in leader epoch %d: there must be at least one batch, and the epoch must not be below the log's latest epoch %d"
                            .formatted(
                                    batches.size(), leaderEpoch, epochs.latestEpoch().orElse(-1)));
        }
        var nextOffset = endOffset;
        var bytes = 0;
        for (var buffer : batches) {
            var batch = RecordBatch.at(buffer, buffer.position());
            requireSize(batch, buffer.remaining());
            RecordBatch.stamp(buffer, buffer.position(), nextOffset, leaderEpoch);
            if (config.compaction().isEnabled() && OffsetGaps.hasGaps(batch)) {
                compactionFile.onGapAppended();
            }
            nextOffset = Math.addExact(nextOffset, batch.lastOffsetDelta() + 1L);
            bytes = Math.addExact(bytes, batch.sizeBytes());
        }
        var origin = new ProducerStateAccounting.Origin(writers, 0);
        var priority = AppendPriorityPolicy.of(batches, config).atLeader();
        return write(
                batches.toArray(ByteBuffer[]::new), origin, priority, bytes, nextOffset, nowMs);
    }

    /// Appends batches with the offsets and epochs that the leader assigned.
    AppendResult appendAsFollower(
            List<ByteBuffer> buffers,
            long committedEndOffset,
            int reconciledEpoch,
            boolean isNeeded,
            long nowMs) {
        lifecycle.requireWritable();
        var nextOffset = endOffset;
        var epoch = epochs.latestEpoch().orElse(0);
        var bytes = 0;
        var isLastGapAmbiguous = false;
        long endOfGaps = 0;
        for (var buffer : buffers) {
            for (var batch : RecordBatches.in(buffer)) {
                if (batch.baseOffset() < nextOffset || batch.leaderEpoch() < epoch) {
                    throw new IllegalArgumentException(
                            "cannot append "
                                    + batch
                                    + ": expected a base offset of at least "
                                    + nextOffset
                                    + " and a leader epoch of at least "
                                    + epoch);
                }
                requireSize(batch, batch.sizeBytes());
                isLastGapAmbiguous =
                        SegmentRecoveryPolicy.isAmbiguousGap(nextOffset, batch.baseOffset());
                endOfGaps = Math.max(endOfGaps, OffsetGaps.endOfGaps(nextOffset, batch));
                nextOffset = batch.nextOffset();
                epoch = batch.leaderEpoch();
            }
            bytes = Math.addExact(bytes, buffer.remaining());
        }
        if (nextOffset == endOffset) {
            throw new IllegalArgumentException("there are no batches to append");
        }
        var origin = new ProducerStateAccounting.Origin(List.of(), committedEndOffset);
        var priority =
                isNeeded
                        ? AppendPriorityPolicy.ofNeededFollower(
                                buffers, config, producerState.states(), committedEndOffset)
                        : AppendPriorityPolicy.of(buffers, config);
        var result =
                write(
                        buffers.toArray(ByteBuffer[]::new),
                        origin,
                        priority,
                        bytes,
                        nextOffset,
                        nowMs);
        if (config.compaction().isEnabled() && endOfGaps > 0) {
            compactionFile.onGapAppended();
            // An uncommitted gap is the work of an offset-preserving writer.
            if (endOfGaps <= committedEndOffset) {
                compactionFile.onGapCopied(new CopiedGap(committedEndOffset, reconciledEpoch));
            }
        }
        // The recorded end confirms the gap. A log that is still behind the high watermark is not
        // in sync, so it may lose the batch.
        if (isLastGapAmbiguous && nextOffset >= committedEndOffset) {
            segments.last().orElseThrow().seal(nextOffset);
        }
        return result;
    }

    private static void requireSize(RecordBatch batch, int bytes) {
        if (batch.sizeBytes() != bytes) {
            throw new IllegalArgumentException(
                    "cannot append %s: its header declares %d bytes, but its buffer has %d"
                            .formatted(batch, batch.sizeBytes(), bytes));
        }
        if (bytes > BufferedBatchReader.MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "cannot append %s: it has %d bytes, and the limit is %d"
                            .formatted(batch, bytes, BufferedBatchReader.MAX_BATCH_BYTES));
        }
    }

    private AppendResult write(
            ByteBuffer[] buffers,
            ProducerStateAccounting.Origin origin,
            WritePriority priority,
            int bytes,
            long newEndOffset,
            long nowMs) {
        lastAppendMs = nowMs;
        if (!directory.admitsAppend(partition, bytes, priority)) {
            throw LogException.DiskFullException.aboveShare(files.directory(), bytes);
        }
        var rolled = maybeRoll(bytes, nowMs);
        var active = segments.last().orElseThrow();
        try {
            active.append(buffers, bytes, newEndOffset, priority, mayWriteBehind);
        } catch (LogException e) {
            if (!LogWritabilityState.isRetriable(e)) {
                throw lifecycle.fail(e);
            }
            if (e instanceof LogException.DiskFullException full
                    && full.isFileUnchanged()
                    && !producerState.states().openTransactions().isEmpty()) {
                // Otherwise every marker could need a new segment.
                throw e;
            }
            // Part of the write may have reached the file. Sealing prevents overwriting it.
            active.seal(endOffset);
            throw e;
        }
        var baseOffset = -1L;
        var newEpochs = epochs;
        for (int i = 0; i < buffers.length; i++) {
            for (var batch : RecordBatches.in(buffers[i])) {
                baseOffset = baseOffset < 0 ? batch.baseOffset() : baseOffset;
                newEpochs = newEpochs.assign(batch.leaderEpoch(), batch.baseOffset());
                producerState.onBatch(batch, origin, i, nowMs);
            }
        }
        // Before the end offset rises, and so before the high watermark can pass a marker.
        producerState.onAppended(bytes, nowMs);
        epochs = newEpochs;
        endOffset = newEndOffset;
        segmentFactory.preallocateNext(active, config);
        return new AppendResult(baseOffset, newEndOffset, bytes, rolled);
    }

    /// Starts a new segment unless the active one can take `bytes` more, and returns whether it
    /// did.
    private boolean maybeRoll(int bytes, long nowMs) {
        var last = segments.last().orElse(null);
        if (last != null
                && !last.isSealed()
                && (ActiveSegmentFactory.hasCapacity(last, bytes, config, nowMs) || !mayRoll())) {
            return false;
        }
        try {
            if (last != null) {
                last.seal(endOffset);
                if (last.sizeBytes() == 0) {
                    // A write to a full disk left it empty. The new segment reuses its base offset.
                    removeLastSegment();
                } else if (producerState.isSnapshotDue(config.compaction().isEnabled())) {
                    producerState.addPendingSnapshot(endOffset);
                }
            }
            isCoveredByVolume = directory.groupFlusher().isAvailable();
            publish(segments.with(segmentFactory.create(endOffset, config, nowMs)));
            return true;
        } catch (LogException e) {
            throw lifecycle.failUnlessRetriable(e);
        }
    }

    /// Seals the last segment, if there is one, and queues a producer snapshot at the log end. The
    /// next append starts a new segment.
    void sealActiveSegment() {
        segments.last().ifPresent(last -> last.seal(endOffset));
        producerState.addPendingSnapshot(endOffset);
    }

    // Flushing

    /// Returns whether a flush would have nothing to write but a few batches of the active segment.
    /// An earlier segment is dirty only as long as the active one has never been flushed.
    boolean canJournalFlush() {
        return segments.last().filter(LogSegment::canJournalFlush).isPresent()
                && producerState.pendingSnapshots().isEmpty()
                && !stateFiles.hasUnstoredAbortedChunks()
                && !compactionFile.hasUnstoredOffsets();
    }

    /// Captures what a flush has to write. Performs no I/O.
    ///
    /// @return empty if everything is durable, a flush is in flight, or the log is not writable
    Optional<FlushTicket> beginFlush() {
        if (!lifecycle.isWritable() || flushInFlight != null) {
            return Optional.empty();
        }
        var dirty = segments.dirty();
        if (dirty.isEmpty() && durableEndOffset == endOffset) {
            return Optional.empty();
        }
        var parts =
                dirty.size() == 1
                        ? List.of(dirty.getFirst().beginFlush())
                        : dirty.stream().map(LogSegment::beginFlush).toList();
        var scope =
                new LogFlush.Scope(
                        generation,
                        endOffset,
                        parts,
                        segmentFactory.isDirectoryNew(),
                        epochs,
                        producerState.pendingSnapshots(),
                        canJournalFlush());
        if (scope.canJournal()) {
            stateFiles.beforeJournalFlush(epochs, durableEndOffset);
        }
        if (!compactionFile.isStored()
                && config.compaction().isEnabled()
                && OffsetGaps.isSlowToSearch(segments.all())) {
            // Otherwise the next start could not tell this log from one that has lost the file.
            compactionFile.requestFile();
        }
        var flush =
                new LogFlush(
                        scope,
                        files,
                        stateFiles,
                        compactionFile,
                        isCoveredByVolume && !directory.groupFlusher().isVolumeBusy());
        flushInFlight = flush;
        return Optional.of(flush);
    }

    /// Applies the result of a flush that has run.
    FlushResult completeFlush(FlushTicket ticket) {
        if (!(ticket instanceof LogFlush flush)) {
            throw new IllegalArgumentException(
                    "the flush ticket was not created by a partition log");
        }
        var error = flush.finish();
        if (flush == flushInFlight) {
            flushInFlight = null;
        }
        if (lifecycle.isClosed()) {
            return new FlushResult.Superseded();
        }
        var directoryFailure = directory.failure();
        if (directoryFailure.isPresent()) {
            return new FlushResult.Failed(lifecycle.fail(directoryFailure.get()));
        }
        if (flush.scope().generation() != generation) {
            // Even an error is ignored, because it concerns files that the log no longer has.
            return new FlushResult.Superseded();
        }
        if (error != null) {
            return LogWritabilityState.isRetriable(error)
                    ? new FlushResult.Rejected(error)
                    : new FlushResult.Failed(lifecycle.fail(error));
        }
        if (flush.isJournaled()) {
            var part = flush.scope().parts().getFirst();
            part.segment().onJournaled(part);
            journaledSegment = part.segment();
        } else {
            onFilesFlushed(flush.scope());
        }
        durableEndOffset = Math.max(durableEndOffset, flush.endOffset());
        return new FlushResult.Durable(durableEndOffset);
    }

    private void onFilesFlushed(LogFlush.Scope scope) {
        scope.parts().forEach(part -> part.segment().onFlushed(part));
        segmentFactory.onFlushed(scope.directoryNew());
        producerState.onSnapshotsWritten(scope.snapshots());
        journaledSegment = null;
    }

    /// Begins a checkpoint of the start offset that a later truncation or reset supersedes.
    Optional<LogStartCheckpoint> beginStartOffsetCheckpoint() {
        return start.beginCheckpoint(stateFiles, generation);
    }

    // Truncating

    /// Removes the batches at and above `offset` and returns the new end offset. Blocks on disk
    /// I/O.
    ///
    /// After a retriable error, such as a full disk, the log is not writable and its end offset is
    /// where the truncation puts it. The call may then be repeated, because every step tolerates
    /// that an earlier attempt has done it.
    long truncateTo(long offset) {
        lifecycle.requireUsable();
        if (offset < start.offset()) {
            throw new IllegalArgumentException(
                    "cannot truncate to offset "
                            + offset
                            + ", which is below the log start offset "
                            + start.offset());
        }
        var pending = lifecycle.pendingOperation();
        if (pending == PendingOperation.RESET) {
            throw new IllegalStateException("cannot truncate the log while a reset is incomplete");
        }
        if (offset >= endOffset && pending == PendingOperation.NONE) {
            return endOffset;
        }
        try {
            try {
                truncate(Math.min(offset, endOffset), pending == PendingOperation.TRUNCATION);
            } catch (LogException.CorruptLogException corruption) {
                if (!tryRepair(corruption)) {
                    throw corruption;
                }
                truncate(Math.min(offset, endOffset), true);
            }
            lifecycle.finishOperation();
            return endOffset;
        } catch (LogException e) {
            throw lifecycle.failUnlessRetriable(e);
        }
    }

    private void truncate(long offset, boolean isRetry) {
        lifecycle.beginOperation(PendingOperation.TRUNCATION);
        var all = segments.all();
        if (!all.isEmpty()) {
            var target = all.get(segments.floor(offset));
            if (!SegmentReader.hasIntactHeadersAt(files.context(), target, offset)) {
                // Otherwise a corrupt offset would misplace the truncation, and a corrupt epoch
                // would become part of the new checksum.
                repairHeaders(target);
            }
            var point = SegmentReader.findTruncationPoint(files.context(), target, offset);
            beginGeneration(point.offset());
            while (segments.last().filter(s -> s.baseOffset() >= point.offset()).isPresent()) {
                removeLastSegment();
            }
            if (segments.last().filter(last -> last == target).isPresent()
                    && point.offset() < target.endOffset()) {
                target.truncateTo(point);
            }
        }
        var newEndOffset = endOffset;
        epochs = epochs.truncateFromEnd(newEndOffset);
        producerState.truncateTo(newEndOffset, segments.all(), isRetry, lastAppendMs);
        files.deleteProducerSnapshotsAbove(newEndOffset);
        stateFiles.write(generation, epochs, List.of());
        files.syncEntries(segmentFactory.isDirectoryNew());
    }

    /// Repairs the batch headers of the corrupt segment, and returns whether that succeeded. A
    /// truncation reads the batches below its offset, and a batch with a corrupt length hides those
    /// after it until its original length is restored.
    private boolean tryRepair(LogException.CorruptLogException corruption) {
        return segments.all().stream()
                .filter(segment -> segment.path().equals(corruption.path()))
                .anyMatch(this::repairHeaders);
    }

    private boolean repairHeaders(LogSegment segment) {
        var isRepaired =
                SegmentRepair.repair(
                        files, segment, epochs, durableEndOffset, config.indexIntervalBytes());
        return BatchLengthRepair.repair(files.context(), segment) || isRepaired;
    }

    /// Removes all segments and restarts the log at `startOffset` with the given state. Blocks on
    /// disk I/O. Like [#truncateTo], it may be repeated after a retriable error.
    void resetTo(
            long startOffset,
            LeaderEpochHistory newEpochs,
            ProducerStates newProducers,
            long purgeOffset) {
        lifecycle.requireUsable();
        if (newProducers.mapEndOffset() != startOffset
                || !newEpochs.truncateFromEnd(startOffset + 1).equals(newEpochs)) {
            throw new IllegalArgumentException(
                    "cannot reset the log to offset "
                            + startOffset
                            + ": the producer state or the epoch history is for a different"
                            + " offset");
        }
        try {
            reset(startOffset, newEpochs, newProducers);
            // Last, because the old segments need the old value for as long as they exist.
            compactionFile.resetOffsets(purgeOffset);
            lifecycle.finishOperation();
        } catch (LogException e) {
            throw lifecycle.failUnlessRetriable(e);
        }
    }

    private void reset(
            long startOffset, LeaderEpochHistory newEpochs, ProducerStates newProducers) {
        lifecycle.beginOperation(PendingOperation.RESET);
        beginGeneration(0);
        while (!segments.all().isEmpty()) {
            removeLastSegment();
        }
        segmentFactory.ensureDirectory();
        files.deleteProducerSnapshotsAbove(-1);
        epochs = newEpochs;
        var snapshot = producerState.resetTo(newProducers);
        stateFiles.write(generation, newEpochs, List.of(snapshot));
        files.writeLogStart(startOffset);
        files.syncEntries(true);
        start.completeReset(startOffset);
        endOffset = startOffset;
        durableEndOffset = startOffset;
    }

    /// Lowers the end offsets and starts a new generation. A flush that was begun earlier no longer
    /// counts as having made anything durable.
    private void beginGeneration(long newEndOffset) {
        generation++;
        flushInFlight = null;
        producerState.dropSnapshotsAbove(newEndOffset);
        stateFiles.beginGeneration(generation);
        compactionFile.beginGeneration(newEndOffset);
        endOffset = Math.min(endOffset, newEndOffset);
        durableEndOffset = Math.min(durableEndOffset, newEndOffset);
        directory.recoveryPoints().lower(partition, newEndOffset);
    }

    // Removing and replacing segments

    private void removeLastSegment() {
        var last = segments.last().orElseThrow();
        last.runExclusively(
                () -> {
                    var renamed = files.renameForDeletion(last.baseOffset());
                    publish(segments.withoutLast());
                    last.retire(Optional.of(renamed));
                });
    }

    /// Removes the first segment, which must lie below the checkpointed start offset.
    void removeFirstSegment() {
        var first = segments.all().getFirst();
        try {
            // A crash can undo the removal, and the journal frees the frames of a removed segment.
            first.flushJournaled();
            first.runExclusively(
                    () -> {
                        var renamed = files.renameExpired(first.baseOffset());
                        publish(segments.withoutFirst());
                        first.retire(Optional.of(renamed));
                    });
        } catch (LogException e) {
            throw lifecycle.failUnlessRetriable(e);
        }
    }

    /// Replaces consecutive segments with the one that compaction wrote for them. Any disk error
    /// makes the log fail.
    void replaceCompactedSegments(CompactionTask.PendingSwap ready) {
        var replaced = ready.replaced();
        try {
            // All of them must still be in the log. This is checked before any file is renamed.
            segments.requireAll(replaced);
            compactionFile.markSwapStarted();
            // From here on, their file names belong to other segments.
            replaced.forEach(segment -> segment.runExclusively(segment.sidecar()::retire));
            var compacted = ready.cleaned().install(files);
            publish(segments.replaced(replaced, compacted));
            replaced.getFirst().retire(Optional.empty());
            for (var segment : replaced.subList(1, replaced.size())) {
                var renamed = files.renameExpired(segment.baseOffset());
                segment.retire(Optional.of(renamed));
            }
            compactionFile.markSwapApplied();
        } catch (LogException e) {
            throw lifecycle.fail(e);
        }
    }

    // Closing

    /// Seals the active segment and flushes it with a producer snapshot, on the calling thread.
    ///
    /// @throws LogException if the flush fails
    void flushForClose() {
        if (endOffset == start.offset() || isSmallAndDurable()) {
            return;
        }
        sealActiveSegment();
        flushInFlight = null;
        var ticket = beginFlush().orElse(null);
        if (ticket == null) {
            return;
        }
        ticket.run();
        switch (completeFlush(ticket)) {
            case FlushResult.Durable _ -> {
                // Nothing is left to do.
            }
            case FlushResult.Rejected(var cause) -> throw cause;
            case FlushResult.Failed(var cause) -> throw cause;
            case FlushResult.Superseded _ ->
                    throw new IllegalStateException(
                            "the log was truncated while it was being closed");
        }
    }

    /// Returns whether the last segment is durable and so small that scanning it during the next
    /// recovery costs less than writing the files that would avoid the scan.
    private boolean isSmallAndDurable() {
        return durableEndOffset == endOffset
                && producerState.pendingSnapshots().isEmpty()
                && segments.last()
                        .filter(last -> last.sizeBytes() <= SMALL_SEGMENT_BYTES && last.isDurable())
                        .isPresent();
    }

    void tryStoreJournaledEpochs() {
        stateFiles.tryStoreJournaledEpochs();
    }

    /// Marks the log as closed and releases its files. Flushes only the batches that are in the
    /// journal, which cannot flush a released segment.
    void closeWithoutFlush() {
        lifecycle.markClosed();
        stateFiles.close();
        producerState.close();
        try {
            segments.all().forEach(LogSegment::flushJournaled);
        } catch (LogException _) {
            // Either the directory has failed and keeps its journal, or the file was not open, and
            // so was flushed already.
        }
        segmentFactory.close();
        countSegments(0);
        segments.all().forEach(segment -> segment.retire(Optional.empty()));
    }

    /// Returns the task that restores the given retained segments. The log must be closed.
    ClosedLogRestorer restorerOf(List<LogSegment> lost) {
        return new ClosedLogRestorer(
                directory.recoveryPoints(),
                partition,
                files,
                config,
                start,
                epochs,
                stateFiles.storedEpochsEndOffset(),
                durableEndOffset,
                endOffset,
                lost);
    }
}
