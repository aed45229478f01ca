// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.PartitionBatchCursor.Item;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.BatchFingerprint;
import dev.weir.cli.backup.core.BatchFingerprint.Continuity;
import dev.weir.cli.backup.core.MissingRange;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.client.ClientException;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigKeys;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Copies a partition's new records from the cluster to its backup.
///
/// The cluster's log may have diverged from the backup, for example after an unclean election. To
/// detect this, the task rereads the last backed-up batch from the cluster before copying, and
/// again after each leader change. The task does not decide whether previously backed-up data is
/// deleted; [BackupPruner] does.
///
/// After a divergence, the whole partition is copied again. Unclean elections are too rare to
/// justify a search for the offset at which the logs diverged.
///
/// One thread at a time runs the task, and any thread may read its progress.
final class PartitionBackupTask {
    /// The number of bytes after which progress is made durable.
    private static final long FLUSH_BYTES = 8 << 20;

    private static final long TRANSACTION_POLL_NS = 100_000_000;

    /// The number of corrupt ranges after which the rest of a partition is given up.
    private static final int MAX_MISSING_RANGES = 1_000;

    private final WeirClient client;
    private final BackupDirectory directory;
    private final BackupListener listener;
    private final TopicBackup topic;
    private final TopicPartition partition;
    private final boolean isOversized;
    private final boolean isPurged;
    private final PartitionBackup committed;
    private final TransactionSplitCheck splits;
    private final List<PartitionBackup> diverged = new CopyOnWriteArrayList<>();
    private final AtomicLong copiedBytes = new AtomicLong();

    /// The state that is flushed to disk.
    private volatile PartitionBackup state;

    /// The end of the partition after the group offsets were read, exclusive.
    private OptionalLong capturedEndOffset = OptionalLong.empty();

    /// The offset up to which this run copies, exclusive.
    private long targetOffset;

    private boolean hasFailed;

    /// Whether a transaction was open below the end offset when that was captured.
    private boolean hasOpenTransaction;

    /// Whether the state comes from an earlier run, as opposed to a copy that this run began.
    private boolean isContinued;

    private @Nullable BackupSegmentWriter writer;

    /// The last segment, if all its records are deleted and the next ones are appended to it
    /// anyway.
    private @Nullable BackupSegment purgedSegment;

    /// The last appended batch, which may not be flushed yet.
    private @Nullable BatchFingerprint lastBatch;

    /// Creates a task that continues from the state that `topic` has for the partition.
    ///
    /// @param committed the state in the last completed backup
    /// @param isOversized whether to copy the partition again to drop its overwritten records
    /// @param isPurged whether the backup already keeps removed records of the topic. If it is
    ///   purged between all runs, each of them would otherwise leave a small file behind
    PartitionBackupTask(
            WeirClient client,
            BackupDirectory directory,
            BackupListener listener,
            TopicBackup topic,
            int partition,
            PartitionBackup committed,
            boolean isOversized,
            boolean isPurged,
            TransactionSplitCheck splits) {
        this.client = client;
        this.directory = directory;
        this.listener = listener;
        this.topic = topic;
        this.partition = new TopicPartition(topic.name(), partition);
        this.committed = committed;
        this.isOversized = isOversized;
        this.isPurged = isPurged;
        this.splits = splits;
        this.state = topic.partitions().get(partition);
        this.isContinued = !state.segments().isEmpty();
    }

    TopicBackup topic() {
        return topic;
    }

    TopicPartition partition() {
        return partition;
    }

    PartitionBackup state() {
        return state;
    }

    long copiedBytes() {
        return copiedBytes.get();
    }

    /// Returns the states from which the cluster's log was found to have diverged, oldest first.
    List<PartitionBackup> divergedStates() {
        return List.copyOf(diverged);
    }

    /// Returns the end offset that this run has read, or empty if it could not.
    OptionalLong capturedEndOffset() {
        return capturedEndOffset;
    }

    boolean hasFailed() {
        return hasFailed;
    }

