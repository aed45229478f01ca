// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionBacklog;
import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.compaction.UncertainAborts;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.retention.RetentionScope;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/// Decides when a partition's old segments are deleted or compacted. [SegmentedLog] then changes
/// the segment list.
///
/// A segment is deleted only if it lies below the checkpointed start offset (see [LogStartState]),
/// whether retention or a request to delete records moved that offset. No segment is deleted while
/// a compaction is running, so no compaction begins while a segment can be deleted.
///
/// Not thread-safe: used only by the log's writer. A [CompactionTask] runs concurrently on another
/// thread.
final class LogCleanupPlanner {

    /// Limits the work of one call, because removing a segment renames two files.
    private static final int MAX_REMOVALS_PER_CALL = 8;

    private static final long RETAIN_FOREVER_MS = Long.MAX_VALUE;

    /// The delay after a compaction that did not succeed.
    private static final long COMPACTION_BACKOFF_MS = 10 * 60 * 1_000;

    /// The delay if a coordinator's log lacked the space, which another compaction may have taken
    /// briefly. Its appends may be waiting for the space that only a compaction frees.
    private static final long RESERVE_BACKOFF_MS = 10_000;

    private final SegmentedLog log;
    private final ProducerStateManager producerState;
    private final LogStartState start;
    private final LogWritabilityState lifecycle;
    private final PartitionFiles files;
    private final CompactionCheckpoint compactionFile;
    private final LogScrubber scrubber;
    private final long maxOffsetMapBytes;

    /// The wall-clock time of the first retention check with a trusted clock, or 0. No segment
    /// without timestamps counts as older, because the log may have been opened while the clock was
    /// behind.
    private long firstRetentionCheckMs;

    private @Nullable CompactionTask runningCompaction;
    private long earliestCompactionMs = Long.MIN_VALUE;

    /// The description of the corruption that ended the last pass, if any.
    private @Nullable String lastCorruption;

    /// Whether a repair ends the wait for [#earliestCompactionMs].
    private boolean isAwaitingRepair;

    /// See [CompactionTask#hasRemainder], for the last pass that made progress.
    private volatile boolean hasRemainder;

    /// See [CompactionTask#remainingTombstoneOffset], for the same pass.
    private volatile long remainingTombstoneOffset = Long.MAX_VALUE;

    /// Whether the running pass may remove tombstones. Otherwise it cannot tell what blocks them.
    private boolean isPurgingTombstones;

    /// See [CompactionTask#blockingBatchOffset], for the last complete pass that could tell, or -1.
    private volatile long blockingBatchOffset = -1;

    LogCleanupPlanner(
            SegmentedLog log,
            ProducerStateManager producerState,
            LogStartState start,
            LogWritabilityState lifecycle,
            PartitionFiles files,
            LogScrubber scrubber,
            long maxOffsetMapBytes) {
        this.log = log;
        this.producerState = producerState;
        this.start = start;
        this.lifecycle = lifecycle;
        this.files = files;
        this.scrubber = scrubber;
        this.maxOffsetMapBytes = maxOffsetMapBytes;
        this.compactionFile = log.compactionFile();
    }

    /// Returns the earliest wall-clock time at which a segment can expire or be deleted, or
    /// [Long#MAX_VALUE]. Thread-safe.
    long nextDeletionMs(RetentionScope scope, long nowMs) {
        var first =
                log.segments().all().stream()
                        .filter(segment -> segment.baseOffset() < segment.endOffset())
                        .findFirst()
                        .orElse(null);
        if (start.needsCheckpoint() || (first != null && first.endOffset() <= start.offset())) {
            return nowMs;
        }
        long ageMs = policy(scope).ageMs();
        if (first == null || ageMs < 0 || first.endOffset() > scope.limitOffset()) {
            return Long.MAX_VALUE;
        }
        // The age of a segment without timestamps depends on the times of the checks.
        return scope.usesTimestamp(first.maxTimestampMs(), nowMs)
                ? saturatedSum(first.maxTimestampMs(), ageMs)
                : nowMs;
    }

