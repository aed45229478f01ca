// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.retention.RetentionPolicy;

import java.util.concurrent.TimeUnit;

/// The configuration of one partition's log: segment rolling, indexing, retention and compaction.
///
/// @param segmentBytes the size that a segment may reach before it rolls (`segment.bytes`)
/// @param segmentMs the time after its first append at which a segment rolls (`segment.ms`)
/// @param indexIntervalBytes the number of bytes of batches between two index entries
/// @param syncPreallocation whether the zero-filled space preallocated in the active segment is
///   flushed as soon as it is written. This makes flushes of batches cheaper but writes every byte
///   to disk twice, so it pays off when producers wait for flushes (ADR 0014). It does not affect
///   durability.
/// @param retention when old segments are deleted
/// @param compaction whether and when the log is compacted
/// @param priority that of its appends on a full disk; above normal only for a coordinator's log
/// @param localRetention replaces `retention` while the partition has records in remote storage
public record LogConfig(
        int segmentBytes,
        long segmentMs,
        int indexIntervalBytes,
        boolean syncPreallocation,
        RetentionPolicy retention,
        CompactionConfig compaction,
        WritePriority priority,
        RetentionPolicy localRetention) {

    /// Segments of 256 MiB or 7 days, an index entry every 4 KiB, unlimited retention and no
    /// compaction.
    public static final LogConfig DEFAULT =
            new LogConfig(256 << 20, TimeUnit.DAYS.toMillis(7), 4 << 10);

    /// Creates a configuration with `syncPreallocation`, unlimited retention and no compaction.
    public LogConfig(int segmentBytes, long segmentMs, int indexIntervalBytes) {
        this(
                segmentBytes,
                segmentMs,
                indexIntervalBytes,
                true,
                RetentionPolicy.FOREVER,
                CompactionConfig.OFF);
    }

    /// Creates the configuration of a log with normal priority.
    public LogConfig(
            int segmentBytes,
            long segmentMs,
            int indexIntervalBytes,
            boolean syncPreallocation,
            RetentionPolicy retention,
            CompactionConfig compaction) {
        this(
                segmentBytes,
                segmentMs,
                indexIntervalBytes,
                syncPreallocation,
                retention,
                compaction,
                WritePriority.NORMAL);
    }

    /// Creates a configuration whose local retention equals its total retention.
    public LogConfig(
            int segmentBytes,
            long segmentMs,
            int indexIntervalBytes,
            boolean syncPreallocation,
            RetentionPolicy retention,
            CompactionConfig compaction,
            WritePriority priority) {
        this(
                segmentBytes,
                segmentMs,
                indexIntervalBytes,
                syncPreallocation,
                retention,
                compaction,
                priority,
                retention);
    }

    /// Returns a copy with another local retention.
    public LogConfig withLocalRetention(RetentionPolicy policy) {
        return new LogConfig(
                segmentBytes,
                segmentMs,
                indexIntervalBytes,
                syncPreallocation,
                retention,
                compaction,
                priority,
                policy);
    }

    /// Rejects non-positive sizes and times with an [IllegalArgumentException].
    public LogConfig {
        if (segmentBytes < 1 || segmentMs < 1 || indexIntervalBytes < 1) {
            throw new IllegalArgumentException(
                    "segmentBytes %d, segmentMs %d, indexIntervalBytes %d: all must be positive"
                            .formatted(segmentBytes, segmentMs, indexIntervalBytes));
        }
    }
}
