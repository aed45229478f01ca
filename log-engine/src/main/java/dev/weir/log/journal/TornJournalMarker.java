// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.Disk;

import java.nio.file.Path;

/// Manages the empty marker file `torn-journal`, which indicates that a data directory may have
/// lost its last writes in a crash.
///
/// Crash recovery creates the marker if the write-ahead journal ends in invalid bytes, or if the
/// journal has batches for a log's last segment but the segment file is missing. Recovery then
/// deletes the journal. The marker remains, even across another restart, until the node has
/// reported the possible loss to the controller.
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
