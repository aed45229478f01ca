// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.Disk;

import java.nio.file.Path;

/// The empty file `torn-journal`, which records that the last writes before a crash may be lost:
/// the write-ahead journal ended in invalid bytes, or had batches for a log's last segment and that
/// segment was missing. Recovery deletes the journal, so this file preserves the fact until the
/// controller has been told.
///
/// Not thread-safe: there must be a single writer per directory.
public final class TornJournalMarker {

    /// The name of the file in its data directory.
    public static final String FILE = "torn-journal";

    private TornJournalMarker() {}

    /// Durable on return.
    static void create(Disk disk, Path directory) {
        if (!exists(disk, directory)) {
            disk.create(directory.resolve(FILE)).close();
        }
        disk.syncDirectory(directory);
    }

    /// Returns whether the directory has the file.
    public static boolean exists(Disk disk, Path directory) {
        return disk.exists(directory.resolve(FILE));
    }

    /// Deletes the file if it exists. It may return after a crash, which only repeats a comparison.
    public static void delete(Disk disk, Path directory) {
        if (exists(disk, directory)) {
            disk.delete(directory.resolve(FILE));
        }
    }
}
