// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The backed-up records of one partition.
///
/// @param logStartOffset the first retained offset, inclusive. The first segment may begin earlier.
/// @param endOffset the end of the records, exclusive
/// @param segments in offset order
/// @param lastBatch the last batch of the last segment, or `null` if there are no segments
/// @param syncedAtMs the start of the last run that copied the partition to its end or, if there is
///   none, of the run that began to copy it; in milliseconds since the Unix epoch
/// @param divergences how often the cluster's log was found to have diverged from the backup
public record PartitionBackup(
        long logStartOffset,
        long endOffset,
        List<BackupSegment> segments,
        @Nullable BatchFingerprint lastBatch,
        long syncedAtMs,
        int divergences) {

    /// The size below which a compacted partition is not copied again just to save space.
    private static final long MIN_RECOPY_BYTES = 1 << 20;

    public PartitionBackup {
        segments = List.copyOf(segments);
    }

    /// Returns a partition of which nothing is copied yet.
    public static PartitionBackup empty(long nowMs) {
        return new PartitionBackup(0, 0, List.of(), null, nowMs, 0);
    }

    /// Returns the size of the batches.
    public long sizeBytes() {
        return segments.stream().mapToLong(BackupSegment::sizeBytes).sum();
    }

    /// Follows the cluster's log start offset, and drops the segments that lie entirely before it.
    public PartitionBackup startingAt(long offset) {
        if (offset <= logStartOffset) {
            // Replicas apply retention independently, so a new leader may have older records.
            return this;
        }
        var kept = segments.stream().filter(each -> each.endOffset() > offset).toList();
        return new PartitionBackup(
                offset,
                Math.max(endOffset, offset),
                kept,
                kept.isEmpty() ? null : lastBatch,
                syncedAtMs,
                divergences);
    }

    /// Drops all records, so that the partition is copied again.
    public PartitionBackup cleared(long nowMs) {
        return new PartitionBackup(0, 0, List.of(), null, nowMs, divergences);
    }

    /// Like [#cleared], for a log that has diverged.
    public PartitionBackup diverged(long nowMs) {
        return new PartitionBackup(0, 0, List.of(), null, nowMs, divergences + 1);
    }

    /// Adds a segment, or replaces the last one by a longer part of the same file.
    public PartitionBackup extendedBy(BackupSegment segment, BatchFingerprint newLastBatch) {
        var all = new ArrayList<>(segments);
        if (!all.isEmpty() && all.getLast().file().equals(segment.file())) {
            all.removeLast();
        }
        all.add(segment);
        return new PartitionBackup(
                logStartOffset, segment.endOffset(), all, newLastBatch, syncedAtMs, divergences);
    }

    /// Records that a run that started at `timeMs` has copied the partition to its end.
    public PartitionBackup syncedAt(long timeMs) {
        return new PartitionBackup(
                logStartOffset, endOffset, segments, lastBatch, timeMs, divergences);
    }

    /// Returns whether compaction may have removed a tombstone that this backup has not seen. If
    /// the backup were only extended, a restore would bring back the deleted key.
    public boolean mayMissTombstones(long nowMs, long deleteRetentionMs) {
        return !segments.isEmpty()
                && (nowMs < syncedAtMs || nowMs - syncedAtMs >= deleteRetentionMs);
    }

    /// Returns whether compaction has shrunk the cluster's log to less than half of this backup.
    public boolean isOversized(long clusterBytes) {
        return sizeBytes() > MIN_RECOPY_BYTES && sizeBytes() / 2 > clusterBytes;
    }
}
