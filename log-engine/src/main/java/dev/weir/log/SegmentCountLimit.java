// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.segment.SegmentList;

import java.util.concurrent.atomic.AtomicLong;

/// Limits the number of segments in one data directory, because each segment uses heap memory.
///
/// With a small `segment.ms`, every append could roll a new segment. When the directory nears its
/// limit, the logs with the most segments therefore postpone rolling until their active segment
/// reaches [#LARGE_SEGMENT_BYTES], regardless of their configuration. Appends are never rejected. A
/// log that has only a few small segments may always roll, because retention and compaction depend
/// on rolling.
///
/// Thread-safe.
public final class SegmentCountLimit {

    /// The heap for one segment, without its index entries.
    public static final int SEGMENT_HEAP_BYTES = 2 << 10;

    /// A segment of this size may always roll. The size of the disk limits their number.
    static final int LARGE_SEGMENT_BYTES = 128 << 20;

    /// The segments of a log that are part of the memory of its replica.
    private static final int UNCOUNTED_SEGMENTS = 2;

    /// A log may have this many times the number of segments that remain free.
    private static final int SHARE_FACTOR = 4;

    private final long maxSegments;
    private final AtomicLong count = new AtomicLong();

    SegmentCountLimit(long limitBytes) {
        maxSegments = limitBytes / SEGMENT_HEAP_BYTES;
    }

    /// Returns how many of a log's segments count towards the limit.
    static int countOf(SegmentList segments) {
        return Math.max(0, segments.all().size() - UNCOUNTED_SEGMENTS);
    }

    /// @param change negative if segments were removed
    void add(int change) {
        count.addAndGet(change);
    }

    /// Returns whether a log may have more segments, however small they are.
    boolean isWithinShare(SegmentList segments) {
        int counted = countOf(segments);
        return counted == 0 || counted < SHARE_FACTOR * (maxSegments - count.get());
    }

    /// Returns whether a log may seal its active segment, which is the last of `segments`.
    boolean mayRoll(SegmentList segments) {
        var all = segments.all();
        return isWithinShare(segments)
                || all.subList(all.size() - UNCOUNTED_SEGMENTS - 1, all.size()).stream()
                        .anyMatch(segment -> segment.sizeBytes() >= LARGE_SEGMENT_BYTES);
    }
}