    /// Ends the task, and records the rest of the partition as missing.
    ///
    /// @param detail the cluster's error
    void fail(String detail) {
        hasFailed = true;
        // An unfinished second copy of a compacted partition has less than the first one.
        boolean isPartialCopy =
                !topic.isTiered()
                        && state.divergences() == committed.divergences()
                        && !state.hasRecordsOf(committed)
                        && state.endOffset() <= committed.endOffset();
        state = (isPartialCopy ? committed : state).unavailable(detail);
    }

    /// Fixes the offset at which this run ends, so that it ends even while producers write.
    void captureEndOffset() {
        try (var reader = client.storedBatchReader(partition, topic.id())) {
            var bounds = reader.bounds();
            targetOffset = bounds.highWatermark();
            capturedEndOffset = OptionalLong.of(targetOffset);
            hasOpenTransaction = bounds.lastStableOffset() < targetOffset;
            if (topic.isTiered()) {
                state =
                        PartitionBackup.tiered(
                                bounds.logStartOffset(),
                                state.uploadedEndOffset(),
                                targetOffset,
                                topic.capturedAtMs());
            }
        }
    }

    /// Waits until the transactions below `endOffset` have ended, or until the deadline.
    ///
    /// @param deadlineNs a value of [System#nanoTime]
    /// @return the last stable offset
    private static long awaitTransactions(
            StoredBatchReader reader, long endOffset, long deadlineNs) {
        var bounds = reader.bounds();
        while (bounds.lastStableOffset() < Math.min(endOffset, bounds.highWatermark())
                && System.nanoTime() - deadlineNs < 0) {
            LockSupport.parkNanos(TRANSACTION_POLL_NS);
            bounds = reader.bounds();
        }
        return bounds.lastStableOffset();
    }

    /// Returns whether a transaction that the run has copied may have records after the end of this
    /// partition's copy. Call it after all partitions are copied.
    ///
    /// @param transactionDeadlineNs as for [#copy]
    boolean mayContinueTransaction(long transactionDeadlineNs) {
        try (var reader = client.storedBatchReader(partition, topic.id())) {
            long endOffset = reader.bounds().highWatermark();
            if (endOffset <= state.endOffset()) {
                return false;
            }
            var cursor = new PartitionBatchCursor(reader, partition);
            cursor.seek(state.endOffset());
            return awaitTransactions(reader, endOffset, transactionDeadlineNs) < endOffset
                    || splits.mayContinueIn(cursor, endOffset);
        } catch (ClientException _) {
            return true;
        }
    }

    /// Copies the partition up to the captured end offset, unless its records stay in the bucket.
    ///
    /// @param transactionDeadlineNs the value of [System#nanoTime] until which to wait for open
    ///   transactions
    /// @throws ClientException if the cluster fails; calling the method again resumes
    void copy(long transactionDeadlineNs) {
        if (topic.isTiered()) {
            return;
        }
        try (var reader = client.storedBatchReader(partition, topic.id())) {
            if (hasOpenTransaction) {
                var _ = awaitTransactions(reader, targetOffset, transactionDeadlineNs);
            }
            boolean isComplete = false;
            while (!isComplete) {
                try {
                    isComplete = attempt(reader);
                } catch (ClientException e) {
                    flush();
                    throw e;
                }
                flush();
            }
            state = state.syncedAt(topic.capturedAtMs());
        } finally {
            closeWriter();
        }
    }

    /// Returns `false` if the copy must be attempted again from the current state.
    private boolean attempt(StoredBatchReader reader) {
        var bounds = reader.bounds();
        var cursor = new PartitionBatchCursor(reader, partition);
        if (bounds.lastStableOffset() < state.endOffset()) {
            onDiverged();
        }
        // The log start offset of a log that has diverged says nothing about the backup's records.
        var last = state.lastBatch();
        if (last != null
                && bounds.logStartOffset() < state.endOffset()
                && !confirm(cursor, last, bounds.lastStableOffset())) {
            return false;
        }
        state = state.withoutMissingTail();
        skipDeleted(bounds.logStartOffset());
        long endOffset = Math.min(capturedEndOffset.orElseThrow(), bounds.highWatermark());
        capturedEndOffset = OptionalLong.of(endOffset);
        targetOffset = Math.min(Math.max(targetOffset, endOffset), bounds.lastStableOffset());
        if (!append(cursor)) {
            return false;
        }
        flush();
        if (cursor.position() < endOffset) {
            state = state.lacking(MissingRange.openTransaction(cursor.position(), endOffset));
        }
        return fillMissing(cursor);
    }

