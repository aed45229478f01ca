// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.copy.CopiedBatches;
import dev.weir.client.AdminResults;
import dev.weir.client.StartPosition;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;

import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/// Writes the records of one partition from a backup to the cluster.
///
/// Each batch carries its original offset, and the cluster accepts it only if that offset is the
/// partition's log end offset. A retry therefore cannot store a batch twice.
///
/// The partition may already hold records, for example from an interrupted restore. Before it
/// continues, the task checks that they match the backup, to detect writes by another client.
///
/// One thread at a time runs the task, and any thread may read its progress.
final class PartitionRestoreTask {
    /// The number of bytes after which the task waits for acknowledgements. It bounds how much has
    /// to be compared after a failure.
    private static final long FLUSH_BYTES = 8 << 20;

    private final WeirClient client;
    private final BackupDirectory directory;
    private final TopicPartition partition;
    private final String topicId;
    private final PartitionBackup backup;
    private final AtomicLong restoredBytes = new AtomicLong();
    private long writtenBytes;

    /// The offset below which the cluster is known to have the backup's records.
    private long confirmedOffset;

    /// @param topicId the ID of the topic in the target cluster
    PartitionRestoreTask(
            WeirClient client,
            BackupDirectory directory,
            TopicPartition partition,
            String topicId,
            PartitionBackup backup) {
        this.client = client;
        this.directory = directory;
        this.partition = partition;
        this.topicId = topicId;
        this.backup = backup;
    }

    TopicPartition partition() {
        return partition;
    }

    /// Returns the size of the batches that are known to be in the cluster.
    long restoredBytes() {
        return restoredBytes.get();
    }

    /// Returns the size of the batches that this task wrote and saw acknowledged. Call it only
    /// after the task has finished.
    long writtenBytes() {
        return writtenBytes;
    }

    /// Checks that the partition holds a prefix of the backup. Changes nothing.
    ///
    /// @throws BackupException if it holds any other record
    void compare() {
        try (var reader = client.storedBatchReader(partition, topicId)) {
            var bounds = reader.bounds();
            if (bounds.highWatermark() > backup.endOffset()) {
                throw differsAt(backup.endOffset());
            }
            if (bounds.logStartOffset() > backup.logStartOffset()) {
                throw differsAt(backup.logStartOffset());
            }
            confirmedOffset =
                    Math.clamp(confirmedOffset, bounds.logStartOffset(), bounds.highWatermark());
            if (confirmedOffset < bounds.highWatermark()) {
                compareBatches(reader, bounds.highWatermark());
            }
        }
    }

    private void compareBatches(StoredBatchReader reader, long endOffset) {
        reader.seek(confirmedOffset);
        try (var source = new RestoreBatchSource(directory, backup, confirmedOffset)) {
            while (confirmedOffset < endOffset) {
                for (var found : RecordBatches.in(reader.next().batches())) {
                    var expected = source.next();
                    if (expected == null || !hasSameRecords(RecordBatch.at(expected, 0), found)) {
                        throw differsAt(confirmedOffset);
                    }
                    confirmedOffset = found.nextOffset();
                    restoredBytes.addAndGet(found.sizeBytes());
                }
            }
        }
    }

    private static boolean hasSameRecords(RecordBatch expected, RecordBatch found) {
        return found.baseOffset() == expected.baseOffset()
                && found.nextOffset() == expected.nextOffset()
                && found.baseTimestampMs() == expected.baseTimestampMs()
                && found.records().equals(expected.records());
    }

    private BackupException differsAt(long offset) {
        return new BackupException(
                "%s differs from the backup at offset %d, so another client has changed it during the restore: stop that client, delete the topic, and restore again"
                        .formatted(partition, offset));
    }

    /// Writes the missing batches, and sets the log start offset.
    ///
    /// @throws ClientException if the cluster fails; calling the method again resumes
    void restore() {
        compare();
        try (var source = new RestoreBatchSource(directory, backup, confirmedOffset);
                var writer = client.offsetPreservingWriter(partition)) {
            long unconfirmedBytes = 0;
            for (var batch = source.next(); batch != null; batch = source.next()) {
                long endOffset = CopiedBatches.nextOffset(batch);
                unconfirmedBytes += batch.remaining();
                writer.send(partition, batch);
                if (unconfirmedBytes >= FLUSH_BYTES || endOffset == backup.endOffset()) {
                    writer.flush();
                    confirmedOffset = endOffset;
                    writtenBytes += unconfirmedBytes;
                    restoredBytes.addAndGet(unconfirmedBytes);
                    unconfirmedBytes = 0;
                }
            }
        }
        if (backup.logStartOffset() > 0) {
            var before = Map.of(partition, StartPosition.at(backup.logStartOffset()));
            var failure =
                    AdminResults.failure(client.admin().deleteRecords(before).getPartitions(0));
            if (failure != null) {
                throw failure;
            }
        }
    }
}
