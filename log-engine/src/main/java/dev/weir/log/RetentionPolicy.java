// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.segment.SegmentInfo;

import java.util.List;

/// How long a log keeps what it holds. Segments go as a whole, oldest first.
///
/// @param ageMs a segment may go once its newest record is older than this; `retention.ms`; -1:
///   never
/// @param bytes the oldest segment may go while what is left without it is at least this large;
///   `retention.bytes`; -1: never
public record RetentionPolicy(long ageMs, long bytes) {

    /// Keeps everything.
    public static final RetentionPolicy FOREVER = new RetentionPolicy(-1, -1);

    /// Refuses what has no meaning.
    public RetentionPolicy {
        if (ageMs < -1 || bytes < -1) {
            throw new IllegalArgumentException("ageMs " + ageMs + ", bytes " + bytes);
        }
    }

    /// Returns the leading segments that this retention would delete at the wall time `nowMs` if
    /// all records were committed.
    ///
    /// @param segments lowest first
    public List<SegmentInfo> expiredSegments(List<SegmentInfo> segments, long nowMs) {
        long start = startOffset(segments, Long.MIN_VALUE, Long.MAX_VALUE, nowMs);
        return segments.stream().takeWhile(segment -> segment.endOffset() <= start).toList();
    }

    /// Where a log may begin now. Decides only.
    ///
    /// @param segments lowest first
    /// @param deletedEndOffset exclusive end of what somebody had deleted, however young it is
    /// @param limitOffset exclusive: no segment that reaches above it may go
    /// @param nowMs wall time
    /// @return the end of the last segment that may go; `Long.MIN_VALUE` if none may
    long startOffset(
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
            } // Else none of its records has a time: it goes with the first old one after it.
        }
        return start;
    }
}
