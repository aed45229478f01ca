// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BatchFingerprint;
import dev.weir.cli.backup.core.BatchFingerprint.Continuity;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.client.ClientException;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;
import dev.weir.record.RecordLimits;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Brings the backup of one partition up to date.
///
/// Every attempt first reads the last backed-up batch again to check that the cluster's log still
/// continues from it. A change of leader starts a new attempt. One thread at a time runs the task,
/// and any thread may read its progress.
final class PartitionBackupTask {
    /// The number of bytes after which progress is made durable.
    private static final long FLUSH_BYTES = 8 << 20;

    private static final long TRANSACTION_POLL_NS = 100_000_000;

    private final WeirClient client;
    private final BackupDirectory directory;
    private final BackupListener listener;
    private final TopicBackup topic;
    private final TopicPartition partition;
    private final boolean isOversized;
    private final AtomicLong copiedBytes = new AtomicLong();

    /// The state that is flushed to disk.
    private volatile PartitionBackup state;

    /// The offset up to which this run copies, exclusive.
    private long targetOffset;

    /// Whether a transaction was open below the end offset when that was captured.
    private boolean hasOpenTransaction;

    /// Whether the state comes from an earlier run, as opposed to a copy that this run began.
    private boolean isContinued;

    private @Nullable BackupSegmentWriter writer;

    /// The last appended batch, which may not be flushed yet.
    private @Nullable BatchFingerprint lastBatch;

    /// Creates a task that continues from the state that `topic` has for the partition.
    ///
    /// @param isOversized whether to copy the partition again to drop its overwritten records
    PartitionBackupTask(
            WeirClient client,
            BackupDirectory directory,
            BackupListener listener,
            TopicBackup topic,
            int partition,
            boolean isOversized) {
        this.client = client;
        this.directory = directory;
        this.listener = listener;
        this.topic = topic;
        this.partition = new TopicPartition(topic.name(), partition);
        this.isOversized = isOversized;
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

    /// Fixes the offset at which this run ends, so that it ends even while producers write.
    void captureEndOffset() {
        try (var reader = client.storedBatchReader(partition, topic.id())) {
            var bounds = reader.bounds();
            targetOffset = bounds.highWatermark();
            hasOpenTransaction = bounds.lastStableOffset() < targetOffset;
        }
    }

    /// Waits until the transactions below the captured end offset have ended. If one is still open
    /// at the deadline, this run ends before it.
    ///
    /// @param deadlineNs a value of [System#nanoTime]
    private void awaitTransactions(StoredBatchReader reader, long deadlineNs) {
        var bounds = reader.bounds();
        while (bounds.lastStableOffset() < Math.min(targetOffset, bounds.highWatermark())) {
            if (System.nanoTime() - deadlineNs >= 0) {
                listener.onWarning(
                        "%s: a transaction is open at offset %d, so the records from there on are left to the next backup; see 'weir transaction list'"
                                .formatted(partition, bounds.lastStableOffset()));
                targetOffset = bounds.lastStableOffset();
                return;
            }
            LockSupport.parkNanos(TRANSACTION_POLL_NS);
            bounds = reader.bounds();
        }
    }

    /// Copies the partition up to the captured end offset.
    ///
    /// @param transactionDeadlineNs the value of [System#nanoTime] until which to wait for open
    ///   transactions
    /// @throws ClientException if the cluster fails; calling the method again resumes
    void copy(long transactionDeadlineNs) {
        try (var reader = client.storedBatchReader(partition, topic.id())) {
            if (hasOpenTransaction) {
                awaitTransactions(reader, transactionDeadlineNs);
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
        if (bounds.highWatermark() < state.endOffset()) {
            onDiverged();
        }
        skipDeleted(bounds.logStartOffset());
        targetOffset = Math.min(targetOffset, bounds.lastStableOffset());
        var unconfirmed = state.lastBatch();
        long nextOffset = state.endOffset();
        if (unconfirmed == null && nextOffset >= targetOffset) {
            return true;
        }
        reader.seek(unconfirmed == null ? nextOffset : nextOffset - 1);
        var chunk = reader.next();
        int leaderEpoch = chunk.leaderEpoch();
        if (unconfirmed != null
                && !continuesFrom(unconfirmed, RecordBatch.at(chunk.batches(), 0))) {
            return false;
        }
        while (true) {
            for (var batch : RecordBatches.in(chunk.batches())) {
                if (batch.nextOffset() > nextOffset && nextOffset < targetOffset) {
                    if (!accept(batch, nextOffset, chunk.lastStableOffset())) {
                        return false;
                    }
                    nextOffset = batch.nextOffset();
                }
            }
            if (nextOffset >= targetOffset) {
                return true;
            }
            chunk = reader.next();
            if (chunk.leaderEpoch() != leaderEpoch) {
                return false;
            }
        }
    }

    private void skipDeleted(long logStartOffset) {
        if (isContinued && logStartOffset > state.endOffset()) {
            listener.onWarning(
                    "%s: offsets %d to %d were deleted from the cluster before they were backed up"
                            .formatted(partition, state.endOffset(), logStartOffset - 1));
        }
        state = state.startingAt(logStartOffset);
        if (state.segments().isEmpty()) {
            closeWriter();
        }
    }

    /// Returns whether the backup can be extended after `last`. Clears the state if it cannot.
    private boolean continuesFrom(BatchFingerprint last, RecordBatch found) {
        requireIntact(found);
        var continuity = last.compareWith(BatchFingerprint.of(found));
        // Divergence is checked before the size, because a log that has lost records is small too.
        if (continuity == Continuity.DIVERGED) {
            onDiverged();
            return false;
        }
        if (continuity == Continuity.UNKNOWN || (isOversized && isContinued)) {
            restartFrom(state.cleared(topic.capturedAtMs()));
            return false;
        }
        return true;
    }

    private void onDiverged() {
        listener.onWarning(
                "%s has diverged from the backup before offset %d, for example in an unclean election: copying it again"
                        .formatted(partition, state.endOffset()));
        restartFrom(state.diverged(topic.capturedAtMs()));
    }

    private void restartFrom(PartitionBackup cleared) {
        closeWriter();
        state = cleared;
        isContinued = false;
    }

    /// Appends a batch, or returns `false` if the partition must be copied from its start instead.
    private boolean accept(RecordBatch batch, long expectedOffset, long lastStableOffset) {
        requireIntact(batch);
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
            targetOffset = Math.max(targetOffset, lastStableOffset);
        }
        var segment = writerFor(batch);
        segment.append(batch);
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

    private void requireIntact(RecordBatch batch) {
        var result =
                BatchValidator.checkStored(
                        batch.buffer(), batch.position(), RecordLimits.MAX_BATCH_BYTES);
        if (!(result instanceof BatchValidationResult.Valid)) {
            throw new BackupException(
                    "cannot back up %s: the cluster returned a corrupt batch at offset %d: see 'weir explain partition %s %d', or skip the topic with --exclude"
                            .formatted(
                                    partition,
                                    batch.baseOffset(),
                                    partition.topic(),
                                    partition.partition()));
        }
    }

    private BackupSegmentWriter writerFor(RecordBatch batch) {
        if (writer == null) {
            var segments = state.segments();
            writer =
                    segments.isEmpty()
                                    || segments.getLast().sizeBytes()
                                            >= BackupSegmentWriter.SEGMENT_BYTES
                            ? BackupSegmentWriter.create(
                                    directory,
                                    topic.id(),
                                    partition.partition(),
                                    batch.baseOffset())
                            : BackupSegmentWriter.resume(directory, segments.getLast());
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
