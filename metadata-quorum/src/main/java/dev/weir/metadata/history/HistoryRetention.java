// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

/// The retention limits of the metadata history.
///
/// @param retentionMs how long batches are kept, in milliseconds of wall-clock time
/// @param retentionBytes the maximum size on disk; the newest segment is kept even if it alone is
///   larger
public record HistoryRetention(long retentionMs, long retentionBytes) {

    /// Segments roll at this fraction (1/n) of the retention time or size, so that deleting the
    /// oldest one removes only about that share of the history.
    private static final int TARGET_SEGMENT_COUNT = 8;

    private static final long MAX_SEGMENT_BYTES = 4L << 20;

    public HistoryRetention {
        if (retentionMs <= 0 || retentionBytes <= 0) {
            throw new IllegalArgumentException(
                    "history retention must be positive, but retentionMs="
                            + retentionMs
                            + " and retentionBytes="
                            + retentionBytes);
        }
    }

    long segmentMs() {
        return Math.max(1, retentionMs / TARGET_SEGMENT_COUNT);
    }

    /// Returns the size of the batches at which a segment ends. Each segment starts with a whole
    /// image, so the segments of a large cluster are longer. Otherwise writing images would cost
    /// far more than the changes between them.
    long segmentBytes(long imageBytes) {
        long usualBytes = Math.clamp(retentionBytes / TARGET_SEGMENT_COUNT, 1, MAX_SEGMENT_BYTES);
        return Math.max(usualBytes, Math.min(imageBytes, retentionBytes / 2));
    }
}