    /// Returns the retention that applies to the local log. Thread-safe.
    RetentionPolicy policy(RetentionScope scope) {
        return scope.usesLocalRetention()
                ? log.config().localRetention()
                : log.config().retention();
    }

    /// Returns the earliest wall-clock time at which a compaction, or the sealing of a segment for
    /// it, can become due, or [Long#MAX_VALUE]. Every rule that depends on the time must be covered
    /// here, because an idle log is not checked before that time. Thread-safe.
    long nextCompactionMs(long nowMs) {
        var config = log.config().compaction();
        if (isReserveLow() || !backlog(nowMs).isEmpty()) {
            return nowMs;
        }
        long nextMs = Long.MAX_VALUE;
        if (!config.isEnabled()) {
            return nextMs;
        }
        for (var segment : log.segments().all()) {
            if (config.hasMaxLag()
                    && segment.sizeBytes() > 0
                    && segment.endOffset() > compactionFile.cleanedEndOffset()) {
                nextMs = Math.min(nextMs, saturatedSum(segment.createdMs(), config.maxLagMs()));
            }
            nextMs = Math.min(nextMs, minLagEndMs(segment.maxTimestampMs(), nowMs));
            nextMs = Math.min(nextMs, minLagEndMs(segment.createdMs(), nowMs));
        }
        return Math.min(nextMs, minLagEndMs(log.lastAppendMs(), nowMs));
    }

    /// Returns when `min.compaction.lag.ms` ends after a time, or [Long#MAX_VALUE] if it has ended.
    private long minLagEndMs(long timeMs, long nowMs) {
        long endMs = saturatedSum(timeMs, log.config().compaction().minLagMs());
        return endMs > nowMs ? endMs : Long.MAX_VALUE;
    }

    private static long saturatedSum(long timeMs, long durationMs) {
        return timeMs > Long.MAX_VALUE - durationMs ? Long.MAX_VALUE : timeMs + durationMs;
    }

    // Deletion

    /// Returns the end offset of the leading segments that have no record timestamps and were last
    /// appended to more than `retention.ms` ago, or 0 if there are none.
    ///
    /// Kafka uses the file's modification time for such segments. That time is not stored here, so
    /// an upper bound is used: when a later segment was created, or else when the log was last
    /// appended to or opened.
    long expiredEndWithoutTimestamps(RetentionScope scope, long nowMs) {
        long retentionMs = policy(scope).ageMs();
        long endWithoutTimestamps = 0;
        long expiredEnd = 0;
        if (firstRetentionCheckMs == 0) {
            firstRetentionCheckMs = nowMs;
        }
        if (retentionMs < 0 || nowMs - firstRetentionCheckMs <= retentionMs) {
            return 0;
        }
        for (var segment : log.segments().all()) {
            // Recovered and compacted segments have no creation time.
            if (segment.createdMs() > 0 && nowMs - segment.createdMs() > retentionMs) {
                expiredEnd = endWithoutTimestamps;
            }
            if (scope.usesTimestamp(segment.maxTimestampMs(), nowMs)) {
                break;
            }
            endWithoutTimestamps = segment.endOffset();
        }
        return nowMs - log.lastAppendMs() > retentionMs ? endWithoutTimestamps : expiredEnd;
    }

    /// Removes a limited number of the segments below the checkpointed start offset, oldest first.
    ///
    /// @return whether more segments can be removed
    boolean removeExpiredSegments() {
        for (var removed = 0; removed < MAX_REMOVALS_PER_CALL; removed++) {
            if (!canRemoveFirstSegment()) {
                return false;
            }
            log.removeFirstSegment();
        }
        return canRemoveFirstSegment();
    }

