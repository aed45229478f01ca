// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.List;

/// A snapshot of a leader's local log. All end offsets are exclusive.
///
/// @param startOffset the first offset on the disk, whether or not it is deleted
/// @param deletedEndOffset the end of the records deleted on request
/// @param stableOffset the last stable offset, which is the end of the records that may be uploaded
/// @param diverges whether the log lacks the last record of the remote log
/// @param uncleanEpoch the last leader epoch that began with an unclean election, or 0
/// @param segments in offset order; the first ones may be below the start offset
public record LocalLogView(
        long startOffset,
        long deletedEndOffset,
        long stableOffset,
        long endOffset,
        boolean diverges,
        int uncleanEpoch,
        List<Segment> segments) {

    /// @param maxTimestampMs -1 if no record has a timestamp
    public record Segment(long baseOffset, long endOffset, long sizeBytes, long maxTimestampMs) {}

    /// Returns a lower bound of the bytes from `offset` on: the size of the whole segments.
    long minBytesFrom(long offset) {
        return segments.stream()
                .filter(each -> each.baseOffset >= offset)
                .mapToLong(Segment::sizeBytes)
                .sum();
    }

    /// Estimates the bytes between two offsets, as if the records of a segment had equal sizes.
    public long estimateBytes(long fromOffset, long toOffset) {
        long bytes = 0;
        for (var each : segments) {
            long offsets =
                    Math.min(toOffset, each.endOffset) - Math.max(fromOffset, each.baseOffset);
            if (offsets > 0) {
                bytes +=
                        (long)
                                Math.ceil(
                                        (double) each.sizeBytes
                                                * (double) offsets
                                                / (double) (each.endOffset - each.baseOffset));
            }
        }
        return bytes;
    }

    /// Returns the first offset that remains readable if `limit` applies to this log alone.
    long retainedStartOffset(RetentionLimit limit, long expiryWallMs) {
        long start = Math.max(startOffset, deletedEndOffset);
        long remainingBytes = minBytesFrom(0);
        for (var each : segments) {
            remainingBytes -= each.sizeBytes;
            if (each.endOffset > stableOffset) {
                break;
            }
            if (each.endOffset <= start
                    || limit.expiryMs(each.maxTimestampMs) <= expiryWallMs
                    || limit.isReachedBy(remainingBytes)) {
                start = Math.max(start, each.endOffset);
            } else if (each.maxTimestampMs >= 0) {
                // A segment without timestamps expires with the next one that has some.
                break;
            }
        }
        return start;
    }
}
