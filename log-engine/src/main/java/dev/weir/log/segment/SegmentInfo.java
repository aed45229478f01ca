// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.nio.file.Path;
import java.util.List;

/// An immutable description of one log segment: its file, offset range, size and maximum timestamp.
///
/// @param file the `.log` file
/// @param baseOffset the lowest offset that the segment can contain
/// @param endOffset the end offset, exclusive
/// @param sizeBytes the size of the batches, excluding preallocated space
/// @param maxTimestampMs the maximum timestamp, or -1 if there is none
/// @param sealed whether the segment no longer accepts appends
public record SegmentInfo(
        Path file,
        long baseOffset,
        long endOffset,
        long sizeBytes,
        long maxTimestampMs,
        boolean sealed) {

    /// Estimates the size of the records at and above `offset`, as if all records of a segment had
    /// the same size.
    public static long estimateBytesFrom(List<SegmentInfo> segments, long offset) {
        long bytes = 0;
        for (var segment : segments) {
            long count = segment.endOffset - Math.max(offset, segment.baseOffset);
            if (count > 0) {
                bytes +=
                        (long)
                                Math.ceil(
                                        (double) segment.sizeBytes
                                                * count
                                                / (segment.endOffset - segment.baseOffset));
            }
        }
        return bytes;
    }
}
