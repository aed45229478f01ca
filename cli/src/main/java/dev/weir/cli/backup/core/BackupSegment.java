// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.util.regex.Pattern;

/// Describes one segment file of a backup. Only the first `sizeBytes` bytes belong to the backup.
/// The file may be longer, because a later backup run appends to the same file.
///
/// Appending, instead of starting a new file in each run, keeps frequent runs from multiplying the
/// files. A segment does end at each corrupt range, so that a later run can insert the repaired
/// batches without rewriting a file (ADR 0033).
///
/// @param file the file's name in the `segments` directory
/// @param endOffset the offset after the last batch in those bytes
/// @param checksum a running checksum over the headers of all batches in those bytes
/// @param newestTimestampMs the highest [#timestampMs] of their batches that have records, or
///   `Long.MIN_VALUE` if none has; null if an older release of Weir wrote any of them
public record BackupSegment(
        String file,
        long sizeBytes,
        long endOffset,
        int checksum,
        @Nullable Long newestTimestampMs) {
    /// The pattern of file names: the topic ID, the partition, the first offset and a random
    /// number.
    public static final Pattern FILE_NAME =
            Pattern.compile("[0-9a-f]{32}-\\d+-\\d{20}-[0-9a-f]{16}\\.log");

    /// Rejects names that could refer to a file outside the backup.
    public BackupSegment {
        if (!FILE_NAME.matcher(file).matches()) {
            throw new IllegalArgumentException("invalid segment file name");
        }
    }

    /// Creates a segment whose timestamps are unknown.
    public BackupSegment(String file, long sizeBytes, long endOffset, int checksum) {
        this(file, sizeBytes, endOffset, checksum, null);
    }

    /// Returns whether a batch has records that a restore writes.
    public static boolean hasRecords(RecordBatch batch) {
        return batch.recordCount() > 0 && !batch.isControl();
    }

    /// Returns the time from which `retention.ms` counts for a batch, in milliseconds since the
    /// Unix epoch, or `Long.MAX_VALUE` if the batch has no timestamps.
    public static long timestampMs(RecordBatch batch) {
        return batch.maxTimestampMs() < 0 ? Long.MAX_VALUE : batch.maxTimestampMs();
    }
}
