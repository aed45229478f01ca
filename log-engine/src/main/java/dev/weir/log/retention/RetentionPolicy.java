// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.retention;

import dev.weir.log.segment.SegmentInfo;

import java.util.List;

/// The time and size limits of a log's retention. Whole segments are deleted, oldest first.
///
/// @param ageMs a segment can be deleted once its newest record is older than this
///   (`retention.ms`); -1 for no limit
/// @param bytes the oldest segment can be deleted if the remaining segments are at least this large
///   (`retention.bytes`); -1 for no limit
public record RetentionPolicy(long ageMs, long bytes) {

    /// Unlimited retention.
    public static final RetentionPolicy FOREVER = new RetentionPolicy(-1, -1);

    /// Rejects values below -1 with an [IllegalArgumentException].
    public RetentionPolicy {
        if (ageMs < -1 || bytes < -1) {
            throw new IllegalArgumentException(
                    "retention limits must be at least -1: ageMs " + ageMs + ", bytes " + bytes);
        }
    }

    /// Returns the leading segments that this policy would delete at the wall-clock time `nowMs` if
    /// all records were committed.
    ///
    /// @param segments the log's segments, in offset order
    public List<SegmentInfo> expiredSegments(List<SegmentInfo> segments, long nowMs) {
        long start = startOffset(segments, Long.MIN_VALUE, Long.MAX_VALUE, nowMs);
        return segments.stream().takeWhile(segment -> segment.endOffset() <= start).toList();
    }

    /// Returns the end offset of the last segment that can be deleted, or `Long.MIN_VALUE` if there
    /// is none. Does not delete anything.
    ///
    /// @param segments the log's segments, in offset order
    /// @param deletedEndOffset the exclusive end of the records that can be deleted regardless of
    ///   their age
    /// @param limitOffset segments that extend beyond this exclusive limit are kept
    /// @param nowMs the wall-clock time
    public long startOffset(
            List<SegmentInfo> segments, long deletedEndOffset, long limitOffset, long nowMs) {
        var remainingBytes = segments.stream().mapToLong(SegmentInfo::sizeBytes).sum();
        var start = Long.MIN_VALUE;
        for (var segment : segments) {
            remainingBytes -= segment.sizeBytes();
            var isExpired =
                    ageMs >= 0
                            && segment.maxTimestampMs() >= 0
                            && nowMs - segment.maxTimestampMs() > ageMs;
            var exceedsSize = bytes >= 0 && remainingBytes >= bytes;
            var isDeleted = segment.endOffset() <= deletedEndOffset;
            if (segment.endOffset() > limitOffset) {
                return start;
            }
            if (isExpired || exceedsSize || isDeleted) {
                start = segment.endOffset();
            } else if (ageMs < 0 || segment.maxTimestampMs() >= 0) {
                return start;
            } // Otherwise the segment has no timestamps. It is deleted with the first expired
            // segment after it.
        }
        return start;
    }
}
