// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.journal.JournalConfig;

/// The resource limits of one data directory: preallocated space, memory mappings, open files, heap
/// and the journal.
///
/// @param maxPreallocatedBytes the maximum space preallocated for the active segments of all logs
/// @param maxMappings the maximum number of memory mappings, which count towards `vm.max_map_count`
/// @param maxMappedBytes the maximum total size of the sealed segments that stay mapped; older
///   segments are read through file channels
/// @param maxOpenFiles the maximum number of open files; others are reopened on demand
/// @param initialStepBytes the size of the first preallocation step of a segment file; the step
///   doubles up to [#maxStepBytes]
/// @param maxStepBytes the size of the largest preallocation step
/// @param maxSegmentHeapBytes the heap for segments (see [SegmentCountLimit]), and the same amount
///   again for their indexes (see [dev.weir.log.segment.IndexMemoryLimit])
/// @param maxOffsetMapBytes the native memory for the keys of a compaction pass, which ends early
///   if they do not fit
/// @param journal the sizes of the write-ahead journal
public record LogDirectoryConfig(
        long maxPreallocatedBytes,
        int maxMappings,
        long maxMappedBytes,
        int maxOpenFiles,
        int initialStepBytes,
        int maxStepBytes,
        long maxSegmentHeapBytes,
        long maxOffsetMapBytes,
        JournalConfig journal) {

    private static final long DEFAULT_SEGMENT_HEAP_BYTES = 16 << 20;

    /// Enough for about 600,000 keys.
    private static final long DEFAULT_OFFSET_MAP_BYTES = 12 << 20;

    /// 1 GiB of preallocated space, 8,192 mappings, 4 GiB of mapped sealed segments, 1,024 open
    /// files, and steps from 64 KiB to 2 MiB. Larger steps cost more than they save (ADR 0012).
    public static final LogDirectoryConfig DEFAULT =
            new LogDirectoryConfig(
                    1L << 30,
                    8_192,
                    4L << 30,
                    1_024,
                    64 << 10,
                    2 << 20,
                    DEFAULT_SEGMENT_HEAP_BYTES,
                    DEFAULT_OFFSET_MAP_BYTES,
                    JournalConfig.DEFAULT);

    /// Creates the limits of a directory without a journal.
    public LogDirectoryConfig(
            long maxPreallocatedBytes,
            int maxMappings,
            long maxMappedBytes,
            int maxOpenFiles,
            int initialStepBytes,
            int maxStepBytes) {
        this(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                maxOpenFiles,
                initialStepBytes,
                maxStepBytes,
                DEFAULT_SEGMENT_HEAP_BYTES,
                DEFAULT_OFFSET_MAP_BYTES,
                JournalConfig.DISABLED);
    }

    /// Rejects invalid limits with an [IllegalArgumentException].
    public LogDirectoryConfig {
        if (maxPreallocatedBytes < 0 || maxMappings < 0 || maxMappedBytes < 0) {
            throw new IllegalArgumentException(
                    "maxPreallocatedBytes, maxMappings and maxMappedBytes must not be negative");
        }
        if (maxOpenFiles < 1) {
            throw new IllegalArgumentException(
                    "maxOpenFiles must be at least 1, but is " + maxOpenFiles);
        }
        if (initialStepBytes < 1 || maxStepBytes < initialStepBytes) {
            throw new IllegalArgumentException(
                    "initialStepBytes "
                            + initialStepBytes
                            + " must be between 1 and maxStepBytes "
                            + maxStepBytes);
        }
    }

    /// Returns the limits for each of several directories that share the process-wide limits on
    /// mappings, open files and memory equally. Each gets at least the default
    /// [#maxOffsetMapBytes].
    public LogDirectoryConfig dividedAmong(int directories) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings / directories,
                maxMappedBytes / directories,
                Math.max(1, maxOpenFiles / directories),
                initialStepBytes,
                maxStepBytes,
                maxSegmentHeapBytes / directories,
                Math.max(DEFAULT_OFFSET_MAP_BYTES, maxOffsetMapBytes / directories),
                journal);
    }

    /// Returns the heap for appends that are not yet written to their segments, in bytes.
    long maxWriteBehindBytes() {
        return maxSegmentHeapBytes / 2;
    }

    /// Returns a copy with a different [#journal].
    public LogDirectoryConfig withJournal(JournalConfig newJournal) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                maxOpenFiles,
                initialStepBytes,
                maxStepBytes,
                maxSegmentHeapBytes,
                maxOffsetMapBytes,
                newJournal);
    }

    /// Returns a copy with a different [#maxMappings].
    public LogDirectoryConfig withMaxMappings(int mappings) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                mappings,
                maxMappedBytes,
                maxOpenFiles,
                initialStepBytes,
                maxStepBytes,
                maxSegmentHeapBytes,
                maxOffsetMapBytes,
                journal);
    }

    /// Returns a copy with a different [#maxOpenFiles].
    public LogDirectoryConfig withMaxOpenFiles(int files) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                files,
                initialStepBytes,
                maxStepBytes,
                maxSegmentHeapBytes,
                maxOffsetMapBytes,
                journal);
    }

    /// Returns a copy with a different [#maxSegmentHeapBytes].
    public LogDirectoryConfig withMaxSegmentHeapBytes(long bytes) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                maxOpenFiles,
                initialStepBytes,
                maxStepBytes,
                bytes,
                maxOffsetMapBytes,
                journal);
    }

    /// Returns a copy with a different [#maxOffsetMapBytes].
    public LogDirectoryConfig withMaxOffsetMapBytes(long bytes) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                maxOpenFiles,
                initialStepBytes,
                maxStepBytes,
                maxSegmentHeapBytes,
                bytes,
                journal);
    }
}
