// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.compaction.CompactionConfig;

import java.util.concurrent.TimeUnit;

/// What one partition's log is told about itself.
///
/// @param segmentBytes a segment rolls before it would grow past this; `segment.bytes`
/// @param segmentMs a segment rolls this long after its first append; `segment.ms`
/// @param indexIntervalBytes bytes of batches between two index entries
/// @param syncPreallocation whether the zeros ahead of the head are flushed as soon as they are
///   written. It makes each flush of batches cheaper, and everything is written to the disk twice:
///   worth it where somebody waits for flushes (docs/adr/0014). Never a matter of what is durable
/// @param retention what may be removed from the start
/// @param compaction whether only the last record of each key stays
public record LogConfig(
        int segmentBytes,
        long segmentMs,
        int indexIntervalBytes,
        boolean syncPreallocation,
        RetentionPolicy retention,
        CompactionConfig compaction) {

    /// 256 MiB, 7 days, 4 KiB; keeps everything.
    public static final LogConfig DEFAULT =
            new LogConfig(256 << 20, TimeUnit.DAYS.toMillis(7), 4 << 10);

    /// For a log whose flushes are waited for, and that keeps everything.
    public LogConfig(int segmentBytes, long segmentMs, int indexIntervalBytes) {
        this(
                segmentBytes,
                segmentMs,
                indexIntervalBytes,
                true,
                RetentionPolicy.FOREVER,
                CompactionConfig.OFF);
    }

    /// Refuses what no log can work with.
    public LogConfig {
        if (segmentBytes < 1 || segmentMs < 1 || indexIntervalBytes < 1) {
            throw new IllegalArgumentException(
                    "segmentBytes %d, segmentMs %d, indexIntervalBytes %d: all must be positive"
                            .formatted(segmentBytes, segmentMs, indexIntervalBytes));
        }
    }
}