    /// Compares the last backed-up batch with the first readable one from its offset on.
    private boolean confirm(
            PartitionBatchCursor cursor, BatchFingerprint last, long lastStableOffset) {
        cursor.seek(state.endOffset() - 1);
        while (cursor.position() < lastStableOffset) {
            switch (cursor.next()) {
                case Item.Batch(var batch) -> {
                    return continuesFrom(last, batch);
                }
                case Item.Corrupt _ -> {}
                case Item.LeaderChanged _ -> {
                    return false;
                }
            }
        }
        return true;
    }

    /// Copies the batches from the end of the backup to the target offset.
    private boolean append(PartitionBatchCursor cursor) {
        cursor.seek(state.endOffset());
        while (cursor.position() < targetOffset) {
            long expectedOffset = cursor.position();
            switch (cursor.next()) {
                case Item.Batch(var batch) -> {
                    if (!accept(batch, expectedOffset, cursor)) {
                        return false;
                    }
                }
                case Item.Corrupt(long fromOffset, long toOffset) ->
                        skipCorrupt(fromOffset, toOffset);
                case Item.LeaderChanged _ -> {
                    return false;
                }
            }
        }
        return true;
    }

    private void skipCorrupt(long fromOffset, long toOffset) {
        flush();
        closeWriter();
        if (state.missingRanges().size() >= MAX_MISSING_RANGES) {
            throw new ClientException.CorruptBatch(
                    partition,
                    fromOffset,
                    OptionalLong.empty(),
                    "the partition has more than %d corrupt ranges".formatted(MAX_MISSING_RANGES),
                    null);
        }
        state = state.lacking(MissingRange.corrupt(fromOffset, toOffset));
    }