    /// Returns whether the first segment is below the log start offset, but still needs a flush.
    boolean isRemovalAwaitingFlush() {
        var all = log.segments().all();
        return !all.isEmpty()
                && all.getFirst().sizeBytes() > 0
                && all.getFirst().endOffset() <= start.offset()
                && all.getFirst().isDirty();
    }

    /// A segment that still needs a flush stays until that flush has completed.
    private boolean canRemoveFirstSegment() {
        if (!lifecycle.isWritable()
                || runningCompaction != null
                || log.segments().all().isEmpty()) {
            return false;
        }
        var first = log.segments().all().getFirst();
        var isEmpty = first.baseOffset() == first.endOffset();
        return !isEmpty && first.endOffset() <= start.checkpointedOffset() && !first.isDirty();
    }

    // Compaction

    /// Returns whether a compacted log has a sealed segment that still needs a flush.
    boolean isCompactionAwaitingFlush() {
        return log.config().compaction().isEnabled()
                && log.segments().dirty().stream()
                        .anyMatch(segment -> segment.isSealed() && segment.sizeBytes() > 0);
    }

    /// Seals the active segment if it is overdue for compaction, and returns whether it did.
    boolean sealIfOverdue(long nowMs) {
        return sealIf(active -> isOverdue(active, nowMs));
    }

    /// Seals the active segment if it has batches and is due, and returns whether it did.
    boolean sealIf(Predicate<LogSegment> isDue) {
        var active = log.segments().last().orElse(null);
        if (active == null
                || active.isSealed()
                || active.sizeBytes() == 0
                || !lifecycle.isWritable()
                || !isDue.test(active)
                || !log.mayRoll()) {
            return false;
        }
        log.sealActiveSegment();
        return true;
    }

    /// Begins a compaction if one is due. See [PartitionLog#beginCompaction] for the parameters.
    Optional<CompactionTask> beginCompaction(
            long limitOffset,
            long nowMs,
            boolean mayRemoveTombstones,
            UncertainAborts uncertainAborts,
            BooleanSupplier mayBegin,
            IntConsumer throttle) {
        var due = segmentsDueForCompaction(limitOffset, nowMs);
        if (due.isEmpty() || !mayBegin.getAsBoolean()) {
            return Optional.empty();
        }
        var retained = tryRetainAll(due);
        if (retained.isEmpty()) {
            return Optional.empty();
        }
        var config = log.config();
        var tombstoneRetentionMs =
                mayRemoveTombstones ? config.compaction().deleteRetentionMs() : RETAIN_FOREVER_MS;
        var run =
                new CompactionTask(
                        files,
                        compactionFile,
                        new CompactionTask.Parameters(
                                retained,
                                maxOffsetMapBytes,
                                log.mergedSegmentBytes(),
                                config.indexIntervalBytes(),
                                tombstoneRetentionMs,
                                producerState.states().lastOffsets(),
                                producerState.states().hasTransactions()
                                        ? Optional.of(producerState.aborted())
                                        : Optional.empty(),
                                uncertainAborts,
                                usesReserve()
                                        ? WritePriority.STATE_COMPACTION
                                        : WritePriority.NORMAL,
                                nowMs,
                                throttle));
        runningCompaction = run;
        isPurgingTombstones = mayRemoveTombstones;
        return Optional.of(run);
    }

    /// Returns the segments that a compaction would process, or none if it is not yet worthwhile.
    private List<LogSegment> segmentsDueForCompaction(long limitOffset, long nowMs) {
        var config = log.config().compaction();
        var mayBegin =
                runningCompaction == null
                        && lifecycle.isWritable()
                        && (nowMs >= earliestCompactionMs
                                || (isAwaitingRepair && !scrubber.isCorrupt()))
                        && !canRemoveFirstSegment();
        if (!config.isEnabled() || !mayBegin) {
            return List.of();
        }
        var producers = producerState.states();
        if (producers.abortedStartOffset() > start.checkpointedOffset()) {
            // Aborted records below the log start would count as committed, and a crash could still
            // bring them back.
            return List.of();
        }
        long stableOffset = producers.stableOffset(limitOffset);
        var segments =
                sealedSegmentsBeyondMinLag(nowMs).stream()
                        .takeWhile(
                                segment ->
                                        !segment.isDirty() && segment.endOffset() <= stableOffset)
                        .toList();
        return backlogOf(segments, nowMs).isEmpty() ? List.of() : segments;
    }

