// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import java.util.Locale;

/// A way of writing to a log segment that the append benchmark measures: how space is preallocated,
/// and whether data is written through a file channel or a memory mapping. The log engine itself
/// always preallocates by writing zeros, which it may or may not flush, and then writes records
/// through a file channel.
///
/// @param mapped whether batches are copied into a prefaulted mapping
/// @param stepBytes the largest preallocation step
record WriteStrategy(Preallocation preallocation, boolean mapped, int stepBytes) {

    /// How the space after the end of the active segment is preallocated.
    enum Preallocation {
        /// Zeros that are written and synced, as for topics with `durability=fsync`.
        ZEROS,
        /// Zeros that are written but not synced, as for topics with `durability=replicated`.
        UNSYNCED,
        /// Allocated blocks that the file system marks as unwritten.
        ALLOCATED,
        /// A hole (a sparse range) up to the file size.
        HOLE,
        /// No preallocation; each append extends the file.
        NONE
    }

    /// Parses a name such as `zeros-channel-2`: the preallocation, the write method, and the
    /// largest step in MiB.
    static WriteStrategy parse(String text) {
        var parts = text.split("-", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException(
                    "invalid write strategy, expected PREALLOCATION-METHOD-MiB: " + text);
        }
        return new WriteStrategy(
                Preallocation.valueOf(parts[0].toUpperCase(Locale.ROOT)),
                parts[1].equals("mapped"),
                Integer.parseInt(parts[2]) << 20);
    }
}