    /// Reads the ranges again that earlier runs found corrupt, because the cluster may have
    /// repaired them.
    private boolean fillMissing(PartitionBatchCursor cursor) {
        for (var range : state.missingRanges()) {
            if (range.limit() <= Math.min(state.endOffset(), committed.endOffset())) {
                cursor.seek(range.fromOffset());
                while (cursor.position() < range.limit()) {
                    if (!fillSegment(cursor, range.limit())) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /// Copies batches into a new segment, up to `toOffset` or the next corrupt batch.
    private boolean fillSegment(PartitionBatchCursor cursor, long toOffset) {
        long fromOffset = cursor.position();
        long filledOffset = fromOffset;
        try (var segment =
                BackupSegmentWriter.create(
                        directory, topic.id(), partition.partition(), fromOffset)) {
            while (filledOffset < toOffset && !segment.isFull()) {
                var item = cursor.next();
                if (item instanceof Item.LeaderChanged) {
                    return false;
                }
                if (!(item instanceof Item.Batch(var batch))) {
                    break;
                }
                // An empty batch that a salvage wrote can extend beyond the range.
                if (batch.recordCount() > 0 && batch.nextOffset() <= toOffset) {
                    state = state.readIn(cursor.leaderEpoch());
                    segment.append(batch);
                    copiedBytes.addAndGet(batch.sizeBytes());
                }
                filledOffset = Math.min(toOffset, cursor.position());
            }
            state =
                    state.filled(
                            fromOffset,
                            filledOffset,
                            segment.unflushedBytes() > 0 ? segment.flush() : null);
        }
        return true;
    }

    private void skipDeleted(long logStartOffset) {
        if (isContinued && logStartOffset > state.endOffset()) {
            listener.onWarning(
                    "%s: offsets %d to %d were deleted from the cluster before they were backed up"
                            .formatted(partition, state.endOffset(), logStartOffset - 1));
        }
        if (isPurged && !state.segments().isEmpty()) {
            purgedSegment = state.segments().getLast();
        }
        state = state.startingAt(logStartOffset);
        if (state.segments().isEmpty()) {
            closeWriter();
        }
    }

    /// Returns whether the backup can be extended after `last`. Clears the state if it cannot.
    private boolean continuesFrom(BatchFingerprint last, RecordBatch found) {
        var continuity = last.compareWith(BatchFingerprint.of(found));
        // Divergence is checked before the size, because a log that has lost records is small too.
        if (continuity == Continuity.DIVERGED
                || (continuity == Continuity.UNKNOWN && !topic.isCompacted())) {
            onDiverged();
            return false;
        }
        if (continuity == Continuity.UNKNOWN || (isOversized && isContinued)) {
            restartFrom(state.cleared(topic.capturedAtMs()));
            return false;
        }
        if (!topic.isCompacted()
                && last.recordCount() > 0
                && (found.baseOffset() >= last.endOffset()
                        || found.recordCount() < last.recordCount())) {
            listener.onWarning(
                    "%s has lost records before offset %d, for example in a salvage: the backup keeps them; to read them, run 'weir backup restore BACKUP --topic %s --as NAME'"
                            .formatted(partition, last.endOffset(), topic.name()));
        }
        return true;
    }

    private void onDiverged() {
        listener.onWarning(
                "%s has diverged from the backup before offset %d, for example in an unclean election: copying it again"
                        .formatted(partition, state.endOffset()));
        if (!state.segments().isEmpty()) {
            diverged.add(state);
        }
        restartFrom(state.diverged(topic.capturedAtMs()));
    }

    private void restartFrom(PartitionBackup cleared) {
        closeWriter();
        state = cleared;
        purgedSegment = null;
        isContinued = false;
    }

    /// Appends a batch, or returns `false` if the partition must be copied from its start instead.
    private boolean accept(RecordBatch batch, long expectedOffset, PartitionBatchCursor cursor) {
        boolean lacksRecords =
                batch.baseOffset() > expectedOffset
                        || batch.recordCount() <= batch.lastOffsetDelta();
        if (lacksRecords && topic.isCompacted()) {
            long deleteRetentionMs =
                    Long.parseLong(
                            topic.effectiveConfig(ConfigKeys.DELETE_RETENTION_MS.name(), "0"));
            if (isContinued
                    && state.mayMissTombstones(System.currentTimeMillis(), deleteRetentionMs)) {
                restartFrom(state.cleared(topic.capturedAtMs()));
                return false;
            }
            // The records that replaced the removed ones may lie beyond the captured end offset.
            // Without them, their keys would be missing from the backup.
            targetOffset = Math.max(targetOffset, cursor.lastStableOffset());
        }
        state = state.readIn(cursor.leaderEpoch());
        var segment = writerFor(batch);
        segment.append(batch);
        splits.onCopied(batch);
        lastBatch = BatchFingerprint.of(batch);
        copiedBytes.addAndGet(batch.sizeBytes());
        if (segment.isFull()) {
            flush();
            closeWriter();
        } else if (segment.unflushedBytes() >= FLUSH_BYTES) {
            flush();
        }
        return true;
    }

    private BackupSegmentWriter writerFor(RecordBatch batch) {
        if (writer == null) {
            var last = state.segments().isEmpty() ? purgedSegment : state.segments().getLast();
            purgedSegment = null;
            writer =
                    last == null
                                    || last.sizeBytes() >= directory.tuning().resumableBytes()
                                    || !directory.isAppendable(last)
                                    || state.missingRanges().stream()
                                            .anyMatch(each -> each.limit() > state.endOffset())
                            ? BackupSegmentWriter.create(
                                    directory,
                                    topic.id(),
                                    partition.partition(),
                                    batch.baseOffset())
                            : BackupSegmentWriter.resume(directory, last);
        }
        return writer;
    }

    private void flush() {
        if (writer != null && lastBatch != null && writer.unflushedBytes() > 0) {
            state = state.extendedBy(writer.flush(), lastBatch);
        }
    }

    private void closeWriter() {
        if (writer != null) {
            writer.close();
            writer = null;
        }
    }
}
