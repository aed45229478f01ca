// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import dev.weir.log.disk.Disk;

import java.nio.file.Path;

/// Manages the empty marker file `lost-journal`, which warns that any partition log in a data
/// directory may lack acknowledged records. The logs share a write-ahead journal, which is replayed
/// after a crash. The marker is created if parts of that journal turn out to be missing, and
/// remains until the logs have been recovered.
///
/// Not thread-safe: there must be a single writer per directory.
public final class LostJournalMarker {

    /// The name of the file in its data directory.
    public static final String FILE = "lost-journal";

    private LostJournalMarker() {}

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

    /// Deletes the file if it exists. Not durable until the directory is synced.
    public static void delete(Disk disk, Path directory) {
        if (exists(disk, directory)) {
            disk.delete(directory.resolve(FILE));
        }
    }
}
