// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// The backed-up records of one partition.
///
/// @param logStartOffset the first retained offset, inclusive. The first segment may begin earlier.
/// @param endOffset the end of the records, exclusive
/// @param segments the segments that hold the records, in offset order
/// @param lastBatch the last batch of the last segment, or `null` if there are no segments
/// @param syncedAtMs the start of the last backup run that copied the partition to its end, in
///   milliseconds since the Unix epoch. If no run has reached the end, it is the start of the run
///   that began the copy.
/// @param divergences how often the cluster's log was found to have diverged from the backup
/// @param leaderEpoch the leader epoch in which all batches were read; null if they were read in
///   several epochs, or the epoch is unknown
/// @param missing the offsets that could not be copied, in order; null if there are none. No
///   segment spans a missing range.
public record PartitionBackup(
        long logStartOffset,
        long endOffset,
        List<BackupSegment> segments,
        @Nullable BatchFingerprint lastBatch,
        long syncedAtMs,
        int divergences,
        @Nullable Integer leaderEpoch,
        @Nullable List<MissingRange> missing) {

    /// The size below which a compacted partition is not copied again just to save space.
    private static final long MIN_RECOPY_BYTES = 1 << 20;

    public PartitionBackup {
        segments = List.copyOf(segments);
        missing = missing == null || missing.isEmpty() ? null : List.copyOf(missing);
    }

    /// Creates a partition without missing ranges, whose leader epoch is unknown.
    public PartitionBackup(
            long logStartOffset,
            long endOffset,
            List<BackupSegment> segments,
            @Nullable BatchFingerprint lastBatch,
            long syncedAtMs,
            int divergences) {
        this(logStartOffset, endOffset, segments, lastBatch, syncedAtMs, divergences, null, null);
    }

    /// Returns a partition of which nothing is copied yet.
    public static PartitionBackup empty(long nowMs) {
        return new PartitionBackup(0, 0, List.of(), null, nowMs, 0);
    }

    /// Returns a partition of a tiered topic.
    ///
    /// @param remoteEndOffset the end of the uploaded records, exclusive
    /// @param endOffset the end of all records, exclusive
    public static PartitionBackup tiered(
            long logStartOffset, long remoteEndOffset, long endOffset, long nowMs) {
        long uploaded = Math.max(logStartOffset, remoteEndOffset);
        var partition =
                new PartitionBackup(
                        logStartOffset, Math.max(uploaded, endOffset), List.of(), null, nowMs, 0);
        return uploaded >= endOffset
                ? partition
                : partition.lacking(
                        new MissingRange(uploaded, endOffset, MissingRange.Cause.NOT_UPLOADED, ""));
    }

    /// Returns the end of the records of a tiered partition that are known to be uploaded,
    /// exclusive.
    public long uploadedEndOffset() {
        return Math.min(endOffset, firstMissingOffset());
    }

    /// Returns what can be restored of this tiered partition from the offsets that the bucket has
    /// now.
    ///
    /// @param remoteStartOffset inclusive; 0 if the bucket has no manifest
    /// @param remoteEndOffset exclusive; 0 if the bucket has no manifest
    /// @param damaged the unreadable ranges in between, in order
    public PartitionBackup foundInBucket(
            long remoteStartOffset, long remoteEndOffset, List<MissingRange> damaged) {
        long start = Math.max(logStartOffset, remoteStartOffset);
        long end = Math.max(start, remoteEndOffset);
        var ranges = new ArrayList<>(with(segments, damaged).without(0, start));
        if (end < uploadedEndOffset()) {
            ranges.add(
                    new MissingRange(
                            end,
                            uploadedEndOffset(),
                            MissingRange.Cause.NOT_IN_BUCKET,
                            "the bucket had them at the last backup, so they have since expired or"
                                    + " been deleted"));
            if (start == end) {
                // An empty partition can continue after the missing offsets, instead of using them
                // again.
                start = uploadedEndOffset();
                end = start;
            }
        }
        ranges.addAll(without(0, end));
        return new PartitionBackup(start, end, List.of(), null, syncedAtMs, 0, null, ranges);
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
                divergences,
                leaderEpoch,
                without(0, offset));
    }

    /// Undoes [#startingAt]: returns this partition with the records of an earlier state, from
    /// `offset` (inclusive) on. Requires that this one [has the other records][#hasRecordsOf].
    public PartitionBackup precededBy(PartitionBackup old, long offset) {
        var files = segments.stream().map(BackupSegment::file).collect(Collectors.toSet());
        var earlier = old.startingAt(offset);
        var all = new ArrayList<>(earlier.segments);
        all.removeIf(each -> files.contains(each.file()));
        all.addAll(segments);
        var ranges =
                new ArrayList<>(
                        earlier.without(
                                Math.min(earlier.endOffset, logStartOffset), Long.MAX_VALUE));
        ranges.addAll(missingRanges());
        return new PartitionBackup(
                offset, endOffset, all, lastBatch, syncedAtMs, divergences, null, ranges);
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
                logStartOffset,
                segment.endOffset(),
                all,
                newLastBatch,
                syncedAtMs,
                divergences,
                leaderEpoch,
                missing);
    }

    /// Records that a run that started at `timeMs` has copied the partition to its end.
    public PartitionBackup syncedAt(long timeMs) {
        return new PartitionBackup(
                logStartOffset,
                endOffset,
                segments,
                lastBatch,
                timeMs,
                divergences,
                leaderEpoch,
                missing);
    }

    /// Records the epoch of the leader from which the next batches are read.
    public PartitionBackup readIn(int epoch) {
        Integer common =
                segments.isEmpty() || (leaderEpoch != null && leaderEpoch == epoch)
                        ? Integer.valueOf(epoch)
                        : null;
        return new PartitionBackup(
                logStartOffset,
                endOffset,
                segments,
                lastBatch,
                syncedAtMs,
                divergences,
                common,
                missing);
    }

    /// Returns the offsets that could not be copied, in order.
    public List<MissingRange> missingRanges() {
        return missing == null ? List.of() : missing;
    }

    /// Returns the first offset that could not be copied, or `Long.MAX_VALUE` if there is none.
    public long firstMissingOffset() {
        return missing == null ? Long.MAX_VALUE : missing.getFirst().fromOffset();
    }

    /// Adds a missing range after all others, and merges adjacent corrupt batches.
    public PartitionBackup lacking(MissingRange range) {
        var all = new ArrayList<>(missingRanges());
        if (!all.isEmpty()
                && all.getLast().cause() == range.cause()
                && all.getLast().limit() == range.fromOffset()) {
            all.add(range.from(all.removeLast().fromOffset()));
        } else {
            all.add(range);
        }
        return with(segments, all);
    }

    /// Forgets the missing ranges after the last batch, which a run is about to read again.
    public PartitionBackup withoutMissingTail() {
        return with(segments, without(endOffset, Long.MAX_VALUE));
    }

    /// Records that everything after the last batch is missing.
    ///
    /// @param detail the cluster's error
    public PartitionBackup unavailable(String detail) {
        return withoutMissingTail()
                .lacking(new MissingRange(endOffset, null, MissingRange.Cause.UNAVAILABLE, detail));
    }

    /// Records that the missing offsets from `fromOffset` (inclusive) to `toOffset` (exclusive)
    /// have been read.
    ///
    /// @param segment their batches, or null if the cluster no longer has any
    public PartitionBackup filled(long fromOffset, long toOffset, @Nullable BackupSegment segment) {
        var all = new ArrayList<>(segments);
        if (segment != null) {
            all.add(segment);
            all.sort(Comparator.comparingLong(BackupSegment::endOffset));
        }
        return with(all, without(fromOffset, toOffset));
    }

    private List<MissingRange> without(long fromOffset, long toOffset) {
        var rest = new ArrayList<MissingRange>();
        for (var range : missingRanges()) {
            if (fromOffset == toOffset
                    || range.limit() <= fromOffset
                    || range.fromOffset() >= toOffset) {
                rest.add(range);
                continue;
            }
            if (range.fromOffset() < fromOffset) {
                rest.add(range.upTo(fromOffset));
            }
            if (range.limit() > toOffset) {
                rest.add(range.from(toOffset));
            }
        }
        return rest;
    }

    private PartitionBackup with(List<BackupSegment> newSegments, List<MissingRange> newMissing) {
        return new PartitionBackup(
                logStartOffset,
                endOffset,
                newSegments,
                lastBatch,
                syncedAtMs,
                divergences,
                leaderEpoch,
                newMissing);
    }

    /// Returns whether this is a later state of the same log that has all records of `old`, except
    /// those below its log start offset.
    public boolean hasRecordsOf(PartitionBackup old) {
        var sizes =
                segments.stream()
                        .collect(Collectors.toMap(BackupSegment::file, BackupSegment::sizeBytes));
        return old.segments.stream()
                .allMatch(
                        each ->
                                divergences == old.divergences
                                        && (each.endOffset() <= logStartOffset
                                                || sizes.getOrDefault(each.file(), 0L)
                                                        >= each.sizeBytes()));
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
