// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.cli.backup.core.PartitionBackup;
import dev.weir.cli.backup.core.TopicBackup;
import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Reads the segment files of a backup and checks all their checksums. It needs no cluster.
public final class BackupVerifier {
    private final BackupDirectory directory;
    private final BackupListener listener;
    private final AtomicLong readBytes = new AtomicLong();

    private record Part(TopicBackup topic, PartitionBackup partition) {}

    /// Creates a verifier for one use.
    ///
    /// @param directory closed by the caller
    public BackupVerifier(BackupDirectory directory, BackupListener listener) {
        this.directory = directory;
        this.listener = listener;
    }

    /// Verifies topics of the directory's manifest.
    ///
    /// @return one result per topic, in the same order
    /// @throws BackupException if a file is missing, truncated or corrupt
    public List<VerifiedTopic> verify(List<TopicBackup> topics) {
        var parts =
                topics.stream()
                        .flatMap(
                                topic ->
                                        topic.partitions().stream()
                                                .map(each -> new Part(topic, each)))
                        .toList();
        long totalBytes = topics.stream().mapToLong(TopicBackup::sizeBytes).sum();
        var results = new ConcurrentHashMap<String, VerifiedTopic>();
        ParallelTasks.run(
                parts,
                part -> results.merge(part.topic.label(), verify(part), VerifiedTopic::plus),
                _ ->
                        listener.onProgress(
                                "verified %,d of %,d MB"
                                        .formatted(
                                                readBytes.get() / 1_000_000,
                                                totalBytes / 1_000_000)));
        return topics.stream()
                .map(
                        topic ->
                                results.getOrDefault(
                                        topic.label(),
                                        new VerifiedTopic(topic, 0, 0, 0, 0, Long.MAX_VALUE)))
                .toList();
    }

    private VerifiedTopic verify(Part part) {
        long startOffset = part.partition.logStartOffset();
        long records = 0;
        long retainedBytes = 0;
        int maxBatchBytes = 0;
        long oldestMs = Long.MAX_VALUE;
        try (var reader = new BackupBatchReader(directory, part.partition.segments())) {
            for (var batch = reader.next(); batch != null; batch = reader.next()) {
                readBytes.addAndGet(batch.sizeBytes());
                if (batch.nextOffset() > startOffset && BackupSegment.hasRecords(batch)) {
                    records += countFrom(batch, startOffset);
                    retainedBytes += batch.sizeBytes();
                    maxBatchBytes = Math.max(maxBatchBytes, batch.sizeBytes());
                    oldestMs = Math.min(oldestMs, BackupSegment.timestampMs(batch));
                }
            }
        } catch (BackupException e) {
            throw new BackupException(
                    "topic %s: %s".formatted(part.topic.label(), e.getMessage()), e);
        }
        return new VerifiedTopic(
                part.topic, records, retainedBytes, retainedBytes, maxBatchBytes, oldestMs);
    }

    /// Counts a batch's records from an offset on. The result is an upper bound if the offset lies
    /// inside a compacted batch.
    private static long countFrom(RecordBatch batch, long offset) {
        return Math.min(batch.recordCount(), batch.nextOffset() - offset);
    }
}
