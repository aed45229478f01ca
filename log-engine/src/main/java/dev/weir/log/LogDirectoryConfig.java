// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

/// The budgets of one data directory.
///
/// @param maxPreallocatedBytes space that may be allocated ahead of all logs' heads, in bytes
/// @param maxMappings mappings that may live at a time; part of `vm.max_map_count`
/// @param maxMappedBytes bytes of sealed segments that stay mapped; older ones are read through
///   channels
/// @param maxOpenFiles files of logs that may be open at a time; the others are opened again when
///   they are used
/// @param initialStepBytes first step by which a segment's file grows ahead of its head; the step
///   doubles up to [#maxStepBytes]
/// @param maxStepBytes largest step
public record LogDirectoryConfig(
        long maxPreallocatedBytes,
        int maxMappings,
        long maxMappedBytes,
        int maxOpenFiles,
        int initialStepBytes,
        int maxStepBytes) {

    /// 1 GiB ahead, 8,192 maps, 4 GiB of sealed segments mapped, 1,024 open files, steps of 64 KiB
    /// to 2 MiB (larger ones cost more than they save: docs/adr/0012).
    public static final LogDirectoryConfig DEFAULT =
            new LogDirectoryConfig(1L << 30, 8_192, 4L << 30, 1_024, 64 << 10, 2 << 20);

    /// Refuses what cannot work.
    public LogDirectoryConfig {
        if (maxPreallocatedBytes < 0 || maxMappings < 0 || maxMappedBytes < 0) {
            throw new IllegalArgumentException("budgets must not be negative");
        }
        if (maxOpenFiles < 1) {
            throw new IllegalArgumentException("filesMax " + maxOpenFiles + " < 1");
        }
        if (initialStepBytes < 1 || maxStepBytes < initialStepBytes) {
            throw new IllegalArgumentException(
                    "steps from " + initialStepBytes + " to " + maxStepBytes + " bytes");
        }
    }

    /// What each of several directories gets that share what the system gives one process.
    public LogDirectoryConfig dividedAmong(int directories) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings / directories,
                maxMappedBytes / directories,
                Math.max(1, maxOpenFiles / directories),
                initialStepBytes,
                maxStepBytes);
    }

    /// The same with another number of open files.
    public LogDirectoryConfig withMaxOpenFiles(int files) {
        return new LogDirectoryConfig(
                maxPreallocatedBytes,
                maxMappings,
                maxMappedBytes,
                files,
                initialStepBytes,
                maxStepBytes);
    }
}
