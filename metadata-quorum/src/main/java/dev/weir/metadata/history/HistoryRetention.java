// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

/// How much of the past is kept.
///
/// @param retentionMs age, in milliseconds of wall time, up to which batches are kept
/// @param retentionBytes bytes on disk; the newest chapter is kept even if it alone is larger
public record HistoryRetention(long retentionMs, long retentionBytes) {

    /// A new chapter begins after this part of the time and of the bytes, so that dropping the
    /// oldest one drops about that much.
    private static final int TARGET_SEGMENT_COUNT = 8;

    private static final long MAX_SEGMENT_BYTES = 4L << 20;

    public HistoryRetention {
        if (retentionMs <= 0 || retentionBytes <= 0) {
            throw new IllegalArgumentException(
                    "keepMs " + retentionMs + ", keepBytes " + retentionBytes);
        }
    }

    long segmentMs() {
        return Math.max(1, retentionMs / TARGET_SEGMENT_COUNT);
    }

    long segmentBytes() {
        return Math.max(1, Math.min(MAX_SEGMENT_BYTES, retentionBytes / TARGET_SEGMENT_COUNT));
    }
}