    /// See [PartitionLog#compactionBacklog]. Thread-safe.
    CompactionBacklog backlog(long nowMs) {
        return log.config().compaction().isEnabled()
                ? backlogOf(sealedSegmentsBeyondMinLag(nowMs), nowMs)
                : CompactionBacklog.NONE;
    }

    /// See [PartitionLog#blockingBatchOffset]. Thread-safe.
    OptionalLong blockingBatchOffset() {
        long offset = blockingBatchOffset;
        // Retention or a truncation may have removed the batch since the pass.
        var all = log.segments().all();
        boolean isInLog =
                !all.isEmpty()
                        && offset >= all.getFirst().baseOffset()
                        && offset < compactionFile.cleanedEndOffset();
        return isInLog && log.config().compaction().isEnabled()
                ? OptionalLong.of(offset)
                : OptionalLong.empty();
    }

    /// See [PartitionLog#isCompactionCatchingUp]. A deadline does not count, because a short
    /// `max.compaction.lag.ms` would then cause one pass after another at any write rate.
    boolean isCatchingUp(long nowMs) {
        long bytes = backlog(nowMs).bytes();
        long totalBytes = log.segments().all().stream().mapToLong(LogSegment::sizeBytes).sum();
        return hasRemainder || (bytes > log.config().segmentBytes() && 2 * bytes >= totalBytes);
    }

    private CompactionBacklog backlogOf(List<LogSegment> segments, long nowMs) {
        var firstDirtyOffset =
                Math.min(compactionFile.cleanedEndOffset(), remainingTombstoneOffset);
        var totalBytes = 0L;
        var newBytes = 0L;
        var hasOverdue = false;
        for (var segment : segments) {
            totalBytes += segment.sizeBytes();
            if (segment.endOffset() > firstDirtyOffset) {
                newBytes += segment.sizeBytes();
                hasOverdue |= isOverdue(segment, nowMs);
            }
        }
        // A compaction reads all of these bytes, so it waits until half of them are new.
        boolean isDue = newBytes > 0 && (hasOverdue || hasRemainder || 2 * newBytes >= totalBytes);
        return isDue
                ? new CompactionBacklog(newBytes, firstDirtyOffset, segments.getLast().endOffset())
                : CompactionBacklog.NONE;
    }

    /// Whether `max.compaction.lag.ms` has passed since the segment's first append. That time is
    /// not stored, so a recovered segment counts as overdue: compacting early keeps the deadline. A
    /// log that uses the disk's reserve is also overdue while that is low.
    private boolean isOverdue(LogSegment segment, long nowMs) {
        var config = log.config().compaction();
        return (config.hasMaxLag() && nowMs - segment.createdMs() >= config.maxLagMs())
                || isReserveLow();
    }

    /// Returns whether the log uses its disk's reserve, and more than a quarter of that is gone.
    /// Thread-safe.
    boolean isReserveLow() {
        return usesReserve() && files.context().disk().headroomBytes(WritePriority.COPY) < 0;
    }

    private boolean usesReserve() {
        return log.config().priority() != WritePriority.NORMAL;
    }

