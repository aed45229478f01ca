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

    long segmentBytes() {
        return Math.max(1, Math.min(MAX_SEGMENT_BYTES, retentionBytes / TARGET_SEGMENT_COUNT));
    }
}