    /// Returns the leading segments that are sealed, and either compacted already or older than
    /// `min.compaction.lag.ms`.
    ///
    /// As in Kafka, a segment is as old as its highest timestamp. While that lies in the future,
    /// the time of the append counts instead, so that one record cannot stop compaction for years.
    private List<LogSegment> sealedSegmentsBeyondMinLag(long nowMs) {
        long minLagMs = log.config().compaction().minLagMs();
        var all = log.segments().all();
        long oldEndOffset = endOffsetAppendedBy(all, nowMs - minLagMs);
        var segments = new ArrayList<LogSegment>();
        for (var segment : all) {
            boolean isOld =
                    segment.maxTimestampMs() > nowMs
                            ? segment.endOffset() <= oldEndOffset
                            : nowMs - segment.maxTimestampMs() >= minLagMs;
            boolean isCompacted = segment.endOffset() <= compactionFile.cleanedEndOffset();
            // An empty segment was left by a full disk, and the next segment reuses its file name.
            if (segment.sizeBytes() == 0
                    || !segment.isSealed()
                    || (minLagMs > 0 && !isOld && !isCompacted)) {
                break;
            }
            segments.add(segment);
        }
        return segments;
    }

    /// Returns an offset below which all records were appended at or before a wall-clock time.
    /// Append times are not stored, so no record counts as older than the opening of the log.
    private long endOffsetAppendedBy(List<LogSegment> segments, long timeMs) {
        if (log.lastAppendMs() <= timeMs) {
            return Long.MAX_VALUE;
        }
        for (var segment : segments.reversed()) {
            if (segment.createdMs() > 0 && segment.createdMs() <= timeMs) {
                return segment.baseOffset();
            }
        }
        return 0;
    }

    /// Retains and returns all of the segments, or none if one of them cannot be retained.
    private static List<LogSegment> tryRetainAll(List<LogSegment> segments) {
        var retained = new ArrayList<LogSegment>();
        for (var segment : segments) {
            if (!segment.tryRetain()) {
                retained.forEach(LogSegment::release);
                return List.of();
            }
            retained.add(segment);
        }
        return retained;
    }

    /// Installs the segment that a compaction has prepared, or ends the compaction if there is
    /// none.
    ///
    /// @return whether the compaction must be run again
    boolean completeCompactionStep(CompactionTask run) {
        var ready = run.pendingSwap();
        if (ready == null) {
            runningCompaction = null;
            var failure = run.failure().orElse(null);
            if (run.madeProgress()) {
                hasRemainder = run.hasRemainder();
                remainingTombstoneOffset = run.remainingTombstoneOffset().orElse(Long.MAX_VALUE);
                if (isPurgingTombstones) {
                    blockingBatchOffset = run.blockingBatchOffset().orElse(-1);
                }
                producerState.onCompacted(compactionFile.state().cleanedEndOffset());
            }
            updateBackoff(run);
            if (failure != null && !lifecycle.isClosed() && !leavesLogUsable(failure)) {
                throw lifecycle.fail(failure);
            }
            return false;
        }
        if (lifecycle.isWritable() && compactionFile.isPlanned(ready.swap())) {
            log.replaceCompactedSegments(ready);
        } else {
            run.cancel();
        }
        return true;
    }

    private void updateBackoff(CompactionTask ended) {
        var failure = ended.failure().orElse(null);
        if (ended.madeProgress() || (failure == null && ended.wasCancelled())) {
            earliestCompactionMs = Long.MIN_VALUE;
        } else if (usesReserve() && failure instanceof LogException.DiskFullException) {
            earliestCompactionMs = ended.startedMs() + RESERVE_BACKOFF_MS;
        } else {
            earliestCompactionMs = ended.startedMs() + COMPACTION_BACKOFF_MS;
        }
        // The scrubber ignores corruption below the log start offset. A pass that fails on the
        // same bytes again therefore waits for the whole delay.
        var corruption =
                failure instanceof LogException.CorruptLogException ? failure.getMessage() : null;
        isAwaitingRepair = corruption != null && !corruption.equals(lastCorruption);
        lastCorruption = corruption;
    }

    /// A corrupt batch does not make the log fail: the compaction has left the log unchanged, and
    /// the corruption is reported to readers of that batch.
    private static boolean leavesLogUsable(LogException failure) {
        return LogWritabilityState.isRetriable(failure)
                || failure instanceof LogException.CorruptLogException;
    }
}
